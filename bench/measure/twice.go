package measure

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs/osfs"
)

// The sizes in bytes that the broker's write path uses too.
const (
	twiceJournal  = 64 << 20
	twicePiece    = 256 << 10 // of one write to a segment
	twiceBuffer   = 2 << 20
	twiceSegments = 4
)

// Twice measures the physical limit of a broker with a journal. Without any network, it writes each byte durably to a
// preallocated journal with direct I/O, and once more to a segment file through the page cache.
type Twice struct {
	Commit   int // bytes of one journal write, at most 2 MiB
	InFlight int // concurrent journal writes
	Length   time.Duration
	// Ready, if not nil, is called after the preparation, when the measurement begins.
	Ready func()
}

// Run returns the MB per second that have reached both places on the disk of dir, including the final sync.
func (t Twice) Run(dir string) (mbs float64, err error) {
	if dir, err = os.MkdirTemp(dir, "twice-"); err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	buffer := osfs.Memory{}.Map(twiceBuffer)
	if buffer == nil {
		return 0, errors.New("cannot allocate the buffer for direct I/O")
	}
	defer osfs.Memory{}.Unmap(buffer)
	_, _ = rand.Read(buffer) // a virtual disk may store zeros faster
	journal, err := os.OpenFile(filepath.Join(dir, "journal"), os.O_CREATE|os.O_RDWR|unix.O_DIRECT|unix.O_DSYNC, 0o600)
	if err != nil {
		return 0, fmt.Errorf("%w; choose a directory on a file system that supports O_DIRECT", err)
	}
	defer journal.Close()
	for at := int64(0); at < twiceJournal; at += twiceBuffer {
		if _, err := journal.WriteAt(buffer, at); err != nil {
			return 0, err
		}
	}
	if t.Ready != nil {
		t.Ready()
	}
	start := time.Now()
	commit := buffer[:(t.Commit+reservePage-1)/reservePage*reservePage]
	pieces := make(chan struct{}, twiceJournal/twicePiece) // the segments may lag by one journal
	var written int64
	errs := make([]error, 2)
	var segments sync.WaitGroup
	segments.Go(func() { written, errs[0] = writeSegments(dir, buffer[:twicePiece], pieces) })
	errs[1] = t.writeJournal(journal, commit, pieces)
	segments.Wait()
	return float64(written) / 1e6 / time.Since(start).Seconds(), errors.Join(errs...)
}

// writeJournal sends one value to pieces for each twicePiece bytes that have become durable, and then closes it.
func (t Twice) writeJournal(journal *os.File, commit []byte, pieces chan<- struct{}) error {
	defer close(pieces)
	end, size := time.Now().Add(t.Length), int64(len(commit))
	var commits atomic.Int64
	var writers sync.WaitGroup
	errs := make([]error, t.InFlight)
	for i := range errs {
		writers.Go(func() {
			for time.Now().Before(end) {
				n := commits.Add(1)
				if _, errs[i] = journal.WriteAt(commit, n%(twiceJournal/size)*size); errs[i] != nil {
					return
				}
				for range n*size/twicePiece - (n-1)*size/twicePiece {
					pieces <- struct{}{}
				}
			}
		})
	}
	writers.Wait()
	return errors.Join(errs...)
}

// writeSegments appends the pieces to its files in turn, starts their write-back, and syncs the files at the end.
func writeSegments(dir string, piece []byte, pieces <-chan struct{}) (written int64, err error) {
	defer func() {
		for range pieces { // after an error, the journal's writers must not block
		}
	}()
	var files [twiceSegments]*os.File
	for i := range files {
		if files[i], err = os.CreateTemp(dir, "segment-"); err != nil {
			return 0, err
		}
		defer files[i].Close()
	}
	for range pieces {
		n := written / twicePiece
		file, at := files[n%twiceSegments], n/twiceSegments*twicePiece
		if _, err := file.WriteAt(piece, at); err != nil {
			return 0, err
		}
		_ = unix.SyncFileRange(int(file.Fd()), at, twicePiece, unix.SYNC_FILE_RANGE_WRITE) // the sync reports errors
		written += twicePiece
	}
	for _, file := range files {
		err = errors.Join(err, file.Sync())
	}
	return written, err
}
