package quota

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// Meter tracks the quota usage of the clients of one node. The zero value is ready to use. It is not safe for
// concurrent use. Times are in milliseconds.
type Meter struct {
	accounts  map[Entity]*account
	sweepAt   int          // the number of accounts that triggers a sweep for idle ones
	sweptAt   int64        // the time of the last sweep
	throttled [Kinds]int64 // the total throttle time returned to clients
}

// account holds the token bucket and the total throttle time of one entity.
type account struct {
	bucket
	rate      int64 // the rate of the last charge
	throttled int64
}

const (
	// maxAccounts limits the number of tracked entities. Additional entities share one account.
	maxAccounts = 100_000
	// idleMs is the idle time after which the account of an entity without debt is removed.
	idleMs = 3_600_000
)

// Charge records a client's usage and returns its throttle time. As in Kafka, the throttle time of a request quota is
// at most one window, so that one expensive request cannot expire a member's session.
func (m *Meter) Charge(t *Table, kind Kind, who Who, amount, now int64) (throttleMs int32) {
	a := m.account(t, kind, who, now)
	if a == nil {
		return 0
	}
	a.spend(amount)
	wait := a.wait(a.rate)
	if kind == Request {
		wait = min(wait, t.windowMs)
	}
	return m.recordThrottle(kind, a, wait)
}

// Use records a client's usage. The next Charge returns the resulting throttle time.
func (m *Meter) Use(t *Table, kind Kind, who Who, amount, now int64) {
	if a := m.account(t, kind, who, now); a != nil {
		a.spend(amount)
	}
}

// Admit is like Charge for requests that can be rejected. While the client is in debt, it charges nothing and returns
// false.
func (m *Meter) Admit(t *Table, kind Kind, who Who, amount, now int64) (throttleMs int32, ok bool) {
	a := m.account(t, kind, who, now)
	if a == nil {
		return 0, true
	}
	if ok = a.debt <= 0; ok {
		a.spend(amount)
	}
	return int32(min(a.wait(a.rate), math.MaxInt32)), ok
}

// Told adds a throttle time that was returned to a client to the metrics. The time comes from Admit, on this node or on
// the controller.
func (m *Meter) Told(t *Table, kind Kind, who Who, throttleMs int32, now int64) {
	if a := m.account(t, kind, who, now); a != nil {
		m.recordThrottle(kind, a, int64(throttleMs))
	}
}

func (m *Meter) recordThrottle(kind Kind, a *account, wait int64) int32 {
	wait = min(wait, math.MaxInt32)
	a.throttled += wait
	m.throttled[kind] += wait
	return int32(wait)
}

// account returns a client's up-to-date account, or nil if no quota applies.
func (m *Meter) account(t *Table, kind Kind, who Who, now int64) *account {
	e, rate := t.find(kind, who)
	if rate == 0 {
		return nil
	}
	a := m.accounts[e]
	if a == nil {
		a = m.newAccount(e, now)
	}
	maxCreditMs := t.windowMs
	if kind == Mutation {
		maxCreditMs = t.burstMs
	}
	a.rate = rate
	a.refill(now, rate, maxCreditMs)
	return a
}

// newAccount creates an account with the maximum burst credit.
func (m *Meter) newAccount(e Entity, now int64) *account {
	if m.accounts == nil {
		m.accounts = map[Entity]*account{}
	}
	if full := len(m.accounts) >= maxAccounts; !full && len(m.accounts) >= m.sweepAt || full && now >= m.sweptAt+1000 {
		m.sweep(now, full)
	}
	if len(m.accounts) >= maxAccounts {
		if e = (Entity{Kind: e.Kind}); m.accounts[e] != nil {
			return m.accounts[e]
		}
	}
	e.User, e.ClientID = strings.Clone(e.User), strings.Clone(e.ClientID) // they may alias longer strings
	a := &account{bucket: bucket{debt: -maxDebt, at: now}}
	m.accounts[e] = a
	return a
}

// sweep removes the idle accounts without debt. If the table is full, it removes all accounts without debt.
func (m *Meter) sweep(now int64, full bool) {
	for e, a := range m.accounts { // any order: the accounts are independent
		if pause := now - a.at; pause > a.wait(a.rate) && (full || pause > idleMs) {
			delete(m.accounts, e)
		}
	}
	m.sweepAt, m.sweptAt = 2*len(m.accounts)+1000, now
}

// Wait is the total throttle time of an entity.
type Wait struct {
	Entity
	Ms int64
}

// Throttled returns the total throttle time of each kind, and the n entities with the highest totals.
func (m *Meter) Throttled(n int) (sums [Kinds]int64, highest []Wait) {
	for e, a := range m.accounts { // any order: sorted below
		if n > 0 && a.throttled > 0 {
			highest = append(highest, Wait{e, a.throttled})
		}
	}
	slices.SortFunc(highest, func(a, b Wait) int {
		return cmp.Or(cmp.Compare(b.Ms, a.Ms), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.User, b.User),
			cmp.Compare(a.ClientID, b.ClientID))
	})
	return m.throttled, highest[:min(n, len(highest))]
}
