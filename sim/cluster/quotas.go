package cluster

import (
	"encoding/binary"
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/quota"
	"odradek/net/wire"
	"odradek/sim/oracle/quotacheck"
)

// meter is a process's wire.Meter, and the judge of it.
type meter struct {
	n      *Node
	counts quota.Meter
	judge  *quotacheck.Quotas
}

func (m *meter) now() int64 { return int64(m.n.W.Now / Millisecond) }

func (m *meter) Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) int32 {
	return m.counts.Charge(t, kind, who, amount, m.now())
}

func (m *meter) Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32) {
	m.counts.Told(t, kind, who, throttleMs, m.now())
}

// meters has the process count by the quotas of its image.
func (n *Node) meters(before *wire.Env) {
	p := n.P
	if p.meter == nil {
		p.meter = &meter{n: n, judge: quotacheck.NewQuotas(findings{n.W}, n.Cfg.QuotaWindowMs)}
	}
	p.env.Limit(n.Cfg, p.meter, before)
}

// throttling is what a connection knows of quotas.
type throttling struct {
	mutedUntil Time
	owed       quotacheck.Owed
	uses       map[int32]quotacheck.Use // by the client's correlation id
	last       int32                    // of these
}

// judged reports whether the oracle of quotas looks at a connection.
func (c *serverConn) judged() bool { return c.n.W.Opt.Quotas.Every > 0 && c.n.P.meter != nil }

// begins shows the oracle a request that is taken from the connection.
func (c *serverConn) begins(r *contract.Request, f *wire.Frame) {
	if r == nil || !c.judged() {
		return
	}
	m := c.n.P.meter
	m.judge.Begins(&c.owed, c.ch.Name, m.now())
	u := quotacheck.Use{User: r.Principal.Name, Client: r.ClientID, Image: c.n.P.env.Image}
	switch {
	case r.Produce != nil:
		u.Key, u.Least, u.Most = quota.Keys[quota.Produce], int64(len(f.Data)), int64(len(f.Data))+4
	case r.Fetch != nil && c.ch.From == nil, r.Key == api.ShareFetch:
		u.Key = quota.Keys[quota.Fetch]
	case r.Key == api.CreateTopics || r.Key == api.DeleteTopics || r.Key == api.CreatePartitions:
		return
	}
	if r.Produce != nil && r.Produce.Acks == 0 {
		m.judge.Unanswered(u)
		return
	}
	if c.uses == nil {
		c.uses = map[int32]quotacheck.Use{}
	}
	c.uses[f.Correlation], c.last = u, f.Correlation
}

// brings enters the records of a fetch that is answered.
func (c *serverConn) brings(r *contract.Reply) {
	u, ok := c.uses[c.last] // a fetch is alone in flight
	const around = 64       // what an answer and a partition have beside records
	if ok && r.Key == api.ShareFetch {
		for _, x := range slices.Concat(r.Records...) {
			u.Least += int64(x.Len)
		}
		u.Most = u.Least + around*int64(1+len(r.Records))
		c.uses[c.last] = u
	}
	if !ok || r.Fetch == nil {
		return
	}
	for i := range r.Fetch.Partitions {
		u.Least += r.Fetch.Partitions[i].Size()
	}
	u.Most = u.Least + around*int64(1+len(r.Fetch.Partitions))
	c.uses[c.last] = u
}

// leaves shows the oracle an answer, and reads nothing for as long as it says.
func (c *serverConn) leaves(answer []byte, muteMs int32) {
	if len(answer) > 0 && len(c.uses) > 0 {
		correlation := int32(binary.BigEndian.Uint32(answer[4:]))
		if u, ok := c.uses[correlation]; ok {
			delete(c.uses, correlation)
			c.n.P.meter.judge.Answered(&c.owed, u, c.n.P.meter.now(), muteMs)
		}
	}
	if until := c.n.W.Now + Time(muteMs)*Millisecond; muteMs > 0 && until > c.mutedUntil {
		c.mutedUntil = until
		c.n.W.At(Event{Kind: EvUnmute, At: until, Who: c.ch.ID, Life: c.n.Life})
	}
}

// unmute has the node read on, unless it is paused.
func (ch *Channel) unmute(e *Event) {
	switch n := ch.Node; {
	case e.Life != n.Life:
	case ch.w.Now < n.PausedUntil:
		e.At = n.PausedUntil
		ch.w.Heap.Push(*e)
	default:
		ch.Server.pump()
		n.settle()
	}
}
