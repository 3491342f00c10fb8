// Package objects counts and limits the requests of a broker to its object store.
package objects

import (
	"context"
	"errors"
	"io"
	"sync"

	"odradek/disk/object"
)

// Verbs and Results name the indexes of Traffic.Requests.
var (
	Verbs   = [...]string{"put", "get", "list", "delete", "copy"}
	Results = [...]string{"ok", "not_found", "error"}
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

// Traffic counts a broker's completed requests to the object store, and the bytes of those that succeeded.
type Traffic struct {
	Requests             [len(Verbs)][len(Results)]int64
	Uploaded, Downloaded int64
}

// Counter is an object.Store that counts the requests to another one.
type Counter struct {
	store object.Store

	mu      sync.Mutex
	traffic Traffic
}

// Count returns a Counter for a store.
func Count(store object.Store) *Counter { return &Counter{store: store} }

// Traffic returns a copy of the counts.
func (c *Counter) Traffic() *Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	return new(c.traffic)
}

func (c *Counter) count(verb int, uploaded, downloaded int64, err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil:
		c.traffic.Requests[verb][resultOK]++
		c.traffic.Uploaded += uploaded
		c.traffic.Downloaded += downloaded
	case errors.Is(err, object.ErrNotFound):
		c.traffic.Requests[verb][resultNotFound]++
	default:
		c.traffic.Requests[verb][resultError]++
	}
	return err
}

// Put implements object.Store.
func (c *Counter) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	return c.count(verbPut, size, 0, c.store.Put(ctx, key, body, size))
}

// Get implements object.Store.
func (c *Counter) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	out, err := c.store.Get(ctx, key, offset, length, dst)
	return out, c.count(verbGet, 0, int64(len(out)-len(dst)), err)
}

// List implements object.Store.
func (c *Counter) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	page, more, err := c.store.List(ctx, prefix, after, dirs)
	return page, more, c.count(verbList, 0, 0, err)
}

// Delete implements object.Store.
func (c *Counter) Delete(ctx context.Context, key string) error {
	return c.count(verbDelete, 0, 0, c.store.Delete(ctx, key))
}

// Copy implements object.Store.
func (c *Counter) Copy(ctx context.Context, from, to string) error {
	return c.count(verbCopy, 0, 0, c.store.Copy(ctx, from, to))
}
