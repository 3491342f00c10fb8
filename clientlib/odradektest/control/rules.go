package control

import (
	"context"
	"fmt"
	"sync"

	"odradek/clientlib/odradektest/internal/faults"
	"odradek/clientlib/odradektest/internal/rig"
)

// rules holds the fault rules of the current test by ID. IDs are never reused.
type rules struct {
	c *rig.Cluster

	mu   sync.Mutex
	byID map[int]*faults.Rule
	last int
}

// ruleJSON is the JSON form of a rule.
type ruleJSON struct {
	Request, Topic, Group, ClientID string
	Partition                       *int32
	Node                            int32
	From                            int
	Times                           *int
	Optional                        bool
	Action                          faults.Action
	Code                            string
	Ms                              millis
}

func (t *ruleJSON) spec() (s faults.Spec, err error) {
	s = faults.Spec{Topic: t.Topic, Partition: t.Partition, Group: t.Group, ClientID: t.ClientID, Node: t.Node,
		From: t.From, Optional: t.Optional, Action: t.Action, Duration: t.Ms.duration()}
	if t.Times != nil {
		if s.Times = *t.Times; s.Times < 1 {
			return s, fmt.Errorf("invalid times %d: expected 1 or more", s.Times)
		}
	}
	if s.Key, err = faults.ParseKey(t.Request); err == nil && t.Action == faults.Error {
		s.Code, err = faults.ParseCode(t.Code)
	}
	return s, err
}

func (rs *rules) verbs() verbs {
	return verbs{"on": jsonVerb(rs.on), "hits": jsonVerb(rs.hits), "remove": jsonVerb(rs.remove),
		"finish": jsonVerb(rs.finish)}
}

func (rs *rules) on(_ context.Context, t *ruleJSON) (any, error) {
	spec, err := t.spec()
	if err != nil {
		return nil, err
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r, err := rs.c.AddRule(spec)
	if err != nil {
		return nil, err
	}
	if rs.byID == nil {
		rs.byID = map[int]*faults.Rule{}
	}
	rs.last++
	rs.byID[rs.last] = r
	return map[string]int{"rule": rs.last}, nil
}

func (rs *rules) find(id int) (*faults.Rule, error) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if r := rs.byID[id]; r != nil {
		return r, nil
	}
	return nil, fmt.Errorf("fault rule %d does not exist: fault rules are removed when their test ends", id)
}

func (rs *rules) hits(ctx context.Context, a *struct{ Rule, Least int }) (any, error) {
	r, err := rs.find(a.Rule)
	if err != nil {
		return nil, err
	}
	err = r.Wait(ctx, a.Least)
	return map[string]int{"hits": r.Hits()}, err
}

func (rs *rules) remove(_ context.Context, a *struct{ Rule int }) (any, error) {
	r, err := rs.find(a.Rule)
	if err == nil {
		r.Remove()
	}
	return nil, err
}

// finish ends a test. It removes the rules, and returns the failures to report and the diagnostics to print if the test
// failed.
func (rs *rules) finish(context.Context, *struct{}) (any, error) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.byID = nil
	report := rs.c.Report()
	return map[string]any{"complaints": append([]string{}, rs.c.Rules.Finish()...), "report": report}, nil
}
