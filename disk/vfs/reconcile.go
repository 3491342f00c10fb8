package vfs

import (
	"bytes"
	"fmt"
)

// Reconciler is a File that can find bytes which are readable but will never reach the disk. After
// a failed write-back, Linux keeps the pages in its cache and marks them clean, so a later SyncData
// succeeds without writing them. The pages outlive the process that saw the error.
type Reconciler interface {
	// Reconcile writes such bytes again, from an offset on, so that the next SyncData covers them.
	// The content of the file does not change. No other writer may be active.
	Reconcile(from int64) (Reconciled, error)
}

// Reconciled is the result of Reconcile.
type Reconciled struct {
	Written bool // the file needs a SyncData
	Lost    bool // the disk is known to have lacked bytes
}

// Reconcile makes sure that the next SyncData covers all that a file reads from an offset on. A
// file that is no Reconciler is written again.
func Reconcile(file File, from int64) (Reconciled, error) {
	if r, ok := file.(Reconciler); ok {
		return r.Reconcile(from)
	}
	return Rewrite(file, from)
}

// rewriteChunk is how many bytes Rewrite handles at a time.
const rewriteChunk = 64 << 10

// Rewrite writes a file's own bytes over it from an offset on. It skips chunks of zeros: a lost
// write reads as zeros anyway, and a sparse file has to stay sparse.
func Rewrite(file File, from int64) (done Reconciled, err error) {
	size, err := file.Size()
	if err != nil || from >= size {
		return done, err
	}
	buf := make([]byte, min(size-from, rewriteChunk))
	for ; from < size; from += rewriteChunk {
		chunk := buf[:min(size-from, rewriteChunk)]
		if n, err := file.ReadAt(chunk, from); n < len(chunk) {
			return done, fmt.Errorf("cannot read %d bytes at file position %d: %w", len(chunk), from, err)
		}
		if bytes.Count(chunk, []byte{0}) == len(chunk) {
			continue
		}
		if _, err := file.WriteAt([][]byte{chunk}, from); err != nil {
			return done, err
		}
		done.Written = true
	}
	return done, nil
}

// ErrorClearer is an FS whose first SyncAll may report a write-back error from before the process
// started.
type ErrorClearer interface {
	// ClearErrors discards such errors. Call it before the first write, and then Reconcile each file
	// that may have been affected.
	ClearErrors()
}
