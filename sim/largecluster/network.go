package largecluster

import (
	"encoding/binary"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/net/wire"
)

// Nodes exchange encoded frames through the state machines of net/wire. The network delivers each
// frame whole after networkDelay, and has no bandwidth limit.

const sizeField = 4 // bytes before each frame

type laneKey struct {
	to   record.NodeID
	lane contract.Lane
}

// lane is the client side of the connections for one kind of traffic to one node.
type lane struct {
	laneKey
	from    *process
	peer    *wire.Peer
	conn    *connection // nil: not connected
	timeout alarm
}

// connection is the server side of a link between two nodes.
type connection struct {
	lane   *lane
	server *process
	id     contract.ConnID
	conn   *wire.Conn
}

func (p *process) call(call *contract.Call) {
	if call.Node == p.id {
		p.deliver(0, p.loopback.Request(call))
		return
	}
	key := laneKey{call.Node, call.Lane}
	l := p.lanes[key]
	if l == nil {
		cfg := p.core.Config
		limits := wire.PeerLimits{QueueMax: 256, AnswerMax: wire.DefaultFrameMax, BackoffMs: 50, BackoffMaxMs: 500,
			SetupMs: int64(cfg.Timeouts.Setup.FirstMs), SetupMaxMs: int64(cfg.Timeouts.Setup.MaxMs),
			TimeoutMaxMs: env.LaneTimeoutMaxMs(cfg, call.Lane), IdleMs: cfg.MaxIdleMs}
		l = &lane{laneKey: key, from: p, peer: wire.NewPeer(address(p.id), limits, nil)}
		p.lanes[key] = l
	}
	var fx wire.PeerEffects
	l.peer.Call(p.cluster.now, call, &fx)
	l.execute(&fx)
}

func (p *process) cancel(c contract.Cancel) {
	if l := p.lanes[laneKey{c.Node, c.Lane}]; l != nil {
		var fx wire.PeerEffects
		l.peer.Cancel(p.cluster.now, c.ID, &fx)
		l.execute(&fx)
	}
}

func (l *lane) execute(fx *wire.PeerEffects) {
	if fx.Hangup && l.conn != nil {
		l.conn.hangUp()
		l.conn = nil
	}
	if fx.Dial != "" {
		l.dial()
	}
	if c, frame := l.conn, fx.Write; len(frame) > 0 && c != nil {
		l.from.cluster.counts.addMessage(l.lane, len(frame), true)
		c.server.after(networkDelay, func() { c.receive(frame[sizeField:]) })
	}
	for i := range fx.Answers {
		l.from.deliver(0, fx.Answers[i].Event())
	}
	if at, ok := l.peer.Due(); ok && (!l.timeout.set || at < l.timeout.at) {
		l.from.arm(&l.timeout, at, l.onTimeout)
	}
}

func (l *lane) onTimeout() {
	var fx wire.PeerEffects
	l.peer.Timeout(l.from.cluster.now, &fx)
	l.execute(&fx)
}

func (l *lane) dial() {
	server := l.from.cluster.nodes[l.to].process
	c := &connection{lane: l, server: server}
	l.conn = c
	if server == nil {
		c.reset()
		return
	}
	c.id = contract.ConnID(len(server.conns) + 1)
	c.conn = wire.NewConn(wire.Info{Conn: c.id, Control: !server.broker, Address: address(l.to),
		Peer:    address(l.from.id),
		Subject: access.Subject{Principal: access.Anonymous(), Listener: server.listener()}})
	server.conns = append(server.conns, c)
	c.toClient(l.peer.Connected)
}

// toClient passes an input to the client's state machine, unless the client has closed the connection by then.
func (c *connection) toClient(input func(contract.Instant, *wire.PeerEffects)) {
	l := c.lane
	l.from.after(networkDelay, func() {
		if l.conn == c {
			var fx wire.PeerEffects
			input(l.from.cluster.now, &fx)
			l.execute(&fx)
		}
	})
}

// reset closes the connection from the server side.
func (c *connection) reset() {
	c.toClient(func(now contract.Instant, fx *wire.PeerEffects) {
		c.lane.conn = nil
		c.lane.peer.Lost(now, "connection reset", fx)
	})
}

// hangUp closes the connection from the client side.
func (c *connection) hangUp() {
	if c.server != nil {
		c.server.after(networkDelay, func() {
			c.server.conns[c.id-1] = nil
			c.server.step(contract.Event{Kind: contract.EvConnClosed, Conn: c.id})
		})
	}
}

// receive decodes a request and passes it to the core.
func (c *connection) receive(data []byte) {
	p := c.server
	frame := wire.Frame{Key: api.Key(binary.BigEndian.Uint16(data)), Version: int16(binary.BigEndian.Uint16(data[2:])),
		Correlation: int32(binary.BigEndian.Uint32(data[4:])), Data: data, ID: record.NoFrame}
	if len(data) > wire.ColdFrameMax {
		p.fail("a %v request of %d bytes exceeds the limit of %d", frame.Key, len(data), wire.ColdFrameMax)
		return
	}
	if p.wireEnv == nil {
		p.wireEnv = wire.NewEnv(p.core.QueryView(), nil, nil)
	}
	verdict, err := c.conn.Frame(p.wireEnv, frame)
	switch {
	case err != nil:
		p.fail("%w", err)
	case verdict.Submit:
		p.step(contract.Event{Kind: contract.EvRequest, Request: verdict.Request})
	default:
		c.flush()
	}
}

func (p *process) reply(r *contract.Reply) {
	switch r.Conn {
	case contract.LoopbackConn:
		p.deliver(0, p.loopback.Answer(r))
	case adminConn:
		p.cluster.adminResponse = r.Body
	default:
		if c := p.conns[r.Conn-1]; c != nil {
			if err := c.conn.Reply(r); err != nil {
				p.fail("%w", err)
			}
			c.flush()
		}
	}
}

// flush sends the responses that are complete.
func (c *connection) flush() {
	for out, ok := c.conn.Next(); ok; out, ok = c.conn.Next() {
		var frame []byte
		for _, piece := range out.Pieces {
			if piece.IsExtent {
				frame = c.server.disk.log.appendExtent(frame, piece.Extent)
			} else {
				frame = append(frame, piece.Bytes...)
			}
		}
		c.server.cluster.counts.addMessage(c.lane.lane, len(frame), false)
		c.toClient(func(now contract.Instant, fx *wire.PeerEffects) {
			c.lane.peer.Frame(now, wire.Answer{Data: frame[sizeField:], Frame: record.NoFrame}, fx)
		})
	}
}
