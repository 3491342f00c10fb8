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

// occasion is something under way at which a blow can be aimed.
type occasion uint8

const (
	onFetch        occasion = iota // a follower asks its leader for records
	onCopy                         // a follower appends what it was sent
	onCut                          // a replica's log is cut
	onAppend                       // a leader appends what a client sent
	onAcknowledge                  // a client is told that its records are there
	onElection                     // a node hears of another leader
	onMembers                      // a node hears of another ISR
	onProposal                     // a leader proposes an ISR
	onCheckpoint                   // a checkpoint file is stored
	onVote                         // a controller asks for votes
	onRegistration                 // a broker registers
	onCoordinate                   // a coordinator writes to its log; this and what follows only where a world is about coordinators
	onLoad                         // a coordinator reads its log
	onVerify                       // a leader asks whether a transaction is open
	onMarker                       // a coordinator sends markers
	occasions
)

var occasionNames = [occasions]string{"fetch", "copy", "cut", "append", "acknowledge", "election", "members", "proposal", "checkpoint", "vote", "registration",
	"coordinator's write", "load", "verification", "marker"}

// Aim is a blow that falls when something is under way for the nth time: since the blow before it fell, or since the world began.
type Aim struct {
	at    occasion
	nth   int
	then  bool // after the one before
	whom  whom
	after Time
	sleep bool // it hears of nothing for long: others lead meanwhile, one after another
}

// whom a blow hits.
type whom uint8

const (
	whoActs  whom = iota // the node that is at it
	whoElse              // the other side: who is asked, or led before
	whoAgain             // who was hit last
	whoLeads             // the leader of the first partition
	whoms
)

func (a Aim) String() string {
	since := ""
	if a.then {
		since = "then "
	}
	if a.sleep {
		since += "for long, "
	}
	return fmt.Sprintf("%s%s %d, %s later, at %s", since, occasionNames[a.at], a.nth, a.after, [whoms]string{"who acts", "the other side", "who was hit last", "the leader"}[a.whom])
}

// aiming is how far an aim has come.
type aiming struct {
	seen int
	fell bool
}

func drawAim(rng *prng.Source) Aim {
	a := Aim{at: occasion(rng.IntN(int(onCoordinate))), nth: 1 + rng.IntN(3), then: rng.IntN(2) == 0, whom: whom(rng.IntN(int(whoms))),
		after: 1 + Time(rng.N(uint64(pick(rng, 10*Microsecond, Millisecond, 50*Millisecond, 300*Millisecond))))}
	if frequent := a.at == onFetch || a.at == onAppend || a.at == onCopy || a.at == onAcknowledge || a.at == onCheckpoint; frequent && !a.then {
		a.nth = 1 + rng.IntN(30)
	}
	return a
}

// aimKinds are the faults that fall so.
var aimKinds = []faultKind{processCrash, processCrash, powerLoss, powerLoss, powerLossAt, powerLossAt, cleanRestart, cleanRestart, nodePause, nodePause, isolateNode, isolateNode, isolateNode, cutWay, cutWay,
	splitNodes, connReset, darkness, wipeNode, slowDisk}

// takeAim looks whether a Step begins something at which a blow is aimed.
func (w *Injector) takeAim(n *node) {
	if len(w.opt.Aims) == 0 || w.phase != phaseSafety || w.now < w.opt.Settles || w.cfg.Edit != nil {
		return
	}
	for i := range n.p.fx.Calls {
		call := &n.p.fx.Calls[i]
		switch call.Body.(type) {
		case *kmsg.FetchRequest:
			if call.Lane >= contract.LaneFetch {
				w.seize(onFetch, n, call.Node)
			}
		case *kmsg.AlterPartitionRequest:
			w.seize(onProposal, n, call.Node)
		case *kmsg.VoteRequest:
			w.seize(onVote, n, call.Node)
		case *kmsg.BrokerRegistrationRequest:
			w.seize(onRegistration, n, call.Node)
		case *kmsg.AddPartitionsToTxnRequest:
			w.seize(onVerify, n, call.Node)
		case *kmsg.WriteTxnMarkersRequest:
			w.seize(onMarker, n, call.Node)
		}
	}
	for i := range n.p.fx.Jobs {
		if job := &n.p.fx.Jobs[i]; job.Kind == contract.JobLoad && n.coordinates(job.Stream) {
			w.seize(onLoad, n, record.NoNode)
		}
	}
	for i := range n.p.fx.Disk {
		op := &n.p.fx.Disk[i]
		switch {
		case op.Stream == stream.Metadata:
		case op.Kind == contract.DiskAppend && op.Copied:
			w.seize(onCopy, n, leaderOf(n, op.Stream))
		case op.Kind == contract.DiskAppend:
			if w.seize(onAppend, n, record.NoNode); n.coordinates(op.Stream) {
				w.seize(onCoordinate, n, record.NoNode)
			}
		case op.Kind == contract.DiskTruncate:
			w.seize(onCut, n, leaderOf(n, op.Stream))
		}
	}
	for i := range n.p.fx.Replies {
		if r := &n.p.fx.Replies[i]; r.Key == api.Produce {
			w.seize(onAcknowledge, n, record.NoNode)
		}
	}
	for i := range n.p.fx.Stores {
		if s := &n.p.fx.Stores[i]; s.Slot.Name != contract.QuorumStateSlot.Name && !s.Remove {
			w.seize(onCheckpoint, n, record.NoNode)
		}
	}
	if n.p.fx.Publish != nil && n.p.view.Image != nil {
		w.hearsOfLeaders(n, n.p.view.Image, n.p.fx.Publish)
	}
}

// hearsOfLeaders compares what a node knew of leaders and ISRs with what it hears now.
func (w *Injector) hearsOfLeaders(n *node, was, now *image.Image) {
	for t := range now.Topics() {
		old, known := was.TopicByID(t.ID)
		for i, p := range t.Partitions {
			if !known || i >= len(old.Partitions) || old.Partitions[i] == p {
				continue
			}
			if o := old.Partitions[i]; o.LeaderEpoch != p.LeaderEpoch {
				w.seize(onElection, n, o.Leader)
			} else if !slices.Equal(o.Isr, p.Isr) {
				w.seize(onMembers, n, p.Leader)
			}
		}
	}
}

func leaderOf(n *node, id stream.ID) record.NodeID {
	if img := n.p.view.Image; img != nil {
		if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
			return t.Partitions[id.Partition].Leader
		}
	}
	return record.NoNode
}

// seize has the blows fall that are aimed at what a node is at. other is who else has to do with it; NoNode: nobody.
func (w *Injector) seize(at occasion, n *node, other record.NodeID) {
	for i, a := range w.opt.Aims {
		if a.at != at || w.aims[i].fell || a.then && i > 0 && !w.aims[i-1].fell {
			continue
		}
		if w.aims[i].seen++; w.aims[i].seen < a.nth {
			continue
		}
		if w.aims[i].fell = true; at >= onCoordinate {
			w.reach(mark.CoordinatorStruck)
		}
		first, second := n.id, (n.id+1)%int32(len(w.nodes))
		if other != record.NoNode && other != n.self() {
			second = int32(other) - 1
		}
		switch a.whom {
		case whoElse:
			first, second = second, first
		case whoAgain:
			first = w.lastHit
		case whoLeads:
			if leader, _, ok := w.leads(w.opt.Topics[0].Name, 0); ok {
				first = leader.id
			}
		}
		if second == first {
			second = (first + 1) % int32(len(w.nodes))
		}
		if w.lastHit = first; a.sleep {
			second = first
		}
		w.after(a.after, event{kind: evAim, who: first, n: uint64(second)})
	}
}

// fallAimed lets a blow fall at a node that has to do with another one; with itself: it sleeps.
func (w *Injector) fallAimed(n, other *node) {
	if w.phase != phaseSafety {
		return
	}
	rng := &w.aimed
	drawn := rng.Drawn()
	k, d := pick(rng, aimKinds...), Time(rng.N(uint64(pick(rng, 50*Millisecond, 500*Millisecond, 1500*Millisecond, 3*Second))))+Millisecond
	if n == other {
		k, d = pick(rng, nodePause, isolateNode), w.opt.Safety/4+Time(rng.N(uint64(w.opt.Safety/2)))
	}
	b := blow{rng: rng, n: n, size: min(d, Second), small: rng.IntN(12), half: rng.IntN(2) == 0}
	w.decided(k, FromAim, drawn)
	blown := &w.decisions.Faults[len(w.decisions.Faults)-1]
	blown.Node, blown.Other = n.id, other.id
	hit := true
	switch k {
	case nodePause:
		n.pausedUntil = max(n.pausedUntil, w.now+d)
	case isolateNode:
		w.isolate(n, d)
	case cutWay, splitNodes:
		w.cutBetween(int(n.id), int(other.id), w.now+d)
		if k == splitNodes {
			w.cutBetween(int(other.id), int(n.id), w.now+d)
		}
		w.holdUp()
	default:
		hit = w.hit(k, &b)
	}
	if n == other && w.txns != nil {
		holdRequests(n, d)
	}
	if hit {
		w.struck(k, n.name)
	}
}
