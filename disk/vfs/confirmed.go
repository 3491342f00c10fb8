package vfs

import (
	"fmt"

	"github.com/cespare/xxhash/v2"
)

const (
	// agreeingReads is how many consecutive reads must agree. Two wrong reads can both return zeros.
	agreeingReads = 3
	// confirmReads is how often ReadConfirmed reads a range before it gives up.
	confirmReads = 3 * agreeingReads
)

// ReadConfirmed fills p from a file, and repeats the read until several in a row agree. Use it for
// bytes that replace their original without a CRC check, because one wrong read would otherwise become permanent.
func ReadConfirmed(file File, p []byte, at int64) error {
	var last uint64
	agreeing := 0
	for range confirmReads {
		if n, err := file.ReadAt(p, at); n < len(p) {
			if err == nil {
				err = ErrIO
			}
			return fmt.Errorf("cannot read %d bytes at file position %d: %w", len(p), at, err)
		}
		if sum := xxhash.Sum64(p); sum != last {
			last, agreeing = sum, 0
		}
		if agreeing++; agreeing == agreeingReads {
			return nil
		}
	}
	return fmt.Errorf("reads of %d bytes at file position %d %w", len(p), at, errUnstable)
}

var errUnstable = fmt.Errorf("keep returning different data: %w", ErrIO)
