package vfs

import (
	"bytes"
	"errors"
)

// Reconciler is a File that can find data that is readable from the page cache but will never reach the disk. After a
// failed writeback, Linux keeps the pages in its cache and marks them clean, so a later SyncData succeeds without
// writing them. The pages remain cached after the process that got the error has exited.
type Reconciler interface {
	// Reconcile rewrites such data, starting at position from, so that the next SyncData makes it durable. The content
	// of the file does not change. No other writer may be active.
	Reconcile(from int64) (Reconciled, error)
}

// Reconciled is the result of Reconcile.
type Reconciled struct {
	Written bool // the file needs a SyncData
	Lost    bool // the data on disk was found to differ from the page cache
}

// Reconcile ensures that the next SyncData makes all readable data of a file durable, starting at position from. If the
// file does not implement Reconciler, Reconcile rewrites all of that data.
func Reconcile(file File, from int64) (Reconciled, error) {
	if r, ok := file.(Reconciler); ok {
		return r.Reconcile(from)
	}
	return Rewrite(file, from)
}

// rewriteChunk is how many bytes Rewrite handles at a time.
const rewriteChunk = 64 << 10

// Rewrite reads a file, starting at position from, and writes the same bytes back. It skips chunks that contain only
// zeros, because a lost write reads as zeros anyway, and a sparse file must stay sparse. It also skips
// unreadable blocks, because the page cache does not have them.
func Rewrite(file File, from int64) (done Reconciled, err error) {
	size, err := file.Size()
	if err != nil || from >= size {
		return done, err
	}
	r := rewriter{file: file}
	buf := make([]byte, min(size-from, rewriteChunk))
	for ; from < size; from += rewriteChunk {
		if err := r.rewrite(buf[:min(size-from, rewriteChunk)], from); err != nil {
			return r.done, err
		}
	}
	return r.done, nil
}

// maxSkippedBlocks is the number of unreadable blocks after which Rewrite takes the whole disk for failed.
const maxSkippedBlocks = 1024

// rewriter is the state of a Rewrite.
type rewriter struct {
	file    File
	done    Reconciled
	skipped int // unreadable blocks
}

// rewrite rewrites the range that fills chunk, from position at on.
func (r *rewriter) rewrite(chunk []byte, at int64) error {
	err := ReadConfirmed(r.file, chunk, at)
	if errors.Is(err, ErrIO) && !errors.Is(err, errUnstable) && r.skipped < maxSkippedBlocks {
		first := Block - at%Block
		if int64(len(chunk)) <= first {
			r.skipped++
			return nil
		}
		if err := r.rewrite(chunk[:first], at); err != nil {
			return err
		}
		return r.rewrite(chunk[first:], at+first)
	}
	if err != nil || bytes.Count(chunk, []byte{0}) == len(chunk) {
		return err
	}
	if _, err := r.file.WriteAt([][]byte{chunk}, at); err != nil {
		return err
	}
	r.done.Written = true
	return nil
}

// ErrorClearer is an FS whose first SyncAll may report a write-back error from before the process
// started.
type ErrorClearer interface {
	// ClearErrors discards such errors. Call it before the first write, and then Reconcile each file
	// that may have been affected.
	ClearErrors()
}
