package sim

import (
	"encoding/binary"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/quota"
	"odradek/net/wire"
	"odradek/sim/oracle"
)

// meter is a process's wire.Meter, and the judge of it.
type meter struct {
	n      *node
	counts quota.Meter
	judge  *oracle.Quotas
}

func (m *meter) now() int64 { return int64(m.n.w.now / Millisecond) }

func (m *meter) Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) int32 {
	return m.counts.Charge(t, kind, who, amount, m.now())
}

func (m *meter) Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32) {
	m.counts.Told(t, kind, who, throttleMs, m.now())
}

// meters has the process count by the quotas of its image.
func (n *node) meters(before *wire.Env) {
	p := n.p
	if p.meter == nil {
		p.meter = &meter{n: n, judge: oracle.NewQuotas(findings{n.w}, n.cfg.QuotaWindowMs)}
	}
	p.env.Limit(n.cfg, p.meter, before)
}

// throttling is what a connection knows of quotas.
type throttling struct {
	mutedUntil Time
	owed       oracle.Owed
	uses       map[int32]oracle.Use // by the client's correlation id
	last       int32                // of these
}

// judged reports whether the oracle of quotas looks at a connection.
func (c *serverConn) judged() bool { return c.n.w.opt.Quotas.Every > 0 && c.n.p.meter != nil }

// begins shows the oracle a request that is taken from the connection.
func (c *serverConn) begins(r *contract.Request, f *wire.Frame) {
	if r == nil || !c.judged() {
		return
	}
	m := c.n.p.meter
	m.judge.Begins(&c.owed, c.ch.name, m.now())
	u := oracle.Use{User: r.Principal.Name, Client: r.ClientID, Image: c.n.p.env.Image}
	switch {
	case r.Produce != nil:
		u.Key, u.Least, u.Most = quota.Keys[quota.Produce], int64(len(f.Data)), int64(len(f.Data))+4
	case r.Fetch != nil && c.ch.from == nil:
		u.Key = quota.Keys[quota.Fetch]
	case r.Key == api.CreateTopics || r.Key == api.DeleteTopics || r.Key == api.CreatePartitions:
		return
	}
	if r.Produce != nil && r.Produce.Acks == 0 {
		m.judge.Unanswered(u)
		return
	}
	if c.uses == nil {
		c.uses = map[int32]oracle.Use{}
	}
	c.uses[f.Correlation], c.last = u, f.Correlation
}

// brings enters the records of a fetch that is answered.
func (c *serverConn) brings(r *contract.Reply) {
	u, ok := c.uses[c.last] // a fetch is alone in flight
	if !ok || r.Fetch == nil {
		return
	}
	for i := range r.Fetch.Partitions {
		u.Least += r.Fetch.Partitions[i].Size()
	}
	const around = 64 // what an answer and a partition have beside records
	u.Most = u.Least + around*int64(1+len(r.Fetch.Partitions))
	c.uses[c.last] = u
}

// leaves shows the oracle an answer, and reads nothing for as long as it says.
func (c *serverConn) leaves(answer []byte, muteMs int32) {
	if len(answer) > 0 && len(c.uses) > 0 {
		correlation := int32(binary.BigEndian.Uint32(answer[4:]))
		if u, ok := c.uses[correlation]; ok {
			delete(c.uses, correlation)
			c.n.p.meter.judge.Answered(&c.owed, u, c.n.p.meter.now(), muteMs)
		}
	}
	if until := c.n.w.now + Time(muteMs)*Millisecond; muteMs > 0 && until > c.mutedUntil {
		c.mutedUntil = until
		c.n.w.at(event{kind: evUnmute, at: until, who: c.ch.id, life: c.n.life})
	}
}

// unmute has the node read on, unless it is paused.
func (ch *channel) unmute(e *event) {
	switch n := ch.node; {
	case e.life != n.life:
	case ch.w.now < n.pausedUntil:
		e.at = n.pausedUntil
		ch.w.heap.push(*e)
	default:
		ch.server.pump()
		n.settle()
	}
}
