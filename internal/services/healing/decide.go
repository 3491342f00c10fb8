package healing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/balance"
	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/record"
)

// premises holds what must not change between a decision and the start of its moves.
type premises struct {
	stableSinceMs   int64
	goals           string
	limits          config.HealingLimits
	operatorChanges int
}

func (h *Healer) premises() premises {
	return premises{h.stableSinceMs, h.view.Config.HealingGoals, h.view.Config.HealingLimits, h.operator.changes}
}

// Decide returns the moves of the first goal that has any. It does not modify the survey.
func (h *Healer) Decide(survey *balance.Cluster) (d Decision) {
	if s, held := h.hold(); held {
		h.outcome = Status{}
		return Decision{Status: s}
	}
	if c, err := h.view.restrict(survey); err != nil {
		d.Status = waiting("%v", err)
	} else {
		h.history = h.history.with(c, &h.view)
		h.operator.own = nil // the metadata agrees with the survey, so the requests that it lacks have failed
		d = h.firstGoal(c)
	}
	if len(d.Moves) > 0 && h.view.Config.HealingLimits.ReportOnly {
		d = Decision{Status: Status{State: Reporting, Proposed: len(d.Moves),
			Reason: fmt.Sprintf("%s; would reassign %d partitions", d.Status.Reason, len(d.Moves))}}
	}
	if len(d.Moves) > 0 {
		h.movedMs = h.view.NowMs // short moves can begin and end between two observations
	}
	h.outcome, d.premises = d.Status, h.premises()
	return d
}

func (h *Healer) firstGoal(c *balance.Cluster) (d Decision) {
	v := &h.view
	all := h.operator.current(v.Image)
	p := newPlanner(c, v.Config, all)
	if h.census.moving == 0 { // a move in progress can still trigger a goal
		h.operator.expire(all.obsolete(p.overrides, c))
	}
	if id, ok := h.deadBroker(); ok {
		d = p.replaceDead(c, id)
	}
	switch {
	case len(d.Moves) > 0:
		return d
	case h.census.moving > 0 && h.outcome.State == Moving:
		return Decision{Status: h.outcome}
	case h.census.moving > 0:
		return Decision{Status: cmp.Or(d.Status, waiting("other reassignments are in progress"))}
	}
	h.history.forbidReturns(c)
	unmet := d.Status
	d = p.improve(c, unmet)
	problem := strings.TrimPrefix(d.Status.Reason, string(d.Goal)+": ")
	switch leftMs := h.operator.quietInMs(v); {
	case len(d.Moves) > 0 && leftMs > 0:
		return Decision{Status: cmp.Or(unmet,
			waiting("%s, but healing waits for another %d s after an operator's reassignment", problem, leftMs/1000+1))}
	case d.Goal == Disks && v.NowMs-h.movedMs < v.Config.HealingDelayMs:
		return Decision{Status: waiting("%s, but recent reassignments may still free space", problem)}
	}
	return d
}

// Confirms reports whether the moves of an earlier decision are still allowed.
func (h *Healer) Confirms(d *Decision) bool {
	v := &h.view
	if _, held := h.hold(); held || d.premises != h.premises() {
		return false
	}
	if _, dead := h.deadBroker(); d.Goal == DeadBrokers && !dead || d.Goal != DeadBrokers && h.census.moving > 0 {
		return false
	}
	return !slices.ContainsFunc(d.Moves, func(m balance.Move) bool {
		p := partitionOf(v.Image, m.Topic, m.Partition)
		return p == nil || p.Leader == record.NoNode || !hasTarget(p, m.From) ||
			slices.ContainsFunc(added(m), func(id int32) bool { return !v.mayReceive(record.NodeID(id)) })
	})
}

// deadBroker returns the broker to replace, if there is one.
func (h *Healer) deadBroker() (int32, bool) {
	if len(h.census.down) == 0 || demotion.InMaintenance(h.view.Image, h.census.down[0]) {
		return 0, false
	}
	return int32(h.census.down[0]), true
}
