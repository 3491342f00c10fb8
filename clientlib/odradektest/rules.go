package odradektest

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"odradek/clientlib/odradektest/internal/faults"
	"odradek/core/api"
)

// Key is a kind of request, by Kafka's number.
type Key = api.Key

// The requests that applications depend on. Any other is Key(number).
const (
	Produce                = api.Produce
	Fetch                  = api.Fetch
	ListOffsets            = api.ListOffsets
	Metadata               = api.Metadata
	OffsetCommit           = api.OffsetCommit
	OffsetFetch            = api.OffsetFetch
	FindCoordinator        = api.FindCoordinator
	JoinGroup              = api.JoinGroup
	Heartbeat              = api.Heartbeat
	LeaveGroup             = api.LeaveGroup
	SyncGroup              = api.SyncGroup
	ConsumerGroupHeartbeat = api.ConsumerGroupHeartbeat
	CreateTopics           = api.CreateTopics
	InitProducerID         = api.InitProducerID
	AddPartitionsToTxn     = api.AddPartitionsToTxn
	AddOffsetsToTxn        = api.AddOffsetsToTxn
	TxnOffsetCommit        = api.TxnOffsetCommit
	EndTxn                 = api.EndTxn
	ShareGroupHeartbeat    = api.ShareGroupHeartbeat
	ShareFetch             = api.ShareFetch
	ShareAcknowledge       = api.ShareAcknowledge
)

// Request is what When looks at. Its Body is one of package kmsg, and must not be changed.
type Request = faults.Request

// Selector says which requests a rule strikes. The rule stands once one of its actions is called:
// Error, Delay, Throttle, LoseRequest, LoseAnswer, Close or Count.
//
// Of several rules that select a request the oldest strikes. One that never strikes fails the test.
type Selector struct {
	k    *Broker
	spec faults.Spec
	err  error
}

// On begins a rule for all requests of a kind.
func (k *Broker) On(key Key) Selector { return Selector{k: k, spec: faults.Spec{Key: key}} }

// Topic selects requests that name a topic. Error refuses that one alone.
func (s Selector) Topic(name string) Selector {
	s.spec.Topic = name
	return s
}

// Partition selects requests that name a partition. Error refuses that one alone.
func (s Selector) Partition(number int) Selector {
	s.spec.Partition = new(int32(number))
	return s
}

// Group selects requests that name a group.
func (s Selector) Group(id string) Selector {
	s.spec.Group = id
	return s
}

// ClientID selects the requests of a client.
func (s Selector) ClientID(id string) Selector {
	s.spec.ClientID = id
	return s
}

// Node selects requests to a broker.
func (s Selector) Node(id int) Selector {
	s.spec.Node = int32(id)
	return s
}

// When selects the requests for which a function says so. Several goroutines may call it.
func (s Selector) When(is func(*Request) bool) Selector {
	s.spec.When = is
	return s
}

// From lets the rule begin with the nth request that it selects; the first is 1.
func (s Selector) From(n int) Selector {
	s.spec.From = n
	return s
}

// Times lets the rule strike n requests.
func (s Selector) Times(n int) Selector {
	if s.spec.Times = n; n < 1 {
		s.err = fmt.Errorf("invalid times %d: expected 1 or more", n)
	}
	return s
}

// Once lets the rule strike one request.
func (s Selector) Once() Selector {
	s.spec.Times = 1
	return s
}

// Always lets the rule strike until it is removed. That is so unless something else is said.
func (s Selector) Always() Selector {
	s.spec.Times = 0
	return s
}

// Optional lets the test pass though the rule never strikes.
func (s Selector) Optional() Selector {
	s.spec.Optional = true
	return s
}

// Error answers with an error, by Kafka's name or number, as "NOT_LEADER_OR_FOLLOWER". Nothing is
// done.
func (s Selector) Error(code string) *Rule {
	s.k.t.Helper()
	var err error
	s.spec.Code, err = faults.ParseCode(code)
	s.err = cmp.Or(s.err, err)
	return s.add(faults.Error, 0)
}

// Delay has the request done, and holds its answer back.
func (s Selector) Delay(d time.Duration) *Rule {
	s.k.t.Helper()
	return s.add(faults.Delay, d)
}

// Throttle has the request done, and tells the client to pause, as a quota does.
func (s Selector) Throttle(d time.Duration) *Rule {
	s.k.t.Helper()
	return s.add(faults.Throttle, d)
}

// LoseRequest lets the request vanish, and what follows it on its connection. The client waits
// until its own timeout. If it sends more after a second the connection closes.
func (s Selector) LoseRequest() *Rule {
	s.k.t.Helper()
	return s.add(faults.LoseRequest, 0)
}

// LoseAnswer has the request done, and closes the connection in place of the answer.
func (s Selector) LoseAnswer() *Rule {
	s.k.t.Helper()
	return s.add(faults.LoseAnswer, 0)
}

// Close closes the connection in place of doing the request.
func (s Selector) Close() *Rule {
	s.k.t.Helper()
	return s.add(faults.Close, 0)
}

// Count does nothing to requests: it is for Hits and Wait, and need not strike.
func (s Selector) Count() *Rule {
	s.k.t.Helper()
	return s.add(faults.Count, 0)
}

func (s Selector) add(action faults.Action, d time.Duration) *Rule {
	s.k.t.Helper()
	s.spec.Action, s.spec.Duration = action, d
	r := &Rule{k: s.k}
	s.k.harm("On", func(context.Context) (err error) {
		if s.err != nil {
			return s.err
		}
		r.rule, err = s.k.c.AddRule(s.spec)
		return err
	})
	return r
}

// Rule is one that stands.
type Rule struct {
	k    *Broker
	rule *faults.Rule
}

// Hits is how often the rule has struck. A request counts when the broker is done with it.
func (r *Rule) Hits() int { return r.rule.Hits() }

// Wait returns when the rule has struck n times.
func (r *Rule) Wait(n int) {
	r.k.t.Helper()
	r.k.do("Wait", func(ctx context.Context) error { return r.rule.Wait(ctx, n) })
}

// Remove ends the rule.
func (r *Rule) Remove() { r.rule.Remove() }
