package runtime

import (
	"context"
	"errors"
	"io"
	"sync"

	"odradek/disk/object"
)

// ObjectVerbs and ObjectResults name the indexes of ObjectTraffic.Requests.
var (
	ObjectVerbs   = [...]string{"put", "get", "list", "delete", "copy"}
	ObjectResults = [...]string{"ok", "not_found", "error"}
)

const (
	verbPut = iota
	verbGet
	verbList
	verbDelete
	verbCopy
)

const (
	resultOK = iota
	resultNotFound
	resultError
)

// ObjectTraffic counts a broker's completed requests to the object store, and the bytes of those that succeeded.
type ObjectTraffic struct {
	Requests             [len(ObjectVerbs)][len(ObjectResults)]int64
	Uploaded, Downloaded int64
}

type objectCounters struct {
	mu sync.Mutex
	ObjectTraffic
}

// objectTraffic returns nil for a node without an object store.
func (n *Node) objectTraffic() *ObjectTraffic {
	if n.tier == nil {
		return nil
	}
	n.tier.traffic.mu.Lock()
	defer n.tier.traffic.mu.Unlock()
	return new(n.tier.traffic.ObjectTraffic)
}

func (c *objectCounters) count(verb int, uploaded, downloaded int64, err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil:
		c.Requests[verb][resultOK]++
		c.Uploaded += uploaded
		c.Downloaded += downloaded
	case errors.Is(err, object.ErrNotFound):
		c.Requests[verb][resultNotFound]++
	default:
		c.Requests[verb][resultError]++
	}
	return err
}

// countedStore is an object.Store that counts its requests.
type countedStore struct {
	store    object.Store
	counters *objectCounters
}

func (s countedStore) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	return s.counters.count(verbPut, size, 0, s.store.Put(ctx, key, body, size))
}

func (s countedStore) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	out, err := s.store.Get(ctx, key, offset, length, dst)
	return out, s.counters.count(verbGet, 0, int64(len(out)-len(dst)), err)
}

func (s countedStore) List(ctx context.Context, prefix, after string, folders bool) ([]object.Info, bool, error) {
	page, more, err := s.store.List(ctx, prefix, after, folders)
	return page, more, s.counters.count(verbList, 0, 0, err)
}

func (s countedStore) Delete(ctx context.Context, key string) error {
	return s.counters.count(verbDelete, 0, 0, s.store.Delete(ctx, key))
}

func (s countedStore) Copy(ctx context.Context, from, to string) error {
	return s.counters.count(verbCopy, 0, 0, s.store.Copy(ctx, from, to))
}
