// Package progress encodes the rebalance details that a coordinator adds to a DescribeGroups response: the cause of the
// last rebalance, its phase, and the members that it is waiting for. They are sent in a tagged field, which other
// clients ignore. Start with Progress.
package progress

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Tag is the number of the tagged field. It is far above Kafka's own tags, which start at 0.
const Tag uint32 = 10_000

// Progress describes the rebalance state of a group. Times are Unix milliseconds on the coordinator's clock.
type Progress struct {
	Now        int64  // the time of the response, because the reader's clock may differ
	Since      int64  // when the group entered its state, or negative if unknown
	Until      int64  // the deadline of the current rebalance phase, or 0
	Gathering  bool   // the initial rebalance is waiting for more members
	Rebalances int64  // the number of rebalances since the coordinator loaded the group
	Cause      Cause  // the cause of the last rebalance
	Awaited    []Wait // the members that the group is waiting for
}

// Cause describes what triggered a rebalance.
type Cause struct {
	Kind   Kind
	At     int64
	By     Client // empty if no member caused it
	Reason string // the reason that the client sent, if any
}

// Wait describes a member that the group is waiting for.
type Wait struct {
	For   Step
	Until int64 // when the group continues without the member
	Who   Client
}

// Client is a member of a group.
type Client struct{ Member, InstanceID, ClientID, Host string }

// Name returns the most recognizable identifier of the member.
func (c *Client) Name() string { return cmp.Or(c.InstanceID, c.ClientID, c.Member) }

// Kind is a type of rebalance cause. The values are part of the wire format and must not change.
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

// Step is the action that the group expects from a member.
type Step uint8

// These are the steps of a rebalance.
const (
	Join   Step = iota // JoinGroup
	Return             // JoinGroup with the issued member ID
	Assign             // the leader's SyncGroup, with the whole assignment
	Fetch              // SyncGroup, for its own assignment
)

var steps = [...]string{Join: "join", Return: "join with its new member id", Assign: "assign the partitions", Fetch: "ask for its assignment"}

func (s Step) String() string {
	if int(s) < len(steps) {
		return steps[s]
	}
	return "complete a step that only a newer release recognizes"
}

// Append encodes p. Future versions must add their fields at the end.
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

// Parse decodes the tagged field of a response.
func Parse(b []byte) (Progress, error) {
	r := reader{left: b}
	p := Progress{Now: r.number(), Since: r.number(), Until: r.number(), Gathering: r.number() != 0, Rebalances: r.number()}
	p.Cause = Cause{Kind: Kind(r.enum()), At: r.number(), By: r.client(), Reason: r.text()}
	for n := r.number(); n > 0 && r.err == nil; n-- {
		p.Awaited = append(p.Awaited, Wait{For: Step(r.enum()), Until: r.number(), Who: r.client()})
	}
	if r.err != nil {
		return Progress{}, fmt.Errorf("cannot parse the group's rebalance progress: %w", r.err)
	}
	return p, nil
}

var errShort = errors.New("the coordinator's response is truncated")

// reader consumes fields from a byte slice. After the first error, all reads fail.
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

// enum reads an enum value. A value that is out of range becomes MaxUint8, which counts as unknown.
func (r *reader) enum() uint8 {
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
