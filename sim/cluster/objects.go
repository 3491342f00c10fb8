package cluster

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/sim/oracle"
)

// Objects runs the jobs of tiered storage and backup for the nodes of a run.
type Objects interface {
	// Start begins a job of kind JobTier. Resume continues the job when an EvObject event with the job's ID in N
	// occurs.
	Start(n *Node, job *contract.Job)
	Resume(n *Node, id contract.JobID)
	// Answer executes a job that reads the cache.
	Answer(n *Node, job *contract.Job) contract.Event
	// Pin returns the cache file that holds an Extent, and a function that releases it.
	Pin(n *Node, x stream.Extent) (file vfs.File, release func(), err error)
}

// Views returns access to the logs of a node's running process.
func Views(n *Node) segment.Views { return n.viewed }

// LastStep returns the latest event of a node's core, with its outputs.
func LastStep(n *Node) *oracle.Step { return n.lastStep() }

// Complete delivers the result of a job to a node's core.
func Complete(n *Node, ev contract.Event) {
	n.W.After(n.W.Opt.Core.Draw(&n.RNG), Event{Kind: EvCore, Who: n.ID, Life: n.Life, Core: n.W.eventOf(ev)})
}

// readCached returns the bytes of an Extent of the read cache.
func readCached(n *Node, x stream.Extent) []byte {
	file, release, err := n.W.Objects.Pin(n, x)
	b := make([]byte, x.Len)
	if err == nil {
		_, err = file.ReadAt(b, int64(x.Pos))
		release()
	}
	if err != nil {
		panic("invariant: a response refers to a cache file that cannot be read: " + err.Error())
	}
	return b
}

// AtClose registers a function that releases a coroutine when the run has ended.
func (w *World) AtClose(release func()) { w.closers = append(w.closers, release) }

// Close calls the functions that were registered with AtClose.
func (w *World) Close() {
	for _, release := range w.closers {
		release()
	}
	w.closers = nil
}
