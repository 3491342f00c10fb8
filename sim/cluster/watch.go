package cluster

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// watched is what is remembered of a process between two looks.
type watched struct {
	Unserved   map[stream.ID]Time // since when
	Registered Time               // since when it knows that it is; 0: it does not
	Cleans     Time               // when its cleaner last had something to do, or no reason to
	Next       int                // of its replicas: the one whose memory is looked at next
	markers    []markerCall
	scarce     map[stream.DirID]bool // the last free space that the core has received is too little to compact
	Races      races

	truncated map[stream.ID][]producer.Entry // of each log that is being truncated
}

// checkReadable: no coordinator says that it cannot read its log. No fault here damages one.
func (n *Node) checkReadable(note *contract.Note) {
	switch note.Kind {
	case contract.NoteGroupsUnreadable, contract.NoteTransactionsUnreadable, contract.NoteGroupsDamaged,
		contract.NoteTransactionsDamaged, contract.NoteShareStateDamaged, contract.NoteShareStateUnreadable:
		if n.W.Refusal == nil && !n.anyDirFailed() {
			n.W.Fail(Correctness, "unreadable", fmt.Sprintf("%s: %s %v", n.Name, note.Kind, note.Fields))
		}
	}
}

func (n *Node) anyDirFailed() bool {
	for _, d := range n.P.Dirs {
		if d.Lost || d.Dir.Err() != nil {
			return true
		}
	}
	return false
}

// noteCompaction notes what the cleaner does, and that a coordinator reads a log that it has been at.
func (n *Node) noteCompaction(ev *contract.Event) {
	switch ev.Kind {
	case contract.EvSpace:
		if n.P.Watched.scarce == nil {
			n.P.Watched.scarce = map[stream.DirID]bool{}
		}
		n.P.Watched.scarce[ev.Dir] = ev.Free < 2*FullAt
		n.P.Watched.Cleans = n.W.Now
	case contract.EvSwapped:
		n.compacted[ev.Stream] = true
		fallthrough
	case contract.EvCompacted:
		n.P.Watched.Cleans = n.W.Now
	}
	for i := range n.P.Fx.Jobs {
		if job := &n.P.Fx.Jobs[i]; job.Kind == contract.JobLoad && n.compacted[job.Stream] &&
			n.Coordinates(job.Stream) {
			n.W.Reach(mark.LoadedCompacted)
		}
	}
}

// CleanerBlocked reports whether compaction on this node has a reason to wait: a log directory lacks space, or a
// replica is being moved between log directories.
func (n *Node) CleanerBlocked() bool {
	for i, d := range n.P.Dirs {
		names, _ := n.Disk.Names(strings.TrimSuffix(d.root, "/"))
		if n.P.Watched.scarce[stream.DirID(i)] ||
			slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, "-future") }) {
			return true
		}
	}
	return n.RoomAt > 0
}

// Coordinates reports whether a log is of a coordinator's topic.
func (n *Node) Coordinates(id stream.ID) bool {
	if n.P.View.Image == nil {
		return false
	}
	t, ok := n.P.View.Image.TopicByID(id.Topic)
	return ok && config.InternalTopic(t.Name)
}
