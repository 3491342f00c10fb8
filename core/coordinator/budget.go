package coordinator

import (
	"fmt"
	"strings"

	"odradek/core/base/limit"
	"odradek/core/security/access"
)

// The group and transaction coordinators of a node use one share of its memory (design record 140). While the share is
// full, new groups, offsets and transactional IDs come from a reserve, of which each client may take only a part. The
// log does not store who created them, so only the use of the reserve is attributed to clients. Loading a log is never
// limited.

// RecentRejectionMs is how long a rejection counts as a current problem.
const RecentRejectionMs = 60_000

// Budget is the memory for the coordinators of a node. The zero value has no limit.
type Budget struct {
	Share int64 // in bytes; 0 means no limit

	used     int64             // by all coordinators, including those that are loading
	reserved int64             // the sum of all reservations, which is a part of used
	accounts map[account]int64 // the reserved bytes of each account; no value is 0

	rejected        client // the recently rejected client with the highest load
	rejectedUntilMs int64  // on the monotonic clock
	namedUntilMs    int64  // like rejectedUntilMs, but only for that client
}

// account stands for all clients that match its fields that are not empty.
type account struct {
	principal access.Principal
	host      string
	pattern   string // see access.ClientPattern
	template  string // the pattern of the client ID without the group ID, which Java consumers include by default
}

// client is an account in which all fields are set.
type client account

func clientOf(r *Request, id string) client {
	return client{r.Principal, r.Host, access.ClientPattern(r.ClientID),
		access.ClientPattern(strings.Replace(r.ClientID, id, "0", 1))}
}

// accounts returns the accounts of the client itself, of similar clients at its address, of the address, and of its
// application. The last three catch an application whose client IDs have no pattern, or that runs on many hosts.
func (c client) accounts() [4]account {
	return [4]account{
		{principal: c.principal, host: c.host, pattern: c.pattern},
		{principal: c.principal, host: c.host, template: c.template},
		{principal: c.principal, host: c.host},
		{principal: c.principal, pattern: c.pattern},
	}
}

func (c client) String() string { return fmt.Sprintf("client ID %s at %s", c.pattern, c.host) }

// Used returns the estimated memory of all coordinators, in bytes.
func (b *Budget) Used() int64 { return b.used }

// Full reports whether new groups, offsets and transactional IDs need the reserve.
func (b *Budget) Full() bool { return b.Share > 0 && b.used >= b.Share }

// Rejects describes the largest of the rejected clients. It returns "" if no client was rejected recently.
func (b *Budget) Rejects(nowMs int64) string {
	if !b.Full() || nowMs >= b.rejectedUntilMs {
		return ""
	}
	return b.rejected.String()
}

// available returns the unused part of the reserve, which is half of the share. State that a failover adds does not use
// the reserve. However, each failover or restart forgets the reservations, so a ceiling must limit the total.
func (b *Budget) available() int64 { return min(b.Share/2-b.reserved, 3*b.Share-b.used) }

// load weighs a client's use of the reserve. The client may use more while its load is below the unused part, so one
// client gets at most a fifth, and one address or application at most half. The load is a sum, so that the clients that
// fill a shared account are rejected before those that only belong to it.
func (b *Budget) load(c client) int64 {
	a := c.accounts()
	return 2*b.accounts[a[0]] + b.accounts[a[1]] + max(b.accounts[a[2]], b.accounts[a[3]])
}

// reservation is the part of the memory of a group or transactional ID that is charged to a client.
type reservation struct {
	client client
	growth int64 // since it first grew into the reserve; negative if it has shrunk further
}

// charge sets the growth of a reservation.
func (b *Budget) charge(r *reservation, growth int64) {
	if b.accounts == nil {
		b.accounts = map[account]int64{}
	}
	change := max(growth, 0) - max(r.growth, 0)
	for _, a := range r.client.accounts() {
		if b.accounts[a] += change; b.accounts[a] == 0 {
			delete(b.accounts, a)
		}
	}
	b.reserved += change
	r.growth = growth
}

// Memory is the part of a Budget that one Machine uses. An ID is that of a group, or a transactional ID.
type Memory struct {
	budget       *Budget
	bytes        int64
	reservations map[string]*reservation // the IDs that have grown while the Budget was full
}

// NewMemory returns an empty part of a budget. A nil budget has no limit.
func NewMemory(budget *Budget) *Memory {
	if budget == nil {
		budget = &Budget{}
	}
	return &Memory{budget: budget, reservations: map[string]*reservation{}}
}

// Bytes returns the estimated memory of the Machine.
func (m *Memory) Bytes() int64 { return m.bytes }

// Full reports whether a request that needs more memory must go through Spend.
func (m *Memory) Full() bool { return m.budget.Full() }

// Grow records that the memory of an ID has changed by a number of bytes, which may be negative.
func (m *Memory) Grow(id string, bytes int64) {
	m.bytes += bytes
	m.budget.used += bytes
	if r := m.reservations[id]; r != nil {
		m.budget.charge(r, r.growth+bytes)
	}
}

// Remove releases an ID, which had a number of bytes.
func (m *Memory) Remove(id string, bytes int64) {
	m.Grow(id, -bytes)
	delete(m.reservations, id)
}

// Release returns all memory to the Budget. The Machine must not replay records afterwards.
func (m *Memory) Release() {
	for _, r := range m.reservations { // any order: the charges are sums
		m.budget.charge(r, 0)
	}
	clear(m.reservations)
	m.budget.used -= m.bytes
	m.bytes = 0
}

// Spend calls handle for a request that creates or enlarges an ID, unless its client has used its part of the reserve.
// It then returns false, and the Machine must respond with POLICY_VIOLATION, which clients pass to the application.
// They would retry the errors of an unavailable coordinator silently, and the memory can stay full for days.
//
// The client is charged for the growth of the ID, including later growth, until another client takes over.
func (m *Memory) Spend(in *In, r *Request, id string, out *Out, handle func()) bool {
	if !m.Full() {
		handle()
		return true
	}
	b, c := m.budget, clientOf(r, id)
	if b.load(c) >= b.available() {
		b.reject(in, c, out)
		return false
	}
	before := m.bytes
	handle()
	if growth := m.bytes - before; growth > 0 {
		if old := m.reservations[id]; old != nil {
			growth = max(growth, old.growth)
			b.charge(old, 0)
		}
		next := &reservation{client: c}
		m.reservations[strings.Clone(id)] = next // id may alias the request
		b.charge(next, growth)
	}
	return true
}

func (b *Budget) reject(in *In, c client, out *Out) {
	nowMs := in.Mono / 1_000_000
	b.rejectedUntilMs = nowMs + RecentRejectionMs
	if nowMs >= b.namedUntilMs || b.load(c) >= b.load(b.rejected) {
		b.rejected, b.namedUntilMs = c, b.rejectedUntilMs
	}
	out.Limit = limit.Reached{Name: "bytes of memory for groups, offsets and transactional IDs", Value: int(b.Share),
		Remedy: fmt.Sprintf("the broker rejects new ones of %s: make that application reuse its group IDs and "+
			"transactional IDs, and delete its unused groups, or give the node more memory", b.rejected)}
}
