package tiered

import (
	"context"
	"fmt"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/objectstore"
	"odradek/sim/oracle/tiercheck"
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
	r.store.Faulty = r.inFaultPhase()
	r.background("tier-producer", r.produceAndCommit)
	for i := range r.opt.Transactional {
		r.background(fmt.Sprint("tier-transactional", i), r.transact)
	}
	r.background("tier-reader", r.readAtRandom)
	r.background("tier-store", r.disturbStore)
	if r.opt.Scratch {
		r.background("tier-scratch", r.churn)
	}
	if r.opt.RestoresHere {
		r.background("tier-restorer", r.restoreIntoSameCluster)
	}
	r.background("tier-auditor", r.audit)
	if r.opt.ProbesStatus {
		r.background("tier-status", r.probeStatus)
	}
	if r.opt.PausesUploads {
		r.background("tier-pauses", r.pauseUploads)
	}
	if r.opt.ClockJumps {
		r.background("tier-clocks", r.jumpClocks)
	}
	if r.opt.Rollback != scenario.NoRollback || r.opt.RunsClone {
		r.background("tier-snapshot", r.takeSnapshot)
	}
	r.step = "changing the partitions"
	for s.SleepUpTo(second); r.inFaultPhase(); s.SleepUpTo(second) {
		if l := r.anyLog(s, eventsTopic, eventsTopic, r.topics()[len(r.topics())-1]); r.opt.Moves && s.OneIn(2) {
			r.reassign(s, l)
		} else if r.opt.Deletes && l.Topic == eventsTopic && s.OneIn(2) {
			r.deleteRecords(s, l, s.randomOffset(l.Start, l.End))
		}
	}
	r.step = "waiting for the clients"
	r.needsAllNodes = true
	r.resolveConflict(s)
	s.Insist(func() bool { return r.busy == 0 && r.store.Settled() && !r.w.AnyDegraded() })
	r.runFinalChecks(s)
	r.finished = true
	r.w.Phases.Check()
}

// audit repeatedly starts audits of the store, in a third of the runs. The audits race with uploads and leader changes.
func (r *run) audit(s *script) {
	if !s.OneIn(3) {
		return
	}
	for ; r.inFaultPhase(); s.SleepUpTo(200 * millisecond) {
		s.manageTier(scenario.Between(s.rng, 1, s.w.Opt.BrokerCount()), tiermsg.Verify)
	}
}

// probeStatus sends the ManageTier actions that other scripts rarely use to random brokers.
func (r *run) probeStatus(s *script) {
	for ; r.inFaultPhase(); s.SleepUpTo(150 * millisecond) {
		req := &tiermsg.ManageTierRequest{AllTopics: !s.OneIn(4), Topics: []string{scenario.Pick(s.rng, r.topics()...)},
			Options: tiermsg.Options{Compared: s.OneIn(4)}}
		if s.OneIn(12) {
			req.Action = scenario.Pick(s.rng, tiermsg.Compare, tiermsg.CreatePoint, tiermsg.Verify)
			req.ReadData, req.KeepLogEnd = s.OneIn(2), s.OneIn(2)
		}
		s.sendManageTier(scenario.Between(s.rng, 1, s.w.Opt.BrokerCount()), req)
	}
}

// pauseUploads repeatedly stops and resumes the uploads of the tiered topic. During half of the pauses it deletes
// records, so that the uploads must often resume from a log start above the tier end.
func (r *run) pauseUploads(s *script) {
	for s.SleepUpTo(second); r.inFaultPhase(); s.SleepUpTo(2 * second) {
		r.setCopyDisabled(s, true)
		if s.SleepUpTo(second); s.OneIn(2) {
			l := r.anyLog(s, eventsTopic)
			r.deleteRecords(s, l, scenario.Pick(s.rng, l.End, s.randomOffset(l.Start, l.End)))
			s.SleepUpTo(second / 2)
		}
		r.setCopyDisabled(s, false)
	}
}

// disturbStore changes the store's condition, and removes or corrupts objects.
func (r *run) disturbStore(s *script) {
	for r.inFaultPhase() {
		s.SleepUpTo(max(2*r.opt.Spell, second))
		if r.opt.LosesObjects && r.inFaultPhase() {
			r.objects.Lose(r.anyLog(s, eventsTopic), s.rng.IntN)
		}
		for i := 0; r.opt.DamagesObjects && r.inFaultPhase() && i < 3 && !s.OneIn(3); i++ {
			r.objects.DamageRandomObject(s.rng.IntN)
		}
		if r.opt.Cloned && r.inFaultPhase() && s.OneIn(2) {
			r.overwriteOwner(s)
		}
		if r.opt.Spell > 0 && r.inFaultPhase() {
			r.store.Condition = scenario.Pick(s.rng, objectstore.Down, objectstore.Forbidden, objectstore.Hanging,
				objectstore.Slow)
			s.SleepUpTo(min(r.opt.Spell, second))
			r.store.Condition = objectstore.Healthy
		}
	}
}

// overwriteOwner simulates a clone by writing another cluster's token to the store's owner object.
func (r *run) overwriteOwner(s *script) {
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

// resolveConflict claims the store, as an operator does when the health check reports an ownership conflict. There may
// be no conflict, if the cluster overwrote the clone's token first. Only the clone would notice that.
func (r *run) resolveConflict(s *script) {
	if r.clonedAt == 0 {
		return
	}
	// After a successful ownership check, a broker may delete objects for one more second.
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
		if s.manageTier(1, tiermsg.Claim) == nil {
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
	for r.inFaultPhase() {
		r.createTopic(s, scratchTopic)
		l := r.check.Logs(scratchTopic)[0]
		s.Sleep(second)
		for on := false; s.OneIn(2) && r.inFaultPhase(); on = !on {
			r.setTiering(s, l, on)
			s.SleepUpTo(second)
		}
		if s.OneIn(4) {
			return
		}
		r.deleteTopic(s, l)
	}
}

// runFinalChecks runs the checks of a healthy cluster.
func (r *run) runFinalChecks(s *script) {
	if r.opt.Outage {
		r.step = "using the cluster while the store is down"
		r.surviveOutage(s)
	}
	r.step = "waiting for the uploads and the audit"
	r.awaitUploadsAndCleanup(s)
	if r.opt.RunsClone {
		r.step = "running a clone"
		r.runClone(s)
		r.awaitUploadsAndCleanup(s)
	}
	r.step = "reading the tiered topic"
	for _, l := range r.check.Logs(eventsTopic) {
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

// surviveOutage verifies that an outage of the store delays only the consumers that read tiered data (oracle O5).
func (r *run) surviveOutage(s *script) {
	r.store.Condition = scenario.Pick(s.rng, objectstore.Down, objectstore.Forbidden, objectstore.Hanging)
	l := r.anyLog(s, eventsTopic)
	for range 4 {
		var next record.Offset
		if !r.withinOfElection(s, l, 3*second, func() (ok bool) {
			if next, ok = r.produce(s, l); !ok {
				return false
			}
			read, code := r.fetch(s, l, next-1, false)
			return read >= next && code == errcode.None || l.Start >= next
		}) {
			if r.w.Exempt(r.commitsNeedStore(l), mark.ExemptReplicaNeedsStore) {
				r.store.Condition = objectstore.Healthy
				return
			}
			r.stuck("O5", "%s-%d: records cannot be written and read while the store is down", l.Topic, l.ID.Partition)
		}
		r.fetch(s, l, l.Start, false)
	}
	if r.opt.Deletes && !s.Within(3*second, func() bool { return r.deleteRecords(s, l, min(l.Start+1, l.End)) }) {
		r.stuck("O5", "%s-%d: DeleteRecords does not succeed while the store is down", l.Topic, l.ID.Partition)
	}
	r.store.Condition = objectstore.Healthy
}

// commitsNeedStore reports whether a partition's ISR is too small to commit, and cannot grow large enough because the
// other replicas end below the leader's local log. As in Kafka, such a replica gets its state from the store.
func (r *run) commitsNeedStore(l *tiercheck.Log) bool {
	_, leader, led := r.w.Leads(l.Topic, l.ID.Partition)
	t, exists := r.check.Image.TopicByID(l.ID.Topic)
	if !led || !exists {
		return false
	}
	p, possible := t.Partitions[l.ID.Partition], 0
	for _, id := range p.Replicas {
		if n := r.w.Nodes[id-1]; !n.Serving() {
			return false
		} else if log, _ := n.P.CoreView().Look(l.ID); slices.Contains(p.Isr, id) || log.LogEnd >= leader.LocalStart {
			possible++
		}
	}
	return possible < min(r.opt.MinInsync, len(p.Replicas))
}

// withinOfElection is like Within, but the time does not run while the partition is offline after a restore. It then
// begins with the operator's election.
func (r *run) withinOfElection(s *script, l *tiercheck.Log, limit cluster.Time, attempt func() bool) (ok bool) {
	deadline := r.w.Now + limit
	s.Insist(func() bool {
		if t, exists := r.check.Image.TopicByID(l.ID.Topic); exists &&
			r.w.AwaitsOperator(cluster.PlaceOf(t, l.ID.Partition)) {
			deadline = r.w.Now + limit
		}
		ok = attempt()
		return ok || r.w.Now > deadline
	})
	return ok
}

// hasHangingTxn reports whether a partition has an open transaction that a prober can have begun without a coordinator.
// Uploads then wait for its end forever.
func (r *run) hasHangingTxn(topic string, partition int32) bool {
	skipsVerification := func(n *cluster.Node) bool { return n.Cfg != nil && !n.Cfg.VerifiesTransactions }
	t, exists := r.check.Image.Topic(topic)
	leader, state, led := r.w.Leads(topic, partition)
	if !exists || !led || topic != cluster.ProbedLogTopic || !slices.ContainsFunc(r.w.Nodes, skipsVerification) {
		return false
	}
	open, log := map[record.ProducerID]bool{}, r.w.Tracker.Log(stream.ID{Topic: t.ID, Partition: partition}, topic)
	for _, b := range log.Replica(leader.Self(), state.LogEnd) {
		if b.Control() {
			delete(open, b.ProducerID)
		} else if b.Attributes&record.AttrTransactional != 0 {
			open[b.ProducerID] = true
		}
	}
	return r.w.Exempt(len(open) > 0, mark.ExemptUnverifiedTxn)
}

// awaitUploadsAndCleanup waits until everything is uploaded, and until audits and deletions have left no orphaned
// objects (oracle O4).
func (r *run) awaitUploadsAndCleanup(s *script) {
	r.deleteUnfinishedRestores(s)
	var last tiermsg.PartitionStatus
	done := func(resp *tiermsg.ManageTierResponse) bool {
		return !slices.ContainsFunc(resp.Partitions, func(p tiermsg.PartitionStatus) bool {
			last = p
			return p.Auditing || p.PendingBytes > 0 && !r.opt.Lossy() && !r.hasHangingTxn(p.Topic, p.Partition) ||
				p.BorrowedBytes > 0 && p.DamagedOffsets == 0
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
			r.deleteUnfinishedRestores(s)
			r.deleteRetainedPoint(s)
		}
		return s.Within(second, func() bool {
			orphan = r.objects.Orphan(r.opt.Backup)
			return orphan == ""
		})
	}) {
		r.stuck("O4", "audits and deletions leave an object that nothing needs: %s", orphan)
	}
	for _, l := range r.check.Logs(eventsTopic) {
		if p := r.check.Image.TierPointer(l.ID.Topic, l.ID.Partition); p.Damaged > 0 && !r.objects.HasLoss(l.ID) {
			r.w.Fail(cluster.Correctness, "O3", fmt.Sprintf("%s-%d: %d offsets are damaged, but no object was lost",
				l.Topic, l.ID.Partition, p.Damaged))
		}
	}
}
