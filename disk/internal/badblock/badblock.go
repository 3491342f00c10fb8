// Package badblock turns unreadable bytes into wrong ones, so that the code that handles corruption also handles bad
// sectors and files that were removed or cut short (design record 113). Start reading at List.Read.
package badblock

import (
	"errors"
	"io"
	"math"
	"slices"

	"odradek/disk/vfs"
)

// Filler is the value of each unreadable byte. It must not be zero, because recovery takes zeros for a torn write. A
// run of it is not valid in any file: offsets, lengths and timestamps become negative.
const Filler = 0xff

// attempts is the number of consecutive failed reads after which a block counts as unreadable.
const attempts = 3

// List holds the unreadable ranges that reads of one file have found. Each range is read only until it is listed,
// because a failing disk can take seconds for each attempt. The zero value is empty.
type List struct {
	ranges []badRange
}

// badRange is the bytes from start up to, but not including, end.
type badRange struct {
	start, end int64
	cause      error
}

// Len returns the number of unreadable ranges.
func (l *List) Len() int { return len(l.ranges) }

// Cause returns why a byte from start up to end is unreadable, or nil if none is known to be.
func (l *List) Cause(start, end int64) error {
	if bad := l.find(start, end); bad != nil {
		return bad.cause
	}
	return nil
}

func (l *List) find(start, end int64) *badRange {
	i := slices.IndexFunc(l.ranges, func(r badRange) bool { return r.start < end && start < r.end })
	if i < 0 {
		return nil
	}
	return &l.ranges[i]
}

// Read reads at least want bytes into p, with Filler for those that are unreadable. The file should have them, so its
// end counts as unreadable too. Read fails only if the error says nothing about these bytes: the process lacks file
// descriptors, or the whole file system has failed.
func (l *List) Read(file vfs.File, p []byte, at int64, want int) (n int, _ error) {
	failures := 0 // of consecutive reads at the position at+n
	for n < want {
		pos, rest := at+int64(n), p[n:]
		if bad := l.find(pos, pos+1); bad != nil {
			n += Fill(rest[:min(int64(len(rest)), bad.end-pos)])
			failures = 0
			continue
		}
		blockEnd := (pos/vfs.Block + 1) * vfs.Block
		if failures > 0 { // the bad block may be any one of a longer read
			rest = rest[:min(int64(len(rest)), blockEnd-pos)]
		}
		got, err := file.ReadAt(rest, pos)
		n += got
		switch {
		case got > 0:
			failures = 0
		case errors.Is(err, vfs.ErrTooMany):
			return n, err
		case failures+1 < attempts:
			failures++
		case err == io.EOF || err == nil:
			l.ranges = append(l.ranges, badRange{pos, math.MaxInt64, errCutShort})
		case errors.Is(err, vfs.ErrNotExist):
			l.ranges = append(l.ranges, badRange{pos, math.MaxInt64, err})
		case hasFailed(file):
			return n, err
		default:
			l.ranges = append(l.ranges, badRange{pos, blockEnd, err})
		}
	}
	return n, nil
}

// hasFailed reports whether even the size of a file is unavailable, as in a file system that has shut down.
func hasFailed(file vfs.File) bool {
	_, err := file.Size()
	return err != nil
}

var errCutShort = errors.New("the file has become shorter: another process is modifying the log directory")

// Fill sets all of p to Filler, and returns its length.
func Fill(p []byte) int {
	for i := range p {
		p[i] = Filler
	}
	return len(p)
}

// Filled returns a file whose ReadAt fills the whole buffer, as List.Read does. Use it only for data that a checksum or
// a comparison with the log will verify, and only from one goroutine.
func Filled(file vfs.File) vfs.File { return &filled{File: file} }

type filled struct {
	vfs.File
	bad List
}

func (f *filled) ReadAt(p []byte, at int64) (int, error) { return f.bad.Read(f.File, p, at, len(p)) }
