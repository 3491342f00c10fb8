package sim

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Occasion is something under way at which a blow can be aimed.
type Occasion uint8

const (
	OnFetch        Occasion = iota // a follower asks its leader for records
	OnCopy                         // a follower appends what it was sent
	OnCut                          // a replica's log is cut
	OnAppend                       // a leader appends what a client sent
	OnAcknowledge                  // a client is told that its records are there
	OnElection                     // a node hears of another leader
	OnMembers                      // a node hears of another ISR
	OnProposal                     // a leader proposes an ISR
	OnCheckpoint                   // a checkpoint file is stored
	OnVote                         // a controller asks for votes
	OnRegistration                 // a broker registers
	OnCoordinate                   // a coordinator writes to its log; this and what follows only where a world is about coordinators
	OnLoad                         // a coordinator reads its log
	OnVerify                       // a leader asks whether a transaction is open
	OnMarker                       // a coordinator sends markers
	Occasions
)

var occasionNames = [Occasions]string{"fetch", "copy", "cut", "append", "acknowledge", "election", "members", "proposal", "checkpoint", "vote", "registration",
	"coordinator's write", "load", "verification", "marker"}

// Aim is a blow that falls when something is under way for the nth time: since the blow before it fell, or since the world began.
type Aim struct {
	At    Occasion
	Nth   int
	Then  bool // after the one before
	Whom  Whom
	After Time
	Sleep bool // it hears of nothing for long: others lead meanwhile, one after another
}

// Whom a blow hits.
type Whom uint8

const (
	WhoActs  Whom = iota // the node that is at it
	WhoElse              // the other side: who is asked, or led before
	WhoAgain             // who was hit last
	WhoLeads             // the leader of the first partition
	Whoms
)

func (a Aim) String() string {
	since := ""
	if a.Then {
		since = "then "
	}
	if a.Sleep {
		since += "for long, "
	}
	return fmt.Sprintf("%s%s %d, %s later, at %s", since, occasionNames[a.At], a.Nth, a.After, [Whoms]string{"who acts", "the other side", "who was hit last", "the leader"}[a.Whom])
}

// aiming is how far an aim has come.
type aiming struct {
	seen int
	fell bool
}

func drawAim(rng *prng.Source) Aim {
	a := Aim{At: Occasion(rng.IntN(int(OnCoordinate))), Nth: 1 + rng.IntN(3), Then: rng.IntN(2) == 0, Whom: Whom(rng.IntN(int(Whoms))),
		After: 1 + Time(rng.N(uint64(Pick(rng, 10*Microsecond, Millisecond, 50*Millisecond, 300*Millisecond))))}
	if frequent := a.At == OnFetch || a.At == OnAppend || a.At == OnCopy || a.At == OnAcknowledge || a.At == OnCheckpoint; frequent && !a.Then {
		a.Nth = 1 + rng.IntN(30)
	}
	return a
}

// AimKinds are the faults that fall so.
var AimKinds = []FaultKind{ProcessCrash, ProcessCrash, PowerLoss, PowerLoss, PowerLossAt, PowerLossAt, CleanRestart, CleanRestart, NodePause, NodePause, IsolateNode, IsolateNode, IsolateNode, CutWay, CutWay,
	SplitNodes, ConnReset, Darkness, WipeNode, SlowDisk}

// takeAim looks whether a Step begins something at which a blow is aimed.
func (w *Injector) takeAim(n *Node) {
	if len(w.Opt.Aims) == 0 || w.Phase != PhaseSafety || w.Now < w.Opt.Settles || w.Cfg.Edit != nil {
		return
	}
	for i := range n.P.Fx.Calls {
		call := &n.P.Fx.Calls[i]
		switch call.Body.(type) {
		case *kmsg.FetchRequest:
			if call.Lane >= contract.LaneFetch {
				w.seize(OnFetch, n, call.Node)
			}
		case *kmsg.AlterPartitionRequest:
			w.seize(OnProposal, n, call.Node)
		case *kmsg.VoteRequest:
			w.seize(OnVote, n, call.Node)
		case *kmsg.BrokerRegistrationRequest:
			w.seize(OnRegistration, n, call.Node)
		case *kmsg.AddPartitionsToTxnRequest:
			w.seize(OnVerify, n, call.Node)
		case *kmsg.WriteTxnMarkersRequest:
			w.seize(OnMarker, n, call.Node)
		}
	}
	for i := range n.P.Fx.Jobs {
		if job := &n.P.Fx.Jobs[i]; job.Kind == contract.JobLoad && n.Coordinates(job.Stream) {
			w.seize(OnLoad, n, record.NoNode)
		}
	}
	for i := range n.P.Fx.Disk {
		op := &n.P.Fx.Disk[i]
		switch {
		case op.Stream == stream.Metadata:
		case op.Kind == contract.DiskAppend && op.Copied:
			w.seize(OnCopy, n, leaderOf(n, op.Stream))
		case op.Kind == contract.DiskAppend:
			if w.seize(OnAppend, n, record.NoNode); n.Coordinates(op.Stream) {
				w.seize(OnCoordinate, n, record.NoNode)
			}
		case op.Kind == contract.DiskTruncate:
			w.seize(OnCut, n, leaderOf(n, op.Stream))
		}
	}
	for i := range n.P.Fx.Replies {
		if r := &n.P.Fx.Replies[i]; r.Key == api.Produce {
			w.seize(OnAcknowledge, n, record.NoNode)
		}
	}
	for i := range n.P.Fx.Stores {
		if s := &n.P.Fx.Stores[i]; s.Slot.Name != contract.QuorumStateSlot.Name && !s.Remove {
			w.seize(OnCheckpoint, n, record.NoNode)
		}
	}
	if n.P.Fx.Publish != nil && n.P.View.Image != nil {
		w.hearsOfLeaders(n, n.P.View.Image, n.P.Fx.Publish)
	}
}

// hearsOfLeaders compares what a node knew of leaders and ISRs with what it hears now.
func (w *Injector) hearsOfLeaders(n *Node, was, now *image.Image) {
	for t := range now.Topics() {
		old, known := was.TopicByID(t.ID)
		for i, p := range t.Partitions {
			if !known || i >= len(old.Partitions) || old.Partitions[i] == p {
				continue
			}
			if o := old.Partitions[i]; o.LeaderEpoch != p.LeaderEpoch {
				w.seize(OnElection, n, o.Leader)
			} else if !slices.Equal(o.Isr, p.Isr) {
				w.seize(OnMembers, n, p.Leader)
			}
		}
	}
}

func leaderOf(n *Node, id stream.ID) record.NodeID {
	if img := n.P.View.Image; img != nil {
		if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
			return t.Partitions[id.Partition].Leader
		}
	}
	return record.NoNode
}

// seize has the blows fall that are aimed at what a node is at. other is who else has to do with it; NoNode: nobody.
func (w *Injector) seize(at Occasion, n *Node, other record.NodeID) {
	for i, a := range w.Opt.Aims {
		if a.At != at || w.aims[i].fell || a.Then && i > 0 && !w.aims[i-1].fell {
			continue
		}
		if w.aims[i].seen++; w.aims[i].seen < a.Nth {
			continue
		}
		if w.aims[i].fell = true; at >= OnCoordinate {
			w.Reach(mark.CoordinatorStruck)
		}
		first, second := n.ID, (n.ID+1)%int32(len(w.Nodes))
		if other != record.NoNode && other != n.Self() {
			second = int32(other) - 1
		}
		switch a.Whom {
		case WhoElse:
			first, second = second, first
		case WhoAgain:
			first = w.lastHit
		case WhoLeads:
			if leader, _, ok := w.Leads(w.Opt.Topics[0].Name, 0); ok {
				first = leader.ID
			}
		}
		if second == first {
			second = (first + 1) % int32(len(w.Nodes))
		}
		if w.lastHit = first; a.Sleep {
			second = first
		}
		w.After(a.After, Event{Kind: EvAim, Who: first, N: uint64(second)})
	}
}

// fallAimed lets a blow fall at a node that has to do with another one; with itself: it sleeps.
func (w *Injector) fallAimed(n, other *Node) {
	if w.Phase != PhaseSafety {
		return
	}
	rng := &w.aimed
	drawn := rng.Drawn()
	k, d := Pick(rng, AimKinds...), Time(rng.N(uint64(Pick(rng, 50*Millisecond, 500*Millisecond, 1500*Millisecond, 3*Second))))+Millisecond
	if n == other {
		k, d = Pick(rng, NodePause, IsolateNode), w.Opt.Safety/4+Time(rng.N(uint64(w.Opt.Safety/2)))
	}
	b := Strike{RNG: rng, N: n, Size: min(d, Second), Small: rng.IntN(12), Half: rng.IntN(2) == 0}
	w.Decided(k, FromAim, drawn)
	blown := &w.Decisions.Faults[len(w.Decisions.Faults)-1]
	blown.Node, blown.Other = n.ID, other.ID
	hit := true
	switch k {
	case NodePause:
		n.PausedUntil = max(n.PausedUntil, w.Now+d)
	case IsolateNode:
		w.Isolate(n, d)
	case CutWay, SplitNodes:
		w.CutBetween(int(n.ID), int(other.ID), w.Now+d)
		if k == SplitNodes {
			w.CutBetween(int(other.ID), int(n.ID), w.Now+d)
		}
		w.HoldUp()
	default:
		hit = w.hit(k, &b)
	}
	if n == other && w.Txns != nil {
		holdRequests(n, d)
	}
	if hit {
		w.Struck(k, n.Name)
	}
}
