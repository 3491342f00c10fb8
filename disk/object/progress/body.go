package progress

import (
	"context"
	"io"
	"sync"
)

// BufferSize is how many bytes a request reads or writes at a time.
const BufferSize = 256 << 10

// Buffers holds values of type *[BufferSize]byte.
var Buffers = sync.Pool{New: func() any { return new([BufferSize]byte) }}

// Body reads the body of an upload once, in order. It reports progress, and stops when the request ends.
type Body struct {
	watch     *Watch
	source    io.ReaderAt
	pace      Pace // nil: no limit
	pos, size int64
	err       error
}

// Pace blocks until the rate limit allows an upload to send data. It returns the number of bytes allowed, from 1 to
// want.
type Pace func(ctx context.Context, want int) (int, error)

type paceKey struct{}

// WithPace returns a context whose uploads follow a rate limit.
func WithPace(ctx context.Context, pace Pace) context.Context {
	return context.WithValue(ctx, paceKey{}, pace)
}

// Body returns a reader of the first size bytes of source, for sending them. It follows the Pace of the request's
// context. The timeout does not run while it waits for that.
func (w *Watch) Body(source io.ReaderAt, size int64) *Body {
	b := w.LocalBody(source, size)
	b.pace, _ = w.ctx.Value(paceKey{}).(Pace)
	return b
}

// LocalBody is Body without a rate limit, for bytes that do not leave the process.
func (w *Watch) LocalBody(source io.ReaderAt, size int64) *Body {
	return &Body{watch: w, source: source, size: size}
}

// Read implements io.Reader. A source that is shorter than its size is an error.
func (b *Body) Read(p []byte) (n int, err error) {
	if b.pos == b.size {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), b.size-b.pos)]
	if b.pace != nil && len(p) > 0 {
		b.watch.timer.Stop()
		allowed, err := b.pace(b.watch.ctx, len(p))
		if err != nil {
			return 0, err
		}
		b.watch.Touch()
		p = p[:allowed]
	}
	ended := b.watch.Use(func() {
		n, err = b.source.ReadAt(p, b.pos)
		if err == io.EOF {
			if err = nil; n < len(p) {
				err = io.ErrUnexpectedEOF
			}
		}
		b.pos, b.err = b.pos+int64(n), err
	})
	if ended != nil {
		return 0, ended
	}
	return n, err
}

// WriteTo implements io.WriterTo.
func (b *Body) WriteTo(w io.Writer) (int64, error) {
	buffer := Buffers.Get().(*[BufferSize]byte)
	defer Buffers.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{b}, buffer[:])
}

// Err returns the source's error, which an HTTP client may have replaced with its own.
func (b *Body) Err() error {
	b.watch.mu.Lock()
	defer b.watch.mu.Unlock()
	return b.err
}
