// Package timeline builds a timeline of a cluster from the flight recordings of its nodes: what happened, when, and
// why. The timeline is meant for an on-call operator who knows the manual but not the code. Its events are called
// happenings, to distinguish them from the core's input events.
//
// Start reading at BuildTimeline. It replays each recording once (read.go), and watchers examine each step and add
// timeline events. It then aligns the nodes' clocks (clocks.go) and sorts the events. Causes are determined on demand
// (why.go).
package timeline

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/disk/archive"
	"odradek/sim/replay"
)

// Kind is the type of a timeline event.
type Kind uint8

// These are the kinds of timeline events.
const (
	Told       Kind = iota + 1 // a log event that has no kind of its own
	Started                    // a process started
	Ready                      // the node started to serve
	Stopping                   // the node received a shutdown request
	Ended                      // the process crashed or halted
	StoodStill                 // the process was paused
	Unanswered                 // node Other stopped responding
	Answered                   // node Other responds again
	Controls                   // the node became, or stopped being, the active controller
	Fenced                     // the active controller fenced node Other
	Decided                    // the active controller wrote partition changes
	Leads                      // partitions have a new leader in place of Other
	OutOfSync                  // Other left the ISR
	InSync                     // Other joined the ISR
	Lags                       // a leader proposed to remove Other from the ISR
	DiskFull
	DiskFailed
	DiskSlow
	CannotCopy // a follower cannot append what it fetched
	Lost       // recovery did not find data that had been written
	Cut        // a follower truncated records that its leader lacks
	Deleted    // retention deleted records
	Refused    // batches were rejected
	Missing    // a consumer requested an offset that does not exist
	Slow       // acknowledgements were slow; they waited for Other if it is set
	Idle       // a consumer's fetch waited for records
	Rebalances
	Removed   // a member was removed from its group
	Silent    // a member's last activity before its removal
	Rejected  // a member's request was rejected
	JoinWaits // members waited for another one to join
	Replay    // the replay stopped or resumed
)

// Happening is one event of the timeline.
type Happening struct {
	At, Until  time.Time // on the corrected clock
	Node       record.NodeID
	Kind       Kind
	Text       string
	Because    string // the facts that led to it
	Topic      string
	Partitions []int32
	Group      string
	Member     string
	Other      record.NodeID // the other node involved, or NoNode
	Code       errcode.Code
	Count      int      // number of occurrences from At to Until
	Quiet      bool     // a minor event, shown only as a cause
	Place      Place    // the step that caused it
	Lines      []string // the input event, its outputs, and the resulting state

	run         *Run
	cause       *Happening // set if the step itself reveals the cause
	maxDuration time.Duration
	ongoing     bool // it was still going on at Until
}

// Place identifies a step in a node's recording.
type Place struct{ Piece, Step int }

// Node holds the recordings of one node.
type Node struct {
	ID     record.NodeID
	Pieces []archive.Piece
	Runs   []*Run

	shifts []shift
}

// Run is the recorded part of one process of a node.
type Run struct {
	Head        recording.Head // header of its first available chunk
	From, To    time.Time
	Events, Ran int // numbers of recorded and of replayed events
	Stops       []*Happening
	Differs     bool // a decision differed in the replay
	Foreign     bool // only the recorded release can read one of its state snapshots

	node    *Node
	stopped bool // it shut down gracefully or halted
	sent    []exchange
	served  []exchange
}

// Story is the timeline of a set of recordings.
type Story struct {
	Nodes      []*Node      // sorted by ID
	Happenings []*Happening // sorted by time
	Arrows     []Arrow      // sorted by time
	Shape      Shape
	Damage     []string // describes the chunks that could not be read to their end
	Dropped    int      // number of events beyond maxHappenings

	options    Options
	partitions partitions
}

// Options controls what the timeline reports.
type Options struct {
	Slow time.Duration // threshold from which an acknowledgement counts as slow
	// Lenient continues a replay after a decision differs. The timeline may be wrong from there on, but is good enough
	// to determine the cluster's Shape.
	Lenient bool
	// Watch, if not nil, is called for every step, in order for each node.
	Watch func(node record.NodeID, at time.Time, p *replay.Player)
}

// DefaultSlow is the default for Options.Slow.
const DefaultSlow = 250 * time.Millisecond

// maxHappenings limits memory use when a problem lasts for hours.
const maxHappenings = 200_000

// BuildTimeline replays recordings and returns their timeline. The chunks may be in any order and may contain
// duplicates.
func BuildTimeline(pieces []archive.Piece, o Options) *Story {
	s := &Story{options: o, Nodes: byNode(pieces), partitions: partitions{}, Shape: newShape()}
	for _, n := range s.Nodes {
		newReader(s, n).read()
	}
	s.alignClocks()
	s.reportCrashes()
	s.reportPartitions()
	slices.SortStableFunc(s.Happenings, func(a, b *Happening) int { return a.At.Compare(b.At) })
	s.dropDuplicates()
	return s
}

func byNode(pieces []archive.Piece) (nodes []*Node) {
	began := map[record.UUID]record.UnixMillis{} // start time of each process; the wall clock may jump within one
	for i, p := range pieces {
		wall := p.Head.Began.Wall
		if p.Head.Release == replay.Simulated { // faults set its clock back by days, but its file is in order
			wall = record.UnixMillis(i)
		}
		if at, ok := began[p.Head.Incarnation]; !ok || wall < at {
			began[p.Head.Incarnation] = wall
		}
	}
	pieces = slices.Clone(pieces)
	same := func(a, b archive.Piece) int {
		return cmp.Or(cmp.Compare(a.Head.Node, b.Head.Node),
			cmp.Compare(began[a.Head.Incarnation], began[b.Head.Incarnation]),
			slices.Compare(a.Head.Incarnation[:], b.Head.Incarnation[:]), cmp.Compare(a.Head.Piece, b.Head.Piece))
	}
	// If a chunk was saved twice while it grew, keep the longer copy.
	slices.SortStableFunc(pieces, func(a, b archive.Piece) int { return cmp.Or(same(a, b), b.Size()-a.Size()) })
	for _, p := range slices.CompactFunc(pieces, func(a, b archive.Piece) bool { return same(a, b) == 0 }) {
		if len(nodes) == 0 || nodes[len(nodes)-1].ID != p.Head.Node {
			nodes = append(nodes, &Node{ID: p.Head.Node})
		}
		last := nodes[len(nodes)-1]
		last.Pieces = append(last.Pieces, p)
	}
	return nodes
}

// NodeOf returns the recordings of a node, or nil.
func (s *Story) NodeOf(id record.NodeID) *Node {
	if i := slices.IndexFunc(s.Nodes, func(n *Node) bool { return n.ID == id }); i >= 0 {
		return s.Nodes[i]
	}
	return nil
}

// Events returns the number of events in the node's recordings.
func (n *Node) Events() (count int) {
	for _, r := range n.Runs {
		count += r.Events
	}
	return count
}

// Span returns the times of the first and the last recorded event.
func (s *Story) Span() (from, to time.Time) {
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			if from.IsZero() || r.From.Before(from) {
				from = r.From
			}
			if r.To.After(to) {
				to = r.To
			}
		}
	}
	return from, to
}

// reportCrashes reports the processes that ended abruptly: another process follows, or other nodes get no responses
// from then on. A recording that was saved while its node was running simply ends.
func (s *Story) reportCrashes() {
	for _, n := range s.Nodes {
		for i, r := range n.Runs {
			missed := !n.Pieces[len(n.Pieces)-1].Live && slices.ContainsFunc(s.Happenings, func(h *Happening) bool {
				about := (h.Kind == Unanswered || h.Kind == Fenced) && h.Other == n.ID
				return about && h.At.After(r.To.Add(-time.Second)) && h.At.Before(r.To.Add(time.Minute)) &&
					h.At.Add(h.maxDuration).After(r.To.Add(-clockTolerance))
			})
			if !r.stopped && (i+1 < len(n.Runs) || missed) {
				s.Happenings = append(s.Happenings, &Happening{At: r.To, Until: r.To, Node: n.ID, Kind: Ended,
					Other: record.NoNode, Count: 1, run: r, Text: "the node's recording ends without a " +
						"graceful shutdown",
					Because: "the process was killed or crashed, or the machine lost power"})
			}
		}
	}
}

// clockTolerance is how far apart two nodes may observe the same event.
const clockTolerance = 100 * time.Millisecond

// dropDuplicates hides all but one copy of each log event that every node writes for a metadata change.
func (s *Story) dropDuplicates() {
	seen := map[string]*Happening{}
	for _, h := range s.Happenings {
		if h.Kind != Told || h.Other != allNodes {
			continue
		}
		if first := seen[h.Text]; first != nil && first.Node != h.Node {
			h.Quiet = true
		} else {
			seen[h.Text] = h
		}
		h.Other = record.NoNode
	}
}

// allNodes is the value of Other for an event that all nodes log.
const allNodes = record.NoNode - 1
