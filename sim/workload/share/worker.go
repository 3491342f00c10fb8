package share

import (
	"fmt"
	"math"
	"slices"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/scenario"
)

// worker is one process that runs the production share consumer.
type worker struct {
	script
	scenario.ShareWorker
	index    int
	group    string
	consumer *proto.Share

	polling, closing bool
	held             []*proto.ShareDelivery // not yet acknowledged
	finished         []*proto.ShareDelivery // accepted or rejected, but not yet confirmed
}

func (q *shareWorkload) startWorker(index int) {
	k := &worker{ShareWorker: q.opt.Workers[index], index: index}
	versions := map[api.Key]int16{}
	if q.rng.IntN(8) == 0 {
		versions[api.ShareFetch], versions[api.ShareAcknowledge] = 1, 1
	}
	k.launch(q, fmt.Sprint("worker", index), proto.Config{MaxVersions: versions}, k)
	k.group = q.opt.Groups[k.Group].ID
	k.consumer = k.Client().NewShare(proto.ShareConfig{ID: k.group, Topics: []string{sharecheck.SourceTopic},
		MaxBytes: k.MaxBytes})
	k.consumer.AutoRenew(k.AutoRenew)
	q.w.Note(k.name, "starts as member "+k.consumer.MemberID())
	k.after(k.Think, k.poll)
}

func (k *worker) Work() {
	k.checkResults()
	switch {
	case k.consumer.Closed():
		k.restart()
	case k.closing:
	case k.polling && k.stopped[k.Group]:
		k.close()
	default:
		if k.script.Work(); k.polling {
			k.takeRecords()
		}
	}
}

func (k *worker) checkResults() {
	if err := k.consumer.Failure(); err != nil && err.Code != errcode.GroupMaxSizeReached {
		k.w.Fail(cluster.Correctness, "H8", k.name+" received an error that would stop an application: "+err.Error())
	}
	k.finished = slices.DeleteFunc(k.finished, func(d *proto.ShareDelivery) bool {
		if d.State() == proto.LockAcknowledged {
			k.w.Shares.CheckConfirmed(k.group, d.Partition, int64(d.Offset))
		}
		return d.State() != proto.LockHeld
	})
}

func (k *worker) restart() {
	k.polling = false
	k.Kill()
	k.startWorker(k.index)
}

func (k *worker) close() {
	k.closing, k.polling, k.onTimer = true, false, nil
	if k.consumer.Close(k.Client(), k.now()); k.consumer.Closed() {
		k.restart()
	}
}

func (k *worker) poll() {
	if k.stopped[k.Group] && len(k.consumer.Assignment()) == 0 {
		k.after(200*clock.Millisecond, k.poll)
		return
	}
	if !k.inFaultPhase() {
		k.MaxRecords, k.Think = 200, 0
	}
	k.polling = true
	k.consumer.Want(k.Client(), k.now(), k.MaxRecords, k.Strict)
	if len(k.held) > 0 {
		k.after(2*k.Think, k.step)
	}
}

func (k *worker) takeRecords() {
	taken := k.consumer.Take(k.now(), math.MaxInt)
	if len(taken) == 0 {
		return
	}
	for _, d := range taken {
		k.w.Shares.CheckRecord(k.group, d.Partition, int64(d.Offset), d.Value)
	}
	k.recent = append(k.recent, heldRange{taken[0].Partition, int64(taken[0].Offset), int64(taken[0].Offset)})
	k.held, k.polling = append(k.held, taken...), false
	k.after(k.Think, k.step)
	if taken[0].Count == k.opt.Groups[k.Group].DeliveryLimit && k.stopCoordinator() {
		k.after(2*clock.Second, k.step)
	}
}

// stopCoordinator shuts down the only replica of the share state topic, so that a record's last delivery attempt ends
// while no state write can succeed.
func (k *worker) stopCoordinator() bool {
	if k.opt.StateReplicas == k.w.Opt.BrokerCount() || !k.inFaultPhase() {
		return false
	}
	n, _, ok := k.w.Leads(config.ShareStateTopic, 0)
	if ok = ok && n.Strike(scenario.CleanRestart); ok {
		k.w.RecordFault(scenario.CleanRestart, n.Name)
	}
	return ok
}

// step acknowledges some or all of the held records.
func (k *worker) step() {
	if k.inFaultPhase() && k.oneIn(k.TroubleOneIn) && k.injectClientFault() {
		return
	}
	partial := k.inFaultPhase() && k.oneIn(3)
	k.held = slices.DeleteFunc(k.held, func(d *proto.ShareDelivery) bool {
		if partial && k.oneIn(2) {
			if k.oneIn(4) {
				k.consumer.Acknowledge(d, proto.AckRenew)
			}
			return false
		}
		kind := k.chooseAckType(int64(d.Offset))
		if k.consumer.Acknowledge(d, kind); kind != proto.AckRelease {
			k.finished = append(k.finished, d)
		}
		return true
	})
	if k.oneIn(3) {
		k.consumer.Commit(k.Client(), k.now())
	}
	k.poll()
}

// chooseAckType decides how a worker acknowledges a record.
func (s *script) chooseAckType(offset int64) proto.AckType {
	switch {
	case (uint64(offset)+s.w.Opt.Seed)%uint64(s.opt.PoisonOneIn) == 0, s.inFaultPhase() && s.oneIn(6):
		return proto.AckRelease
	case s.oneIn(10):
		return proto.AckReject
	}
	return proto.AckAccept
}

// injectClientFault injects a client fault, and reports whether the fault ends the current step.
func (k *worker) injectClientFault() bool {
	switch k.Random().IntN(5) {
	case 0:
		k.w.Note(k.name, "the simulator kills this client")
		k.restart()
	case 1:
		k.close()
	case 2:
		k.after(2*clock.Second, k.step)
	case 3:
		k.after(0, k.step)
		k.Pause(1 + k.randomDelay(2*clock.Second))
	default:
		k.LoseReplies()
		return false
	}
	return true
}
