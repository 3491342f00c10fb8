package batchscan

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"odradek/core/record"
)

// windows recycles the buffers of IntactEnd, which every fetch of older records calls.
var windows = sync.Pool{New: func() any { return new([RecoverChunk]byte) }}

// IntactEnd verifies the batches between two positions. It returns to, or the position of the first batch that is
// corrupt or unreadable, with the cause. next is the offset that follows the file.
//
// No CRC covers a base offset, so a batch that follows a gap must also end before its successor begins. The caller
// checks the offset of the first batch.
func (s *Scanner) IntactEnd(from, to int64, next record.Offset) (int64, error) {
	window := windows.Get().(*[RecoverChunk]byte)
	defer windows.Put(window)
	part := Scanner{File: s.File, Path: s.Path, End: to, Buf: window[:]}
	// settled is the end of the batches whose offsets are beyond doubt, and expected follows the last batch.
	settled, expected := from, record.NoOffset
	for pos := from; pos < to; {
		b, err := part.Batch(pos)
		if err != nil {
			return pos, err
		}
		if b.BaseOffset < expected {
			return settled, overlap(b.BaseOffset, expected)
		}
		if settled = pos; pos == from || b.BaseOffset == expected {
			settled += int64(b.Size)
		}
		pos, expected = pos+int64(b.Size), b.NextOffset()
	}
	if settled < to {
		if err := s.checkSuccessor(to, expected, next); err != nil {
			return settled, err
		}
	}
	return to, nil
}

// checkSuccessor returns a Flaw if the batch at pos, or at the end of the file the offset next, is below expected.
func (s *Scanner) checkSuccessor(pos int64, expected, next record.Offset) error {
	b, err := s.Header(pos)
	if _, isFlaw := errors.AsType[Flaw](err); isFlaw {
		return nil // the read that begins at pos reports it
	} else if err == nil {
		next = b.BaseOffset
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	if next < expected {
		return overlap(next, expected)
	}
	return nil
}

func overlap(base, expected record.Offset) Flaw {
	return Flaw(fmt.Sprintf("offset %d follows a batch that ends at offset %d", base, expected-1))
}
