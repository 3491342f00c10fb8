// Package story tells what happened in a cluster, from the recordings of its nodes: who did what to
// whom, when, and why. It is for somebody who was called at night and knows the manual, not the code.
//
// Each recording is replayed once (read.go). Watchers look at each Step and write happenings down. Then
// the nodes' clocks are set against one another (clocks.go), and all is sorted. Causes are found among
// the happenings when somebody asks (why.go).
package story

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

// Kind is what sort of thing has happened.
type Kind uint8

// The kinds of happenings.
const (
	Told       Kind = iota + 1 // a line of the node's log that no other kind stands for
	Started                    // a process
	Ready                      // it serves
	Stopping                   // it was told to stop
	Ended                      // without a stop, or by a halt
	StoodStill                 // it did nothing, though it had to
	Unanswered                 // Other does not answer it
	Answered                   // it does again
	Controls                   // it becomes the active controller, or ceases to be
	Fenced                     // Other is, by the active controller
	Decided                    // the active controller writes changes of partitions down
	Leads                      // partitions have another leader, in place of Other
	OutOfSync                  // Other leaves their ISR
	InSync                     // it enters
	Lags                       // a leader proposes that Other leaves
	DiskFull
	DiskFailed
	DiskSlow
	CannotCopy // a follower does not take what it is sent
	Lost       // a start does not find what was written
	Cut        // a follower drops records that its leader lacks
	Deleted    // by retention
	Refused    // batches
	Missing    // a consumer asks for an offset that is not there
	Slow       // acknowledgements; they waited for Other, if it is a node
	Idle       // a consumer's fetch waited for records
	Rebalances
	Removed   // a member
	Silent    // what a member did before it was removed
	Rejected  // a member's request
	JoinWaits // members waited for one
	Replay    // it ends or begins again
)

// Happening is one line of the story.
type Happening struct {
	At, Until  time.Time // by the corrected clock
	Node       record.NodeID
	Kind       Kind
	Text       string
	Because    string // the numbers that decided
	Topic      string
	Partitions []int32
	Group      string
	Member     string
	Other      record.NodeID // whom it is about; NoNode: nobody
	Code       errcode.Code
	Count      int      // how often it was, from At to Until
	Quiet      bool     // it is told only as a cause
	Place      Place    // of its Step
	Lines      []string // the event, its effects, and the state behind it

	run   *Run
	cause *Happening // where the Step itself has it
	worst time.Duration
	lasts bool // it has not ended by Until
}

// Place is a Step of a node's recording.
type Place struct{ Piece, Step int }

// Node is what is recorded of one node.
type Node struct {
	ID     record.NodeID
	Pieces []archive.Piece
	Runs   []*Run

	shifts []shift
}

// Run is one process of a node, as far as it is recorded.
type Run struct {
	Head        recording.Head // of its first piece that is there
	From, To    time.Time
	Events, Ran int // how many there are, and were replayed
	Stops       []*Happening
	Differs     bool // some decision does

	node    *Node
	stopped bool // in order, or by a halt
	asked   []exchange
	served  []exchange
}

// Story is what some recordings tell.
type Story struct {
	Nodes      []*Node      // by id
	Happenings []*Happening // by time
	Arrows     []Arrow      // by time
	Shape      Shape
	Damage     []string // pieces that could not be read to their end
	Dropped    int      // happenings beyond happeningsMost

	options    Options
	partitions partitions
}

// Options say what is worth telling.
type Options struct {
	Slow time.Duration // an acknowledgement that takes so long is slow
	// Lenient has a replay go on behind a decision that differs. What it tells from there on may be
	// false, and is good enough to say what kind of cluster it was.
	Lenient bool
	// Watch is shown each Step, in the order of each node; nil: nobody is.
	Watch func(node record.NodeID, at time.Time, p *replay.Player)
}

// DefaultSlow is Options.Slow where nobody says otherwise.
const DefaultSlow = 250 * time.Millisecond

// happeningsMost bounds memory where something goes wrong all night.
const happeningsMost = 200_000

// Tell replays recordings, and returns their story. Pieces may come in any order, and twice.
func Tell(pieces []archive.Piece, o Options) *Story {
	s := &Story{options: o, Nodes: byNode(pieces), partitions: partitions{}, Shape: newShape()}
	for _, n := range s.Nodes {
		newReader(s, n).read()
	}
	s.setClocks()
	s.tellEnds()
	s.tellPartitions()
	slices.SortStableFunc(s.Happenings, func(a, b *Happening) int { return a.At.Compare(b.At) })
	s.dropEchoes()
	return s
}

func byNode(pieces []archive.Piece) (nodes []*Node) {
	began := map[record.UUID]record.UnixMillis{} // of each process: the wall clock may jump within one
	for _, p := range pieces {
		if at, ok := began[p.Head.Incarnation]; !ok || p.Head.Began.Wall < at {
			began[p.Head.Incarnation] = p.Head.Began.Wall
		}
	}
	pieces = slices.Clone(pieces)
	same := func(a, b archive.Piece) int {
		return cmp.Or(cmp.Compare(a.Head.Node, b.Head.Node),
			cmp.Compare(began[a.Head.Incarnation], began[b.Head.Incarnation]),
			slices.Compare(a.Head.Incarnation[:], b.Head.Incarnation[:]), cmp.Compare(a.Head.Piece, b.Head.Piece))
	}
	// Of a piece that was saved twice while it grew, the longer one counts.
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

// NodeOf returns what is recorded of a node; nil: nothing.
func (s *Story) NodeOf(id record.NodeID) *Node {
	if i := slices.IndexFunc(s.Nodes, func(n *Node) bool { return n.ID == id }); i >= 0 {
		return s.Nodes[i]
	}
	return nil
}

// Span is the time from the first event to the last.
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

// tellEnds tells of processes that have ended without a word: another one follows, or other nodes go
// without their answers from then on. The recording of one that was running when it was saved just ends.
func (s *Story) tellEnds() {
	for _, n := range s.Nodes {
		for i, r := range n.Runs {
			missed := !n.Pieces[len(n.Pieces)-1].Live && slices.ContainsFunc(s.Happenings, func(h *Happening) bool {
				about := (h.Kind == Unanswered || h.Kind == Fenced) && h.Other == n.ID
				return about && h.At.After(r.To.Add(-time.Second)) && h.At.Before(r.To.Add(time.Minute)) &&
					h.At.Add(h.worst).After(r.To.Add(-sameTime))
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

// sameTime is how far apart two nodes may see the same thing.
const sameTime = 100 * time.Millisecond

// dropEchoes leaves one of the lines that each node writes when the metadata change.
func (s *Story) dropEchoes() {
	told := map[string]*Happening{}
	for _, h := range s.Happenings {
		if h.Kind != Told || h.Other != everybody {
			continue
		}
		if first := told[h.Text]; first != nil && first.Node != h.Node {
			h.Quiet = true
		} else {
			told[h.Text] = h
		}
		h.Other = record.NoNode
	}
}

// everybody marks a happening that all nodes tell.
const everybody = record.NoNode - 1
