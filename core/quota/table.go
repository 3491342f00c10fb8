package quota

import (
	"math/bits"
	"net/netip"

	"odradek/core/image"
)

// Kind is what a quota bounds.
type Kind uint8

// The kinds, each with the unit in which it is counted.
const (
	Produce    Kind = iota // bytes of requests
	Fetch                  // bytes of answers
	Request                // nanoseconds of a processor
	Mutation               // partitions that are made or deleted, in thousandths
	Connection             // new connections
	Kinds
)

// Keys are Kafka's names of the quotas, by kind.
var Keys = [Kinds]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage",
	"controller_mutation_rate", "connection_creation_rate"}

// units are how many of its units a quota of 1 allows in a second.
var units = [Kinds]uint64{1, 1, 10_000_000, 1000, 1}

// String returns the kind's word.
func (k Kind) String() string {
	return [Kinds]string{"produce", "fetch", "request", "mutation", "connection"}[k]
}

// The types of names that a quota can be for.
const (
	User     = "user"
	ClientID = "client-id"
	IP       = "ip"
)

// Who is a client. For a Connection its address stands in User.
type Who struct{ User, ClientID string }

// part says how a quota names one of them.
type part uint8

const (
	absent    part = iota
	byDefault      // each name by itself
	byName
)

// scope is whom a quota is set for.
type scope struct {
	user, client part
	Who
}

// precedence has the scopes in the order in which Kafka looks for a quota.
var precedence = [...][2]part{{byName, byName}, {byName, byDefault}, {byName, absent}, {byDefault, byName},
	{byDefault, byDefault}, {byDefault, absent}, {absent, byName}, {absent, byDefault}}

// Table are the quotas of a cluster. It never changes; any goroutine may ask it. nil has none.
type Table struct {
	rates    [Kinds]map[scope]int64
	windowMs int64 // quota.window.size.seconds
	burstMs  int64 // of mutations
}

// NewTable reads the quotas of an image; nil: there are none. A pause saves up for windowMs, that of
// mutations for burstMs.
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

// Has reports whether anybody has a quota of a kind.
func (t *Table) Has(kind Kind) bool { return t != nil && t.rates[kind] != nil }

// Entity is whose use is counted together. What the quota does not name is left out.
type Entity struct {
	Kind           Kind
	OfUser, OfName bool // the quota names a user or an address; a client id
	Who
}

// nameMost is how much of a name tells entities apart: clients choose their ids.
const nameMost = 256

// find returns the rate that holds for a client, in units a second, and who shares it; 0: none does.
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
			e.User = who.User[:min(len(who.User), nameMost)]
		}
		if e.OfName {
			e.ClientID = who.ClientID[:min(len(who.ClientID), nameMost)]
		}
		break
	}
	return e, rate
}

// FetchBytes returns the most that one answer to a client is to bring: a window's worth. With more it
// would wait for long afterwards, and have its records in leaps.
func (t *Table) FetchBytes(who Who, asked int32) int32 {
	if _, rate := t.find(Fetch, who); rate > 0 {
		return int32(min(int64(asked), max(min(rate, rateMost)*min(t.windowMs, pauseMost)/1000, 1)))
	}
	return asked
}

// Scale multiplies a number, given as the bits of an IEEE 754 double, by a unit. The product is
// rounded down, and at most 2⁶³−1; whole says that nothing was rounded. ok is false for what is no
// number above 0. The core has no floating point.
func Scale(number, unit uint64) (product int64, whole, ok bool) {
	const fraction, bias, most = 52, 1075, 1<<63 - 1
	exponent, digits := int(number>>fraction), number&(1<<fraction-1) // with the sign, which makes it too large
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
