package controller

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/controller/demotion"
	"odradek/core/errcode"
	"odradek/core/record"
)

type reports map[record.NodeID]*demotion.Report

func lasting(ms int32) demotion.Waits {
	return demotion.Waits{RecentMs: ms, MedianMs: ms, SecondMs: ms, SuccessMs: ms}
}

func stalled() demotion.Waits { return demotion.Waits{OpenMs: 3000, RecentMs: 3000, SuccessMs: 3000} }

func (r reports) cut(from, to record.NodeID) {
	for i := range r[from].Links {
		if r[from].Links[i].To == to {
			r[from].Links[i].Waits = stalled()
		}
	}
}

// review lets a second pass, in which brokers 1 to 3 report normal waits with the given changes. It returns the first
// demoted broker, or 0.
func (w *world) review(changes ...func(reports)) record.NodeID {
	all := reports{}
	for _, id := range nodes(1, 2, 3) {
		all[id] = &demotion.Report{ReadyMs: 60_000, Metadata: w.img.Offset(),
			Disks: []demotion.Disk{{Waits: lasting(5), Metadata: true}},
			Links: []demotion.Link{{Waits: lasting(1), To: id%3 + 1}, {Waits: lasting(1), To: (id+1)%3 + 1}}}
	}
	for _, change := range changes {
		change(all)
	}
	w.s.Now += 1_000_000_000
	for _, id := range nodes(1, 2, 3) {
		if r, sends := all[id]; sends {
			w.heartbeat(id, func(req *kmsg.BrokerHeartbeatRequest) {
				if r != nil {
					r.AddTo(&req.UnknownTags)
				}
			})
		}
	}
	_, records := w.s.ReviewWaits(w.img, all[w.s.Self])
	w.take(records)
	if d := w.s.Sessions.Verdict().Demoted; d != nil {
		return d.Broker
	}
	return 0
}

func disk(id record.NodeID, w demotion.Waits) func(reports) {
	return func(r reports) { r[id].Disks[0].Waits = w }
}

func writes(id record.NodeID, kibPerSecond int32) func(reports) {
	return func(r reports) { r[id].Disks[0].KiBPerSecond = kibPerSecond }
}

func catchesUp(r reports) { r[2].Disks[0].CatchesUp = true }

func threeBrokers(t *testing.T, minISR string, replicas ...int32) *world {
	w := newWorld(t, true)
	w.up(1, 2, 3)
	w.s.Now += 60 * 1_000_000_000
	w.topic("t", on(replicas...), set("min.insync.replicas", minISR))
	return w
}

func TestOnlyAnOutlierIsDemoted(t *testing.T) {
	type faults = []func(reports)
	unreachable := func(r reports) { r.cut(1, 2); r.cut(3, 2) }
	for name, c := range map[string]struct {
		faults
		want record.NodeID
	}{
		"hung disk":           {faults{disk(2, stalled())}, 2},
		"slow disk":           {faults{disk(2, lasting(200))}, 2},
		"below the limit":     {faults{disk(2, lasting(199))}, 0},
		"another slow disk":   {faults{disk(2, lasting(700)), disk(3, lasting(190))}, 0},
		"all disks hang":      {faults{disk(1, stalled()), disk(2, stalled()), disk(3, stalled())}, 0},
		"a busy disk":         {faults{disk(2, lasting(700)), writes(2, 9000), writes(3, 2000)}, 0},
		"an equally busy one": {faults{disk(2, lasting(700)), writes(2, 9000), writes(3, 8000)}, 2},
		"catching up":         {faults{disk(2, lasting(700)), catchesUp}, 0},
		"hung in a catch-up":  {faults{disk(2, stalled()), catchesUp}, 2},
		"an idle disk":        {faults{disk(2, stalled()), disk(3, demotion.Waits{SuccessMs: 5000})}, 0},
		"no CPU time":         {faults{disk(2, stalled()), func(r reports) { r[2].LateMs = 400 }}, 0},
		"an earlier release":  {faults{disk(2, stalled()), func(r reports) { r[3] = nil }}, 0},
		"unreachable":         {faults{unreachable}, 2},
		"starting":            {faults{unreachable, func(r reports) { r[2].ReadyMs = 100 }}, 0},
		"reaches no peer":     {faults{func(r reports) { r.cut(2, 1); r.cut(2, 3) }}, 2},
		"one link":            {faults{func(r reports) { r.cut(1, 3) }}, 3},
		"all links":           {faults{func(r reports) { r.cut(1, 2); r.cut(2, 3); r.cut(3, 1) }}, 0},
	} {
		if got := threeBrokers(t, "2", 1, 2, 3).review(c.faults...); got != c.want {
			t.Errorf("%s: broker %d is demoted, want %d", name, got, c.want)
		}
	}
}

func TestEachRelapseDoublesTheHold(t *testing.T) {
	w := threeBrokers(t, "2", 1, 2, 3)
	for i, want := range []int{30, 60, 120, 240, 480, 960, 960, 30} {
		if i == 7 {
			w.s.Now += 3601 * 1_000_000_000
		}
		w.review(disk(2, stalled()))
		seconds := 1
		for seconds <= want && w.review() != 0 {
			seconds++
		}
		if seconds != want {
			t.Fatalf("demotion %d lasts %d s, want %d", i, seconds, want)
		}
	}
}

func TestDemotedReplicaStaysWhereItIsNeeded(t *testing.T) {
	for _, c := range []struct {
		minISR   string
		replicas []int32
		leader   record.NodeID
		isr      []record.NodeID
	}{
		{"2", []int32{1, 2, 3}, 2, nodes(2, 3)},
		{"3", []int32{1, 2, 3}, 2, nodes(1, 2, 3)},
		{"1", []int32{1, 2}, 2, nodes(1, 2)},
		{"1", []int32{1}, 1, nodes(1)},
	} {
		w := threeBrokers(t, c.minISR, c.replicas...)
		w.review(disk(1, lasting(500)))
		w.want("t", c.leader, c.isr, nil)
	}
	w := threeBrokers(t, "2", 1, 2, 3)
	w.review(disk(1, lasting(500)))
	if code := w.alter("t", 2, nil, 1, 2, 3); code != errcode.IneligibleReplica {
		t.Errorf("a proposal that adds only the demoted replica: %v", code)
	}
	w.topic("new", on(1, 3, 2))
	w.want("new", 3, nodes(3, 2), nil)
	w.silence(3)
	w.alter("t", 2, nil, 1, 2)
	w.want("t", 2, nodes(1, 2), nil)
}

func TestDemotionEndsIfAllBrokersAreEquallySlow(t *testing.T) {
	w := threeBrokers(t, "2", 1, 2, 3)
	wantReason := func(text string) {
		t.Helper()
		if reason := w.s.Sessions.Verdict().Demoted.Reason; !strings.Contains(reason, text) {
			t.Errorf("the reason %q lacks %q", reason, text)
		}
	}
	w.review(disk(2, lasting(500)))
	w.review(disk(2, stalled()))
	wantReason("is stalled")
	overload := []func(reports){disk(1, lasting(600)), disk(2, lasting(800)), disk(3, lasting(600))}
	for range 29 {
		w.review(overload...)
	}
	wantReason("so are the other brokers")
	if id := w.review(overload...); id != 0 {
		t.Errorf("broker %d stays demoted", id)
	}
}

func TestReassignmentWaitsForADemotedTarget(t *testing.T) {
	w := threeBrokers(t, "1", 1, 2)
	w.review(disk(2, lasting(500)))
	w.move(2)
	w.want("t", 1, nodes(1, 2), nil)
	for range 30 {
		w.review()
	}
	w.want("t", 2, nodes(1, 2), nil)
	w.proposeISR()
	w.wantReplicas("[2] +[] -[]")
}

func TestReassignmentHandsOverToTheFittestTarget(t *testing.T) {
	w := threeBrokers(t, "3", 1, 2, 3)
	w.review(disk(2, stalled()))
	w.move(2, 3)
	w.want("t", 3, nodes(1, 2, 3), nil)
}
