package cluster

import (
	"bytes"
	"math"
	"path"
	"regexp"
	"strconv"

	"odradek/core/record"
)

// Capture receives what an operator would collect after an incident: the flight recordings and the disks of all nodes.
// It does not change the run.
type Capture struct {
	// DisksAt is the time after whose events the disks are copied. If the run ends earlier, they are copied at its end.
	DisksAt Time

	Nodes []CapturedNode // by index
	Peer  *Capture       // the second cluster of a mirror, or nil

	hasDisks bool
}

// EndOfRun is the value of Capture.DisksAt that selects the final state of the disks.
const EndOfRun Time = math.MaxInt64

// CapturedNode is what a Capture has of one node.
type CapturedNode struct {
	Chunks  [][]byte // the recordings of all its processes, oldest first
	Running bool     // its last process was still running when the run ended
	Files   []File   // each directory precedes its entries
}

// File is a file or directory of a simulated disk.
type File struct {
	Path  string
	IsDir bool
	Data  []byte
}

// captured returns the node's part of the run's Capture, or nil if there is none.
func (n *Node) captured() *CapturedNode {
	c := n.W.Cfg.Capture
	if c == nil {
		return nil
	}
	if c.Nodes == nil {
		c.Nodes = make([]CapturedNode, len(n.W.Opt.Nodes))
	}
	return &c.Nodes[n.ID]
}

// CaptureBefore copies the disks if that is due before an event at the given time.
func (w *World) CaptureBefore(next Time) {
	if c := w.Cfg.Capture; c != nil && next > c.DisksAt {
		w.captureDisks()
	}
}

// FinishCapture completes the Capture at the end of the run.
func (w *World) FinishCapture() {
	if w.Cfg.Capture == nil {
		return
	}
	w.captureDisks()
	for _, n := range w.Nodes {
		n.captured().Running = n.P != nil
	}
}

func (w *World) captureDisks() {
	if c := w.Cfg.Capture; !c.hasDisks {
		c.hasDisks = true
		for _, n := range w.Nodes {
			n.captured().Files = n.appendFiles(nil, "")
		}
	}
}

// appendFiles appends copies of the files below a directory, as the node's process would read them. That includes the
// data that is not synced, and the batches that write-behind still holds in memory.
func (n *Node) appendFiles(files []File, dir string) []File {
	names, _ := n.Disk.Names(dir) // the directory exists
	for _, name := range names {
		name = path.Join(dir, name)
		if n.Disk.IsDir(name) {
			files = n.appendFiles(append(files, File{Path: name, IsDir: true}), name)
		} else {
			data, _ := n.Disk.Peek(name) // it was just listed
			files = append(files, File{Path: name, Data: bytes.Clone(data)})
		}
	}
	return files
}

// Position is a place in the flight recordings of a run. Event is 0 if the place is unknown.
type Position struct {
	Cluster string // "" unless it is the second cluster of a mirror
	Node    record.NodeID
	Event   int  // counted from 1, over all processes of the node
	IsOver  bool // the process that handled the event has ended, and the next one has handled none yet
}

var nodeName = regexp.MustCompile(`\bn([0-9]+)\b`)

// HasActiveNode reports whether the event that is being handled is for one of this cluster's nodes.
func (w *World) HasActiveNode() bool { return w.active != nil }

// PositionOf returns the latest event of the node that a new finding concerns. That is the node that is handling an
// event or is at the other end of the active connection, and otherwise the first node that the finding names.
func (w *World) PositionOf(found string) Position {
	n := w.active
	if n == nil && len(w.Nodes) == 1 {
		n = w.Nodes[0]
	}
	if m := nodeName.FindStringSubmatch(found); n == nil && m != nil {
		if i, err := strconv.Atoi(m[1]); err == nil && i < len(w.Nodes) {
			n = w.Nodes[i]
		}
	}
	if n == nil {
		return Position{}
	}
	return Position{Node: n.Self(), Event: n.recordedEvents, IsOver: n.P == nil || !n.P.Booted}
}
