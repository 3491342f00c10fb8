package inject

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// aiming is how far an aim has come.
type aiming struct {
	seen int
	fell bool
}

// takeAim looks whether a Step begins something at which a blow is aimed.
func (w *Injector) takeAim(n *cluster.Node) {
	if len(w.Opt.Aims) == 0 || w.Phase != cluster.PhaseSafety || w.Now < w.Opt.Settles || w.Cfg.Edit != nil {
		return
	}
	for i := range n.P.Fx.Calls {
		call := &n.P.Fx.Calls[i]
		switch call.Body.(type) {
		case *kmsg.FetchRequest:
			if call.Lane.Fetches() {
				w.seize(scenario.OnFetch, n, call.Node)
			}
		case *kmsg.AlterPartitionRequest:
			w.seize(scenario.OnProposal, n, call.Node)
		case *kmsg.VoteRequest:
			w.seize(scenario.OnVote, n, call.Node)
		case *kmsg.BrokerRegistrationRequest:
			w.seize(scenario.OnRegistration, n, call.Node)
		case *kmsg.AddPartitionsToTxnRequest:
			w.seize(scenario.OnVerify, n, call.Node)
		case *kmsg.WriteTxnMarkersRequest:
			w.seize(scenario.OnMarker, n, call.Node)
		case *kmsg.ReadShareGroupStateRequest:
			w.seize(scenario.OnShareRead, n, call.Node)
		case *kmsg.WriteShareGroupStateRequest:
			w.seize(scenario.OnShareWrite, n, call.Node)
		case *kmsg.ProduceRequest:
			w.seize(scenario.OnDeadLetter, n, call.Node)
		}
	}
	for i := range n.P.Fx.Jobs {
		if job := &n.P.Fx.Jobs[i]; job.Kind == contract.JobLoad && n.Coordinates(job.Stream) {
			w.seize(scenario.OnLoad, n, record.NoNode)
		}
	}
	for i := range n.P.Fx.Disk {
		op := &n.P.Fx.Disk[i]
		switch {
		case op.Stream == stream.Metadata:
		case op.Kind == contract.DiskAppend && op.Copied:
			w.seize(scenario.OnCopy, n, leaderOf(n, op.Stream))
		case op.Kind == contract.DiskAppend:
			if w.seize(scenario.OnAppend, n, record.NoNode); n.Coordinates(op.Stream) {
				w.seize(scenario.OnCoordinate, n, record.NoNode)
			}
		case op.Kind == contract.DiskTruncate:
			w.seize(scenario.OnCut, n, leaderOf(n, op.Stream))
		}
	}
	for i := range n.P.Fx.Replies {
		if r := &n.P.Fx.Replies[i]; r.Key == api.Produce {
			w.seize(scenario.OnAcknowledge, n, record.NoNode)
		}
	}
	for i := range n.P.Fx.Stores {
		if s := &n.P.Fx.Stores[i]; s.Slot.Name != contract.QuorumStateSlot.Name && !s.Remove {
			w.seize(scenario.OnCheckpoint, n, record.NoNode)
		}
	}
	if n.P.Fx.Publish != nil && n.P.View.Image != nil {
		w.hearsOfLeaders(n, n.P.View.Image, n.P.Fx.Publish)
	}
}

// hearsOfLeaders compares what a node knew of leaders and ISRs with what it hears now.
func (w *Injector) hearsOfLeaders(n *cluster.Node, was, now *image.Image) {
	for t := range now.Topics() {
		old, known := was.TopicByID(t.ID)
		for i, p := range t.Partitions {
			if !known || i >= len(old.Partitions) || old.Partitions[i] == p {
				continue
			}
			if o := old.Partitions[i]; o.LeaderEpoch != p.LeaderEpoch {
				w.seize(scenario.OnElection, n, o.Leader)
			} else if !slices.Equal(o.Isr, p.Isr) {
				w.seize(scenario.OnMembers, n, p.Leader)
			}
		}
	}
}

func leaderOf(n *cluster.Node, id stream.ID) record.NodeID {
	if img := n.P.View.Image; img != nil {
		if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
			return t.Partitions[id.Partition].Leader
		}
	}
	return record.NoNode
}

// seize has the blows fall that are aimed at what a node is at. other is who else has to do with it; NoNode: nobody.
func (w *Injector) seize(at scenario.Occasion, n *cluster.Node, other record.NodeID) {
	for i, a := range w.Opt.Aims {
		if a.At != at || w.aims[i].fell || a.Then && i > 0 && !w.aims[i-1].fell {
			continue
		}
		if w.aims[i].seen++; w.aims[i].seen < a.Nth {
			continue
		}
		if w.aims[i].fell = true; at >= scenario.OnCoordinate {
			w.Reach(mark.CoordinatorStruck)
		}
		first, second := n.ID, (n.ID+1)%int32(len(w.Nodes))
		if other != record.NoNode && other != n.Self() {
			second = int32(other) - 1
		}
		switch a.Whom {
		case scenario.WhoElse:
			first, second = second, first
		case scenario.WhoAgain:
			first = w.lastHit
		case scenario.WhoLeads:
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
		w.After(a.After, cluster.Event{Kind: cluster.EvAim, Who: first, N: uint64(second)})
	}
}

// fallAimed lets a blow fall at a node that has to do with another one; with itself: it sleeps.
func (w *Injector) fallAimed(n, other *cluster.Node) {
	if w.Phase != cluster.PhaseSafety {
		return
	}
	rng := &w.aimed
	drawn := rng.Drawn()
	k, d := scenario.Pick(rng, scenario.AimKinds...), Time(rng.N(uint64(scenario.Pick(rng, 50*Millisecond,
		500*Millisecond, 1500*Millisecond, 3*Second))))+Millisecond
	if n == other {
		k, d = scenario.Pick(rng, scenario.NodePause, scenario.IsolateNode),
			w.Opt.Safety/4+Time(rng.N(uint64(w.Opt.Safety/2)))
	}
	b := cluster.Strike{RNG: rng, N: n, Size: min(d, Second), Small: rng.IntN(12), Half: rng.IntN(2) == 0}
	w.Decided(k, scenario.FromAim, drawn)
	blown := &w.Decisions.Faults[len(w.Decisions.Faults)-1]
	blown.Node, blown.Other = n.ID, other.ID
	hit := true
	switch k {
	case scenario.NodePause:
		n.PausedUntil = max(n.PausedUntil, w.Now+d)
	case scenario.IsolateNode:
		w.Isolate(n, d)
	case scenario.CutWay, scenario.SplitNodes:
		w.CutBetween(int(n.ID), int(other.ID), w.Now+d)
		if k == scenario.SplitNodes {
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
