// Package prewrite writes the batches of appends to their segment files without the lock of the log directory, so that
// appends to different partitions proceed in parallel (design record 75). Start reading at Set.Gather.
//
//	Set.Gather ─▶ Dir.Reserve ─▶ Run.Write ─▶ Dir.Confirm, Dir.Write
//	              with the lock               with the lock
//
// Dir.Write then finds the batches in the file, and only updates the log's state and indexes. The caller must not pass
// another operation of the same logs to the Dir in between. After a power loss, recovery treats prewritten batches
// like any append that was not yet reported.
package prewrite

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// Run is a sequence of consecutive batches of one log.
type Run struct {
	Stream stream.ID
	Bufs   [][]byte
	Size   int64

	// Set by the Dir.
	File vfs.File // nil: the batches cannot be prewritten, and Dir.Write writes them
	From int64    // position in File
	Room int64    // bytes to preallocate at From

	// Set by Write.
	GotRoom bool
	Err     error
}

// Add appends the batch of an operation to the run.
func (r *Run) Add(op *contract.DiskOp) {
	op.Batch.Stamp()
	r.Bufs = append(r.Bufs, op.Batch.Data)
	r.Size += int64(len(op.Batch.Data))
}

// Write writes the batches to their reserved position. Different runs may be written concurrently.
func (r *Run) Write() {
	if r.File == nil || r.Size == 0 {
		return
	}
	if a, ok := r.File.(vfs.Allocator); ok && r.Room > 0 {
		r.GotRoom = a.Allocate(r.From, r.Room) == nil
	}
	n, err := r.File.WriteAt(r.Bufs, r.From)
	if r.Err = err; err == nil && n != r.Size {
		r.Err = fmt.Errorf("%s at byte %d: short write, %d of %d bytes written: %w", r.Stream, r.From, n, r.Size,
			vfs.ErrIO)
	}
}

// Set holds the runs for a list of operations. It reuses its memory.
type Set struct {
	Runs []Run
	open map[stream.ID]int // index in Runs, or closed
}

// closed marks a log that has had an operation other than an append, which may move its end.
const closed = -1

// Gather replaces the set's runs with the appends in ops. For each log, it stops at the first operation that is not
// an append.
func (s *Set) Gather(ops []contract.DiskOp) { s.GatherExcept(ops, nil) }

// GatherExcept is like Gather, but also stops at the appends for which skip returns true.
func (s *Set) GatherExcept(ops []contract.DiskOp, skip func(*contract.DiskOp) bool) {
	s.Reset()
	if s.open == nil {
		s.open = map[stream.ID]int{}
	}
	for i := range ops {
		op := &ops[i]
		at, seen := s.open[op.Stream]
		if op.Kind != contract.DiskAppend || at == closed || int(op.Batch.Size) != len(op.Batch.Data) ||
			op.Batch.Size < op.Batch.MinSize() || skip != nil && skip(op) {
			s.open[op.Stream] = closed
			continue
		}
		if !seen {
			at = s.begin(op.Stream)
		}
		s.Runs[at].Add(op)
	}
	clear(s.open)
}

func (s *Set) begin(id stream.ID) int {
	at := len(s.Runs)
	if at < cap(s.Runs) {
		s.Runs = s.Runs[:at+1]
	} else {
		s.Runs = append(s.Runs, Run{})
	}
	s.Runs[at].Stream, s.open[id] = id, at
	return at
}

// Reset drops the runs and their references to batches.
func (s *Set) Reset() {
	for i := range s.Runs {
		r := &s.Runs[i]
		clear(r.Bufs)
		*r = Run{Bufs: r.Bufs[:0]}
	}
	s.Runs = s.Runs[:0]
}
