package cluster

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// LoneAddress is where clients reach the node of a world that has one.
const LoneAddress = "odradek:9092"

// Found makes the machines, all with empty disks, or with what kafka-storage format leaves there.
func (w *World) Found() {
	for i := range w.Opt.Nodes {
		n := newNode(w, int32(i))
		if len(w.Opt.Nodes) > 1 && !w.Opt.Eligible || w.Opt.Txns.Version == 1 || w.Opt.Profile.Own != nil {
			n.format()
		}
		w.Nodes = append(w.Nodes, n)
		w.Cuts = append(w.Cuts, make([]Time, len(w.Opt.Nodes)))
	}
	run, nodes := findings{w}, w.WatchedNodes()
	w.Quorum, w.Epochs = oracle.NewQuorum(run, nodes), oracle.NewEpochs(run, len(nodes))
	w.Idle = oracle.NewIdle(run)
	w.images = oracle.NewImages(run, w.Nodes[0].Self())
	w.Replicas = oracle.NewReplicas(run, nodes, w.Opt.Rules(), run)
	w.Moves = oracle.NewMoves(run, w.Replicas)
	if len(w.Nodes) > 1 {
		ids := w.Source(scenario.ForCluster)
		var id record.UUID
		ids.Bytes(id[:])
		w.Cluster = id.String()
	}
}

// Alone reports whether the world has one node, which is everything in one.
func (w *World) Alone() bool { return len(w.Nodes) == 1 }

// Address is where clients and brokers reach the node, or where controllers do.
func (n *Node) Address(control bool) string {
	switch {
	case n.W.Alone():
		return LoneAddress
	case control:
		return n.Name + ":9093"
	}
	return n.Name + ":9092"
}

func ListenerName(control bool) string {
	if control {
		return "CONTROLLER"
	}
	return "PLAINTEXT"
}

// listens returns the node that an address leads to, and whether to its controller; nil if there is none.
func (w *World) listens(addr string) (_ *Node, control bool) {
	for i, n := range w.Nodes {
		o := &w.Opt.Nodes[i]
		switch {
		case o.Broker && n.Address(false) == addr:
			return n, false
		case o.Voter && n.Address(true) == addr:
			return n, true
		}
	}
	return nil, false
}

// Bootstrap is what clients know of the cluster.
func (w *World) Bootstrap() (list []string) {
	for i, n := range w.Nodes {
		if w.Opt.Nodes[i].Broker {
			list = append(list, n.Address(false))
		}
	}
	return list
}

// Voters are the nodes of the metadata quorum.
func (w *World) Voters() (list []*Node) {
	for i, n := range w.Nodes {
		if w.Opt.Nodes[i].Voter {
			list = append(list, n)
		}
	}
	return list
}

// identity is what a node's configuration says that no other's does.
func (n *Node) identity() []contract.KeyValue {
	list := []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(n.Self())}}
	if n.W.Alone() {
		return list
	}
	o := &n.W.Opt.Nodes[n.ID]
	var voters, listeners []string
	for _, v := range n.W.Voters() {
		voters = append(voters, fmt.Sprintf("%d@%s", v.Self(), v.Address(true)))
	}
	if f := n.W.Opt.BrokerFlush; f > 0 && o.Broker && n.ID > 0 {
		list = append(list, contract.KeyValue{Key: "log.flush.interval.messages", Value: fmt.Sprint(f)})
	}
	if rack := n.W.Opt.Moves.Rack(n.ID); rack != "" {
		list = append(list, contract.KeyValue{Key: "broker.rack", Value: rack})
	}
	if o.Broker {
		listeners = append(listeners, "PLAINTEXT://"+n.Address(false))
	}
	if o.Voter {
		listeners = append(listeners, "CONTROLLER://"+n.Address(true))
	}
	quorum := []contract.KeyValue{{Key: "controller.quorum.voters", Value: strings.Join(voters, ",")}}
	if n.W.Membership != nil {
		quorum = n.W.Membership.Identity(n, voters)
	}
	return append(append(list, quorum...), contract.KeyValue{Key: "process.roles", Value: o.Roles()},
		contract.KeyValue{Key: "listeners", Value: strings.Join(listeners, ",")},
		contract.KeyValue{Key: "controller.listener.names", Value: "CONTROLLER"})
}

// heldUp is until when nothing reaches a side of a connection: because its node is cut off, or the way
// between two nodes is.
func (ch *Channel) heldUp(to simnet.Side) Time {
	if ch.has(scenario.CutListener) {
		return forever
	}
	until := ch.Node.Shut[to]
	if ch.From != nil {
		until = max(until, ch.From.Shut[to.Other()])
		if to == simnet.Server {
			until = max(until, ch.w.Cuts[ch.From.ID][ch.Node.ID])
		} else {
			until = max(until, ch.w.Cuts[ch.Node.ID][ch.From.ID])
		}
	}
	return until
}

// HoldUp has open connections obey the cuts that there are.
func (w *World) HoldUp() {
	for _, ch := range w.OpenLinks() {
		ch.Net.Stall(simnet.Server, int64(ch.heldUp(simnet.Server)))
		ch.Net.Stall(simnet.Client, int64(ch.heldUp(simnet.Client)))
	}
}

// orphaned reports whether the process that dialled has ended.
func (ch *Channel) orphaned() bool { return ch.From != nil && ch.fromLife != ch.From.Life }

// sleeps is until when the node that dialled does nothing.
func (ch *Channel) sleeps() Time {
	if ch.From == nil {
		return 0
	}
	return ch.From.PausedUntil
}

// Leads returns the node that leads a partition, and its state there: of several that believe so,
// the one in the latest epoch. A world of one node has but one.
func (w *World) Leads(topic string, partition int32) (leader *Node, state core.PartitionState, ok bool) {
	latest := record.NoEpoch
	for _, n := range w.Nodes {
		if !n.Serving() || n.P.View.Image == nil {
			continue
		}
		t, known := n.P.View.Image.Topic(topic)
		if !known || int(partition) >= len(t.Partitions) {
			continue
		}
		s, here := n.P.Core.Look(stream.ID{Topic: t.ID, Partition: partition})
		epoch := t.Partitions[partition].LeaderEpoch
		if here && (w.Alone() || s.Leading && epoch > latest) {
			leader, state, ok, latest = n, s, true, epoch
		}
	}
	return leader, state, ok
}

// EpochOf is the latest leader epoch of a partition that anybody has published.
func (w *World) EpochOf(topic string, partition int32) record.Epoch {
	if w.Newest != nil {
		if t, ok := w.Newest.Topic(topic); ok && int(partition) < len(t.Partitions) {
			return t.Partitions[partition].LeaderEpoch
		}
	}
	return record.NoEpoch
}

// ledTwice reports whether a node leads a partition in an earlier epoch than the committed one.
func (w *World) ledTwice(topic string, partition int32) bool {
	for _, n := range w.Nodes {
		if w.Alone() || !n.Serving() || n.P.View.Image == nil {
			continue
		}
		t, known := n.P.View.Image.Topic(topic)
		if !known {
			continue
		}
		if s, here := n.P.Core.Look(stream.ID{Topic: t.ID, Partition: partition}); here && s.Leading &&
			t.Partitions[partition].LeaderEpoch < w.EpochOf(topic, partition) {
			return true
		}
	}
	return false
}

// publishes takes note of committed metadata.
func (w *World) publishes(img *image.Image) {
	if w.Newest != nil && w.Newest.Offset() >= img.Offset() {
		return
	}
	w.ClientHooks.OnMetadata()
	w.updateOutdatedReplicas(img)
	if w.Newest = img; !w.Cfg.BlackBox {
		w.noteLateHarms()
		w.Replicas.Published(img)
		w.Moves.Published(img)
	}
}

// Keeps reports whether all that is acknowledged of a topic stays, so that its clients' histories
// can be judged: of one node that is said with each record; a cluster may lose what only a leader
// had, or no disk.
func (w *World) Keeps(topic string) bool {
	if w.Alone() {
		return true
	}
	return w.Durable(topic) && !slices.ContainsFunc(w.Opt.Clients,
		func(c scenario.ClientOptions) bool { return w.Opt.Topics[c.Topic].Name == topic && c.Acks >= 0 })
}
