package quota

import (
	"math/bits"
	"net/netip"

	"odradek/core/image"
)

// Kind is the resource that a quota limits.
type Kind uint8

// The comment of each kind gives its unit.
const (
	Produce    Kind = iota // bytes of requests
	Fetch                  // bytes of responses
	Request                // nanoseconds of CPU time
	Mutation               // created or deleted partitions, in thousandths
	Connection             // new connections
	Kinds
)

// Keys are Kafka's names of the quotas, by kind.
var Keys = [Kinds]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage",
	"controller_mutation_rate", "connection_creation_rate"}

// units holds the units per second that a quota value of 1 allows.
var units = [Kinds]uint64{1, 1, 10_000_000, 1000, 1}

// String returns the name of the kind.
func (k Kind) String() string {
	return [Kinds]string{"produce", "fetch", "request", "mutation", "connection"}[k]
}

// These are the entity types of quotas.
const (
	User     = "user"
	ClientID = "client-id"
	IP       = "ip"
)

// Who identifies a client. For a Connection quota, User holds the IP address.
type Who struct{ User, ClientID string }

// part describes how a quota matches the user or the client ID.
type part uint8

const (
	absent    part = iota
	byDefault      // the default, which applies to each name separately
	byName
)

// scope is the set of clients for which a quota is configured.
type scope struct {
	user, client part
	Who
}

// precedence lists the scopes in the order in which Kafka searches for a quota.
var precedence = [...][2]part{{byName, byName}, {byName, byDefault}, {byName, absent}, {byDefault, byName},
	{byDefault, byDefault}, {byDefault, absent}, {absent, byName}, {absent, byDefault}}

// Table holds the quotas of a cluster. It is immutable and safe for concurrent use. A nil Table has no quotas.
type Table struct {
	rates    [Kinds]map[scope]int64
	windowMs int64 // quota.window.size.seconds
	burstMs  int64 // the longest idle time that earns credit for a Mutation quota
}

// NewTable returns the quotas of a metadata image, or nil if there are none. An idle client earns credit for up to
// windowMs, or up to burstMs for mutations.
func NewTable(img *image.Image, windowMs, burstMs int64) (t *Table) {
	for q := range img.Quotas() {
		if t == nil {
			t = &Table{windowMs: windowMs, burstMs: burstMs}
		}
		of := scopeOf(q.Entity)
		for _, v := range q.Values {
			for kind, key := range Keys {
				if rate, _, ok := Scale(v.ValueBits, units[kind]); ok && key == v.Key {
					if t.rates[kind] == nil {
						t.rates[kind] = map[scope]int64{}
					}
					t.rates[kind][of] = max(rate, 1)
				}
			}
		}
	}
	return t
}

func scopeOf(entity []image.QuotaEntity) (s scope) {
	for _, e := range entity {
		how, name := byDefault, ""
		if e.Name != nil {
			how, name = byName, *e.Name
		}
		if address, err := netip.ParseAddr(name); err == nil && e.Type == IP {
			name = address.Unmap().String()
		}
		if e.Type == ClientID {
			s.client, s.ClientID = how, name
		} else {
			s.user, s.User = how, name
		}
	}
	return s
}

// Has reports whether any quota of a kind is configured.
func (t *Table) Has(kind Kind) bool { return t != nil && t.rates[kind] != nil }

// Entity identifies the clients that share an account. Fields that the quota does not specify are empty.
type Entity struct {
	Kind           Kind
	OfUser, OfName bool // whether the quota specifies a user or address (OfUser), and a client ID (OfName)
	Who
}

// maxNameBytes is the length to which the names in an Entity are truncated, because clients can choose arbitrarily long
// IDs.
const maxNameBytes = 256

// find returns the entity of a client and its rate in units per second. The rate is 0 if no quota applies.
func (t *Table) find(kind Kind, who Who) (e Entity, rate int64) {
	if !t.Has(kind) {
		return e, 0
	}
	for _, p := range precedence {
		s := scope{user: p[0], client: p[1]}
		if s.user == byName {
			s.User = who.User
		}
		if s.client == byName {
			s.ClientID = who.ClientID
		}
		if rate = t.rates[kind][s]; rate == 0 {
			continue
		}
		e = Entity{Kind: kind, OfUser: s.user != absent, OfName: s.client != absent}
		if e.OfUser {
			e.User = who.User[:min(len(who.User), maxNameBytes)]
		}
		if e.OfName {
			e.ClientID = who.ClientID[:min(len(who.ClientID), maxNameBytes)]
		}
		break
	}
	return e, rate
}

// FetchBytes limits a fetch response to the bytes that the client's quota allows in one window. Larger responses would
// cause long throttle times and bursty delivery.
func (t *Table) FetchBytes(who Who, asked int32) int32 {
	if _, rate := t.find(Fetch, who); rate > 0 {
		return int32(min(int64(asked), max(min(rate, maxRate)*min(t.windowMs, maxPause)/1000, 1)))
	}
	return asked
}

// Scale multiplies a number, given as the bits of a float64, by a unit. It uses integer arithmetic, because the core
// must not use floating point. The product is rounded down and limited to MaxInt64. The result whole reports that no
// rounding was needed, and ok is false unless the number is positive.
func Scale(number, unit uint64) (product int64, whole, ok bool) {
	const fraction, bias, most = 52, 1075, 1<<63 - 1
	exponent, digits := int(number>>fraction), number&(1<<fraction-1) // a sign bit makes the exponent too large
	switch {
	case number == 0 || exponent > 0x7ff || exponent == 0x7ff && digits != 0:
		return 0, false, false
	case exponent > 0:
		digits |= 1 << fraction
	}
	high, low := bits.Mul64(digits, unit)
	shift := bias - exponent
	switch {
	case shift <= 0:
		if high > 0 || bits.Len64(low)-shift > 63 {
			return most, true, true
		}
		return int64(low << -shift), true, true
	case shift >= 64:
		return int64(high >> (shift - 64)), low == 0 && high<<(128-min(shift, 128)) == 0, true
	case high>>shift > 0:
		return most, true, true
	}
	return int64(min(high<<(64-shift)|low>>shift, most)), low<<(64-shift) == 0, true
}
