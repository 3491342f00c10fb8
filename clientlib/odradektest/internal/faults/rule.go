// Package faults breaks requests on their way between a client and a node, by rules.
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
	Error       Action = "error"       // it is not done, and answered with a code
	Delay       Action = "delay"       // it is done, and its answer comes late
	Throttle    Action = "throttle"    // it is done, and its answer tells the client to pause
	LoseRequest Action = "loseRequest" // it is not done, and the connection falls silent
	LoseAnswer  Action = "loseAnswer"  // it is done, and the connection closes in place of the answer
	Close       Action = "close"       // it is not done, and the connection closes
	Count       Action = "count"       // nothing
)

var actions = []Action{Error, Delay, Throttle, LoseRequest, LoseAnswer, Close, Count}

const (
	// rulesMax bounds the rules that stand at a time.
	rulesMax = 1000
	// durationMax bounds a delay and a throttle.
	durationMax = 24 * time.Hour
)

// Spec says which requests a rule strikes, and how. What is zero selects all.
type Spec struct {
	Key       api.Key
	Topic     string
	Partition *int32
	Group     string
	ClientID  string
	Node      int32
	When      func(*Request) bool
	From      int // the first of the selected requests that is struck, from 1
	Times     int

	Action   Action
	Code     errcode.Code  // of Error
	Duration time.Duration // of Delay and Throttle
	Optional bool          // it need not strike
}

// plain lets NotLeaderOrFollower and NOT_LEADER_OR_FOLLOWER be the same.
func plain(name string) string {
	return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name))
}

// ParseKey reads Kafka's name of a request.
func ParseKey(name string) (api.Key, error) {
	for _, r := range api.Served {
		if plain(r.Name) == plain(name) {
			return r.Key, nil
		}
	}
	return 0, fmt.Errorf("unknown request type %q: expected a Kafka API name such as Produce, Fetch or OffsetCommit",
		name)
}

// codesMax is above all codes that have names.
const codesMax = 256

// ParseCode reads Kafka's name of an error, or its number.
func ParseCode(name string) (errcode.Code, error) {
	if n, err := strconv.ParseInt(strings.TrimSpace(name), 10, 16); err == nil && n != 0 {
		return errcode.Code(n), nil
	}
	for code := errcode.Code(-1); code < codesMax; code++ {
		if code != errcode.None && plain(code.String()) == plain(name) {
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
	case s.Action == Error && !refusable(s.Key):
		return fmt.Errorf("cannot inject an error because the %v response has no error code field: use a rule that "+
			"closes the connection instead", s.Key)
	}
	return nil
}

// String says what the rule is, as in Produce topic=orders times=1: loseAnswer.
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
	return text + ": " + s.does()
}

func (s *Spec) does() string {
	switch s.Action {
	case Error:
		return "error " + s.Code.String()
	case Delay, Throttle:
		return fmt.Sprint(s.Action, " ", s.Duration)
	}
	return string(s.Action)
}

// selects reports whether the rule is about a partition.
func (s *Spec) selects(topic string, partition int32) bool {
	return (s.Topic == "" || s.Topic == topic) && (s.Partition == nil || *s.Partition == partition)
}

func (s *Spec) matches(r *Request) bool {
	switch {
	case s.Key != r.Key, s.Node != 0 && s.Node != r.Node, s.ClientID != "" && s.ClientID != r.ClientID,
		s.Group != "" && !slices.Contains(r.Groups, s.Group):
		return false
	case r.Key == api.Metadata && (s.Topic != "" || s.Action == Error): // it names no partitions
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

// Rule is a Spec that stands, and what it has done.
type Rule struct {
	Spec
	of *Rules

	seen    int // requests that it selects
	taken   int // of them, those that it strikes
	hits    int // of them, those that the node is done with
	removed bool
}

// Rules are those of one cluster, and its last requests. The zero value has none.
type Rules struct {
	mu      sync.Mutex
	list    []*Rule
	changed chan struct{} // closed with the next hit; nil: nobody waits
	journal journal
}

// Add has a rule stand behind those that there are.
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
	r := &Rule{Spec: s, of: rs}
	rs.list = append(rs.list, r)
	return r, nil
}

// pick returns the first rule that strikes a request, and those that only count it.
func (rs *Rules) pick(req *Request) (strikes *Rule, counts []*Rule) {
	rs.mu.Lock()
	list := slices.Clone(rs.list)
	rs.mu.Unlock()
	list = slices.DeleteFunc(list, func(r *Rule) bool { return !r.matches(req) }) // When may call anything
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range list {
		if r.removed || r.Times > 0 && r.taken >= r.Times {
			continue
		}
		if r.seen++; r.seen < r.From || strikes != nil && r.Action != Count {
			continue
		}
		if r.taken++; r.Action == Count {
			counts = append(counts, r)
		} else {
			strikes = r
		}
	}
	return strikes, counts
}

// hit counts that the rule has struck.
func (r *Rule) hit() {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	r.hits++
	if r.of.changed != nil {
		close(r.of.changed)
		r.of.changed = nil
	}
}

// Hits is how often the rule has struck.
func (r *Rule) Hits() int {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	return r.hits
}

// Wait returns when the rule has struck so often.
func (r *Rule) Wait(ctx context.Context, hits int) error {
	for {
		r.of.mu.Lock()
		if r.of.changed == nil {
			r.of.changed = make(chan struct{})
		}
		have, changed := r.hits, r.of.changed
		r.of.mu.Unlock()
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

// Remove ends the rule.
func (r *Rule) Remove() {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	r.removed = true
}

// Finish ends all rules and forgets the requests. It returns a complaint for each rule that should
// have struck and has not: its test has not seen what it says.
func (rs *Rules) Finish() (complaints []string) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.list {
		if r.removed = true; r.taken == 0 && !r.Optional && r.Action != Count {
			complaints = append(complaints,
				fmt.Sprintf("the rule %v never matched a request. Fix the rule, or make it optional", &r.Spec))
		}
	}
	rs.list, rs.journal = nil, journal{}
	return complaints
}
