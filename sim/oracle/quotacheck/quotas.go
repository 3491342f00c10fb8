// Package quotacheck has the oracles U1 to U3, which check the byte-rate quotas of clients.
package quotacheck

import (
	"fmt"

	"odradek/core/image"
	"odradek/core/quota"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Quotas judges how one process holds its clients to their quotas of bytes. It keeps every answer,
// and knows nothing of buckets.
type Quotas struct {
	run      oracle.Run
	windowMs int64
	ledgers  map[payer]*ledger
}

// payer is who shares a quota. What the quota does not name is left out.
type payer struct {
	key, user, client string
}

// ledger has the answers that count for a payer, since its rate is what it is.
type ledger struct {
	rate    int64
	answers []Use
	partial bool // the process has counted more than is in answers
}

// Use is a request that a quota may count.
type Use struct {
	Key          string // of the quota
	User, Client string
	Image        *image.Image // that the process had when the request came
	Least, Most  int64        // bytes, as they may be counted
	atMs         int64
}

// Owed is what a connection's last answer has left to be paid.
type Owed struct {
	untilMs int64
}

// NewQuotas returns the judge of a process.
func NewQuotas(run oracle.Run, windowMs int64) *Quotas {
	return &Quotas{run: run, windowMs: windowMs, ledgers: map[payer]*ledger{}}
}

func (q *Quotas) broken(oracle, format string, args ...any) {
	q.run.Broken(oracle, fmt.Sprintf(format, args...))
}

// payer returns who pays for a use, and the rate; 0: nobody does.
func (u *Use) payer() (payer, int64) {
	users, clients := []*string{&u.User, nil}, []*string{&u.Client, nil}
	var entities [][]image.QuotaEntity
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
			p := payer{key: u.Key}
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
	return payer{}, 0
}

// ledger returns where a use is entered; nil: nowhere.
func (q *Quotas) ledger(u *Use) *ledger {
	p, rate := u.payer()
	switch l := q.ledgers[p]; {
	case rate == 0:
		return nil
	case l == nil || l.rate != rate:
		q.ledgers[p] = &ledger{rate: rate, partial: l != nil}
	}
	return q.ledgers[p]
}

// Unanswered is told of a request that gets no answer. Nobody sees when it is counted.
func (q *Quotas) Unanswered(u Use) {
	if p, rate := u.payer(); rate > 0 {
		q.ledgers[p] = &ledger{partial: true}
	}
}

// Answered is told of an answer that leaves, and how long its client is told to wait. Nobody without
// a quota waits (U2), and nobody for longer than its bytes need (U3).
func (q *Quotas) Answered(conn *Owed, u Use, nowMs int64, throttleMs int32) {
	l := q.ledger(&u)
	if l == nil {
		if throttleMs > 0 {
			q.broken("U2", "client %s of user %s has no %s quota but was throttled for %d ms",
				u.Client, u.User, u.Key, throttleMs)
		}
		return
	}
	u.atMs = nowMs
	l.answers = append(l.answers, u)
	var least, most, earliest, latest int64
	for i := len(l.answers) - 1; i >= 0; i-- {
		a := &l.answers[i]
		least, most = least+a.Least, most+a.Most
		earliest = max(earliest, a.atMs+least*1000/l.rate-q.windowMs)
		latest = max(latest, a.atMs+most*1000/l.rate-q.windowMs+1)
	}
	conn.untilMs = max(conn.untilMs, earliest)
	if throttleMs > 0 {
		q.run.Reach(mark.ClientThrottled)
	}
	if !l.partial && int64(throttleMs) > max(latest-nowMs, 0) {
		q.broken("U3", "client %s of user %s was throttled for %d ms, but its quota %s=%d justifies at most %d ms",
			u.Client, u.User, throttleMs, u.Key, l.rate, max(latest-nowMs, 0))
	}
}

// Begins is told that a request is taken from a connection. Over no span of time has its client had
// more than the span and one window allow, up to the connection's last answer (U1).
func (q *Quotas) Begins(conn *Owed, name string, nowMs int64) {
	if nowMs < conn.untilMs {
		q.broken("U1", "the broker processed a request from throttled client %s %d ms before the throttle time ended",
			name, conn.untilMs-nowMs)
	}
}
