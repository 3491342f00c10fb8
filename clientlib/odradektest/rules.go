package odradektest

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"odradek/clientlib/odradektest/internal/faults"
	"odradek/core/api"
)

// Key is a Kafka API key, which identifies a request type.
type Key = api.Key

// The request types that applications commonly use. For any other, write Key(number).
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

// Request is the argument of When. Its Body is a request of package kmsg, and must not be modified.
type Request = faults.Request

// Selector selects the requests that a fault rule applies to. The rule becomes active when you call one of the actions
// Error, Delay, Throttle, LoseRequest, LoseAnswer, Close or Count.
//
// If several rules match a request, the oldest one fires. A rule that never fires fails the test.
type Selector struct {
	k    *Broker
	spec faults.Spec
	err  error
}

// On starts a rule for all requests of one type.
func (k *Broker) On(key Key) Selector { return Selector{k: k, spec: faults.Spec{Key: key}} }

// Topic selects requests for a topic. Error then fails only that topic.
func (s Selector) Topic(name string) Selector {
	s.spec.Topic = name
	return s
}

// Partition selects requests for a partition. Error then fails only that partition.
func (s Selector) Partition(number int) Selector {
	s.spec.Partition = new(int32(number))
	return s
}

// Group selects requests for a group.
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

// When selects the requests for which match returns true. match may be called concurrently.
func (s Selector) When(match func(*Request) bool) Selector {
	s.spec.When = match
	return s
}

// From makes the rule fire from the nth matching request on. The first is 1.
func (s Selector) From(n int) Selector {
	s.spec.From = n
	return s
}

// Times limits the rule to n requests.
func (s Selector) Times(n int) Selector {
	if s.spec.Times = n; n < 1 {
		s.err = fmt.Errorf("invalid times %d: expected 1 or more", n)
	}
	return s
}

// Once limits the rule to one request.
func (s Selector) Once() Selector {
	s.spec.Times = 1
	return s
}

// Always makes the rule fire until it is removed. This is the default.
func (s Selector) Always() Selector {
	s.spec.Times = 0
	return s
}

// Optional lets the test pass even if the rule never fires.
func (s Selector) Optional() Selector {
	s.spec.Optional = true
	return s
}

// Error responds with an error, without executing the request. code is Kafka's name or number for it, such as
// "NOT_LEADER_OR_FOLLOWER".
func (s Selector) Error(code string) *Rule {
	s.k.t.Helper()
	var err error
	s.spec.Code, err = faults.ParseCode(code)
	s.err = cmp.Or(s.err, err)
	return s.add(faults.Error, 0)
}

// Delay executes the request, and delays its response.
func (s Selector) Delay(d time.Duration) *Rule {
	s.k.t.Helper()
	return s.add(faults.Delay, d)
}

// Throttle executes the request, and sets a throttle time in the response, as a quota does.
func (s Selector) Throttle(d time.Duration) *Rule {
	s.k.t.Helper()
	return s.add(faults.Throttle, d)
}

// LoseRequest drops the request and everything that follows it on the connection, so the client runs into its own
// timeout. If the client sends more data after one second, the connection is closed.
func (s Selector) LoseRequest() *Rule {
	s.k.t.Helper()
	return s.add(faults.LoseRequest, 0)
}

// LoseAnswer executes the request, and closes the connection instead of responding.
func (s Selector) LoseAnswer() *Rule {
	s.k.t.Helper()
	return s.add(faults.LoseAnswer, 0)
}

// Close closes the connection without executing the request.
func (s Selector) Close() *Rule {
	s.k.t.Helper()
	return s.add(faults.Close, 0)
}

// Count leaves requests unchanged, and only counts them for Hits and Wait. It does not have to fire.
func (s Selector) Count() *Rule {
	s.k.t.Helper()
	return s.add(faults.Count, 0)
}

func (s Selector) add(action faults.Action, d time.Duration) *Rule {
	s.k.t.Helper()
	s.spec.Action, s.spec.Duration = action, d
	r := &Rule{k: s.k}
	s.k.doFault("On", func(context.Context) (err error) {
		if s.err != nil {
			return s.err
		}
		r.rule, err = s.k.c.AddRule(s.spec)
		return err
	})
	return r
}

// Rule is an active fault rule.
type Rule struct {
	k    *Broker
	rule *faults.Rule
}

// Hits returns the number of times that the rule has fired. A request counts once the broker has finished it.
func (r *Rule) Hits() int { return r.rule.Hits() }

// Wait blocks until the rule has fired n times.
func (r *Rule) Wait(n int) {
	r.k.t.Helper()
	r.k.do("Wait", func(ctx context.Context) error { return r.rule.Wait(ctx, n) })
}

// Remove deactivates the rule.
func (r *Rule) Remove() { r.rule.Remove() }
