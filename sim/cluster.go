package sim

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
	"odradek/sim/simnet"
)

// NodeOptions are one node's.
type NodeOptions struct {
	Voter, Broker bool
	SkewMs        int64
	Kafkas        bool // it shows signs of life as seldom as brokers of Apache Kafka do, and does not say whose it is
}

func (o *NodeOptions) line() string {
	line := fmt.Sprintf("roles=%s skew=%dms", o.roles(), o.SkewMs)
	if o.Kafkas {
		line += " lives as Kafka's"
	}
	return line
}

func (o *NodeOptions) roles() string {
	var roles []string
	if o.Broker {
		roles = append(roles, "broker")
	}
	if o.Voter {
		roles = append(roles, "controller")
	}
	return strings.Join(roles, ",")
}

// loneAddress is where clients reach the node of a world that has one.
const loneAddress = "odradek:9092"

// found makes the machines, all with empty disks, or with what kafka-storage format leaves there.
func (w *World) found() {
	for i := range w.opt.Nodes {
		n := newNode(w, int32(i))
		if len(w.opt.Nodes) > 1 && !w.opt.Eligible || w.opt.Txns.Version == 1 || w.opt.Profile.Own != nil {
			n.format()
		}
		w.nodes = append(w.nodes, n)
		w.cuts = append(w.cuts, make([]Time, len(w.opt.Nodes)))
	}
	run, nodes := findings{w}, w.watchedNodes()
	w.quorum, w.epochs = oracle.NewQuorum(run, nodes), oracle.NewEpochs(run, len(nodes))
	w.idle = oracle.NewIdle(run)
	w.images = oracle.NewImages(run, w.nodes[0].self())
	w.replicas = oracle.NewReplicas(run, nodes, w.opt.rules(), run)
	w.moves = oracle.NewMoves(run, w.replicas)
	if len(w.nodes) > 1 {
		ids := w.source(forCluster)
		var id record.UUID
		ids.Bytes(id[:])
		w.cluster = id.String()
	}
}

// alone reports whether the world has one node, which is everything in one.
func (w *World) alone() bool { return len(w.nodes) == 1 }

// address is where clients and brokers reach the node, or where controllers do.
func (n *node) address(control bool) string {
	switch {
	case n.w.alone():
		return loneAddress
	case control:
		return n.name + ":9093"
	}
	return n.name + ":9092"
}

func listenerName(control bool) string {
	if control {
		return "CONTROLLER"
	}
	return "PLAINTEXT"
}

// listens returns the node that an address leads to, and whether to its controller; nil if there is none.
func (w *World) listens(addr string) (_ *node, control bool) {
	for i, n := range w.nodes {
		o := &w.opt.Nodes[i]
		switch {
		case o.Broker && n.address(false) == addr:
			return n, false
		case o.Voter && n.address(true) == addr:
			return n, true
		}
	}
	return nil, false
}

// bootstrap is what clients know of the cluster.
func (w *World) bootstrap() (list []string) {
	for i, n := range w.nodes {
		if w.opt.Nodes[i].Broker {
			list = append(list, n.address(false))
		}
	}
	return list
}

// voters are the nodes of the metadata quorum.
func (w *World) voters() (list []*node) {
	for i, n := range w.nodes {
		if w.opt.Nodes[i].Voter {
			list = append(list, n)
		}
	}
	return list
}

// identity is what a node's configuration says that no other's does.
func (n *node) identity() []contract.KeyValue {
	list := []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(n.self())}}
	if n.w.alone() {
		return list
	}
	o := &n.w.opt.Nodes[n.id]
	var voters, listeners []string
	for _, v := range n.w.voters() {
		voters = append(voters, fmt.Sprintf("%d@%s", v.self(), v.address(true)))
	}
	if f := n.w.opt.BrokerFlush; f > 0 && o.Broker && n.id > 0 {
		list = append(list, contract.KeyValue{Key: "log.flush.interval.messages", Value: fmt.Sprint(f)})
	}
	if rack := n.w.opt.Moves.rack(n.id); rack != "" {
		list = append(list, contract.KeyValue{Key: "broker.rack", Value: rack})
	}
	if o.Broker {
		listeners = append(listeners, "PLAINTEXT://"+n.address(false))
	}
	if o.Voter {
		listeners = append(listeners, "CONTROLLER://"+n.address(true))
	}
	quorum := []contract.KeyValue{{Key: "controller.quorum.voters", Value: strings.Join(voters, ",")}}
	if n.w.membership != nil {
		quorum = n.w.membership.identity(n, voters)
	}
	return append(append(list, quorum...), contract.KeyValue{Key: "process.roles", Value: o.roles()},
		contract.KeyValue{Key: "listeners", Value: strings.Join(listeners, ",")}, contract.KeyValue{Key: "controller.listener.names", Value: "CONTROLLER"})
}

// heldUp is until when nothing reaches a side of a connection: because its node is cut off, or the way between two nodes is.
func (ch *channel) heldUp(to simnet.Side) Time {
	until := ch.node.shut[to]
	if ch.from != nil {
		until = max(until, ch.from.shut[to.Other()])
		if to == simnet.Server {
			until = max(until, ch.w.cuts[ch.from.id][ch.node.id])
		} else {
			until = max(until, ch.w.cuts[ch.node.id][ch.from.id])
		}
	}
	return until
}

// holdUp has open connections obey the cuts that there are.
func (w *World) holdUp() {
	for _, ch := range w.openLinks() {
		ch.net.Stall(simnet.Server, int64(ch.heldUp(simnet.Server)))
		ch.net.Stall(simnet.Client, int64(ch.heldUp(simnet.Client)))
	}
}

// orphaned reports whether the process that dialled has ended.
func (ch *channel) orphaned() bool { return ch.from != nil && ch.fromLife != ch.from.life }

// sleeps is until when the node that dialled does nothing.
func (ch *channel) sleeps() Time {
	if ch.from == nil {
		return 0
	}
	return ch.from.pausedUntil
}

// leads returns the node that leads a partition, and its state there: of several that believe so,
// the one in the latest epoch. A world of one node has but one.
func (w *World) leads(topic string, partition int32) (leader *node, state core.PartitionState, ok bool) {
	latest := record.NoEpoch
	for _, n := range w.nodes {
		if !n.serving() || n.p.view.Image == nil {
			continue
		}
		t, known := n.p.view.Image.Topic(topic)
		if !known || int(partition) >= len(t.Partitions) {
			continue
		}
		s, here := n.p.core.Look(stream.ID{Topic: t.ID, Partition: partition})
		epoch := t.Partitions[partition].LeaderEpoch
		if here && (w.alone() || s.Leading && epoch > latest) {
			leader, state, ok, latest = n, s, true, epoch
		}
	}
	return leader, state, ok
}

// epochOf is the latest leader epoch of a partition that anybody has published.
func (w *World) epochOf(topic string, partition int32) record.Epoch {
	if w.newest != nil {
		if t, ok := w.newest.Topic(topic); ok && int(partition) < len(t.Partitions) {
			return t.Partitions[partition].LeaderEpoch
		}
	}
	return record.NoEpoch
}

// ledTwice reports whether a node leads a partition in an earlier epoch than another one.
func (w *World) ledTwice(topic string, partition int32) bool {
	leader, _, ok := w.leads(topic, partition)
	for _, n := range w.nodes {
		if !ok || w.alone() || n == leader || !n.serving() || n.p.view.Image == nil {
			continue
		}
		t, known := n.p.view.Image.Topic(topic)
		if !known {
			continue
		}
		if s, here := n.p.core.Look(stream.ID{Topic: t.ID, Partition: partition}); here && s.Leading {
			return true
		}
	}
	return false
}

// publishes takes note of committed metadata.
func (w *World) publishes(img *image.Image) {
	if w.newest != nil && w.newest.Offset() >= img.Offset() {
		return
	}
	before := w.newest
	w.clientHooks.OnMetadata()
	if w.newest = img; !w.cfg.BlackBox {
		w.checkFenced(before)
		w.replicas.Published(img)
		w.moves.Published(img)
	}
}

// keeps reports whether all that is acknowledged of a topic stays, so that its clients' histories
// can be judged: of one node that is said with each record; a cluster may lose what only a leader
// had, or no disk.
func (w *World) keeps(topic string) bool {
	if w.alone() {
		return true
	}
	return w.durable(topic) && !slices.ContainsFunc(w.opt.Clients,
		func(c ClientOptions) bool { return w.opt.Topics[c.Topic].Name == topic && c.Acks >= 0 })
}
