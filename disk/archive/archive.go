// Package archive stores flight recordings in files: the ring that a running node writes, and recordings saved from
// that ring. Start reading at Open for saved recordings, and at Save in ring.go for the ring.
//
// A recording consists of chunks, which the API calls pieces. A saved recording is a sequence of compressed chunks, so
// files can be concatenated:
//
//	chunk = "ODR1", frame length (4 bytes, little-endian), one zstd frame
//
// A chunk starts with "ODR+" instead if its node saved it while still writing to it.
//
// A ring is a directory of numbered files. N.odr holds one compressed chunk. N.open holds a chunk that is being
// written, or was when the process ended: its length (8 bytes, little-endian), the uncompressed chunk, and zero
// padding.
package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"

	"odradek/core/recording"
)

const (
	magic           = "ODR1"
	magicLive       = "ODR+"
	chunkHeaderSize = len(magic) + 4
	// OpenHead is the size of the length prefix in a .open file.
	OpenHead = 8
	// PieceMost is the maximum size of an uncompressed chunk.
	PieceMost = 16 << 20
	// FileMost is the maximum size of a file that Open accepts, because Open loads it into memory.
	FileMost = 4 << 30
	window   = 256 << 10
)

func newEncoder(to io.Writer) *zstd.Encoder {
	z, err := zstd.NewWriter(to, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithWindowSize(window), zstd.WithLowerEncoderMem(true))
	if err != nil {
		panic("invariant: invalid zstd options: " + err.Error())
	}
	return z
}

// Pack compresses a chunk and appends it to dst.
func Pack(dst, piece []byte) []byte {
	at := len(dst)
	dst = newEncoder(nil).EncodeAll(piece, append(dst, magic+"\x00\x00\x00\x00"...))
	binary.LittleEndian.PutUint32(dst[at+len(magic):], uint32(len(dst)-at-chunkHeaderSize))
	return dst
}

// PackLive is like Pack, for the last chunk of a node that is still running.
func PackLive(dst, piece []byte) []byte {
	packed := Pack(dst, piece)
	copy(packed[len(dst):], magicLive)
	return packed
}

// PackTo is like Pack, but writes to an empty file and buffers only a few blocks. It reads the chunk one block at a
// time, so the reader can throttle it.
func PackTo(file io.WriterAt, piece io.Reader) error {
	frame := io.NewOffsetWriter(file, int64(chunkHeaderSize))
	z := newEncoder(frame)
	_, err := z.ReadFrom(piece)
	if err = errors.Join(err, z.Close()); err != nil {
		return err
	}
	size, _ := frame.Seek(0, io.SeekCurrent) // Seek cannot fail here.
	_, err = file.WriteAt(binary.LittleEndian.AppendUint32([]byte(magic), uint32(size)), 0)
	return err
}

// Piece is a compressed chunk of a recording.
type Piece struct {
	Head  recording.Head
	Live  bool // the node was running when the chunk was saved
	frame []byte
}

// decompress returns at most limit bytes from the start of a zstd frame.
func decompress(frame io.Reader, limit int) ([]byte, error) {
	z, err := zstd.NewReader(frame, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(PieceMost))
	if err != nil {
		return nil, err
	}
	defer z.Close()
	return io.ReadAll(io.LimitReader(z, int64(limit)))
}

// Bytes decompresses the chunk.
func (p *Piece) Bytes() ([]byte, error) {
	b, err := decompress(bytes.NewReader(p.frame), PieceMost+1)
	if err == nil && len(b) > PieceMost {
		err = errors.New("the decompressed data exceeds the maximum size")
	}
	if err != nil {
		return nil, fmt.Errorf("recording chunk %d of node %d is corrupt: %w", p.Head.Piece, p.Head.Node, err)
	}
	return b, nil
}

func readHead(frame io.Reader) (recording.Head, error) {
	prefix, err := decompress(frame, recording.HeadMost)
	if err != nil {
		return recording.Head{}, fmt.Errorf("the recording is corrupt: %w", err)
	}
	return recording.ReadHead(prefix)
}

// ErrCutShort means that a file ends in the middle of a chunk. The preceding chunks are complete.
var ErrCutShort = errors.New("the recording is truncated: the file was not copied completely")

// Split returns the chunks of a saved recording. On an error, it also returns the chunks before the error.
func Split(data []byte) (pieces []Piece, err error) {
	if len(data) == 0 {
		return nil, errors.New("the file is empty")
	}
	for len(data) > 0 {
		live := bytes.HasPrefix(data, []byte(magicLive))
		if !live && !bytes.HasPrefix(data, []byte(magic)) {
			return pieces, recording.ErrNoRecording
		}
		if len(data) < chunkHeaderSize ||
			int(binary.LittleEndian.Uint32(data[len(magic):])) > len(data)-chunkHeaderSize {
			return pieces, ErrCutShort
		}
		end := chunkHeaderSize + int(binary.LittleEndian.Uint32(data[len(magic):]))
		p := Piece{Live: live, frame: data[chunkHeaderSize:end]}
		if p.Head, err = readHead(bytes.NewReader(p.frame)); err != nil {
			return pieces, err
		}
		pieces, data = append(pieces, p), data[end:]
	}
	return pieces, nil
}

// Open returns the chunks of a saved recording, or of a ring if path is a directory.
func Open(path string) ([]Piece, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		var saved bytes.Buffer
		if err := Save(&saved, path, 0); err != nil {
			return nil, err
		}
		return Split(saved.Bytes())
	}
	if !info.Mode().IsRegular() || info.Size() > FileMost {
		return nil, errors.New("not a regular file of at most 4 GiB: use --last to save a shorter recording")
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Split(data)
}

// Size returns the compressed size of the chunk.
func (p *Piece) Size() int { return len(p.frame) }
