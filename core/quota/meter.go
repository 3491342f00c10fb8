package quota

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// Meter counts what the clients of one node use. The zero value is ready. Not safe for concurrent
// use. Times are milliseconds.
type Meter struct {
	accounts  map[Entity]*account
	sweepAt   int          // number of accounts at which idle ones are looked for
	sweptAt   int64        // when that was done last
	throttled [Kinds]int64 // time that clients were told to wait
}

type account struct {
	bucket
	rate      int64 // that it was charged at last
	throttled int64
}

const (
	// accountsMost bounds the entities that are told apart. Those that come beyond it share an account.
	accountsMost = 100_000
	// idleMs is after how long an entity without debts is forgotten.
	idleMs = 3_600_000
)

// Charge enters what a client has used, and returns how long it is to wait. Of processor time that is
// a window at most, as in Kafka: one costly request shall not end a member's session.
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
	return m.tell(kind, a, wait)
}

// Use enters what a client has used. It is told with the next Charge.
func (m *Meter) Use(t *Table, kind Kind, who Who, amount, now int64) {
	if a := m.account(t, kind, who, now); a != nil {
		a.spend(amount)
	}
}

// Admit is Charge for what can be refused: while there is a debt nothing is spent, and ok is false.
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

// Told counts a wait that Admit has returned, here or at the controller, and that a client is told.
func (m *Meter) Told(t *Table, kind Kind, who Who, throttleMs int32, now int64) {
	if a := m.account(t, kind, who, now); a != nil {
		m.tell(kind, a, int64(throttleMs))
	}
}

func (m *Meter) tell(kind Kind, a *account, wait int64) int32 {
	wait = min(wait, math.MaxInt32)
	a.throttled += wait
	m.throttled[kind] += wait
	return int32(wait)
}

// account returns a client's account as it is now; nil: it has no quota.
func (m *Meter) account(t *Table, kind Kind, who Who, now int64) *account {
	e, rate := t.find(kind, who)
	if rate == 0 {
		return nil
	}
	a := m.accounts[e]
	if a == nil {
		a = m.open(e, now)
	}
	saved := t.windowMs
	if kind == Mutation {
		saved = t.burstMs
	}
	a.rate = rate
	a.pay(now, rate, saved)
	return a
}

// open makes an account that has saved all it can.
func (m *Meter) open(e Entity, now int64) *account {
	if m.accounts == nil {
		m.accounts = map[Entity]*account{}
	}
	if full := len(m.accounts) >= accountsMost; !full && len(m.accounts) >= m.sweepAt || full && now >= m.sweptAt+1000 {
		m.sweep(now, full)
	}
	if len(m.accounts) >= accountsMost {
		if e = (Entity{Kind: e.Kind}); m.accounts[e] != nil {
			return m.accounts[e]
		}
	}
	e.User, e.ClientID = strings.Clone(e.User), strings.Clone(e.ClientID) // of longer ones, maybe
	a := &account{bucket: bucket{debt: -debtMost, at: now}}
	m.accounts[e] = a
	return a
}

// sweep forgets entities whose debts are paid: idle ones, or all where there is no room.
func (m *Meter) sweep(now int64, full bool) {
	for e, a := range m.accounts { // any order: each by itself
		if pause := now - a.at; pause > a.wait(a.rate) && (full || pause > idleMs) {
			delete(m.accounts, e)
		}
	}
	m.sweepAt, m.sweptAt = 2*len(m.accounts)+1000, now
}

// Wait is for how long an entity's clients were told to wait, in all.
type Wait struct {
	Entity
	Ms int64
}

// Throttled returns how long clients were told to wait, by kind, and the n entities that waited longest.
func (m *Meter) Throttled(n int) (sums [Kinds]int64, worst []Wait) {
	for e, a := range m.accounts { // any order: sorted below
		if n > 0 && a.throttled > 0 {
			worst = append(worst, Wait{e, a.throttled})
		}
	}
	slices.SortFunc(worst, func(a, b Wait) int {
		return cmp.Or(cmp.Compare(b.Ms, a.Ms), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.User, b.User),
			cmp.Compare(a.ClientID, b.ClientID))
	})
	return m.throttled, worst[:min(n, len(worst))]
}
