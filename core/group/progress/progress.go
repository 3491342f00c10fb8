// Package progress is what a coordinator tells of a group's rebalances beside Kafka's answer to
// DescribeGroups: what caused the last one, how far it is, and who is waited for. It travels in a
// tagged field of the described group, which clients pass over that do not know it.
package progress

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Tag is the number of the tagged field. Kafka counts its own from 0 on.
const Tag uint32 = 10_000

// Progress is how a group has come to be where it is. Times are in Unix milliseconds by the
// coordinator's clock.
type Progress struct {
	Now        int64  // when this was told: a reader's clock may differ
	Since      int64  // when the group got into its state; negative: unknown
	Until      int64  // when the present phase of a rebalance ends at the latest; 0: there is none
	Gathering  bool   // a first rebalance: whoever comes until then is taken in
	Rebalances int64  // begun since the coordinator has had the group
	Cause      Cause  // of the last one
	Awaited    []Wait // for whom the group waits
}

// Cause is what began a rebalance.
type Cause struct {
	Kind   Kind
	At     int64
	By     Client // Nobody's, where no member did
	Reason string // what the client itself gave as its reason, and nothing if it gave none
}

// Wait is a member that has still to do something.
type Wait struct {
	For   Step
	Until int64 // the group goes on without it then
	Who   Client
}

// Client is a member of a group.
type Client struct{ Member, InstanceID, ClientID, Host string }

// Name is what its owner knows it by.
func (c *Client) Name() string { return cmp.Or(c.InstanceID, c.ClientID, c.Member) }

// Kind is what can cause a rebalance. The numbers are told to other programs and stay.
type Kind uint8

// The kinds of cause.
const (
	Unknown Kind = iota
	Joined
	Left
	Removed
	SessionExpired
	SubscriptionChanged
	LeaderRejoined
	InstanceRestarted
	SyncMissed
	TooLarge
	TooMany
	Loaded
)

var kinds = [...]string{
	Unknown:             "unknown",
	Joined:              "member joined",
	Left:                "member left",
	Removed:             "member removed by an administrator",
	SessionExpired:      "session expired",
	SubscriptionChanged: "member joined again with new subscription metadata",
	LeaderRejoined:      "leader joined again",
	InstanceRestarted:   "static member restarted",
	SyncMissed:          "member did not ask for its assignment in time",
	TooLarge:            "assignment too large to be stored",
	TooMany:             "more members than group.max.size",
	Loaded:              "group loaded by a new coordinator",
}

func (k Kind) String() string {
	if int(k) < len(kinds) {
		return kinds[k]
	}
	return kinds[Unknown]
}

// Step is what a member has still to do.
type Step uint8

// The steps of a rebalance, by request.
const (
	Join   Step = iota // JoinGroup
	Return             // JoinGroup with the member id that it was given
	Assign             // SyncGroup with everybody's assignment: it leads
	Fetch              // SyncGroup, for its own assignment
)

var steps = [...]string{Join: "join", Return: "join with its new member id", Assign: "assign the partitions", Fetch: "ask for its assignment"}

func (s Step) String() string {
	if int(s) < len(steps) {
		return steps[s]
	}
	return "complete a step that only a newer release recognizes"
}

// Append encodes p. What a later version adds stands behind it.
func (p *Progress) Append(dst []byte) []byte {
	gathering := int64(0)
	if p.Gathering {
		gathering = 1
	}
	for _, n := range []int64{p.Now, p.Since, p.Until, gathering, p.Rebalances, int64(p.Cause.Kind), p.Cause.At} {
		dst = binary.AppendVarint(dst, n)
	}
	dst = appendText(p.Cause.By.append(dst), p.Cause.Reason)
	dst = binary.AppendVarint(dst, int64(len(p.Awaited)))
	for i := range p.Awaited {
		w := &p.Awaited[i]
		dst = binary.AppendVarint(binary.AppendVarint(dst, int64(w.For)), w.Until)
		dst = w.Who.append(dst)
	}
	return dst
}

func (c *Client) append(dst []byte) []byte {
	for _, s := range []string{c.Member, c.InstanceID, c.ClientID, c.Host} {
		dst = appendText(dst, s)
	}
	return dst
}

func appendText(dst []byte, s string) []byte {
	return append(binary.AppendVarint(dst, int64(len(s))), s...)
}

// Parse decodes what a coordinator has told.
func Parse(b []byte) (Progress, error) {
	r := reader{left: b}
	p := Progress{Now: r.number(), Since: r.number(), Until: r.number(), Gathering: r.number() != 0, Rebalances: r.number()}
	p.Cause = Cause{Kind: Kind(r.small()), At: r.number(), By: r.client(), Reason: r.text()}
	for n := r.number(); n > 0 && r.err == nil; n-- {
		p.Awaited = append(p.Awaited, Wait{For: Step(r.small()), Until: r.number(), Who: r.client()})
	}
	if r.err != nil {
		return Progress{}, fmt.Errorf("cannot parse the group's rebalance progress: %w", r.err)
	}
	return p, nil
}

var errShort = errors.New("the coordinator's response is truncated")

// reader takes fields from the front. The first error sticks.
type reader struct {
	left []byte
	err  error
}

func (r *reader) number() int64 {
	n, size := binary.Varint(r.left)
	if size <= 0 {
		r.left, r.err = nil, errShort
		return 0
	}
	r.left = r.left[size:]
	return n
}

// small reads a number of a list that may have grown since: one that does not fit is the last.
func (r *reader) small() uint8 {
	n := r.number()
	if n < 0 || n > math.MaxUint8 {
		return math.MaxUint8
	}
	return uint8(n)
}

func (r *reader) text() string {
	n := r.number()
	if n < 0 || n > int64(len(r.left)) {
		r.left, r.err = nil, errShort
		return ""
	}
	s := string(r.left[:n])
	r.left = r.left[n:]
	return s
}

func (r *reader) client() Client {
	return Client{Member: r.text(), InstanceID: r.text(), ClientID: r.text(), Host: r.text()}
}
