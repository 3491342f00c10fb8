package objectstore

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/disk/object"
)

// client is the object.Store of one process. Each call suspends the job that is running.
type client struct{ *host }

// write sends a request that changes an object, and waits for its response.
func (c client) write(verb, key string, apply func()) error {
	f := c.store.randomFate()
	c.note(verb, key, f)
	if f.applies >= 0 {
		c.store.schedule(f.applies, key, apply)
	}
	c.wait(f.responds)
	return wrap(verb, key, f.err)
}

func (c client) note(verb, key string, f fate) {
	if f.err != nil {
		key += " fails: " + f.err.Error()
	}
	c.store.w.Note(c.node.Name, verb+" "+key)
}

func wrap(verb, key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", verb, key, err)
}

func (c client) set(key string, data []byte) {
	if c.store.OnWrite != nil {
		c.store.OnWrite(c.node.Self(), key, data)
	}
	c.store.Objects.Set(key, data)
}

func (c client) Put(_ context.Context, key string, body io.ReaderAt, size int64) error {
	c.wait(c.store.upTo(1_000_000)) // the log may change before the body is read
	data := make([]byte, size)
	if _, err := io.ReadFull(io.NewSectionReader(body, 0, size), data); err != nil {
		return wrap("PUT", key, err)
	}
	if c.node.Cut {
		return wrap("PUT", key, errReset)
	}
	return c.write("PUT", key, func() { c.set(key, data) })
}

func (c client) Delete(_ context.Context, key string) error {
	return c.write("DELETE", key, func() {
		if _, exists := c.store.Objects.Bytes(key); exists && c.store.OnDelete != nil {
			c.store.OnDelete(c.node.Self(), key)
		}
		c.store.Objects.Remove(key)
	})
}

func (c client) Copy(_ context.Context, from, to string) error {
	found := false
	err := c.write("COPY", to, func() {
		var data []byte
		if data, found = c.store.Objects.Bytes(from); found {
			c.set(to, data)
		}
	})
	if err == nil && !found {
		return wrap("COPY", from, object.ErrNotFound)
	}
	return err
}

// read waits until a request that changes nothing reaches the store, and returns the time left until its response.
func (c client) read(verb, key string) (f fate) {
	f = c.store.randomFate()
	c.note(verb, key, f)
	if f.err != nil {
		c.wait(f.responds)
		return f
	}
	c.wait(f.applies)
	f.responds -= f.applies
	return f
}

func (c client) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	f := c.read("GET", key)
	if f.err != nil {
		return dst, wrap("GET", key, f.err)
	}
	out, err := c.store.Objects.Get(ctx, key, offset, length, dst)
	if err == nil && c.store.OnRead != nil {
		c.store.OnRead(c.node.Self(), key)
	}
	// A job takes three corrupt downloads in a row for a corrupt object, so those count as a lost object.
	if n := len(out) - len(dst); f.garbled && n > 0 && c.garbled != key {
		out[len(dst)+c.store.rng.IntN(n)] ^= 0x10
		c.garbled = key
	}
	c.wait(f.responds)
	return out, err
}

func (c client) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	f := c.read("LIST", prefix)
	if f.err != nil {
		return nil, false, wrap("LIST", prefix, f.err)
	}
	page, more, err := c.store.Objects.List(ctx, prefix, after, dirs)
	if f.garbled && !more && !dirs {
		page = c.store.stale(page, prefix, after)
	}
	c.wait(f.responds)
	return page, more, err
}

// stale undoes the recent changes in the last page of a listing.
func (s *Store) stale(page []object.Info, prefix, after string) []object.Info {
	for _, r := range slices.Backward(s.recent) {
		if r.at < s.w.Now-staleFor || !strings.HasPrefix(r.key, prefix) || r.key <= after {
			continue
		}
		page = slices.DeleteFunc(page, func(i object.Info) bool { return i.Key == r.key })
		if r.existed {
			page = append(page, object.Info{Key: r.key, Size: r.size})
		}
	}
	slices.SortFunc(page, func(a, b object.Info) int { return strings.Compare(a.Key, b.Key) })
	return page
}
