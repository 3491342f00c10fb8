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

// IntactEnd verifies the batches between two positions, and returns the end of the intact ones. If that is not to, it
// also returns the cause. next is the offset that follows the file. The Scanner needs no buffer.
//
// No CRC covers a base offset, so a batch that follows a gap must also end before its successor begins. The caller
// checks the offset of the first batch.
func (s *Scanner) IntactEnd(from, to int64, next record.Offset) (Place, error) {
	window := windows.Get().(*[RecoverChunk]byte)
	defer windows.Put(window)
	part := Scanner{File: s.File, Path: s.Path, End: to, Buf: window[:]}
	at := Place{Pos: from, Last: record.NoOffset}
	settled := at // the end of the batches whose offsets are beyond doubt
	for at.Pos < to {
		b, err := part.Batch(at.Pos)
		if err != nil {
			return at, err
		}
		if b.BaseOffset <= at.Last {
			return settled, overlap(b.BaseOffset, at.Last)
		}
		end := Place{Pos: at.Pos + int64(b.Size), Last: b.LastOffset()}
		if settled = at; at.Pos == from || b.BaseOffset == at.Last+1 {
			settled = end
		}
		at = end
	}
	if settled != at {
		rest := Scanner{File: s.File, Path: s.Path, End: s.End, Buf: window[:record.HeaderSize]}
		if err := rest.checkSuccessor(at, next); err != nil {
			return settled, err
		}
	}
	return at, nil
}

// checkSuccessor returns a Flaw if the batch at a place, or at the end of the file the offset next, overlaps the
// batches before it.
func (s *Scanner) checkSuccessor(at Place, next record.Offset) error {
	b, err := s.Header(at.Pos)
	if _, isFlaw := errors.AsType[Flaw](err); isFlaw {
		return nil // the read that begins there reports it
	} else if err == nil {
		next = b.BaseOffset
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	if next <= at.Last {
		return overlap(next, at.Last)
	}
	return nil
}

func overlap(base, last record.Offset) Flaw {
	return Flaw(fmt.Sprintf("offset %d follows a batch that ends at offset %d", base, last))
}
