package codec

import (
	"errors"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"

	"odradek/core/record"
)

const (
	// zstdWindowMax is the largest window accepted, that of level 22. It costs nothing: the output itself is the history.
	zstdWindowMax = 128 << 20
	// zstdTrust is how many times its size a frame gets as memory at once; beyond, it must prove that it holds so much, and gets zstdGrowth times as much at each try.
	zstdTrust  = 32
	zstdGrowth = 4
	// zstdLevels is the number of encoders in the library: fastest, default, better, best.
	zstdLevels = 4
)

func zstdLevel(level int) zstd.EncoderLevel {
	if level == DefaultLevel || level == 0 {
		return zstd.SpeedDefault
	}
	// Higher levels need about 100 MB for each encoder, and are up to 40 times slower.
	return min(zstd.EncoderLevelFromZstd(level), zstd.SpeedBestCompression)
}

// zstdReader is not a method, because each package that mentions a Codec would then compile the generic types of zstd.
func zstdReader(c *Codec) (*zstd.Decoder, error) {
	if d, _ := c.zstdReaders.Get().(*zstd.Decoder); d != nil {
		return d, nil
	}
	// Concurrency 1 also means: no goroutine, so a decoder that the pool drops leaves nothing behind.
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindowMax), zstd.WithDecoderLowmem(true),
		zstd.WithDecodeAllCapLimit(true))
}

func (c *Codec) unzstd(dst, src []byte, max int) ([]byte, error) {
	if len(src) == 0 {
		return dst, errors.New("the data contains no zstd frame")
	}
	d, err := zstdReader(c)
	if err != nil {
		return dst, err
	}
	defer c.zstdReaders.Put(d)
	for end := len(dst) + max; len(src) > 0; {
		f, err := measureZstd(src)
		if err != nil {
			return dst, err
		}
		if f.most > 0 { // else it is empty, or to be skipped
			if dst, err = f.decode(d, dst, src[:f.size], end-len(dst)); err != nil {
				return dst, err
			}
		}
		src = src[f.size:]
	}
	return dst, nil
}

// zstdBlockMax is the most that a block holds.
const zstdBlockMax = 128 << 10

// zstdFrame is a frame as its headers tell of it.
type zstdFrame struct {
	size int
	most int  // that it holds: what it says, else as much as its blocks may
	says bool // it holds that much, no less
}

// measureZstd looks at the first frame of src. Nothing is decoded.
func measureZstd(src []byte) (f zstdFrame, err error) {
	var h zstd.Header
	if err := h.Decode(src); err != nil {
		return f, err
	}
	if h.Skippable {
		if f.size = h.HeaderSize + int(h.SkippableSize); f.size > len(src) {
			return f, io.ErrUnexpectedEOF
		}
		return f, nil
	}
	const header = 3
	blockMax := zstdBlockMax
	if !h.SingleSegment {
		blockMax = int(min(h.WindowSize, zstdBlockMax))
	}
	size, most := h.HeaderSize, 0
	for last := false; !last; {
		if size > len(src)-header {
			return f, io.ErrUnexpectedEOF
		}
		b := int(src[size]) | int(src[size+1])<<8 | int(src[size+2])<<16
		last = b&1 != 0
		size += header
		switch n := b >> 3; b >> 1 & 3 {
		case 0: // as it is
			size, most = size+n, most+n
		case 1: // one byte, so many times
			size, most = size+1, most+n
		default:
			size, most = size+n, most+blockMax
		}
	}
	if h.HasCheckSum {
		size += 4
	}
	switch {
	case size > len(src):
		return f, io.ErrUnexpectedEOF
	case h.HasFCS && h.FrameContentSize > uint64(most):
		return f, errors.New("a zstd frame declares a larger size than its blocks can hold")
	case h.HasFCS:
		most = int(h.FrameContentSize)
	}
	return zstdFrame{size, most, h.HasFCS}, nil
}

// decode appends what the frame src holds to dst, at most left bytes. It is decoded to where it comes to stand, which is the history that it refers to: a large window costs
// nothing. Where it does not say its size and the room turns out to be too small, decoding begins anew with more, so that a bomb gets memory only for what it has proven to hold.
func (f *zstdFrame) decode(d *zstd.Decoder, dst, src []byte, left int) ([]byte, error) {
	if f.says && f.most > left {
		return dst, record.ErrTooLarge
	}
	room := f.most
	if !f.says {
		room = min(f.most, left, max(growthFirst, zstdTrust*len(src), cap(dst)-len(dst)))
	}
	for {
		dst = slices.Grow(dst, room)
		at := len(dst)
		out, err := d.DecodeAll(src, dst[at:at:at+room])
		switch {
		case err == nil:
			return dst[:at+len(out)], nil
		case room == f.most || len(out)+zstdBlockMax <= room: // more room would not help
			return dst, err
		case room == left:
			return dst, record.ErrTooLarge
		}
		room = min(f.most, left, zstdGrowth*room)
	}
}

func (c *Codec) zstd(dst, src []byte, level int) ([]byte, error) {
	l := zstdLevel(level)
	pool := &c.zstdWriters[int(l)-int(zstd.SpeedFastest)]
	w, _ := pool.Get().(*zstd.Encoder)
	if w == nil {
		var err error
		// The batch's CRC covers the bytes; Java's stream writes none either.
		w, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(l), zstd.WithEncoderCRC(false),
			zstd.WithWindowSize(zstdWindow), zstd.WithZeroFrames(true))
		if err != nil {
			return dst, err
		}
	}
	out := w.EncodeAll(src, dst)
	pool.Put(w)
	return out, nil
}

// zstdWindow is the window of what we write: batches are rarely larger, and every reader must hold it.
const zstdWindow = 1 << 20
