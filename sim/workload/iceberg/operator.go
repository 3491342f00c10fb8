package iceberg

import (
	"context"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/internal/services/iceberg/writer"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/requests"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// catchUpBound includes the time that a coordinator needs to abort an abandoned transaction.
const catchUpBound = 40 * clock.Second

// operate starts the other scripts, resumes the table when it stops, and makes the final checks.
func (r *run) operate(script *workload.Script) {
	s := r.newSession(script, always)
	r.createTopic(script, record.UUID{})
	r.startScripts()
	for r.step = "waiting for the clients"; r.busy > 0; s.SleepUpTo(r.opt.Interval) {
		s.resumeIfStopped()
	}
	r.step = "waiting for the table"
	began := r.now()
	var err error
	caughtUp := s.Within(catchUpBound, func() bool {
		s.resumeIfStopped()
		if r.report.State != writer.Running || r.report.CompleteThrough <= began {
			return false
		}
		var results []writer.Comparison
		results, err = writer.Verify(context.Background(), s.config())
		if err == nil && results[0].Incomplete != "" && s.resume() { // a stale hold has stopped the table again
			return false
		}
		r.check.Verified(results)
		return err == nil
	})
	if !caughtUp {
		r.w.Fail(cluster.Liveness, "I5", fmt.Sprintf("the table is not complete through %d and verified (%v): %+v",
			began, err, r.report))
	} else if r.opt.Engine || r.opt.RetentionMs >= 0 {
		s.awaitDeletion()
	}
	r.step = ""
}

// awaitDeletion checks the deadline of the manual for the rows that are deleted or expired by now (I7).
func (s *session) awaitDeletion() {
	r, o := s.run, s.run.opt
	r.step = "waiting for the deletion of files"
	const turns = 8 // each takes up to 1.5 intervals
	waits := max(o.RetentionMs, 0)/4 + 2*o.SnapshotRetentionMs + 3*o.SnapshotRetentionMs
	bound := clock.Time(waits)*clock.Millisecond + turns*r.opt.Interval*3/2
	began, overdue := r.now(), ""
	done := s.Within(bound, func() bool {
		s.resumeIfStopped()
		if overdue = r.check.Overdue(r.objects.Keys(), began); overdue != "" {
			s.Sleep(o.Interval / 2)
		}
		return overdue == ""
	})
	if !done {
		r.w.Fail(cluster.Liveness, "I7", fmt.Sprintf("%d ms after the last change, %s", r.now()-began, overdue))
	}
}

func (r *run) startScripts() {
	for _, n := range r.w.Nodes[:r.w.Opt.BrokerCount()] {
		r.onBroker(n, "table-writer", (*session).writeAsLeader)
		r.onBroker(n, "table-hold", (*session).deliverHold)
	}
	r.background("table-producer", true, r.produce)
	for i := range r.opt.Transactional {
		id := fmt.Sprint("table-txn-", i)
		r.background(id, true, func(s *workload.Script) { r.transact(s, id) })
	}
	r.background("table-rival", r.opt.Rival, func(s *workload.Script) { r.newSession(s, always).write(r.inFaultPhase) })
	r.background("table-engine", r.opt.Engine, r.runEngine)
	r.background("table-clone", r.opt.Cloned, r.runClone)
	r.background("table-power", r.opt.Relaxed, r.losePowerAfterCommit)
	r.background("table-admin", true, r.changeTopic)
}

func (s *session) resumeIfStopped() {
	if s.run.report.State == writer.Stopped {
		s.resume()
	}
}

// resume reports whether it has started a generation. After an error, the next cycle reports the stop again.
func (s *session) resume() bool {
	r, since := s.run, s.run.check.Version()
	plan, err := writer.Resume(context.Background(), s.config(), false)
	r.w.Note("table", fmt.Sprintf("resume: %+v, error: %v", plan, err))
	r.report = writer.Status{}
	if err != nil || plan.Reason == "" {
		return false
	}
	r.check.Stopped(since, r.topic.ID, plan.Reason)
	r.w.Reach(mark.TableResumed)
	return true
}

// createTopic creates the topic, and first deletes its predecessor unless that ID is zero.
func (r *run) createTopic(s *workload.Script, old record.UUID) {
	o, rng := r.opt, s.Random()
	configs := []string{"odradek.iceberg.mode", "raw", "cleanup.policy", o.Policy,
		"min.insync.replicas", fmt.Sprint(o.MinInsync), "unclean.leader.election.enable", fmt.Sprint(o.Unclean),
		"retention.bytes", scenario.Pick(rng, "-1", "300", "1500"), "retention.ms", scenario.Pick(rng, "-1", "500"),
		"min.cleanable.dirty.ratio", "0.01", "delete.retention.ms", scenario.Pick(rng, "0", "60000")}
	if o.Relaxed {
		configs = append(configs, "flush.messages", "1000000", "internal.segment.bytes", "1500")
	} else {
		configs = append(configs, "internal.segment.bytes", "300")
	}
	if o.Tiered {
		configs = append(configs, "remote.storage.enable", "true", "local.retention.bytes", "1")
	}
	s.Insist(func() bool {
		if old != (record.UUID{}) {
			r.checkDeletionGuard(old)
			s.Call(proto.Any(), requests.DeleteTopic(old, 1000)) // as through a broker of Apache Kafka
		}
		s.Call(proto.Any(), requests.CreateTopic(topicName, o.Partitions, r.w.Opt.BrokerCount(), 1000, configs...))
		return r.topic != nil && r.topic.ID != old
	})
}

func (r *run) changeTopic(s *workload.Script) {
	if r.pause(s, 4); r.opt.Grows {
		s.Call(proto.Any(), requests.CreatePartitions(topicName, r.opt.Partitions+1, 1000))
	}
	switch r.pause(s, 4); {
	case r.opt.Recreates:
		r.createTopic(s, r.topic.ID)
	case r.opt.Trims:
		id, leader := r.anyPartition(s)
		offset := max(r.w.Tracker.Log(id, topicName).End-record.Offset(s.Random().IntN(3)), 0)
		r.check.Trimming(id, offset)
		s.Call(leader, requests.DeleteRecords(topicName, id.Partition, int64(offset), 1000))
	}
}

// losePowerAfterCommit makes all replicas lose records that the table has. Random timing seldom does.
func (r *run) losePowerAfterCommit(s *workload.Script) {
	s.Sleep(r.w.Opt.Settles)
	for version := r.check.Version(); version == r.check.Version() && r.inFaultPhase(); {
		s.Sleep(10 * clock.Millisecond)
	}
	for _, n := range r.w.Nodes[:r.w.Opt.BrokerCount()] {
		if r.inFaultPhase() && n.Serving() {
			n.Strike(scenario.PowerLoss)
		}
	}
}
