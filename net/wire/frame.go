// Package wire is Kafka's protocol on one connection: frames, the codecs of requests and responses, and the machine that keeps the order of
// answers. It is pure and synchronous: bytes come in by calls and go out as values; net/tcp moves them in production, sim's network in tests.
//
// The path of a request: FrameReader cuts the stream into Frames; Conn.Decode makes a request of one, Conn.Begin gives it its place in the
// order of answers; the core's Reply comes back by Conn.Reply, and Conn.Next yields what may be sent.
//
// Bytes from outside are never asserted: each wrong length is an error that names the value and the limit, found before anything is allocated for it.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/api"
	"odradek/core/record"
)

// The limits of a frame, in bytes without its size field.
const (
	// DefaultFrameMax is the default of socket.request.max.bytes.
	DefaultFrameMax = 100 << 20
	// ColdFrameMax bounds every request that is not a Produce. Such a frame lives in ordinary memory and its decoded form is larger than it.
	ColdFrameMax = 4 << 20
	// frameMin is the part of the header that every request has: key, version, correlation id.
	frameMin = 8
	// scratchSize is the buffer in which small frames come, several at a time: one read, not two, per request.
	scratchSize = 4 << 10
	// frameFirst is the memory a larger frame gets before it has sent more than scratchSize; it grows fourfold from there.
	frameFirst = 64 << 10
	// provenMax bounds what a stream gets at once because it has sent as much before.
	provenMax = 1 << 20
	// aheadMax is the size of a frame up to which what follows it is read into the same buffer. A larger one has it alone, since what follows would have to be moved.
	aheadMax = 32 << 10
)

// ErrFrame is wrapped by every error about a frame's size.
var ErrFrame = errors.New("bad frame")

// ErrColdFrame is the ErrFrame of a request that exceeds ColdFrameMax.
var ErrColdFrame = fmt.Errorf("%w", ErrFrame)

// CarriesBatches reports whether frames of a key are treated like those of Produce: they come from the pool, and may
// be as large as socket.request.max.bytes.
func CarriesBatches(key api.Key) bool { return key == api.Produce || key == api.MirrorAppend }

// Pool hands out the buffers of Produce frames.
type Pool interface {
	// Get returns a buffer of length size or more and its id, never record.NoFrame, with one reference.
	Get(size int) ([]byte, record.FrameID)
	// Retain takes one more reference to a buffer that the caller holds.
	Retain(id record.FrameID)
	// Release gives one reference back. With the last one the buffer returns to the pool and may be overwritten.
	Release(id record.FrameID)
}

// Frame is one request as it came, without its size field.
type Frame struct {
	Key         api.Key
	Version     int16
	Correlation int32
	Data        []byte         // from the API key on
	ID          record.FrameID // pooled buffer that Data lies in, with one reference, which the caller now owns; NoFrame for ordinary memory
}

// FrameReader cuts a stream of bytes into frames. Use: Next until it yields none, then read into Buffer, then Filled.
//
// Bytes come to buf, which is one of three: scratch, where small frames lie and are copied from; a pooled buffer, in which Produce frames that were read together stay,
// each with a reference to it; or ordinary memory for one large frame of another kind.
type FrameReader struct {
	pool    Pool
	max     int
	scratch []byte
	buf     []byte
	id      record.FrameID // of buf, with a reference of ours; NoFrame if it is not pooled
	r, w    int            // buf[r:w] is not yet taken
	size    int            // of the frame that begins at r, with its size field; 0: not known yet
	key     api.Key        // of that frame
	proven  int            // largest Produce frame that this stream has sent whole, up to provenMax: it gets so much at once the next time
	last    int            // size of the last Produce frame: the next one is taken to be as large
	several bool           // such frames came together the last time
	limited bool           // the client has not logged in: it sends no Produce
	err     error
}

// NewFrameReader returns a reader of frames up to max bytes. Produce frames come from pool.
func NewFrameReader(pool Pool, max int) *FrameReader {
	r := &FrameReader{pool: pool, max: max, scratch: make([]byte, scratchSize)}
	r.buf = r.scratch
	return r
}

// Limit sets the largest frame from now on. A client that has not logged in may send none of Produce, whose buffers are for those who have.
func (r *FrameReader) Limit(max int, loggedIn bool) { r.max, r.limited = max, !loggedIn }

// Buffer returns where the next bytes go; never empty when Next has just yielded nothing.
func (r *FrameReader) Buffer() []byte {
	if r.w > r.r {
		r.makeRoom()
	} else if r.last > scratchSize {
		r.move(r.expected(), true)
	}
	frame := r.size
	if frame == 0 {
		frame = r.last
	}
	if end := r.r + frame; frame > aheadMax && r.w < end && end < len(r.buf) {
		return r.buf[r.w:end]
	}
	return r.buf[r.w:]
}

// expected is the buffer that what comes next may need.
func (r *FrameReader) expected() int {
	if r.several && r.last <= aheadMax {
		return frameFirst
	}
	return r.last
}

// makeRoom sees to it that the frame which has begun can go on.
func (r *FrameReader) makeRoom() {
	need := max(r.size, 4+frameMin)
	own := r.r == 0 && !r.inScratch()
	switch {
	case r.r+need <= len(r.buf):
	case need <= scratchSize && r.inScratch():
		r.w = copy(r.buf, r.buf[r.r:r.w]) // what was taken from there was copied
		r.r = 0
	case own && r.w < len(r.buf): // it has been given less than it says
	default:
		// Invariant: no more than frameFirst, or what this stream has proven to send, or four times what has come, before the bytes are there.
		most := max(frameFirst, r.proven, 2*(r.w-r.r)) // move must have room for all that has come
		if own {
			most = max(most, 4*len(r.buf))
		}
		pooled := r.size == 0 || CarriesBatches(r.key)
		if pooled {
			need = max(need, r.expected())
		}
		r.move(min(need, most), pooled)
	}
}

// move takes what has come to another buffer of so many bytes or more.
func (r *FrameReader) move(size int, pooled bool) {
	buf, id := r.buf, r.id
	if pooled {
		r.buf, r.id = r.pool.Get(size)
	} else {
		r.buf, r.id = make([]byte, size), record.NoFrame
	}
	r.w = copy(r.buf, buf[r.r:r.w])
	r.r = 0
	if id != record.NoFrame {
		r.pool.Release(id)
	}
}

func (r *FrameReader) inScratch() bool { return &r.buf[0] == &r.scratch[0] }

// Filled says that n bytes of Buffer have come. With none a buffer that holds nothing is given back.
func (r *FrameReader) Filled(n int) {
	r.w += n
	if r.w == r.r && r.size == 0 {
		r.rest()
	}
	if r.id != record.NoFrame {
		r.several = r.w == len(r.buf) || r.w >= 2*max(r.last, r.size)
	}
}

// rest goes back to scratch when everything is taken.
func (r *FrameReader) rest() {
	if r.id != record.NoFrame {
		r.pool.Release(r.id)
	}
	r.buf, r.id, r.r, r.w = r.scratch, record.NoFrame, 0, 0
}

// Next returns the next whole frame, if there is one. An error is final: the stream cannot be followed further.
func (r *FrameReader) Next() (Frame, bool, error) {
	if r.err != nil {
		return Frame{}, false, r.err
	}
	if r.size == 0 {
		if r.err = r.begin(r.buf[r.r:r.w]); r.err != nil {
			return Frame{}, false, r.err
		}
	}
	if r.size == 0 || r.w-r.r < r.size {
		return Frame{}, false, nil
	}
	return r.take(), true, nil
}

// begin reads the size and the key of the frame that in begins with, if they are there.
func (r *FrameReader) begin(in []byte) error {
	if len(in) < 4 {
		return nil
	}
	size := int64(int32(binary.BigEndian.Uint32(in)))
	if r.limited && size > int64(r.max) {
		return fmt.Errorf("%w: request size %d bytes%s exceeds the limit of %d before authentication "+
			"(sasl.server.max.receive.size)", ErrLogin, size, foreign(in), r.max)
	}
	if size < frameMin || size > int64(r.max) {
		return fmt.Errorf("%w: request size %d bytes%s is outside the allowed range of %d to %d "+
			"(socket.request.max.bytes)", ErrFrame, size, foreign(in), frameMin, r.max)
	}
	if len(in) < 4+frameMin {
		return nil
	}
	key := api.Key(binary.BigEndian.Uint16(in[4:]))
	if r.limited && CarriesBatches(key) {
		return ErrLogin
	}
	if !CarriesBatches(key) && size > ColdFrameMax {
		return fmt.Errorf("%w: %v request of %d bytes exceeds the limit of %d for requests other than Produce",
			ErrColdFrame, key, size, ColdFrameMax)
	}
	r.size, r.key = 4+int(size), key
	return nil
}

// foreign names the protocol that a stream speaks which begins so, where it is one that clients speak to us by mistake.
func foreign(in []byte) string {
	for _, method := range []string{"GET ", "POST", "PUT ", "HEAD", "DELE", "OPTI", "PRI "} {
		if string(in[:4]) == method {
			return " (the data looks like an HTTP request)"
		}
	}
	if in[0] == 0x16 && in[1] == 3 {
		return " (the data looks like a TLS handshake)"
	}
	return ""
}

// take returns the frame at r, which is whole.
func (r *FrameReader) take() Frame {
	end := r.r + r.size
	f := Frame{Key: r.key, Data: r.buf[r.r+4 : end : end]}
	pooled, alone := r.id != record.NoFrame, end == r.w
	r.r, r.size = end, 0
	switch {
	case CarriesBatches(f.Key) && pooled:
		f.ID = r.id
		if alone {
			r.id = record.NoFrame // ours is the frame's now
		} else {
			r.pool.Retain(f.ID)
		}
	case CarriesBatches(f.Key):
		b, id := r.pool.Get(len(f.Data))
		n := copy(b, f.Data)
		f.Data, f.ID = b[:n:n], id
	case pooled || r.inScratch():
		f.Data = append(make([]byte, 0, len(f.Data)), f.Data...)
	}
	if CarriesBatches(f.Key) {
		r.last = min(4+len(f.Data), provenMax)
		r.proven = max(r.proven, r.last)
	}
	if alone {
		r.rest()
	}
	f.Version = int16(binary.BigEndian.Uint16(f.Data[2:]))
	f.Correlation = int32(binary.BigEndian.Uint32(f.Data[4:]))
	return f
}

// Held is the bytes of ordinary memory that an unfinished frame has got: not from the pool, which counts its own.
func (r *FrameReader) Held() int {
	if r.id != record.NoFrame || r.err != nil || r.inScratch() {
		return 0
	}
	return len(r.buf)
}

// Claimed is the size of what keeps memory here: of the frame that has begun and is not complete, or of those that have come and are not taken; 0 if there is none.
func (r *FrameReader) Claimed() int {
	if r.size > 0 {
		return r.size - 4
	}
	if r.id != record.NoFrame {
		return r.w - r.r
	}
	return 0
}

// Progress returns the bytes that have arrived and are not taken, and the size of the buffer allocated for them.
func (r *FrameReader) Progress() (received, buffer int) {
	if r.err != nil || r.inScratch() {
		return r.w - r.r, 0
	}
	return r.w - r.r, len(r.buf)
}

// ReadsBatches reports whether the incomplete frame carries record batches.
func (r *FrameReader) ReadsBatches() bool { return r.size > 0 && CarriesBatches(r.key) }

// Outgrows returns the size of an incomplete large frame that needs a larger buffer, or else 0. With proof, it returns
// 0 until the first part of the frame has arrived, so that a false length field alone reserves no memory.
func (r *FrameReader) Outgrows(proof bool) int {
	if r.size <= frameFirst || r.r+r.size <= len(r.buf) || proof && r.w-r.r < frameFirst {
		return 0
	}
	return r.size
}

// ExpectSmall keeps the reader from allocating a large buffer only because earlier frames were large.
func (r *FrameReader) ExpectSmall() {
	if r.last > frameFirst {
		r.last = 0
	}
}

// Partial reports whether a frame has begun and is not complete.
func (r *FrameReader) Partial() bool { return r.size > 0 || r.w > r.r }

// Close gives back what an unfinished frame holds. The reader is of no use afterwards.
func (r *FrameReader) Close() {
	if r.id != record.NoFrame {
		r.pool.Release(r.id)
	}
	*r = FrameReader{err: errClosed}
}

var errClosed = errors.New("the connection is closed")
