package cluster

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// livenessState is the state that the periodic liveness checks keep for a process.
type livenessState struct {
	Unserved   map[stream.ID]Time // since when each replica has been out of service
	Registered Time               // since when the process has known that it is registered, or 0
	Cleans     Time               // when its log cleaner last made progress or had no work
	markers    []markerCall
	pack       packUpload
	Races      raceState

	truncated map[stream.ID][]producer.Entry // producer state of each log that is being truncated
}

// checkReadable fails the run if a coordinator reports that it cannot read its log, because no fault corrupts such
// logs.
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
	return slices.ContainsFunc(n.P.Dirs, func(d *LogDir) bool { return d.Lost || d.Dir.Err() != nil })
}

// trackCompaction records the log cleaner's progress, and sets a coverage mark when a coordinator loads a compacted
// log.
func (n *Node) trackCompaction(ev *contract.Event) {
	switch ev.Kind {
	case contract.EvSpace:
		n.P.Watched.Cleans = n.W.Now
	case contract.EvSwapped:
		n.compacted[ev.Stream] = n.compacted[ev.Stream] || ev.Swapped.Last != record.NoOffset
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

// CleanerBlocked reports whether compaction of some log on this node has a reason to wait.
func (n *Node) CleanerBlocked() bool {
	for id := range n.P.Where { // any order: one suffices
		if !n.MayCompact(id) {
			return true
		}
	}
	return false
}

// Coordinates reports whether a log belongs to an internal topic of a coordinator.
func (n *Node) Coordinates(id stream.ID) bool {
	if n.P.View.Image == nil {
		return false
	}
	t, ok := n.P.View.Image.TopicByID(id.Topic)
	return ok && config.InternalTopic(t.Name)
}
