package vfs

import (
	"fmt"

	"github.com/cespare/xxhash/v2"
)

// confirmReads is how often ReadConfirmed reads a range before it gives up.
const confirmReads = 5

// ReadConfirmed fills p from a file, and repeats the read until it returns the same bytes twice in a row. Use it for
// bytes that replace their original without a CRC check, because one wrong read would otherwise become permanent.
func ReadConfirmed(file File, p []byte, at int64) error {
	var last uint64
	for i := range confirmReads {
		if n, err := file.ReadAt(p, at); n < len(p) {
			if err == nil {
				err = ErrIO
			}
			return fmt.Errorf("cannot read %d bytes at file position %d: %w", len(p), at, err)
		}
		sum := xxhash.Sum64(p)
		if i > 0 && sum == last {
			return nil
		}
		last = sum
	}
	return fmt.Errorf("each read of %d bytes at file position %d returns different data: %w", len(p), at, ErrIO)
}
