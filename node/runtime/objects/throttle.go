package objects

import (
	"context"
	"io"
	"path"
	"slices"

	"odradek/disk/object"
	"odradek/disk/object/progress"
)

// Throttle is an object.Store that limits the total upload rate and the total download rate, in bytes per second.
// Deletions and server-side copies transfer no data. Requests for the objects that record the store's owner and
// ownership conflicts are never throttled, because they decide whether the broker may use the store at all.
type Throttle struct {
	object.Store
	upload, download limiter
}

// Limit returns a Throttle without limits.
func Limit(store object.Store) *Throttle { return &Throttle{Store: store} }

// SetRates changes the limits, also for running requests. 0 means unlimited.
func (t *Throttle) SetRates(upload, download int64) {
	t.upload.setRate(upload)
	t.download.setRate(download)
}

func isExemptFromLimit(key string) bool {
	name := path.Base(key)
	return name == object.KindOwner.String() || name == object.KindConflict.String()
}

// Put implements object.Store. The underlying store may read body several times, for example for a checksum. Put
// therefore passes the limiter in the context, and the store applies it to the bytes that it sends.
func (t *Throttle) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	if !isExemptFromLimit(key) {
		ctx = progress.WithPace(ctx, t.upload.take)
	}
	return t.Store.Put(ctx, key, body, size)
}

// Get implements object.Store. Under a limit, it divides a download into several requests and waits between them:
// pausing a response would not stop the store from filling the socket buffers.
func (t *Throttle) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	if isExemptFromLimit(key) || length == 0 {
		return t.Store.Get(ctx, key, offset, length, dst)
	}
	out := dst
	for {
		size, limited := t.download.portion(minRequestBytes)
		if !limited {
			return t.getRemainder(ctx, key, offset, length, dst, out)
		}
		if length >= 0 {
			size, out = min(size, length), slices.Grow(out, int(min(length, maxGrowth)))
		}
		before := len(out)
		err := t.download.wait(ctx, size)
		if err == nil {
			out, err = t.Store.Get(ctx, key, offset, size, out)
		}
		if err != nil {
			t.download.refund(size)
			return dst, err
		}
		got := int64(len(out) - before)
		if t.download.refund(size - got); got < size || got == length {
			return out, nil
		}
		if offset += got; length > 0 {
			length -= got
		}
	}
}

const (
	// minRequestBytes is the minimum size of a download request, so that a very low limit does not cause many tiny
	// requests.
	minRequestBytes = 16 << 10
	// maxGrowth bounds the memory that Get allocates before the data has arrived.
	maxGrowth = 8 << 20
)

// getRemainder downloads the remainder of a Get in one request.
func (t *Throttle) getRemainder(
	ctx context.Context, key string, offset, length int64, dst, out []byte,
) ([]byte, error) {
	out, err := t.Store.Get(ctx, key, offset, length, out)
	if err != nil {
		return dst, err
	}
	return out, nil
}

// List implements object.Store. Each page counts toward the download limit with the size of its keys, plus an estimate
// for the XML around each key.
func (t *Throttle) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	const markup = 200
	if err := t.download.wait(ctx, 0); err != nil {
		return nil, false, err
	}
	page, more, err := t.Store.List(ctx, prefix, after, dirs)
	for _, info := range page {
		t.download.refund(-int64(len(info.Key) + markup))
	}
	return page, more, err
}
