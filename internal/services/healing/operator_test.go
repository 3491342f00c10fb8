package healing

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/image"
)

// watch runs the healer as its host does, which includes saving the overrides.
func (c *cluster) watch(h *Healer) {
	h.Observe(c.view())
	h.Watch()
	if value, unsaved := h.UnsavedOverrides(); unsaved {
		c.set(config.HealingOverridesKey, value)
		c.watch(h)
	}
}

func (c *cluster) set(key, value string) {
	c.records = append(c.records, &image.ConfigRecord{ResourceType: image.ResourceBroker, Name: key, Value: &value})
}

func (c *cluster) overrides() string { return StoredOverrides(c.view().Image) }

// heal waits for the delay, and starts the moves of the healer's decision.
func (c *cluster) heal(h *Healer) Decision {
	c.watch(h)
	c.nowMs += delayMs
	c.watch(h)
	d := h.Decide(c.survey())
	h.Starting(&d)
	for _, m := range d.Moves {
		c.partitions[m.Partition].target = m.To
	}
	c.watch(h)
	return d
}

func (c *cluster) completeMoves() {
	for i := range c.partitions {
		c.partitions[i].replicas = c.partitions[i].target
	}
}

func (c *cluster) cancelMoves() {
	for i := range c.partitions {
		c.partitions[i].target = c.partitions[i].replicas
	}
}

// withProblem returns a cluster in which only one goal is triggered.
func withProblem(goal Goal) *cluster {
	c := &cluster{goals: allGoals, brokers: make([]broker, 4)}
	placements := [][]int32{{0, 1}, {2, 3}}
	switch goal {
	case DeadBrokers:
		c.brokers[3].down = true
	case Disks:
		c.brokers[3] = broker{total: 100 * gib, foreign: 88 * gib}
	case Racks:
		c.brokers = []broker{{rack: "a"}, {rack: "a"}, {rack: "b"}, {rack: "b"}}
	case NewBrokers:
		c.brokers = append(c.brokers, broker{})
	}
	for i := range 12 {
		c.add(gib, placements[i%2]...)
	}
	return c
}

func forEachGoal(t *testing.T, test func(*testing.T, Goal, *cluster, *Healer)) {
	for _, goal := range []Goal{DeadBrokers, Disks, Racks, NewBrokers} {
		t.Run(string(goal), func(t *testing.T) { test(t, goal, withProblem(goal), &Healer{}) })
	}
}

// expectNoMoves checks a healer and a successor that knows only the metadata.
func (c *cluster) expectNoMoves(t *testing.T, h *Healer, reason string) {
	t.Helper()
	for _, healer := range []*Healer{h, h, {}} {
		if d := c.heal(healer); len(d.Moves) > 0 || !strings.Contains(d.Status.Reason, reason) {
			t.Fatalf("with the overrides %q: %+v", c.overrides(), d)
		}
	}
}

func TestCancelledAndRevertedMovesDoNotRestart(t *testing.T) {
	for name, undo := range map[string]func(c *cluster, h *Healer){
		"cancel": func(c *cluster, _ *Healer) { c.cancelMoves() },
		"cancel during a restart": func(c *cluster, _ *Healer) {
			c.brokers[1].epoch++
			c.cancelMoves()
		},
		"revert": func(c *cluster, h *Healer) {
			before := slices.Clone(c.partitions)
			c.completeMoves()
			c.watch(h)
			c.partitions = before
			c.cancelMoves()
		},
	} {
		t.Run(name, func(t *testing.T) {
			forEachGoal(t, func(t *testing.T, goal Goal, c *cluster, h *Healer) {
				if d := c.heal(h); d.Goal != goal || c.overrides() != "" {
					t.Fatalf("with the overrides %q: %+v", c.overrides(), d)
				}
				undo(c, h)
				c.expectNoMoves(t, h, config.HealingOverridesKey)
				c.set(config.HealingOverridesKey, "")
				if d := c.heal(&Healer{}); d.Goal != goal {
					t.Errorf("after the overrides are deleted: %+v", d)
				}
			})
		})
	}
}

func TestCancellationBetweenTwoObservations(t *testing.T) {
	c, h := withProblem(DeadBrokers), &Healer{}
	c.watch(h)
	d := c.decideAfterDelay(h)
	h.Starting(&d)
	for _, m := range d.Moves {
		change := &image.PartitionRecord{TopicID: topicID, PartitionID: m.Partition, Replicas: nodeIDs(m.From),
			Isr: nodeIDs(c.online(m.From)), Leader: 2, PartitionEpoch: 2}
		c.records = append(c.records, change)
	}
	c.expectNoMoves(t, h, "cancelled")
}

func TestSuccessorAdoptsWhatTheHealerHasNotSaved(t *testing.T) {
	c, successor := withProblem(DeadBrokers), &Healer{}
	standBy := func() {
		v := c.view()
		v.Config.NodeID = 1
		successor.Observe(v)
		successor.Watch()
	}
	standBy()
	c.heal(&Healer{})
	standBy()
	c.cancelMoves()
	standBy()
	if value, unsaved := successor.UnsavedOverrides(); unsaved {
		t.Fatalf("a broker that is not the healer saves %q", value)
	}
	c.brokers[0].down = true
	c.watch(successor)
	if o := parseOverrides(c.overrides()); !o.suspends(DeadBrokers, 3) || o.suspends(NewBrokers, 3) {
		t.Errorf("the successor has saved %q", o)
	}
}

func TestEmptiedBrokerStaysEmptyUntilItIsFilled(t *testing.T) {
	c, h := &cluster{goals: allGoals, brokers: make([]broker, 3)}, &Healer{}
	for i := range int32(6) {
		c.add(gib, i%3, (i+1)%3)
	}
	balanced := slices.Clone(c.partitions)
	c.watch(h)
	for i := range c.partitions {
		c.partitions[i] = partition{[]int32{0, 1}, []int32{0, 1}, gib}
	}
	c.expectNoMoves(t, h, "suspended new-brokers:2 ")
	c.brokers[1].down = true
	c.expectNoMoves(t, h, "the brokers [2] receive nothing")
	c.brokers[1].down, c.partitions = false, balanced
	if d := c.heal(h); d.Status.State != Idle || c.overrides() != "" {
		t.Errorf("the overrides %q have not expired: %+v", c.overrides(), d)
	}
}

func TestEmptiedBrokerStaysEmptyAfterTemporaryLoad(t *testing.T) {
	c, h := &cluster{goals: allGoals, brokers: make([]broker, 3)}, &Healer{}
	for i := range int32(6) {
		c.add(gib, i%3, (i+1)%3)
	}
	c.watch(h)
	for i := range c.partitions {
		c.partitions[i] = partition{[]int32{0, 1}, []int32{0, 1}, gib}
	}
	c.expectNoMoves(t, h, "suspended new-brokers:2 ")
	for i := range int32(4) {
		c.add(gib, 2, i%2)
	}
	if d := c.heal(h); d.Status.State != Idle {
		t.Fatalf("with the new partitions: %+v", d)
	}
	c.add(gib, 0, 1)
	c.watch(h)
	c.partitions[10] = partition{[]int32{0, 2}, []int32{0, 2}, gib} // one more replica does not fill the broker
	c.heal(h)
	c.partitions = c.partitions[:6]
	c.expectNoMoves(t, h, "suspended new-brokers:2 ")
}

func TestHealingWaitsAfterUnrelatedMove(t *testing.T) {
	c, h := withProblem(NewBrokers), &Healer{}
	c.watch(h)
	earlier := c.decideAfterDelay(h)
	c.partitions[0].target = []int32{0, 2}
	c.heal(h)
	c.completeMoves()
	c.watch(h)
	if d := h.Decide(c.survey()); len(d.Moves) > 0 || !strings.Contains(d.Status.Reason, "after an operator's") {
		t.Errorf("directly after the move: %+v", d)
	}
	if h.Confirms(&earlier) {
		t.Error("a plan from before the move is still confirmed")
	}
	if d := c.heal(h); d.Goal != NewBrokers {
		t.Errorf("after the delay: %+v", d)
	}
}

func TestOverridesAreBounded(t *testing.T) {
	o := overrides{override(Disks, 1)}
	for i := range maxTopicOverrides + 1 {
		o = o.with([]string{override(Racks, fmt.Sprint("t", i))})
	}
	if o.String() != "disks:1,racks:*" || !o.suspends(Racks, "t0") {
		t.Errorf("got %s", o)
	}
}
