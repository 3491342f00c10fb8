package cluster

import (
	"encoding/binary"
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/security/quota"
	"odradek/net/wire"
	"odradek/sim/oracle/quotacheck"
)

// meter implements wire.Meter for a process, and holds the oracle that checks it.
type meter struct {
	node    *Node
	usage   quota.Meter
	checker *quotacheck.Quotas
}

func (m *meter) now() int64 { return int64(m.node.W.Now / Millisecond) }

func (m *meter) Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) int32 {
	return m.usage.Charge(t, kind, who, amount, m.now())
}

func (m *meter) Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32) {
	m.usage.Told(t, kind, who, throttleMs, m.now())
}

// applyQuotas makes the process enforce the quotas of its metadata image.
func (n *Node) applyQuotas(before *wire.Env) {
	p := n.P
	if p.meter == nil {
		p.meter = &meter{node: n, checker: quotacheck.NewQuotas(findings{n.W}, n.Cfg.QuotaWindowMs)}
	}
	p.env.Limit(n.Cfg, p.meter, before)
}

// throttling is the quota state of a connection.
type throttling struct {
	mutedUntil Time
	throttle   quotacheck.ThrottleState
	uses       map[int32]quotacheck.Use // requests in flight, by the client's correlation ID
	last       int32                    // correlation ID of the latest one
}

// quotasChecked reports whether the quota oracle checks this connection.
func (c *serverConn) quotasChecked() bool { return c.n.W.Opt.Quotas.Every > 0 && c.n.P.meter != nil }

// quotaRequest passes a request that was read from the connection to the quota oracle.
func (c *serverConn) quotaRequest(r *contract.Request, f *wire.Frame) {
	if r == nil || !c.quotasChecked() {
		return
	}
	m := c.n.P.meter
	m.checker.Begins(&c.throttle, c.ch.Name, m.now())
	u := quotacheck.Use{User: r.Principal.Name, Client: r.ClientID, Image: c.n.P.env.Image}
	switch {
	case r.Produce != nil:
		u.Key, u.Least, u.Most = quota.Keys[quota.Produce], int64(len(f.Data)), int64(len(f.Data))+4
	// A broker that is not registered counts as a client.
	case r.Fetch != nil && (c.ch.From == nil || !r.FromNode), r.Key == api.ShareFetch:
		u.Key = quota.Keys[quota.Fetch]
	case r.Key == api.CreateTopics || r.Key == api.DeleteTopics || r.Key == api.CreatePartitions:
		return
	}
	if r.Produce != nil && r.Produce.Acks == 0 {
		m.checker.Unanswered(u)
		return
	}
	if c.uses == nil {
		c.uses = map[int32]quotacheck.Use{}
	}
	c.uses[f.Correlation], c.last = u, f.Correlation
}

// quotaFetched records the size bounds of a fetch response.
func (c *serverConn) quotaFetched(r *contract.Reply) {
	u, ok := c.uses[c.last] // A fetch is the only request in flight.
	const overhead = 64     // bytes of a response or a partition, apart from records
	if ok && r.Key == api.ShareFetch {
		for _, x := range slices.Concat(r.Records...) {
			u.Least += int64(x.Len)
		}
		u.Most = u.Least + overhead*int64(1+len(r.Records))
		c.uses[c.last] = u
	}
	if !ok || r.Fetch == nil {
		return
	}
	for i := range r.Fetch.Partitions {
		u.Least += r.Fetch.Partitions[i].Size()
	}
	u.Most = u.Least + overhead*int64(1+len(r.Fetch.Partitions))
	c.uses[c.last] = u
}

// quotaResponse passes a response to the quota oracle, and mutes the connection for the throttle time.
func (c *serverConn) quotaResponse(response []byte, muteMs int32) {
	if len(response) > 0 && len(c.uses) > 0 {
		correlation := int32(binary.BigEndian.Uint32(response[4:]))
		if u, ok := c.uses[correlation]; ok {
			delete(c.uses, correlation)
			c.n.P.meter.checker.Answered(&c.throttle, u, c.n.P.meter.now(), muteMs)
		}
	}
	if until := c.n.W.Now + Time(muteMs)*Millisecond; muteMs > 0 && until > c.mutedUntil {
		c.mutedUntil = until
		c.n.W.At(Event{Kind: EvUnmute, At: until, Who: c.ch.ID, Life: c.n.Life})
	}
}

// unmute resumes reading from the connection. If the node is paused, it does so after the pause.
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
