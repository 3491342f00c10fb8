package object

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
)

// CacheBytes is the size of a Bucket's cache.
const CacheBytes = 8 << 20

// decodedSizeFactor is the approximate ratio of a decoded footer's size to its encoded size.
const decodedSizeFactor = 4

// maxDownloadAttempts is the number of times that an object must fail verification before it counts as corrupt.
const maxDownloadAttempts = 3

// Missing is the error for an object that does not exist or is corrupt, and for offsets that have no object.
type Missing struct {
	Key  string
	Lost Range // empty unless it is a segment object
	Err  error
}

func (m *Missing) Error() string {
	text := fmt.Sprintf("%s is corrupt: %v", m.Key, m.Err)
	if errors.Is(m.Err, ErrNotFound) {
		text = m.Key + " is missing"
	}
	if m.Lost.From < m.Lost.To {
		text = fmt.Sprintf("offsets %d to %d are unreadable: %s", m.Lost.From, m.Lost.To-1, text)
	}
	return text
}

func (m *Missing) Unwrap() error { return m.Err }

// IsMissing reports whether err is a *Missing. After any other error, the object may be intact.
func IsMissing(err error) bool {
	var m *Missing
	return errors.As(err, &m)
}

// Bucket reads and writes the objects of a Store in their formats. It is safe for concurrent use, and holds no lock
// during a request. Callers must not modify what it returns, apart from chunks.
type Bucket struct {
	Store Store
	Keys  Keyring
	Cache *Cache
}

// NewBucket returns a Bucket with an empty cache.
func NewBucket(s Store, keys Keyring) *Bucket { return &Bucket{s, keys, NewCache(CacheBytes)} }

// retryIfCorrupt repeats a download that returns corrupt data, because the corruption may have happened in transit.
func retryIfCorrupt(key string, lost Range, download func() error) error {
	for try := 1; ; try++ {
		err := download()
		var corrupt Corrupt
		isCorrupt := errors.As(err, &corrupt)
		if errors.Is(err, ErrNotFound) || isCorrupt && try == maxDownloadAttempts {
			return &Missing{key, lost, err}
		} else if !isCorrupt {
			return err
		}
	}
}

// wrapReadError adds the object's key to an error, unless the error reports corruption.
func wrapReadError(key string, err error) error {
	var corrupt Corrupt
	if err == nil || errors.As(err, &corrupt) {
		return err
	}
	return fmt.Errorf("cannot read %s: %w", key, err)
}

type content[T any] interface {
	*T
	Content
}

// Fetch downloads an object without chunks. It does not use the cache.
func Fetch[T any, P content[T]](ctx context.Context, b *Bucket, key string) (v P, size int, err error) {
	err = retryIfCorrupt(key, Range{}, func() error {
		data, err := b.Store.Get(ctx, key, 0, -1, nil)
		if err != nil {
			return err
		}
		v, size = new(T), len(data)
		_, err = b.Keys.OpenTail(data, v)
		return wrapReadError(key, err)
	})
	if err != nil {
		return nil, 0, err
	}
	return v, size, nil
}

// Load is like Fetch, but uses the cache.
func Load[T any, P content[T]](ctx context.Context, b *Bucket, key string) (P, error) {
	if v, ok := b.Cache.Get(key).(P); ok {
		return v, nil
	}
	v, size, err := Fetch[T, P](ctx, b, key)
	if err == nil {
		b.Cache.Put(key, v, int64(size)*decodedSizeFactor)
	}
	return v, err
}

// Save uploads an object without chunks and adds it to the cache. It returns the object's size.
func (b *Bucket) Save(ctx context.Context, key string, v Content, random io.Reader) (int64, error) {
	data, err := b.Keys.Marshal(v, random)
	if err == nil {
		err = b.Store.Put(ctx, key, bytes.NewReader(data), int64(len(data)))
	}
	if err == nil {
		b.Cache.Put(key, v, int64(len(data))*decodedSizeFactor)
	}
	return int64(len(data)), err
}

// Delete removes an object from the store and from the cache.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	b.Cache.Forget(key)
	return b.Store.Delete(ctx, key)
}

// Each lists the objects below a prefix in ascending order, until visit returns false or an error.
func (b *Bucket) Each(ctx context.Context, prefix string, dirs bool, visit func(Info) (bool, error)) error {
	return b.EachAfter(ctx, prefix, "", dirs, visit)
}

// EachAfter is Each for the objects whose keys sort after the given one.
func (b *Bucket) EachAfter(ctx context.Context, prefix, after string, dirs bool,
	visit func(Info) (bool, error)) error {
	for {
		page, more, err := b.Store.List(ctx, prefix, after, dirs)
		if err != nil {
			return err
		}
		for _, info := range page {
			if again, err := visit(info); !again || err != nil {
				return err
			}
			after = info.Key
		}
		if !more || len(page) == 0 {
			return nil
		}
	}
}

// Opened is an object with chunks whose footer has been read.
type Opened[T any] struct {
	Footer   *T
	Envelope *Envelope
	Key      string
	Size     int64
}

// probeBytes is the size of the first read of an object of unknown size. That read often returns the whole object.
const probeBytes = 32 << 10

// Probe downloads the footer of an object whose layout is unknown. It does not use the cache.
func Probe[T any, P content[T]](ctx context.Context, b *Bucket, key string) (o *Opened[T], err error) {
	err = retryIfCorrupt(key, Range{}, func() error {
		v := P(new(T))
		data, err := b.Store.Get(ctx, key, 0, probeBytes, nil)
		if err != nil {
			return err
		}
		h, err := ParseHeader(data, v.kind())
		if err != nil {
			return wrapReadError(key, err)
		}
		if len(data) < probeBytes {
			data = data[min(h.Tail(), int64(len(data))):]
		} else if data, err = b.Store.Get(ctx, key, h.Tail(), -1, data[:0]); err != nil {
			return err
		}
		o = &Opened[T]{Footer: v, Key: key, Size: h.Tail() + int64(len(data))}
		if o.Envelope, err = b.Keys.OpenTail(data, v); err == nil && o.Envelope.Header != h {
			err = Corrupt("its two headers differ")
		}
		return wrapReadError(key, err)
	})
	if err != nil {
		return nil, err
	}
	return o, nil
}

// Pack returns the index of a pack.
func (b *Bucket) Pack(ctx context.Context, key string) (*Opened[Pack], error) {
	if o, ok := b.Cache.Get(key).(*Opened[Pack]); ok {
		return o, nil
	}
	o, err := Probe[Pack](ctx, b, key)
	if err == nil {
		b.Cache.Put(key, o, (o.Size-o.Envelope.Header.Tail())*decodedSizeFactor)
	}
	return o, err
}

// Segment returns the footer of a manifest's entry.
func (b *Bucket) Segment(ctx context.Context, p Partition, e *Entry) (*Opened[Footer], error) {
	const cipherBytes = 1 << 10
	key := p.At(e.Source).Key(e.Name())
	if o, ok := b.Cache.Get(key).(*Opened[Footer]); ok {
		return o, nil
	}
	o := &Opened[Footer]{Key: key, Size: e.Size}
	err := retryIfCorrupt(key, e.Range(), func() error {
		data, err := b.Store.Get(ctx, key, e.Tail, e.Size-e.Tail, nil)
		if err != nil {
			return err
		}
		o.Footer = new(Footer)
		if o.Envelope, err = b.Keys.OpenTail(data, o.Footer); err == nil && !o.Footer.matches(p, e) {
			err = Corrupt("it is not the object that the manifest describes")
		}
		return wrapReadError(key, err)
	})
	if err != nil {
		return nil, err
	}
	b.Cache.Put(key, o, (e.Size-e.Tail)*2+cipherBytes)
	return o, nil
}

func (f *Footer) matches(p Partition, e *Entry) bool {
	return f.Base == e.Base && f.End == e.End && f.Stream.Partition == p.Index &&
		(e.Restored || f.Stream.Topic == p.Topic)
}

// Chunk downloads and verifies the batches of a chunk. It reuses buf if that is large enough. If the chunk is missing
// or corrupt, the error reports lost as the unreadable offset range.
func (b *Bucket) Chunk(ctx context.Context, key string, e *Envelope, c *Chunk, lost Range, buf []byte) ([]byte, error) {
	if c.Bytes == 0 {
		return buf[:0], nil
	}
	size := c.Bytes + e.Overhead()
	buf = slices.Grow(buf[:0], int(size))
	err := retryIfCorrupt(key, lost, func() error {
		data, err := b.Store.Get(ctx, key, c.Pos, size, buf[:0])
		if err == nil {
			data, err = e.OpenChunk(data, c)
		}
		if err == nil {
			buf = data
		}
		return err
	})
	return buf, err
}

// Check reads the footer of an entry from the store, and not from the cache. With whole, it also verifies the
// chunks.
func (b *Bucket) Check(ctx context.Context, p Partition, e *Entry, whole bool) error {
	b.Cache.Forget(p.At(e.Source).Key(e.Name()))
	o, err := b.Segment(ctx, p, e)
	var data []byte
	for i := 0; whole && err == nil && i < len(o.Footer.Chunks); i++ {
		data, err = b.Chunk(ctx, o.Key, o.Envelope, &o.Footer.Chunks[i], e.Range(), data)
	}
	return err
}
