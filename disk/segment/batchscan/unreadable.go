package batchscan

import (
	"errors"
	"fmt"
)

// maxBadBlocks is the number of unreadable blocks after which a Scanner returns an error instead of searching on. The
// disk has then probably failed as a whole, and recovery must take it offline instead of trying each block.
const maxBadBlocks = 1024

// unreadable is the Flaw of a batch that the disk cannot read.
type unreadable struct{ Flaw }

func (u unreadable) Unwrap() error { return u.Flaw }

// read reads at least want bytes into p. It substitutes wrong bytes for unreadable ones, so that a search gets past
// them.
func (s *Scanner) read(p []byte, pos int64, want int) (int, error) {
	if s.bad.Len() > maxBadBlocks {
		return 0, fmt.Errorf("%s has more than %d unreadable blocks: %w", s.Path, maxBadBlocks, s.bad.Cause(0, s.End))
	}
	return s.bad.Read(s.File, p, pos, want)
}

// orUnreadable returns a Flaw if the Scanner has substituted any of size bytes at pos, and otherwise err.
func (s *Scanner) orUnreadable(err error, pos, size int64) error {
	if cause := s.bad.Cause(pos, min(pos+size, s.End)); cause != nil {
		return unreadable{Flaw("the batch is unreadable: " + cause.Error())}
	}
	return err
}

// IsUnreadable reports whether an earlier read has failed within the batch at pos. Nothing is known about such a batch,
// so it may have been complete and acknowledged.
func (s *Scanner) IsUnreadable(pos int64) bool {
	if s.bad.Len() == 0 {
		return false
	}
	_, err := s.Batch(pos)
	_, isFlaw := errors.AsType[Flaw](err)
	_, isUnreadable := errors.AsType[unreadable](err)
	return isUnreadable || err != nil && !isFlaw
}
