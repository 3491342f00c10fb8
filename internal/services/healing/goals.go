package healing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/balance"
	"odradek/core/demotion"
	"odradek/core/record"
)

// Goal is a value of self.healing.goals.
type Goal string

// The goals, the most urgent first.
const (
	DeadBrokers Goal = "dead-brokers"
	Disks       Goal = "disks"
	Racks       Goal = "racks"
	NewBrokers  Goal = "new-brokers"
)

// fullPercent is the disk usage that triggers Disks. The gap to the planner's limit of 85% keeps a broker that has just
// received replicas from giving them away.
const fullPercent = 90

// Decision is the result of a round.
type Decision struct {
	Goal   Goal
	Moves  []balance.Move // the reassignments to start, if any
	Status Status

	stableSinceMs int64
}

func start(goal Goal, moves []balance.Move, format string, args ...any) Decision {
	if len(moves) == 0 {
		return Decision{}
	}
	return Decision{Goal: goal, Moves: moves,
		Status: Status{State: Moving, Reason: string(goal) + ": " + fmt.Sprintf(format, args...)}}
}

func (v *View) pursues(goal Goal) bool {
	return slices.Contains(strings.Split(v.Config.HealingGoals, ","), string(goal))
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
		d = h.firstGoal(c)
	}
	if len(d.Moves) > 0 {
		h.movedMs = h.view.NowMs // short moves can begin and end between two observations
	}
	h.outcome, d.stableSinceMs = d.Status, h.stableSinceMs
	return d
}

func (h *Healer) firstGoal(c *balance.Cluster) Decision {
	d := h.replaceDead(c)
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
	for _, plan := range []func(*balance.Cluster) Decision{h.relieveDisks, h.spreadRacks, h.fillNew} {
		d = plan(c)
		if len(d.Moves) > 0 || d.Status.State == Paused && !d.Status.Blocked {
			return d
		}
		unmet = cmp.Or(unmet, d.Status)
	}
	return Decision{Status: cmp.Or(unmet, Status{State: Idle, Reason: "no goal has a replica to move"})}
}

// Confirms reports whether the moves of an earlier decision are still allowed.
func (h *Healer) Confirms(d *Decision) bool {
	v := &h.view
	_, held := h.hold()
	if held || d.stableSinceMs != h.stableSinceMs || !v.pursues(d.Goal) {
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

func added(m balance.Move) []int32 {
	return slices.DeleteFunc(slices.Clone(m.To), func(id int32) bool { return slices.Contains(m.From, id) })
}

// deadBroker returns the broker to replace, if there is one.
func (h *Healer) deadBroker() (int32, bool) {
	if len(h.census.down) == 0 || demotion.InMaintenance(h.view.Image, h.census.down[0]) {
		return 0, false
	}
	return int32(h.census.down[0]), true
}

func (h *Healer) replaceDead(c *balance.Cluster) Decision {
	id, ok := h.deadBroker()
	if !ok || !h.view.pursues(DeadBrokers) {
		return Decision{}
	}
	plan := balance.Drain(c, id)
	if len(plan.Moves) == 0 && len(plan.Stuck) > 0 {
		s := plan.Stuck[0]
		return Decision{Status: blocked("cannot move %s-%d off the offline broker %d: %v", s.Topic, s.Partition, id,
			s.Why)}
	}
	return start(DeadBrokers, plan.Moves, "broker %d is offline", id)
}

func (h *Healer) relieveDisks(c *balance.Cluster) Decision {
	var full []int32
	for _, b := range c.Brokers {
		if !b.Fenced && isFull(b.Dirs) {
			full = append(full, b.ID)
		}
	}
	if len(full) == 0 || !h.view.pursues(Disks) {
		return Decision{}
	}
	problem := fmt.Sprintf("the disks of broker %d are at least %d%% full", full[0], fullPercent)
	plan := balance.Relieve(c, full...)
	switch {
	case len(plan.Moves) == 0:
		return Decision{Status: blocked("%s, and no other broker can take its replicas", problem)}
	case h.view.NowMs-h.movedMs < h.view.Config.HealingDelayMs:
		return Decision{Status: waiting("%s, but recent reassignments may still free space", problem)}
	}
	return start(Disks, plan.Moves, "%s", problem)
}

func isFull(dirs []balance.Dir) bool {
	var total, free int64 // in 4 KiB blocks, because some file systems report sizes near the maximum
	for _, d := range dirs {
		if !d.Offline && d.Total > 0 && d.Free >= 0 {
			total, free = total+d.Total>>12, free+d.Free>>12
		}
	}
	return total > 0 && free*100 <= total*(100-fullPercent)
}

func (h *Healer) spreadRacks(c *balance.Cluster) Decision {
	if !h.view.pursues(Racks) {
		return Decision{}
	}
	return start(Racks, balance.SpreadRacks(c).Moves, "partitions could span more racks")
}

func (h *Healer) fillNew(c *balance.Cluster) Decision {
	if !h.view.pursues(NewBrokers) {
		return Decision{}
	}
	ids := underloaded(c)
	if len(ids) == 0 {
		return Decision{}
	}
	// Add also reorders the replicas of other partitions, whose preferred leaders an operator may have chosen.
	moves := slices.DeleteFunc(balance.Add(c, ids...).Moves, func(m balance.Move) bool { return len(added(m)) == 0 })
	return start(NewBrokers, moves, "broker %d has less than half the mean load", ids[0])
}

// underloaded returns the brokers with less than half the mean replicas and at most half the mean bytes, which may
// be 0.
func underloaded(c *balance.Cluster) (ids []int32) {
	replicas, bytes := map[int32]int64{}, map[int32]int64{}
	for i := range c.Partitions {
		for _, id := range c.Partitions[i].Replicas {
			replicas[id]++
			bytes[id] += c.Partitions[i].Bytes
		}
	}
	var n, allReplicas, allBytes int64
	for _, b := range c.Brokers {
		if !b.Fenced {
			n, allReplicas, allBytes = n+1, allReplicas+replicas[b.ID], allBytes+bytes[b.ID]
		}
	}
	for _, b := range c.Brokers {
		if !b.Fenced && !b.Cordoned && 2*n*replicas[b.ID] < allReplicas && 2*n*bytes[b.ID] <= allBytes {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
