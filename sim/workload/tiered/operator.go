package tiered

import (
	"context"
	"fmt"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/objectstore"
	"odradek/sim/scenario"
)

// catchUpBound is how long each of the final steps may take on a healthy cluster.
const catchUpBound = 20 * second

func (r *run) stuck(oracle, format string, args ...any) {
	r.w.Fail(cluster.Liveness, oracle, fmt.Sprintf(format, args...))
}

// operate is the operator's script: it sets everything up, injects disturbances, and runs the final checks.
func (r *run) operate(s *script) {
	for _, topic := range r.topics() {
		r.createTopic(s, topic)
	}
	r.store.Faulty = r.faulty()
	r.background("tier-producer", r.produceAndCommit)
	for i := range r.opt.Transactional {
		r.background(fmt.Sprint("tier-transactional", i), r.transact)
	}
	r.background("tier-reader", r.readAround)
	r.background("tier-store", r.disturbStore)
	if r.opt.Scratch {
		r.background("tier-scratch", r.churn)
	}
	if r.opt.RestoresHere {
		r.background("tier-restorer", r.restoreHere)
	}
	r.background("tier-auditor", r.audit)
	if r.opt.ClockJumps {
		r.background("tier-clocks", r.jumpClocks)
	}
	if r.opt.Rollback != scenario.NoRollback || r.opt.RunsClone {
		r.background("tier-snapshot", r.takeSnapshot)
	}
	r.step = "changing the partitions"
	for s.SleepUpTo(second); r.faulty(); s.SleepUpTo(second) {
		if l := r.anyLog(s, events, events, r.topics()[len(r.topics())-1]); r.opt.Moves && s.OneIn(2) {
			r.move(s, l)
		} else if r.opt.Deletes && l.Topic == events && s.OneIn(2) {
			r.deleteRecords(s, l, s.between(l.Start, l.End))
		}
	}
	r.step = "waiting for the clients"
	r.resolveConflict(s)
	s.Insist(func() bool { return r.busy == 0 && r.store.Settled() && !r.w.AnyApart() })
	r.finish(s)
	r.finished = true
	r.w.Phases.Check()
}

// audit starts audits in a third of the runs, which race with uploads and leader changes.
func (r *run) audit(s *script) {
	if !s.OneIn(3) {
		return
	}
	for ; r.faulty(); s.SleepUpTo(200 * millisecond) {
		s.manage(scenario.Between(s.rng, 1, s.w.Opt.BrokerCount()), tiermsg.Verify)
	}
}

// disturbStore changes the store's condition, and removes or corrupts objects.
func (r *run) disturbStore(s *script) {
	for r.faulty() {
		s.SleepUpTo(max(2*r.opt.Spell, second))
		if r.opt.LosesObjects && r.faulty() {
			r.objects.Lose(r.anyLog(s, events), s.rng.IntN)
		}
		for i := 0; r.opt.DamagesObjects && r.faulty() && i < 3 && !s.OneIn(3); i++ {
			r.objects.Damage(s.rng.IntN)
		}
		if r.opt.Cloned && r.faulty() && s.OneIn(2) {
			r.clone(s)
		}
		if r.opt.Spell > 0 && r.faulty() {
			r.store.Condition = scenario.Pick(s.rng, objectstore.Down, objectstore.Forbidden, objectstore.Hanging,
				objectstore.Slow)
			s.SleepUpTo(min(r.opt.Spell, second))
			r.store.Condition = objectstore.Healthy
		}
	}
}

// clone writes a token of another cluster to the owner object.
func (r *run) clone(s *script) {
	if !r.check.Image.TierStore().Claimed || r.clonedAt > 0 {
		return
	}
	bucket := object.NewBucket(r.store.Objects, nil)
	if _, err := bucket.Save(context.Background(), r.objects.Root().OwnerKey(),
		&object.Owner{Token: record.UUID{1}}, nil); err != nil {
		panic("invariant: " + err.Error())
	}
	r.clonedAt = s.w.Now
}

// resolveConflict does what an operator does when the health check reports a conflict. The cluster may also have
// overwritten the clone's token first, which only the clone would notice.
func (r *run) resolveConflict(s *script) {
	if r.clonedAt == 0 {
		return
	}
	// A check that has succeeded allows deletions for a second.
	s.Sleep(2*second + 2*millisecond*cluster.Time(r.opt.TimeoutMs))
	owner, _, err := object.Fetch[object.Owner](context.Background(),
		object.NewBucket(r.store.Objects, objectstore.Keys(r.opt)), r.objects.Root().OwnerKey())
	if _, conflict := r.store.Objects.Bytes(r.objects.Root().ConflictKey()); conflict ||
		err == nil && owner.Token == (record.UUID{1}) {
		r.w.Reach(mark.TierConflict)
		check := r.store.OnDelete
		r.store.OnDelete = func(_ record.NodeID, key string) {
			r.w.Fail(cluster.Correctness, "O3", "the cluster has deleted "+key+" while another cluster owned the store")
		}
		s.everyBroker(tiermsg.Verify, func(*tiermsg.ManageTierResponse) bool { return true })
		s.Sleep(second)
		r.store.OnDelete = check
	}
	s.Insist(func() bool {
		if s.manage(1, tiermsg.Claim) == nil {
			return false
		}
		return s.Within(5*second, func() bool {
			_, conflict := r.store.Objects.Bytes(r.objects.Root().ConflictKey())
			return !conflict && s.everyBroker(tiermsg.Status, func(resp *tiermsg.ManageTierResponse) bool {
				return !resp.Conflict && !resp.Claiming
			})
		})
	})
}

// churn creates a tiered topic, and then deletes it, or disables and enables its tiering.
func (r *run) churn(s *script) {
	for r.faulty() {
		r.createTopic(s, scratch)
		l := r.check.Logs(scratch)[0]
		s.Sleep(second)
		for on := false; s.OneIn(2) && r.faulty(); on = !on {
			r.setTiering(s, l, on)
			s.SleepUpTo(second)
		}
		if s.OneIn(4) {
			return
		}
		r.deleteTopic(s, l)
	}
}

// finish runs the checks of a healthy cluster.
func (r *run) finish(s *script) {
	if r.opt.Outage {
		r.step = "using the cluster while the store is down"
		r.surviveOutage(s)
	}
	r.step = "waiting for the uploads and the audit"
	r.settle(s)
	if r.opt.RunsClone {
		r.step = "running a clone"
		r.runClone(s)
		r.settle(s)
	}
	r.step = "reading the tiered topic"
	for _, l := range r.check.Logs(events) {
		r.readAll(s, l, s.OneIn(2))
		if l.Start < l.End && !s.Within(catchUpBound, func() bool {
			return r.findTime(s, l) && r.findEpochEnd(s, l, l.Start)
		}) {
			r.stuck("O4", "%s-%d: lookups by time or by leader epoch keep failing", l.Topic, l.ID.Partition)
		}
	}
	if r.opt.Backup {
		r.step = "checking the backup"
		r.finishBackup(s)
	}
	if r.opt.Rollback != scenario.NoRollback {
		r.rollBack()
	}
}

// surviveOutage checks that a store that is down delays nobody but the readers of tiered data (O5).
func (r *run) surviveOutage(s *script) {
	r.store.Condition = scenario.Pick(s.rng, objectstore.Down, objectstore.Forbidden, objectstore.Hanging)
	l := r.anyLog(s, events)
	for range 4 {
		var next record.Offset
		if !s.Within(3*second, func() (ok bool) {
			if next, ok = r.produce(s, l); !ok {
				return false
			}
			read, code := r.fetch(s, l, next-1, false)
			return read >= next && code == errcode.None || l.Start >= next
		}) {
			r.stuck("O5", "%s-%d: records cannot be written and read while the store is down", l.Topic, l.ID.Partition)
		}
		r.fetch(s, l, l.Start, false)
	}
	if r.opt.Deletes && !s.Within(3*second, func() bool { return r.deleteRecords(s, l, min(l.Start+1, l.End)) }) {
		r.stuck("O5", "%s-%d: DeleteRecords does not succeed while the store is down", l.Topic, l.ID.Partition)
	}
	r.store.Condition = objectstore.Healthy
}

// settle waits until everything is uploaded, and until audits and deletions leave no orphans (O4).
func (r *run) settle(s *script) {
	r.deleteUnfinishedRestores(s)
	var last tiermsg.PartitionStatus
	done := func(resp *tiermsg.ManageTierResponse) bool {
		return !slices.ContainsFunc(resp.Partitions, func(p tiermsg.PartitionStatus) bool {
			last = p
			return p.Auditing || p.PendingBytes > 0 && !r.opt.Lossy() || p.BorrowedBytes > 0 && p.DamagedOffsets == 0
		})
	}
	orphan := ""
	if !s.Within(catchUpBound, func() bool {
		if !s.everyBroker(tiermsg.Verify, func(*tiermsg.ManageTierResponse) bool { return true }) {
			return false
		}
		if !s.Within(catchUpBound, func() bool { return s.everyBroker(tiermsg.Status, done) }) {
			r.stuck("O4", "the uploads or the audit of a partition do not finish: %+v", last)
		}
		if orphan != "" {
			r.giveUpKeptPoint(s)
		}
		return s.Within(second, func() bool {
			orphan = r.objects.Orphan(r.opt.Backup)
			return orphan == ""
		})
	}) {
		r.stuck("O4", "audits and deletions leave an object that nothing needs: %s", orphan)
	}
	for _, l := range r.check.Logs(events) {
		if p := r.check.Image.TierPointer(l.ID.Topic, l.ID.Partition); p.Damaged > 0 && !r.objects.Removed() {
			r.w.Fail(cluster.Correctness, "O3", fmt.Sprintf("%s-%d: %d offsets are damaged, but no object was lost",
				l.Topic, l.ID.Partition, p.Damaged))
		}
	}
}
