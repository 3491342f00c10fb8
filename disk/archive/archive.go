// Package archive is recordings in files: the ring of a node, and what is saved of it.
//
// A saved recording is packed pieces, one behind the other, so that files can be joined:
//
//	packed = "ODR1", length of the frame (4 bytes, little-endian), a zstd frame with the piece
//
// A piece that its node has saved while it was writing it begins with "ODR+".
//
// A ring is a folder of numbered files: N.odr is one packed piece. N.open is one that is being written,
// or was when its process ended: its length (8 bytes, little-endian), the piece, and zeros.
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
	magic      = "ODR1"
	magicLive  = "ODR+"
	packedHead = len(magic) + 4
	// OpenHead is how many bytes come before the piece in an open file.
	OpenHead = 8
	// PieceMost is the size of the largest piece.
	PieceMost = 16 << 20
	// FileMost is that of the largest file that is read: it is held in memory.
	FileMost = 4 << 30
	window   = 256 << 10
)

func packer(to io.Writer) *zstd.Encoder {
	z, err := zstd.NewWriter(to, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithWindowSize(window), zstd.WithLowerEncoderMem(true))
	if err != nil {
		panic("invariant: invalid zstd options: " + err.Error())
	}
	return z
}

// Pack appends a piece, packed.
func Pack(dst, piece []byte) []byte {
	at := len(dst)
	dst = packer(nil).EncodeAll(piece, append(dst, magic+"\x00\x00\x00\x00"...))
	binary.LittleEndian.PutUint32(dst[at+len(magic):], uint32(len(dst)-at-packedHead))
	return dst
}

// PackTo is Pack into an empty file, with the memory of a few blocks. It reads the piece a block at a
// time, so its reader sets the pace.
func PackTo(file io.WriterAt, piece io.Reader) error {
	frame := io.NewOffsetWriter(file, int64(packedHead))
	z := packer(frame)
	_, err := z.ReadFrom(piece)
	if err = errors.Join(err, z.Close()); err != nil {
		return err
	}
	size, _ := frame.Seek(0, io.SeekCurrent) // it never fails
	_, err = file.WriteAt(binary.LittleEndian.AppendUint32([]byte(magic), uint32(size)), 0)
	return err
}

// Piece is a piece that is still packed.
type Piece struct {
	Head  recording.Head
	Live  bool // its node was running when it was saved
	frame []byte
}

// unpack returns the first bytes of a frame.
func unpack(frame io.Reader, most int) ([]byte, error) {
	z, err := zstd.NewReader(frame, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(PieceMost))
	if err != nil {
		return nil, err
	}
	defer z.Close()
	return io.ReadAll(io.LimitReader(z, int64(most)))
}

// Bytes unpacks a piece.
func (p *Piece) Bytes() ([]byte, error) {
	b, err := unpack(bytes.NewReader(p.frame), PieceMost+1)
	if err == nil && len(b) > PieceMost {
		err = errors.New("the decompressed data exceeds the maximum size")
	}
	if err != nil {
		return nil, fmt.Errorf("recording chunk %d of node %d is corrupt: %w", p.Head.Piece, p.Head.Node, err)
	}
	return b, nil
}

func headOf(frame io.Reader) (recording.Head, error) {
	begins, err := unpack(frame, recording.HeadMost)
	if err != nil {
		return recording.Head{}, fmt.Errorf("the recording is corrupt: %w", err)
	}
	return recording.ReadHead(begins)
}

// ErrCutShort says that a file ends within a piece. Those before it are whole.
var ErrCutShort = errors.New("the recording is truncated: the file was not copied completely")

// Split returns the pieces of a saved recording. With an error it returns those before that.
func Split(data []byte) (pieces []Piece, err error) {
	if len(data) == 0 {
		return nil, errors.New("the file is empty")
	}
	for len(data) > 0 {
		live := bytes.HasPrefix(data, []byte(magicLive))
		if !live && !bytes.HasPrefix(data, []byte(magic)) {
			return pieces, recording.ErrNoRecording
		}
		if len(data) < packedHead || int(binary.LittleEndian.Uint32(data[len(magic):])) > len(data)-packedHead {
			return pieces, ErrCutShort
		}
		end := packedHead + int(binary.LittleEndian.Uint32(data[len(magic):]))
		p := Piece{Live: live, frame: data[packedHead:end]}
		if p.Head, err = headOf(bytes.NewReader(p.frame)); err != nil {
			return pieces, err
		}
		pieces, data = append(pieces, p), data[end:]
	}
	return pieces, nil
}

// Open returns the pieces of a saved recording, or of a ring.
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

// Size is that of a piece as it is packed.
func (p *Piece) Size() int { return len(p.frame) }
