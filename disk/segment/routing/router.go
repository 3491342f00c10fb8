// Package routing assigns disk operations to log directories. Start reading at Router.
package routing

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// Router finds the log directory of each operation. To keep a log's operations in order, it holds them back whenever
// the log may change directories: after a DiskMove, and after the Delete of a log that will be recreated. The
// zero value is ready to use.
type Router struct {
	dirOf map[stream.ID]stream.DirID
	held  map[stream.ID][]contract.DiskOp
}

// Holds reports whether the log's operations after op are held back until Release.
func Holds(op *contract.DiskOp) bool { return op.Kind == contract.DiskMove || op.Returns }

// Found records which log directory holds a log.
func (r *Router) Found(id stream.ID, dir stream.DirID) {
	if r.dirOf == nil {
		r.dirOf, r.held = map[stream.ID]stream.DirID{}, map[stream.ID][]contract.DiskOp{}
	}
	r.dirOf[id] = dir
}

// Route returns the log directory that must execute op. It returns false if it holds op back.
func (r *Router) Route(op *contract.DiskOp) (stream.DirID, bool) {
	if held, is := r.held[op.Stream]; is {
		r.held[op.Stream] = append(held, *op)
		return 0, false
	}
	dir, known := r.dirOf[op.Stream]
	if !known {
		dir = op.Dir
		r.Found(op.Stream, dir)
	}
	if Holds(op) {
		r.held[op.Stream] = nil
	}
	if op.Kind == contract.DiskDelete && op.All {
		delete(r.dirOf, op.Stream)
	}
	return dir, true
}

// Holding reports whether any operations of a log are being held back.
func (r *Router) Holding(id stream.ID) bool { return len(r.held[id]) > 0 }

// Release returns the held operations of a log, which the caller must route again before any newer ones. Call it
// once the Delete has been executed, or once the Handover has ended and Found has recorded the new location.
func (r *Router) Release(id stream.ID) []contract.DiskOp {
	ops := r.held[id]
	delete(r.held, id)
	return ops
}
