package inject

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// permanentFault keeps one node out of the cluster. It affects the node's clients too, because Kafka does not guarantee
// progress to a client that reaches an isolated broker.
type permanentFault struct {
	name   string
	ends   []scenario.FaultKind // the process ends in one of these ways, and does not restart
	frozen bool
	cuts   []simnet.Side // the sides of the node's incoming connections that receive nothing
}

func permanentFaults() []permanentFault {
	return []permanentFault{
		{name: "stays down",
			ends: []scenario.FaultKind{scenario.ProcessCrash, scenario.PowerLoss, scenario.CleanRestart}},
		{name: "stays frozen", frozen: true},
		{name: "receives nothing", cuts: []simnet.Side{simnet.Server}},
		{name: "sends nothing", cuts: []simnet.Side{simnet.Client}},
		{name: "stays isolated", cuts: []simnet.Side{simnet.Server, simnet.Client}},
	}
}

// permanentLease is how long a permanent fault lasts after its last renewal. The events that it has delayed then occur.
const permanentLease = Second

// BeginPermanentFaults chooses a set of nodes that suffices for progress, and gives each other node a permanent fault.
// It returns false if the cluster needs every node at the moment.
func (w *Injector) BeginPermanentFaults() bool {
	if w.Newest == nil {
		return false
	}
	rng := w.Source(scenario.ForPermanent + 1)
	var order []record.NodeID
	w.unfenced = nil
	for _, n := range w.Nodes {
		order = slices.Insert(order, rng.IntN(len(order)+1), n.Self())
		if w.IsActiveBroker(n) {
			w.unfenced = append(w.unfenced, n.Self())
		}
	}
	var voters, abstaining []record.NodeID
	for _, n := range w.Voters() {
		if voters = append(voters, n.Self()); w.mayAbstain(n) || w.restoring != nil && w.restoring.node == n {
			abstaining = append(abstaining, n.Self())
		}
	}
	// A partition without a leader may need any replica, to compare logs after a crash (design record 36).
	w.Out = leaveOut(append(w.brokerRequirements(func(p *image.Partition) []record.NodeID {
		if p.Leader == record.NoNode {
			return nil
		}
		return p.Isr
	}), quorumRequirement(voters, abstaining)), order)
	for _, id := range w.Out {
		n, f := w.Nodes[id-1], scenario.Pick(&rng, permanentFaults()...)
		w.Note(n.Name, "permanent fault: this node "+f.name)
		if w.permanent = append(w.permanent, f); len(f.ends) > 0 {
			n.Strike(scenario.Pick(&rng, f.ends...))
		}
	}
	return len(w.Out) > 0
}

// RenewPermanentFaults extends the permanent faults by permanentLease.
func (w *Injector) RenewPermanentFaults() {
	until := w.Now + permanentLease
	for i, id := range w.Out {
		n, f := w.Nodes[id-1], &w.permanent[i]
		if len(f.ends) > 0 {
			n.DownUntil = until
		}
		if f.frozen {
			n.PausedUntil = until
		}
		for _, side := range f.cuts {
			n.Shut[side] = until
		}
	}
	w.HoldUp()
}

// EndPermanentFaults lets the permanent faults expire.
func (w *Injector) EndPermanentFaults() {
	w.Note("world", "the permanent faults end")
	w.Out, w.permanent, w.Healed = nil, nil, w.Now+permanentLease
}

// IsOut reports whether a node has a permanent fault.
func (w *Injector) IsOut(n *cluster.Node) bool { return slices.Contains(w.Out, n.Self()) }

// IsActiveBroker reports whether the running process of a node is registered, unfenced and serving.
func (w *Injector) IsActiveBroker(n *cluster.Node) bool {
	b, ok := w.Newest.Broker(n.Self())
	return ok && !b.Fenced && n.Serving() && !n.P.Ends() && b.Incarnation == n.P.Incarnation
}

// StillSuffices reports whether the nodes without a permanent fault still suffice. A request that was in flight when
// they were chosen can change that, for example one that shrinks an ISR or creates a topic.
func (w *Injector) StillSuffices() bool {
	eligible := func(p *image.Partition) []record.NodeID { return slices.Concat(p.Isr, p.Elr) }
	list := w.brokerRequirements(eligible)
	for _, set := range w.Quorum.PossibleVoterSets() { // a controller may not have joined the quorum yet
		var voters, replaced []record.NodeID
		for _, v := range set {
			voters = append(voters, v.ID)
			if !v.Directory.IsZero() && v.Directory != w.Quorum.ReplicaOf(v.ID).Directory {
				replaced = append(replaced, v.ID) // its new disk is only an observer
			}
		}
		list = append(list, quorumRequirement(voters, replaced))
	}
	return suffices(list, w.Out)
}

// brokerRequirements returns the brokers that the workloads need, according to the newest metadata. eligible returns
// the replicas that may lead a partition. A corrupt replica does not count. A follower counts only if its broker was
// active when the nodes were chosen, because a restart can end its eligibility.
func (w *Injector) brokerRequirements(eligible func(*image.Partition) []record.NodeID) (list []requirement) {
	var all, brokers []record.NodeID
	for _, n := range w.Nodes {
		if all = append(all, n.Self()); w.Opt.Nodes[n.ID].Broker {
			brokers = append(brokers, n.Self())
		}
	}
	list = append(list, requirement{brokers, brokers, 1})
	for _, id := range brokers {
		if _, ok := w.Newest.Broker(id); !ok { // a new topic may need it: only registered brokers get replicas
			list = append(list, requirement{concerns: []record.NodeID{id}, count: 1})
		}
	}
	if w.Opt.Profile.MetadataOnly() {
		return list
	}
	unsure := Without(all, w.unfenced)
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			candidates := Without(eligible(p), unsure)
			if p.Leader != record.NoNode && w.IsActiveBroker(w.Nodes[p.Leader-1]) {
				candidates = append(candidates, p.Leader)
			}
			if w.AwaitsOperator(cluster.PlaceOf(t, int32(i))) { // the operator waits until all brokers are up
				list = append(list, requirement{concerns: all, count: 1})
			}
			if part := w.Ledger.OraclePartition(t.Name, int32(i)); part != nil && part.HurtBy != nil {
				candidates = Without(candidates, []record.NodeID{part.HurtBy.Self()})
				if part.LedDamaged || part.HurtBy.Self() == p.Leader { // no set of nodes guarantees progress
					list = append(list, requirement{concerns: all, count: 1})
				}
			}
			list = append(list, partitionRequirements(p, cluster.MinInsync(w.Newest, t.Name, p), candidates)...)
		}
	}
	return list
}
