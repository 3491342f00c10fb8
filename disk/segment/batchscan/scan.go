// Package batchscan reads and verifies the record batches of a segment file through a bounded buffer.
package batchscan

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math"

	"odradek/core/record"
	"odradek/disk/internal/badblock"
	"odradek/disk/vfs"
)

var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Bytes held while scanning: recovery reads far, a reader looks at a few headers.
const (
	RecoverChunk = 256 << 10 // what is read stays in a processor's cache for its CRC
	ReaderChunk  = 8 << 10
	jumpChunk    = 512 // who skips what was in the window goes from header to header of large batches
)

// Flaw says why the bytes at a position are no batch. Unreadable bytes are a flaw too.
type Flaw string

func (f Flaw) Error() string { return string(f) }

// Scanner reads batches from a file through a window of bounded size.
type Scanner struct {
	File vfs.File
	Path string // for messages
	End  int64  // bytes of the file that count
	Buf  []byte // the window: buf[:n] are the bytes from off on
	off  int64
	n    int
	bad  badblock.List
}

func New(file vfs.File, path string, end int64, chunk int) *Scanner {
	return &Scanner{File: file, Path: path, End: end, Buf: make([]byte, min(int64(chunk), end))}
}

// Window returns bytes from pos on: want of them, fewer only at the end. They are valid until the next call.
// want ≤ len(buf).
func (s *Scanner) Window(pos int64, want int) ([]byte, error) {
	want = int(min(int64(want), s.End-pos))
	if pos >= s.off && pos+int64(want) <= s.off+int64(s.n) {
		at := int(pos - s.off)
		return s.Buf[at:s.n], nil
	}
	ahead := len(s.Buf)
	if s.n > 0 && pos > s.off+int64(s.n) {
		ahead = max(want, min(jumpChunk, ahead))
	}
	s.off, s.n = pos, 0
	p := s.Buf[:min(int64(ahead), s.End-pos)]
	n, err := s.read(p, pos, want)
	if err != nil {
		return nil, err
	}
	s.n = n
	return s.Buf[:n], nil
}

// Header reads the batch header at pos: io.EOF at the end, a flaw if no batch can stand there.
func (s *Scanner) Header(pos int64) (record.Batch, error) {
	if pos >= s.End {
		return record.Batch{}, io.EOF
	}
	h, err := s.Window(pos, record.HeaderSize)
	if err != nil {
		return record.Batch{}, err
	}
	b, err := ParseHeader(h, s.End-pos)
	size := int64(record.HeaderSize)
	if err == nil {
		size = min(size, int64(b.Size)) // a legacy message can be shorter
	}
	return b, s.orUnreadable(err, pos, size)
}

// Batch reads the header at pos and checks the CRC of what follows, a window at a time.
func (s *Scanner) Batch(pos int64) (record.Batch, error) {
	b, err := s.Header(pos)
	if err != nil {
		return b, err
	}
	sum, err := s.checksum(pos, &b)
	if err == nil && sum != b.CRC {
		err = Flaw(fmt.Sprintf("the batch has CRC %08x, but its header specifies %08x", sum, b.CRC))
	}
	return b, s.orUnreadable(err, pos, int64(b.Size))
}

// sum is the CRC of the bytes from at up to end.
func (s *Scanner) sum(table *crc32.Table, at, end int64) (uint32, error) {
	sum := uint32(0)
	for at < end {
		p, err := s.Window(at, 1)
		if err != nil {
			return 0, err
		}
		p = p[:min(int64(len(p)), end-at)]
		sum = crc32.Update(sum, table, p)
		at += int64(len(p))
	}
	return sum, nil
}

// CRCFrom is the place in a batch from which on its CRC counts: the attributes.
const CRCFrom = 21

// ParseHeader reads the first bytes of a batch of which left bytes are there. A flaw if they cannot be one.
func ParseHeader(h []byte, left int64) (record.Batch, error) {
	if record.StartsLegacy(h) {
		return parseLegacy(h, left)
	}
	if left < record.HeaderSize || len(h) < record.HeaderSize {
		return record.Batch{}, Flaw(fmt.Sprintf("the remaining %d bytes are too short for a batch header", left))
	}
	size := int64(int32(binary.BigEndian.Uint32(h[8:]))) + record.LogOverhead
	if size < record.HeaderSize || size > left || size > math.MaxInt32 {
		return record.Batch{}, Flaw(fmt.Sprintf("invalid batch length %d, with %d bytes left in the file", size, left))
	}
	if h[16] != 2 {
		return record.Batch{}, Flaw(fmt.Sprintf("unsupported magic byte %d", h[16]))
	}
	b, err := record.ParseHeader(h[:record.HeaderSize])
	if err != nil {
		return record.Batch{}, Flaw(err.Error())
	}
	if b.BaseOffset < 0 || b.LastOffsetDelta < 0 || b.BaseOffset > math.MaxInt64-math.MaxInt32-1 || b.Count < 0 {
		return b, Flaw(fmt.Sprintf("invalid batch header: base offset %d, last offset delta %d, %d records",
			b.BaseOffset, b.LastOffsetDelta, b.Count))
	}
	return b, nil
}

// markerMax bounds a marker's batch: no transaction is ended by a larger one.
const markerMax = 1024

// ReadMarker reads the records of a control batch that may be a marker.
func (s *Scanner) ReadMarker(pos int64, b *record.Batch) error {
	if !b.Control() || !b.Idempotent() || b.Size > markerMax {
		return nil
	}
	b.Data = make([]byte, b.Size)
	if _, err := s.read(b.Data, pos, len(b.Data)); err != nil {
		return err
	}
	return s.bad.Cause(pos, pos+int64(b.Size))
}
