package healing

import (
	"strings"
	"testing"

	"odradek/clientlib/balance"
	"odradek/core/controller/demotion"
	"odradek/core/image"
)

// withDeadBroker returns a cluster in which only broker 3 can replace the dead broker 2.
func withDeadBroker() *cluster {
	c := &cluster{goals: allGoals, brokers: []broker{{}, {}, {down: true}, {}}}
	for range 4 {
		c.add(gib, 0, 1, 2)
	}
	return c
}

// Each change must stop a plan that was made before it, and leads to the given status.
func TestChangesBetweenPlanAndStart(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*cluster)
		state  State
		reason string
	}{
		"turned off":      {func(c *cluster) { c.goals = "" }, Off, ""},
		"another goal":    {func(c *cluster) { c.goals = "racks" }, Idle, ""},
		"restart":         {func(c *cluster) { c.brokers[1].epoch++ }, Moving, "broker 2 is offline"},
		"paused process":  {func(c *cluster) { c.nowMs += 60_000 }, Moving, "broker 2 is offline"},
		"return":          {func(c *cluster) { c.brokers[2].down = false }, Moving, "new-brokers: broker 3"},
		"second failure":  {func(c *cluster) { c.brokers[1].down = true }, Paused, "offline: [1 2]"},
		"maintenance":     {func(c *cluster) { c.brokers[2].maintenance = true }, Idle, ""},
		"demoted target":  {func(c *cluster) { c.demoted = &demotion.Demotion{Broker: 3} }, Paused, "cannot move t-0"},
		"no controller":   {func(c *cluster) { c.outdated = true }, Paused, "outdated"},
		"older metadata":  {func(c *cluster) { c.restored = true }, Paused, "log.deletion.paused"},
		"operator's move": {func(c *cluster) { c.partitions[0].target = []int32{0, 1} }, Moving, "broker 2 is offline"},
		"topic restore": {func(c *cluster) { c.records = []image.Record{&image.RestoreRecord{TopicID: topicID}} },
			Paused, "topic t is being restored"},
	} {
		t.Run(name, func(t *testing.T) {
			c, h := withDeadBroker(), &Healer{}
			d := c.decideAfterDelay(h)
			if len(d.Moves) != 4 || !h.Confirms(&d) {
				t.Fatalf("before the change: %+v", d)
			}
			tc.change(c)
			later := c.decideAfterDelay(h)
			if h.Confirms(&d) {
				t.Error("the earlier plan is still confirmed")
			}
			if s := h.Status(); s.State != tc.state || !strings.Contains(s.Reason, tc.reason) ||
				len(later.Moves) > 0 != (tc.state == Moving) {
				t.Errorf("status %+v with the moves %v", s, later.Moves)
			}
		})
	}
}

func TestSurveysThatAllowNoMove(t *testing.T) {
	for name, change := range map[string]func(*balance.Cluster){
		"the dead broker is back":   func(s *balance.Cluster) { s.Brokers[2].Fenced = false },
		"a broker does not respond": func(s *balance.Cluster) { s.Brokers[1].Fenced = true },
		"another healer was faster": func(s *balance.Cluster) { s.Partitions[0].Replicas = []int32{0, 1, 3} },
		"one directory lacks room": func(s *balance.Cluster) {
			s.Brokers[3].Dirs = []balance.Dir{{Total: 100 * gib, Free: 99 * gib}, {Total: 100 * gib, Free: 15 * gib}}
		},
	} {
		c, h := withDeadBroker(), &Healer{}
		c.decideAfterDelay(h)
		survey := c.survey()
		change(survey)
		if d := h.Decide(survey); len(d.Moves) > 0 || d.Status.State != Paused {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

func TestDisksWaitsForDeletionsAndNoReplicaReturns(t *testing.T) {
	c, h := &cluster{goals: allGoals, brokers: []broker{{total: 100 * gib, foreign: 84 * gib}, {}}}, &Healer{}
	for range 3 {
		c.add(4*gib, 0)
	}
	if d := c.decideAfterDelay(h); d.Goal != Disks || len(d.Moves) != 3 {
		t.Fatalf("with a full disk: %+v", d)
	}
	moved := partition{[]int32{1}, []int32{1}, 4 * gib}
	c.partitions[0] = moved
	h.Observe(c.view())
	if d := h.Decide(c.survey()); len(d.Moves) > 0 {
		t.Fatalf("directly after a move: %+v", d)
	}
	c.partitions[1], c.partitions[2], c.brokers[0].foreign = moved, moved, 0
	for range historyDelays {
		if d := c.decideAfterDelay(h); len(d.Moves) > 0 {
			t.Fatalf("a replica returns after %d ms: %+v", c.nowMs, d)
		}
	}
	if d := c.decideAfterDelay(h); d.Goal != NewBrokers {
		t.Fatalf("after the history has expired: %+v", d)
	}
}
