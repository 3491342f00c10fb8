package jobs

import (
	"errors"
	"io"
	"slices"
	"sync"

	"odradek/disk/object"
	"odradek/disk/segment"
)

// uploadBody generates the content of an upload from pieces of local logs, one chunk at a time.
type uploadBody struct {
	runner   *Runner
	envelope *object.Envelope
	pieces   []*piece
	footer   func() []byte // called when all chunks have been read

	mu     sync.Mutex // an HTTP client may still read after Put has returned
	err    error
	buffer *[]byte

	window       []byte // the object's bytes from windowPos
	windowPos    int64
	piece, chunk int   // indexes of the next piece and chunk to read
	pos          int64 // position of that chunk within the piece
}

var errBodyClosed = errors.New("the upload has ended")

// newUploadBody begins an object. The caller must close it.
func (r *Runner) newUploadBody(kind object.Kind, pieces []*piece) (*uploadBody, error) {
	tail := int64(object.HeaderSize)
	for _, p := range pieces {
		tail += p.bytes() + int64(len(p.chunks))*r.Keys.Overhead()
	}
	envelope, err := r.Keys.NewEnvelope(kind, tail, r.Random)
	if err != nil {
		return nil, err
	}
	return &uploadBody{runner: r, envelope: envelope, pieces: pieces, buffer: r.buffers.Get().(*[]byte),
		window: envelope.Header[:]}, nil
}

// close releases the buffer, and returns the error of a failed read.
func (b *uploadBody) close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	err := b.err
	b.runner.buffers.Put(b.buffer)
	b.err, b.buffer, b.window = errBodyClosed, nil, nil
	return err
}

// ReadAt implements io.ReaderAt. Reading backwards starts again from the beginning.
func (b *uploadBody) ReadAt(p []byte, off int64) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if off < b.windowPos {
		b.window, b.windowPos, b.piece, b.chunk, b.pos = b.envelope.Header[:], 0, 0, 0, 0
	}
	for b.err == nil && n < len(p) {
		if skip := off + int64(n) - b.windowPos; skip < int64(len(b.window)) {
			n += copy(p[n:], b.window[skip:])
		} else if b.piece > len(b.pieces) {
			return n, io.EOF
		} else {
			b.err = b.advance()
		}
	}
	return n, b.err
}

// advance moves the window to the next chunk, or to the tail.
func (b *uploadBody) advance() error {
	b.windowPos += int64(len(b.window))
	if b.piece == len(b.pieces) {
		b.window, b.piece = b.envelope.AppendTail(nil, b.footer()), b.piece+1
		return nil
	}
	p := b.pieces[b.piece]
	avgChunkSize := int(p.bytes()) / len(p.chunks)
	w := fileWindow{pos: p.Pos + b.pos,
		data: slices.Grow((*b.buffer)[:0], avgChunkSize+avgChunkSize/4+object.HeaderSize)}
	if err := b.runner.withView(p.stream, p.offsets(), func(v *segment.View) (err error) {
		if w.file, err = v.Open(&p.Part); err != nil {
			return err
		}
		return p.readChunk(&w, b.chunk)
	}); err != nil {
		return err
	}
	p.chunks[b.chunk].Pos = b.windowPos
	b.pos += int64(len(w.data))
	b.window = b.envelope.Seal(w.data, b.windowPos)
	*b.buffer = b.window
	if b.chunk++; b.chunk == len(p.chunks) {
		b.piece, b.chunk, b.pos = b.piece+1, 0, 0
	}
	return nil
}

// uploadPieces uploads pieces as one object, and returns its header and size. footer must return the same number of
// bytes before and after the chunks have been read.
func (t *task) uploadPieces(key string, kind object.Kind, pieces []*piece,
	footer func() []byte) (object.Header, int64, error) {
	b, err := t.newUploadBody(kind, pieces)
	if err != nil {
		return object.Header{}, 0, err
	}
	b.footer = footer
	size := b.envelope.Header.Tail() + b.envelope.TailSize(len(footer()))
	err = t.Store.Put(t.ctx, key, b, size)
	if readErr := b.close(); readErr != nil {
		err = readErr
	}
	return b.envelope.Header, size, err
}
