package codec

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/pierrec/lz4/v4"
)

// lz4Levels counts the fast compressor and the nine levels of the high-ratio compressor.
const lz4Levels = 10

// lz4KafkaDefault is Kafka's default level, for which Kafka uses the fast compressor. Kafka's levels 10–17 have no
// equivalent here.
const lz4KafkaDefault = 9

var lz4Table = [lz4Levels]lz4.CompressionLevel{
	lz4.Fast, lz4.Level1, lz4.Level2, lz4.Level3, lz4.Level4, lz4.Level5, lz4.Level6, lz4.Level7, lz4.Level8, lz4.Level9,
}

func lz4Level(level int) int {
	if level <= 0 || level == lz4KafkaDefault {
		return 0
	}
	return min(level, lz4Levels-1)
}

// An LZ4 frame header consists of the magic number, flags, the block size, an optional content size and a checksum.
const (
	lz4Magic       = 0x184D2204
	lz4Header      = 4 + 2 + 1
	lz4ContentSize = 8
	lz4Checksum    = 4

	lz4Independent     = 1 << 5
	lz4BlockChecksums  = 1 << 4
	lz4HasContentSize  = 1 << 3
	lz4ContentChecksum = 1 << 2
)

var (
	errLZ4Magic     = errors.New("the data does not begin with an LZ4 frame")
	errLZ4Dependent = errors.New("the LZ4 frame uses dependent blocks, which Kafka clients cannot read: configure " +
		"the producer to write independent blocks")
)

// lz4Frame returns the first frame of src. Apache Kafka's clients read only the first frame, and support no other kind
// of frame.
func lz4Frame(src []byte) ([]byte, error) {
	at := lz4Header
	if len(src) < at {
		return nil, io.ErrUnexpectedEOF
	}
	if binary.LittleEndian.Uint32(src) != lz4Magic {
		return nil, errLZ4Magic
	}
	flags := src[4]
	if flags&lz4Independent == 0 {
		return nil, errLZ4Dependent
	}
	if flags&lz4HasContentSize != 0 {
		at += lz4ContentSize
	}
	for {
		if at > len(src)-4 {
			return nil, io.ErrUnexpectedEOF
		}
		size := int(binary.LittleEndian.Uint32(src[at:]) &^ (1 << 31)) // The top bit marks an uncompressed block.
		at += 4
		if size == 0 {
			break
		}
		if flags&lz4BlockChecksums != 0 {
			size += lz4Checksum
		}
		at += min(size, len(src)) // min prevents an overflow.
	}
	if flags&lz4ContentChecksum != 0 {
		at += lz4Checksum
	}
	if at > len(src) {
		return nil, io.ErrUnexpectedEOF
	}
	return src[:at], nil
}

func (c *Codec) unlz4(dst, src []byte, max int) ([]byte, error) {
	s := c.source(src)
	defer c.free(s)
	r, _ := c.lz4Readers.Get().(*lz4.Reader)
	if r == nil {
		r = lz4.NewReader(s)
		if err := r.Apply(lz4.ConcurrencyOption(1)); err != nil {
			return dst, err
		}
	} else {
		r.Reset(s)
	}
	out, err := readAll(dst, r, len(src), max)
	if err == nil {
		// The reader's state is undefined after an error, so reuse it only after a success.
		c.lz4Readers.Put(r)
	}
	return out, err
}

func (c *Codec) lz4(dst, src []byte, level int) ([]byte, error) {
	level = lz4Level(level)
	out := &sink{b: dst}
	w, _ := c.lz4Writers[level].Get().(*lz4.Writer)
	if w == nil {
		w = lz4.NewWriter(out)
		// Match Kafka's format: independent blocks of 64 KiB without checksums. The batch's CRC already covers the
		// data.
		err := w.Apply(lz4.ConcurrencyOption(1), lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false),
			lz4.BlockChecksumOption(false), lz4.CompressionLevelOption(lz4Table[level]))
		if err != nil {
			return dst, err
		}
	} else {
		w.Reset(out)
	}
	if _, err := w.Write(src); err != nil {
		return dst, err
	}
	if err := w.Close(); err != nil {
		return dst, err
	}
	c.lz4Writers[level].Put(w)
	return out.b, nil
}
