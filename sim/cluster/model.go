package cluster

import (
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/net/wire"
	"odradek/sim/oracle/model"
)

// This file passes the requests on broker listeners and their responses to the reference model, as bytes.

// modelled is the reference model's state of a connection. A modelled request is the only one in flight.
type modelled struct {
	client    model.Client
	exchange  *model.Exchange // nil unless a modelled request is in flight
	arrivedAt Time
}

// models holds the input of the reference model that all nodes share.
type models struct {
	log   logModel
	group groupModel
	admin adminModel
}

// stepModels passes an event of the core and its outputs to the reference model.
func (n *Node) stepModels(ev *contract.Event) {
	if m := &n.W.models; !n.W.Cfg.BlackBox {
		m.log.step(n, ev)
		m.group.step(n, ev)
		m.admin.step(n, ev)
		n.stepCoordinatorModels(ev)
	}
}

// publishToModel passes a metadata image to the reference model of the process, if it has one.
func (n *Node) publishToModel(img *image.Image) {
	p := n.P
	if n.W.Cfg.BlackBox || p.Core.Released() {
		return
	}
	if p.model == nil {
		host, port, _ := strings.Cut(n.Address(false), ":")
		number, _ := strconv.Atoi(port) // the simulator has chosen the address
		p.model = &model.Broker{ID: int32(n.Self()), Host: host, Port: int32(number), Listener: ListenerName(false),
			ClusterID: p.View.ClusterID, AutoCreate: n.Cfg.AutoCreateTopics, Authorizer: n.Cfg.Authorizer,
			Limits:     n.Cfg.Limits,
			SuperUsers: n.Cfg.SuperUsers, AllowEveryone: n.Cfg.AllowEveryone}
		n.W.models.log.start(n)
		n.W.models.group.start(n)
		n.W.models.admin.start(n)
	}
	p.model.Publish(img)
}

// modelClient returns the identity of a connection's client for the reference model.
func (ch *Channel) modelClient() model.Client {
	s := ch.subject()
	return model.Client{Principal: s.Principal.String(), Host: s.Host, Groups: strings.Fields(string(s.Groups))}
}

// modelRequest passes a request that the connection has accepted to the reference model.
func (c *serverConn) modelRequest(f *wire.Frame) {
	n, w := c.n, c.n.W
	if l, ok := c.ch.End.(Fuzzer); n.P.model == nil || c.ch.control || ok && l.SendsInvalid() {
		return
	}
	w.models.group.request(c)
	if w.models.log.request(c, f) {
		return
	}
	x := n.P.model.Request(c.client, f.Data)
	if c.exchange = x; x == nil || !x.Forwarded() || w.Mixed() { // an earlier release may be the controller
		return
	}
	for _, other := range n.P.Conns { // any order: a sum
		if other != c && other.exchange != nil && other.exchange.Forwarded() {
			x.Controller.Waiting++
		}
	}
	c.arrivedAt, x.Controller.Before = w.Now, n.newestImage()
	if !w.Alone() && !n.Forked {
		x.Controller.Voters = w.Quorum.ReplicaOf(n.Self()).Voters
	}
	for _, other := range w.Nodes {
		if other.activeEpoch() != record.NoEpoch && !other.Forked && other.P.View.Image != nil &&
			other.P.View.Image.Offset() < x.Controller.Before.Offset() {
			x.Controller.Before = other.P.View.Image
		}
	}
}

// modelResponse compares a response with the reference model.
func (c *serverConn) modelResponse(frame []byte) {
	n, x := c.n, c.exchange
	if n.W.models.log.respond(c, frame); x == nil {
		return
	}
	if c.exchange = nil; x.Forwarded() {
		x.Controller.ElapsedMs, x.Controller.Run = int64((n.W.Now-c.arrivedAt)/Millisecond), n.W
	}
	if err := x.Check(frame); err != nil && (x.Describes() || !n.W.Cfg.DescriptionsOnly) {
		c.failResponse(err)
	}
}

// failResponse reports that a response differs from the model.
func (c *serverConn) failResponse(err error) {
	c.n.W.failDifference(c.ch.From == nil && model.Misleads(err), c.n.Name+" responded to "+c.ch.Name+": "+err.Error())
}

// failStep reports that a step of a coordinator differs from the model.
func (n *Node) failStep(err error) {
	if !n.W.Cfg.DescriptionsOnly {
		n.W.failDifference(model.Misleads(err), n.Name+": "+err.Error())
	}
}

// failDifference reports a difference from the model. It violates a guarantee if it misleads a client.
func (w *World) failDifference(misleads bool, found string) {
	if misleads {
		w.Fail(Correctness, "response", found)
	} else {
		w.Fail(Correctness, "model", found)
	}
}

// failModel reports a difference from the model of logs, groups or changes of the metadata.
func (w *World) failModel(outcome Outcome, found string) {
	if !w.Cfg.DescriptionsOnly {
		w.Fail(outcome, "model", found)
	}
}

// activeEpoch returns the quorum epoch if the node is an active controller, and otherwise NoEpoch.
func (n *Node) activeEpoch() record.Epoch {
	if n.P != nil && n.P.Booted {
		if q := n.P.Core.Quorum(); q.Active {
			return q.Epoch
		}
	}
	return record.NoEpoch
}

// newestImage returns the newest committed metadata of the node's cluster.
func (n *Node) newestImage() *image.Image {
	if n.W.Alone() || n.Forked {
		return n.P.View.Image
	}
	return n.W.Newest
}
