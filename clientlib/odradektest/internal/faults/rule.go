// Package faults injects faults into requests between a client and a node, according to rules. Start reading at Spec,
// which describes a rule, and Relay, which applies the rules to a connection.
package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/core/api"
	"odradek/core/errcode"
)

// Action is what a rule does with a request.
type Action string

// The actions.
const (
	Error       Action = "error"       // respond with an error code, without executing the request
	Delay       Action = "delay"       // execute the request, and delay the response
	Throttle    Action = "throttle"    // execute the request, and set a throttle time in the response
	LoseRequest Action = "loseRequest" // drop the request, and send nothing more on the connection
	LoseAnswer  Action = "loseAnswer"  // execute the request, and close the connection without responding
	Close       Action = "close"       // close the connection without executing the request
	Count       Action = "count"       // only count the request
)

var actions = []Action{Error, Delay, Throttle, LoseRequest, LoseAnswer, Close, Count}

const (
	// rulesMax is the maximum number of active rules.
	rulesMax = 1000
	// durationMax is the longest allowed delay or throttle time.
	durationMax = 24 * time.Hour
)

// Spec specifies which requests a rule matches and what it does to them. A zero selector matches all requests.
type Spec struct {
	Key       api.Key
	Topic     string
	Partition *int32
	Group     string
	ClientID  string
	Node      int32
	When      func(*Request) bool
	From      int // the first matching request to affect, counted from 1
	Times     int

	Action   Action
	Code     errcode.Code  // for Error
	Duration time.Duration // for Delay and Throttle
	Optional bool          // the test does not fail if the rule never fires
}

// normalizeName makes NotLeaderOrFollower and NOT_LEADER_OR_FOLLOWER compare equal.
func normalizeName(name string) string {
	return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name))
}

// ParseKey parses the name of a Kafka request.
func ParseKey(name string) (api.Key, error) {
	for _, r := range api.Served {
		if normalizeName(r.Name) == normalizeName(name) {
			return r.Key, nil
		}
	}
	return 0, fmt.Errorf("unknown request type %q: expected a Kafka API name such as Produce, Fetch or OffsetCommit",
		name)
}

// codesMax is greater than every known error code.
const codesMax = 256

// ParseCode parses the name or number of a Kafka error.
func ParseCode(name string) (errcode.Code, error) {
	if n, err := strconv.ParseInt(strings.TrimSpace(name), 10, 16); err == nil && n != 0 {
		return errcode.Code(n), nil
	}
	for code := errcode.Code(-1); code < codesMax; code++ {
		if code != errcode.None && normalizeName(code.String()) == normalizeName(name) {
			return code, nil
		}
	}
	return 0, fmt.Errorf("unknown error %q: expected a Kafka error name such as NOT_LEADER_OR_FOLLOWER, or "+
		"an error code", name)
}

func (s *Spec) check() error {
	_, served := api.Lookup(s.Key)
	timed := s.Action == Delay || s.Action == Throttle
	switch {
	case !served:
		return fmt.Errorf("the broker does not support API key %d", s.Key)
	case !slices.Contains(actions, s.Action):
		return fmt.Errorf("unknown action %q: expected one of %v", s.Action, actions)
	case s.From < 0 || s.Times < 0 || s.Partition != nil && *s.Partition < 0:
		return errors.New("the fault rule's times, from and partition values must not be negative")
	case timed && (s.Duration < time.Millisecond || s.Duration > durationMax):
		return fmt.Errorf("invalid %s duration %v: expected 1ms to %v", s.Action, s.Duration, durationMax)
	case s.Action == Error && !canInjectError(s.Key):
		return fmt.Errorf("cannot inject an error because the %v response has no error code field: use a rule that "+
			"closes the connection instead", s.Key)
	}
	return nil
}

// String formats the rule like "Produce topic=orders times=1: loseAnswer".
func (s *Spec) String() string {
	text := s.Key.String()
	add := func(given bool, name string, value any) {
		if given {
			text += fmt.Sprintf(" %s=%v", name, value)
		}
	}
	add(s.Topic != "", "topic", s.Topic)
	if s.Partition != nil {
		add(true, "partition", *s.Partition)
	}
	add(s.Group != "", "group", s.Group)
	add(s.ClientID != "", "client", s.ClientID)
	add(s.Node != 0, "node", s.Node)
	add(s.When != nil, "when", "func")
	add(s.From > 1, "from", s.From)
	add(s.Times > 0, "times", s.Times)
	return text + ": " + s.actionText()
}

func (s *Spec) actionText() string {
	switch s.Action {
	case Error:
		return "error " + s.Code.String()
	case Delay, Throttle:
		return fmt.Sprint(s.Action, " ", s.Duration)
	}
	return string(s.Action)
}

// selects reports whether the rule applies to a partition.
func (s *Spec) selects(topic string, partition int32) bool {
	return (s.Topic == "" || s.Topic == topic) && (s.Partition == nil || *s.Partition == partition)
}

func (s *Spec) matches(r *Request) bool {
	switch {
	case s.Key != r.Key, s.Node != 0 && s.Node != r.Node, s.ClientID != "" && s.ClientID != r.ClientID,
		s.Group != "" && !slices.Contains(r.Groups, s.Group):
		return false
	case r.Key == api.Metadata && (s.Topic != "" || s.Action == Error): // Metadata requests have no partitions
		named := func(p Part) bool { return s.Topic == "" || s.Topic == p.Topic }
		if !r.allTopics && !slices.ContainsFunc(r.Parts, named) {
			return false
		}
	case s.Topic != "" || s.Partition != nil:
		if !slices.ContainsFunc(r.Parts, func(p Part) bool { return s.selects(p.Topic, p.Partition) }) {
			return false
		}
	}
	return s.When == nil || s.When(r)
}

// Rule is an active Spec and its counters.
type Rule struct {
	Spec
	rules *Rules

	matched int // requests that matched the selectors
	fired   int // matched requests to which the action was applied
	hits    int // fired requests that the node has finished
	removed bool
}

// Rules holds the rules and recent requests of one cluster. The zero value is ready to use.
type Rules struct {
	mu      sync.Mutex
	list    []*Rule
	changed chan struct{} // closed on the next hit; nil if no goroutine is waiting
	journal journal
}

// Add appends a rule. Earlier rules take precedence.
func (rs *Rules) Add(s Spec) (*Rule, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if len(rs.list) >= rulesMax {
		return nil, fmt.Errorf(
			"a test can have at most %d fault rules: combine rules so that each matches several requests", rulesMax)
	}
	r := &Rule{Spec: s, rules: rs}
	rs.list = append(rs.list, r)
	return r, nil
}

// pick returns the first rule that fires for a request, and the matching Count rules.
func (rs *Rules) pick(req *Request) (fired *Rule, counts []*Rule) {
	rs.mu.Lock()
	list := slices.Clone(rs.list)
	rs.mu.Unlock()
	// Outside the lock, because When is user code.
	list = slices.DeleteFunc(list, func(r *Rule) bool { return !r.matches(req) })
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range list {
		if r.removed || r.Times > 0 && r.fired >= r.Times {
			continue
		}
		if r.matched++; r.matched < r.From || fired != nil && r.Action != Count {
			continue
		}
		if r.fired++; r.Action == Count {
			counts = append(counts, r)
		} else {
			fired = r
		}
	}
	return fired, counts
}

// hit records that the rule has fired.
func (r *Rule) hit() {
	r.rules.mu.Lock()
	defer r.rules.mu.Unlock()
	r.hits++
	if r.rules.changed != nil {
		close(r.rules.changed)
		r.rules.changed = nil
	}
}

// Hits returns the number of times that the rule has fired.
func (r *Rule) Hits() int {
	r.rules.mu.Lock()
	defer r.rules.mu.Unlock()
	return r.hits
}

// Wait blocks until the rule has fired at least hits times.
func (r *Rule) Wait(ctx context.Context, hits int) error {
	for {
		r.rules.mu.Lock()
		if r.rules.changed == nil {
			r.rules.changed = make(chan struct{})
		}
		have, changed := r.hits, r.rules.changed
		r.rules.mu.Unlock()
		if have >= hits {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("the rule %v matched %d requests, expected %d: %w", &r.Spec, have, hits, ctx.Err())
		}
	}
}

// Remove deactivates the rule.
func (r *Rule) Remove() {
	r.rules.mu.Lock()
	defer r.rules.mu.Unlock()
	r.removed = true
}

// Finish removes all rules and clears the journal. It returns a message for each required rule that never fired,
// because the test then did not exercise the fault that it claims to.
func (rs *Rules) Finish() (messages []string) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.list {
		if r.removed = true; r.fired == 0 && !r.Optional && r.Action != Count {
			messages = append(messages,
				fmt.Sprintf("the rule %v never matched a request. Fix the rule, or make it optional", &r.Spec))
		}
	}
	rs.list, rs.journal = nil, journal{}
	return messages
}
