package progress

import (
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
	pos, size int64
	err       error
}

// Body returns a reader of the first size bytes of source.
func (w *Watch) Body(source io.ReaderAt, size int64) *Body {
	return &Body{watch: w, source: source, size: size}
}

// Read implements io.Reader. A source that is shorter than its size is an error.
func (b *Body) Read(p []byte) (n int, err error) {
	if b.pos == b.size {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), b.size-b.pos)]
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
