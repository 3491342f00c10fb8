package main

import (
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/net/wire"
	"odradek/sim/releases/translate"
	"odradek/sim/scenario"

	oldapi "released/core/api"
	oldcontract "released/core/contract"
	oldrecord "released/core/record"
	oldwire "released/net/wire"
)

// conn is the release's end of a connection. It offers and accepts only the release's API versions.
type conn struct {
	*oldwire.Conn
	p *process
}

func (p *process) NewConn(info wire.Info) scenario.Conn {
	return conn{oldwire.NewConn(translate.To[oldwire.Info](p.types, &info)), p}
}

func (c conn) Admits(key api.Key) bool { return c.Conn.Admits(oldapi.Key(key)) }

func (c conn) Frame(_ *wire.Env, f wire.Frame) (wire.Verdict, error) {
	v, err := c.Conn.Frame(c.p.env, translate.To[oldwire.Frame](c.p.types, &f))
	return wire.Verdict{Request: translate.To[*contract.Request](c.p.types, &v.Request), Submit: v.Submit,
		Batches: v.Batches, Refused: v.Refused}, err
}

func (c conn) Reply(r *contract.Reply) error {
	return c.Conn.Reply(translate.To[*oldcontract.Reply](c.p.types, &r))
}

func (c conn) Next() (wire.Outgoing, bool) {
	out, ok := c.Conn.Next()
	return translate.To[wire.Outgoing](c.p.types, &out), ok
}

// peer is the release's connection to another node.
type peer struct {
	*oldwire.Peer
	types *translate.Translator
}

func (p *process) NewPeer(clientID string, limits wire.PeerLimits, frames wire.Pool) scenario.Peer {
	var old oldwire.Pool
	if frames != nil {
		old = pool{frames}
	}
	return peer{oldwire.NewPeer(clientID, translate.To[oldwire.PeerLimits](p.types, &limits), old), p.types}
}

// do overwrites fx, because the simulator executes the outputs of each call separately.
func (l peer) do(fx *wire.PeerEffects, call func(*oldwire.PeerEffects)) {
	var old oldwire.PeerEffects
	call(&old)
	*fx = translate.To[wire.PeerEffects](l.types, &old)
}

func (l peer) Call(now contract.Instant, call *contract.Call, fx *wire.PeerEffects) {
	old := oldcontract.Call{ID: oldcontract.CallID(call.ID), Addr: call.Addr, TimeoutMs: call.TimeoutMs, Body: call.Body}
	l.do(fx, func(fx *oldwire.PeerEffects) { l.Peer.Call(oldcontract.Instant(now), &old, fx) })
}

func (l peer) Connected(now contract.Instant, fx *wire.PeerEffects) {
	l.do(fx, func(fx *oldwire.PeerEffects) { l.Peer.Connected(oldcontract.Instant(now), fx) })
}

func (l peer) Received(now contract.Instant, b []byte, fx *wire.PeerEffects) {
	l.do(fx, func(fx *oldwire.PeerEffects) { l.Peer.Received(oldcontract.Instant(now), b, fx) })
}

func (l peer) Lost(now contract.Instant, reason string, fx *wire.PeerEffects) {
	l.do(fx, func(fx *oldwire.PeerEffects) { l.Peer.Lost(oldcontract.Instant(now), reason, fx) })
}

func (l peer) Timeout(now contract.Instant, fx *wire.PeerEffects) {
	l.do(fx, func(fx *oldwire.PeerEffects) { l.Peer.Timeout(oldcontract.Instant(now), fx) })
}

func (l peer) Due() (contract.Instant, bool) {
	at, ok := l.Peer.Due()
	return contract.Instant(at), ok
}

// pool adapts the simulator's frame pool for the release.
type pool struct{ frames wire.Pool }

func (p pool) Get(size int) ([]byte, oldrecord.FrameID) {
	b, id := p.frames.Get(size)
	return b, oldrecord.FrameID(id)
}

func (p pool) Retain(id oldrecord.FrameID)  { p.frames.Retain(record.FrameID(id)) }
func (p pool) Release(id oldrecord.FrameID) { p.frames.Release(record.FrameID(id)) }
