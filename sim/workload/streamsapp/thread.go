package streamsapp

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/oracle/streamscheck"
	"odradek/sim/scenario"
)

// thread is one incarnation of a stream thread, which is one member of the group.
type thread struct {
	actor
	streamscheck.Runner
	slot, process int
	processID     string
	endsAt        clock.Time

	epoch     int32
	assigned  streamsgroup.Assignment
	applyAt   clock.Time // when it will have closed the revoked tasks and will run its assignment
	reported  bool       // the coordinator knows its running tasks
	status    string
	heldTasks []heldTask // its most recent tasks, including those that it has lost
}

// heldTask is an active task, with an epoch in which the member held it.
type heldTask struct {
	task  streamsgroup.Task
	epoch int32
}

func (a *application) startThread(slot, process int, rng prng.Source) *thread {
	a.started++
	t := &thread{slot: slot, process: process, processID: fmt.Sprintf("process%d.%d", process, a.restarts[process])}
	t.ID = fmt.Sprintf("thread%d.%d", slot, a.started)
	t.launch(a, t.ID, rng)
	down := t.randomDelay(a.options.Downtime)
	t.endsAt = max(a.driver.Now, a.driver.Opt.Settles) + down + t.randomDelay(a.options.Lifetime)
	t.after(down, t.step)
	return t
}

// step chooses what the thread does next.
func (t *thread) step() {
	now, faulty := t.app.driver.Now, t.app.inFaultPhase()
	if !t.Running.Equal(t.assigned) && (now >= t.applyAt || !faulty) {
		t.Running, t.reported = t.assigned, false
		var all []*streamscheck.Runner
		for _, other := range t.app.threads {
			all = append(all, &other.Runner)
		}
		t.app.check.Started(&t.Runner, all)
	}
	switch {
	case faulty && now >= t.endsAt:
		t.end()
	case faulty && t.oneIn(60):
		t.after(t.randomDelay(2*scenario.StreamsSession), t.commitAny)
	case len(t.heldTasks) > 0 && t.oneIn(2):
		t.commitAny()
	default:
		t.heartbeat()
	}
}

// commitAny commits for a task that the member has or once had, as a delayed request would.
func (t *thread) commitAny() {
	if len(t.heldTasks) == 0 {
		t.heartbeat()
		return
	}
	g := t.heldTasks[t.proc.Random().IntN(len(t.heldTasks))]
	subtopology, _ := strconv.Atoi(g.task.Subtopology)
	t.commit(t.ID, g.epoch, fmt.Sprint(t.ID, " ", g.epoch), t.app.input(subtopology), g.task.Partition,
		t.heartbeat)
}

// end crashes the thread or closes it, and starts its successor.
func (t *thread) end() {
	a := t.app
	replace := func(*kmsg.StreamsGroupHeartbeatResponse) {
		if t.proc.Kill(); t.oneIn(4) {
			a.restarts[t.process]++
		}
		a.threads[t.slot] = a.startThread(t.slot, t.process, *t.proc.Random())
	}
	t.resetMembership()
	if t.oneIn(3) {
		a.driver.Note(t.ID, "the simulator kills this stream thread")
		replace(nil)
		return
	}
	q := t.request()
	if q.MemberEpoch = -1; a.options.Static && !t.oneIn(4) {
		q.MemberEpoch = -2
	}
	t.send(q, replace)
}

func (t *thread) resetMembership() {
	t.epoch, t.assigned, t.Running = 0, streamsgroup.Assignment{}, streamsgroup.Assignment{}
}

func (t *thread) request() *kmsg.StreamsGroupHeartbeatRequest {
	q := &kmsg.StreamsGroupHeartbeatRequest{Group: groupID, MemberID: t.ID, MemberEpoch: t.epoch,
		RebalanceTimeoutMillis: -1}
	if t.app.options.Static {
		q.InstanceID = new(fmt.Sprint("instance", t.slot))
	}
	return q
}

func (t *thread) send(q *kmsg.StreamsGroupHeartbeatRequest, then func(*kmsg.StreamsGroupHeartbeatResponse)) {
	askCoordinator(&t.actor, q, -1, func(r *kmsg.StreamsGroupHeartbeatResponse) int16 { return r.ErrorCode }, then)
}

// heartbeat reports the tasks only after a change or a failure, as Kafka Streams does.
func (t *thread) heartbeat() {
	q := t.request()
	if t.epoch == 0 {
		q.Topology, q.ProcessID, t.JoinedAt = t.app.topology, &t.processID, t.app.driver.Findings().Event()
		q.RebalanceTimeoutMillis = int32(t.app.options.Rebalance / clock.Millisecond)
	}
	if r := &t.Running; t.epoch == 0 || !t.reported {
		q.ActiveTasks, q.StandbyTasks, q.WarmupTasks = r.Active.IDs(), r.Standby.IDs(), r.Warmup.IDs()
	}
	if t.app.inFaultPhase() && t.oneIn(50) {
		t.proc.LoseReplies()
	}
	t.send(q, t.onHeartbeat)
}

func (t *thread) onHeartbeat(r *kmsg.StreamsGroupHeartbeatResponse) {
	wait := t.randomDelay(100 * clock.Millisecond)
	if t.reported = r != nil && r.ErrorCode == 0; r == nil {
		t.InDoubt = true
		t.after(wait, t.step)
		return
	}
	switch code := errcode.Code(r.ErrorCode); code {
	case errcode.None:
		t.applyResponse(r)
		if t.Running.Equal(t.assigned) {
			wait = clock.Time(r.HeartbeatIntervalMillis) * clock.Millisecond
		}
	case errcode.FencedMemberEpoch, errcode.UnknownMemberID, errcode.GroupIDNotFound, errcode.FencedInstanceID,
		errcode.UnreleasedInstanceID:
		t.resetMembership()
	case errcode.NotCoordinator, errcode.CoordinatorNotAvailable, errcode.CoordinatorLoadInProgress,
		errcode.UnsupportedVersion: // a broker that has just started may not have read the feature levels
	default:
		t.app.driver.Fail(cluster.Correctness, "protocol",
			fmt.Sprintf("%s: a valid heartbeat failed with %s", t.ID, code))
	}
	t.after(wait, t.step)
}

func (t *thread) applyResponse(r *kmsg.StreamsGroupHeartbeatResponse) {
	t.epoch, t.status = r.MemberEpoch, ""
	for _, s := range r.Status {
		t.status += s.StatusDetail
	}
	if r.ActiveTasks == nil {
		return
	}
	next := streamsgroup.Assignment{Active: streamsgroup.TasksOf(r.ActiveTasks),
		Standby: streamsgroup.TasksOf(r.StandbyTasks)}
	if !next.Equal(t.assigned) {
		t.app.driver.Note(t.ID, fmt.Sprintf("is assigned %+v in epoch %d", next, t.epoch))
		if t.assigned, t.applyAt = next, t.app.driver.Now; !t.Running.Within(next) {
			t.applyAt += t.randomDelay(t.app.options.Rebalance)
		}
	}
	for _, task := range next.Active {
		if g := (heldTask{task, t.epoch}); !slices.Contains(t.heldTasks, g) {
			t.heldTasks = append(t.heldTasks[max(len(t.heldTasks)-11, 0):], g)
		}
	}
}
