// Package routing assigns disk operations to log directories.
package routing

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// Router finds the directory of each operation, and keeps a stream's operations in order where the
// next ones may be for another directory: behind a DiskMove, and behind the Delete of a stream that
// returns. The zero value is ready.
type Router struct {
	where map[stream.ID]stream.DirID
	held  map[stream.ID][]contract.DiskOp
}

// Holds reports whether what follows an operation is kept back until a Release.
func Holds(op *contract.DiskOp) bool { return op.Kind == contract.DiskMove || op.Returns }

// Found enters a stream that a directory has.
func (r *Router) Found(id stream.ID, dir stream.DirID) {
	if r.where == nil {
		r.where, r.held = map[stream.ID]stream.DirID{}, map[stream.ID][]contract.DiskOp{}
	}
	r.where[id] = dir
}

// Route returns the directory that is to carry an operation out; false: it is kept back.
func (r *Router) Route(op *contract.DiskOp) (stream.DirID, bool) {
	if held, is := r.held[op.Stream]; is {
		r.held[op.Stream] = append(held, *op)
		return 0, false
	}
	dir, known := r.where[op.Stream]
	if !known {
		dir = op.Dir
		r.Found(op.Stream, dir)
	}
	if Holds(op) {
		r.held[op.Stream] = nil
	}
	if op.Kind == contract.DiskDelete && op.All {
		delete(r.where, op.Stream)
	}
	return dir, true
}

// Holding reports whether operations of a stream are kept back.
func (r *Router) Holding(id stream.ID) bool { return len(r.held[id]) > 0 }

// Release returns what was kept back of a stream, to be routed again before anything else of it:
// when its Delete is carried out, or its Handover has ended and Found knows where.
func (r *Router) Release(id stream.ID) []contract.DiskOp {
	ops := r.held[id]
	delete(r.held, id)
	return ops
}
