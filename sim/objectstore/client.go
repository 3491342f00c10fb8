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
	f := c.store.randomOutcome()
	c.note(verb, key, f)
	if f.applyAfter >= 0 {
		c.store.schedule(f.applyAfter, key, apply)
	}
	c.wait(f.respondAfter)
	return wrap(verb, key, f.err)
}

func (c client) note(verb, key string, f requestOutcome) {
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
	c.wait(c.store.randomDelay(1_000_000)) // the log may change before the body is read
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
func (c client) read(verb, key string) (f requestOutcome) {
	f = c.store.randomOutcome()
	c.note(verb, key, f)
	if f.err != nil {
		c.wait(f.respondAfter)
		return f
	}
	c.wait(f.applyAfter)
	f.respondAfter -= f.applyAfter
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
	// A job treats three consecutive corrupt downloads as a corrupt object, which would count as a lost object. The
	// same key is therefore not corrupted twice in a row.
	if n := len(out) - len(dst); f.corrupt && n > 0 && c.lastCorruptKey != key {
		out[len(dst)+c.store.rng.IntN(n)] ^= 0x10
		c.lastCorruptKey = key
	}
	c.wait(f.respondAfter)
	return out, err
}

func (c client) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	f := c.read("LIST", prefix)
	if f.err != nil {
		return nil, false, wrap("LIST", prefix, f.err)
	}
	page, more, err := c.store.Objects.List(ctx, prefix, after, dirs)
	if f.corrupt && !more && !dirs {
		page = c.store.staleListing(page, prefix, after)
	}
	c.wait(f.respondAfter)
	return page, more, err
}

// staleListing undoes the recent changes in the last page of a listing.
func (s *Store) staleListing(page []object.Info, prefix, after string) []object.Info {
	for _, r := range slices.Backward(s.recent) {
		if r.at < s.w.Now-maxListingLag || !strings.HasPrefix(r.key, prefix) || r.key <= after {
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
