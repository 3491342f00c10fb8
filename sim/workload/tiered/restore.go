package tiered

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/internal/admin/restore/plan"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// restoreBound is how long a restore may take on a healthy cluster.
const restoreBound = 30 * second

// restoration restores some topics of a restore point into the cluster in which its script runs.
type restoration struct {
	*script
	source *run
	point  *tiercheck.Point
	plan   *plan.Plan
	ids    []record.UUID // the IDs of the new topics

	damaged *damagedBackup // nil if the backup is intact
}

// newRestoration plans a restore under new names, or returns nil if the restore point cannot be read any more.
func (r *run) newRestoration(s *script, x *tiercheck.Point, damaged *damagedBackup, topics ...string) *restoration {
	if x.Expired || x.Records == nil || r.objects.Removed() {
		return nil
	}
	// Disable retention, so that all restored records can be compared.
	o := plan.Options{Brokers: s.w.Opt.BrokerCount(), Codec: s.w.Codec, Configs: []config.Entry{
		{Key: "retention.ms", Value: "-1"}, {Key: "retention.bytes", Value: "-1"}, {Key: "flush.messages", Value: "1"},
		{Key: "unclean.leader.election.enable", Value: "false"}}}
	if s.OneIn(4) {
		o.Configs = append(o.Configs, config.Entry{Key: "remote.storage.enable", Value: "false"})
	}
	open := r.points.Open
	if o.AllowLoss = damaged != nil; o.AllowLoss {
		open = damaged.open
	}
	point, err := open(x.Number)
	if err != nil {
		panic("invariant: " + err.Error())
	}
	catalog, _ := point.Catalog(context.Background())
	for _, topic := range topics {
		if _, ok := catalog.Topic(topic); ok && !x.Partial {
			o.Topics = append(o.Topics, plan.Selection{From: topic, To: fmt.Sprint(topic, "-", x.Number)})
		}
	}
	if len(o.Topics) == 0 {
		return nil
	}
	p, err := plan.Build(context.Background(), point, o)
	if err != nil {
		r.w.Fail(cluster.Correctness, "O3", fmt.Sprintf("the retained point %d cannot be restored: %v", x.Number, err))
		return nil
	}
	return &restoration{script: s, source: r, point: x, plan: p, damaged: damaged}
}

func (t *restoration) send(req *tiermsg.RestoreBackupRequest) (resp *tiermsg.RestoreBackupResponse) {
	t.Insist(func() bool {
		resp, _ = t.Call(proto.Any(), req).(*tiermsg.RestoreBackupResponse)
		if resp != nil && resp.ErrorCode != errcode.None {
			t.w.Note("operator", fmt.Sprintf("the restore is rejected: %+v", *resp))
		}
		return resp != nil && resp.ErrorCode == errcode.None
	})
	return resp
}

// run simulates `odradek restore`, and compares the result with what the oracle has read from the restore point. It
// returns false if the restore point expired before the restore began.
func (t *restoration) run(healthy func() bool) bool {
	if t.damaged != nil {
		t.damageAndAcceptLosses()
	}
	partitions := 0
	for _, req := range t.plan.Requests() {
		for i, topic := range t.send(req).Topics {
			t.ids, partitions = append(t.ids, topic.ID), partitions+len(req.Topics[i].Restore.Partitions)
		}
	}
	var last tiermsg.PartitionStatus
	restored := func() bool {
		n := 0
		for broker := 1; broker <= t.w.Opt.BrokerCount(); broker++ {
			resp := t.manageTier(broker, tiermsg.Status)
			for i := 0; resp != nil && i < len(resp.Partitions); i++ {
				if p := resp.Partitions[i]; p.Restored {
					n++
				} else if p.Restoring {
					last = p
					t.resumeAfterDamage(&p)
				}
			}
		}
		return n == partitions || t.point.Expired
	}
	t.Insist(func() bool { return healthy() || restored() })
	if !t.Within(restoreBound, restored) {
		t.w.Fail(cluster.Liveness, "B1", fmt.Sprintf("the restore of point %d does not finish: %+v", t.point.Number,
			last))
	}
	if t.point.Expired {
		t.deleteTopics()
		return false
	}
	t.send(plan.Finish(t.ids))
	t.source.w.Reach(mark.PointRestored)
	for i := range t.plan.Topics {
		t.compare(i)
	}
	return true
}

func (t *restoration) deleteTopics() {
	for _, id := range t.ids {
		t.Insist(func() bool {
			resp, _ := t.Call(proto.Any(), requests.DeleteTopic(id, 1000)).(*kmsg.DeleteTopicsResponse)
			return resp != nil && errcode.Code(resp.Topics[0].ErrorCode) == errcode.UnknownTopicID
		})
	}
}

// deleteUnfinishedRestores deletes the topics that are still being restored after the operator has finished all
// restores. A delayed duplicate of a request can restart a restore after its topic was deleted, and the store keeps
// that topic's objects until the restore ends.
func (r *run) deleteUnfinishedRestores(s *script) {
	img := r.w.Newest
	if n := r.w.Nodes[0]; img == nil && n.Serving() { // a single node
		img = n.P.View.Image
	}
	if img == nil {
		return
	}
	for t := range img.Topics() {
		if img.Restoring(t.ID) != nil {
			(&restoration{script: s, ids: []record.UUID{t.ID}}).deleteTopics()
		}
	}
}

// compare reads the ith restored topic with read_committed, and compares its records with those of the restore point.
func (t *restoration) compare(i int) {
	topic := &t.plan.Topics[i]
	if topic.Borrowed > 0 {
		t.source.w.Reach(mark.PointBorrowed)
	}
	for index, id := range topic.Streams {
		span, want := topic.Restore.Partitions[index], withoutLost(t.point.Records[id], &topic.Restore, id.Partition)
		var got []oracle.Record
		for offset := span.LogStart; offset < span.End; {
			got, offset = t.readRestored(i, int32(index), offset, got)
		}
		deleted := func(r oracle.Record) bool { return r.Offset < span.LogStart }
		got, want = slices.DeleteFunc(got, deleted), slices.DeleteFunc(want, deleted)
		if topic.From == tableTopic {
			got, want = oracle.LastValues(got), oracle.LastValues(want)
			got = slices.DeleteFunc(got, func(r oracle.Record) bool {
				return !slices.Contains(want, r) && t.isLastSurvivingValue(topic, id, r)
			})
		}
		if !slices.Equal(got, want) {
			t.w.Fail(cluster.Correctness, "B1", fmt.Sprintf("%s-%d has %v, but its point has %v", topic.Name, index,
				got, want))
		}
	}
}

// leader returns the broker that leads a partition now, or any broker.
func (s *script) leader(topic string, index int32) proto.Target {
	if n, _, ok := s.w.Leads(topic, index); ok {
		return proto.Broker(int32(n.Self()))
	}
	return proto.Any()
}

// readRestored appends the records of one fetch, and returns the next offset.
func (t *restoration) readRestored(i int, index int32, offset record.Offset,
	got []oracle.Record) ([]oracle.Record, record.Offset) {
	topic := &t.plan.Topics[i]
	resp, _ := t.Call(t.leader(topic.Name, index), fetchRequest(t.ids[i], index, offset, true)).(*kmsg.FetchResponse)
	if resp == nil || len(resp.Topics) == 0 {
		t.Sleep(50 * millisecond)
		return got, offset
	}
	p, span := &resp.Topics[0].Partitions[0], topic.Restore.Partitions[index]
	switch code := errcode.Code(p.ErrorCode); {
	case code == errcode.CorruptMessage || code == errcode.OffsetOutOfRange,
		code == errcode.None && (p.HighWatermark > int64(span.End) || p.LogStartOffset > int64(span.LogStart)):
		t.w.Fail(cluster.Correctness, "B1", fmt.Sprintf("%s-%d: a fetch at offset %d returned %s with offsets %d to "+
			"%d, but the point has offsets %d to %d", topic.Name, index, offset, code, p.LogStartOffset,
			p.HighWatermark, span.LogStart, span.End))
		fallthrough
	case code != errcode.None:
		t.Sleep(50 * millisecond)
	}
	aborts, hidden := p.AbortedTransactions, map[int64]bool{}
	for it := record.Batches(p.RecordBatches); it.Next(); {
		b := &it.Batch
		for offset = b.NextOffset(); len(aborts) > 0 && aborts[0].FirstOffset < int64(offset); aborts = aborts[1:] {
			hidden[aborts[0].ProducerID] = true
		}
		if b.Control() {
			delete(hidden, int64(b.ProducerID))
		} else if b.Attributes&record.AttrTransactional == 0 || !hidden[int64(b.ProducerID)] {
			got = append(got, oracle.Decode(b, t.w.Codec)...)
		}
	}
	return got, offset
}

// restoreIntoSameCluster restores a topic into the cluster that backed it up, during the fault phase. The original
// topic may have been deleted.
func (r *run) restoreIntoSameCluster(s *script) {
	s.Sleep(second)
	s.SleepUpTo(r.w.Opt.Safety - min(s.w.Now, r.w.Opt.Safety))
	if r.opt.LosesObjects || r.opt.DamagesObjects || len(r.points.Stored) == 0 {
		return
	}
	stored := r.points.Stored
	x := stored[max(len(stored)-1-s.rng.IntN(3), 0)]
	t := r.newRestoration(s, x, nil,
		scenario.Pick(s.rng, eventsTopic, eventsTopic, scratchTopic, tableTopic, plainTopic))
	if t != nil && t.run(func() bool { return !r.inFaultPhase() && r.clonedAt == 0 }) && s.OneIn(2) {
		t.deleteTopics()
	}
}

// finishBackup runs the final backup checks. It waits for a new complete restore point, and in some runs restores into
// a new cluster.
func (r *run) finishBackup(s *script) {
	if r.awaitRestorePoint(s); r.objects.Removed() {
		r.repairBackup(s)
	}
	if r.opt.ClockJumps || s.OneIn(4) {
		r.awaitExpiry(s)
	}
	r.points.VerifyRetained()
	r.points.CheckDecisions()
	if r.opt.RestoresElsewhere && !r.objects.Removed() {
		r.restoreIntoNewCluster()
	}
}
