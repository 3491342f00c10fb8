// Package quotacheck implements the oracles U1 to U3, which check the byte-rate quotas of clients. Start reading at
// Quotas.Answered.
package quotacheck

import (
	"fmt"

	"odradek/core/image"
	"odradek/core/security/quota"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Quotas checks how one process enforces the byte-rate quotas of its clients. It keeps the size of every response, and
// shares no logic with the broker's token buckets.
type Quotas struct {
	run      oracle.Run
	windowMs int64
	usages   map[quotaEntity]*usage
}

// quotaEntity identifies the clients that share a quota. A field is empty if the quota does not specify it.
type quotaEntity struct {
	key, user, client string
}

// usage holds the requests charged to an entity since its rate last changed.
type usage struct {
	rate    int64
	uses    []Use
	partial bool // the process has charged more than uses contains
}

// Use is a request that may be charged to a quota.
type Use struct {
	Key          string // the quota's key
	User, Client string
	Image        *image.Image // the process's metadata when the request arrived
	Least, Most  int64        // lower and upper bound of the bytes to charge
	atMs         int64
}

// ThrottleState is the throttle state of a connection. It holds the time until which the connection must stay throttled
// after its last response.
type ThrottleState struct {
	untilMs int64
}

// NewQuotas returns the quota checker for one process.
func NewQuotas(run oracle.Run, windowMs int64) *Quotas {
	return &Quotas{run: run, windowMs: windowMs, usages: map[quotaEntity]*usage{}}
}

func (q *Quotas) fail(oracle, format string, args ...any) {
	q.run.Broken(oracle, fmt.Sprintf(format, args...))
}

// entity returns the entity that is charged for the request, and its rate. The rate is 0 if no quota applies.
func (u *Use) entity() (quotaEntity, int64) {
	users, clients := []*string{&u.User, nil}, []*string{&u.Client, nil}
	entities := make([][]image.QuotaEntity, 0, 8)
	for _, user := range users {
		of := image.QuotaEntity{Type: "user", Name: user}
		for _, client := range clients {
			entities = append(entities, []image.QuotaEntity{{Type: "client-id", Name: client}, of})
		}
		entities = append(entities, []image.QuotaEntity{of})
	}
	for _, client := range clients {
		entities = append(entities, []image.QuotaEntity{{Type: "client-id", Name: client}})
	}
	for _, entity := range entities {
		q, ok := u.Image.Quota(entity)
		for i := 0; ok && i < len(q.Values); i++ {
			if q.Values[i].Key != u.Key {
				continue
			}
			p := quotaEntity{key: u.Key}
			if entity[0].Type == "client-id" {
				p.client = u.Client
			}
			if entity[len(entity)-1].Type == "user" {
				p.user = u.User
			}
			rate, _, _ := quota.Scale(q.Values[i].ValueBits, 1)
			return p, rate
		}
	}
	return quotaEntity{}, 0
}

// usageOf returns the usage to which a request is charged, or nil.
func (q *Quotas) usageOf(u *Use) *usage {
	p, rate := u.entity()
	switch l := q.usages[p]; {
	case rate == 0:
		return nil
	case l == nil || l.rate != rate:
		q.usages[p] = &usage{rate: rate, partial: l != nil}
	}
	return q.usages[p]
}

// Unanswered records a request that gets no response, so the time at which it is charged cannot be observed.
func (q *Quotas) Unanswered(u Use) {
	if p, rate := u.entity(); rate > 0 {
		q.usages[p] = &usage{partial: true}
	}
}

// Answered checks a response and its throttle time. A client without a quota must not be throttled (oracle U2), and no
// client may be throttled for longer than its bytes require (U3).
func (q *Quotas) Answered(conn *ThrottleState, u Use, nowMs int64, throttleMs int32) {
	l := q.usageOf(&u)
	if l == nil {
		if throttleMs > 0 {
			q.fail("U2", "client %s of user %s has no %s quota but was throttled for %d ms",
				u.Client, u.User, u.Key, throttleMs)
		}
		return
	}
	u.atMs = nowMs
	l.uses = append(l.uses, u)
	var least, most, earliest, latest int64
	for i := len(l.uses) - 1; i >= 0; i-- {
		a := &l.uses[i]
		least, most = least+a.Least, most+a.Most
		earliest = max(earliest, a.atMs+least*1000/l.rate-q.windowMs)
		latest = max(latest, a.atMs+most*1000/l.rate-q.windowMs+1)
	}
	conn.untilMs = max(conn.untilMs, earliest)
	if throttleMs > 0 {
		q.run.Reach(mark.ClientThrottled)
	}
	if !l.partial && int64(throttleMs) > max(latest-nowMs, 0) {
		q.fail("U3", "client %s of user %s was throttled for %d ms, but its quota %s=%d justifies at most %d ms",
			u.Client, u.User, throttleMs, u.Key, l.rate, max(latest-nowMs, 0))
	}
}

// Begins is called when a request is read from a connection. It verifies that, up to the connection's last response,
// the client has never used more than its rate allows for any period plus one window (oracle U1).
func (q *Quotas) Begins(conn *ThrottleState, name string, nowMs int64) {
	if nowMs < conn.untilMs {
		q.fail("U1", "the broker processed a request from throttled client %s %d ms before the throttle time ended",
			name, conn.untilMs-nowMs)
	}
}
