package tiered

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// fetchWaitMs is at least remote.fetch.max.wait.ms, so that the general check of fetch durations also applies to tiered
// reads (oracle O5).
const fetchWaitMs = 300

func fetchRequest(topic record.UUID, partition int32, offset record.Offset, committed bool) *kmsg.FetchRequest {
	req := requests.Fetch("", partition, int64(offset), 1<<20)
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.SessionEpoch = fetchWaitMs, 1, 1<<20, -1
	req.Topics[0].TopicID = topic
	if committed {
		req.IsolationLevel = 1
	}
	return req
}

// fetch sends one Fetch request, and returns the offset after the fetched batches. It returns NETWORK_EXCEPTION if
// there is no response.
func (r *run) fetch(s *script, l *tiercheck.Log, offset record.Offset, committed bool) (record.Offset, errcode.Code) {
	target, epoch, ok := r.leaderOf(l)
	if !ok {
		return offset, errcode.LeaderNotAvailable
	}
	req := fetchRequest(l.ID.Topic, l.ID.Partition, offset, committed)
	p := &req.Topics[0].Partitions[0]
	p.CurrentLeaderEpoch, p.PartitionMaxBytes = epoch, scenario.Pick[int32](s.rng, 1, 300, 1<<20, 1<<20)
	if s.OneIn(2) && !r.opt.Lossy() {
		p.LastFetchedEpoch = int32(l.EpochAt(offset - 1))
	}
	read, deleted := r.check.BeginRead(l, offset, committed), r.deleted[l.ID]
	resp, _ := s.Call(target, req).(*kmsg.FetchResponse)
	if resp == nil || len(resp.Topics) == 0 {
		return offset, errcode.NetworkException
	}
	result := &resp.Topics[0].Partitions[0]
	next := r.check.CheckFetch(&read, result)
	if offset < deleted && next > offset {
		r.w.Fail(cluster.Correctness, "O1", fmt.Sprintf("%s-%d: a fetch returned offset %d after DeleteRecords had "+
			"confirmed the deletion up to %d", l.Topic, l.ID.Partition, offset, deleted))
	}
	return next, errcode.Code(result.ErrorCode)
}

// findTime looks up the timestamp of a random offset, and reports whether the broker has responded without an error.
func (r *run) findTime(s *script, l *tiercheck.Log) bool {
	target, epoch, ok := r.leaderOf(l)
	if !ok {
		return false
	}
	time := l.TimeAt(s.randomOffset(l.Start, l.End-1))
	req := requests.ListOffsets(l.Topic, l.ID.Partition, int64(time))
	req.TimeoutMillis, req.Topics[0].Partitions[0].CurrentLeaderEpoch = 700, epoch
	read := r.check.BeginRead(l, 0, false)
	resp, _ := s.Call(target, req).(*kmsg.ListOffsetsResponse)
	if resp == nil {
		return false
	}
	p := &resp.Topics[0].Partitions[0]
	r.check.CheckTime(&read, time, p)
	return p.ErrorCode == 0 || errcode.Code(p.ErrorCode) == errcode.CorruptMessage
}

// findEpochEnd asks where the leader epoch of an offset ends, as a consumer does after a leader change.
func (r *run) findEpochEnd(s *script, l *tiercheck.Log, offset record.Offset) bool {
	target, epoch, ok := r.leaderOf(l)
	if !ok {
		return false
	}
	read := r.check.BeginRead(l, offset, false)
	resp, _ := s.Call(target, &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1,
		Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: l.Topic,
			Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: l.ID.Partition,
				CurrentLeaderEpoch: epoch, LeaderEpoch: int32(l.EpochAt(offset))}}}},
	}).(*kmsg.OffsetForLeaderEpochResponse)
	if resp == nil || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return false
	}
	r.check.CheckEpochEnd(&read, &resp.Topics[0].Partitions[0])
	return true
}

// readAtRandom reads short sequences of batches at random offsets during the fault phase.
func (r *run) readAtRandom(s *script) {
	for r.inFaultPhase() {
		s.SleepUpTo(400 * millisecond)
		l := r.anyLog(s, eventsTopic, eventsTopic, scratchTopic)
		if l == nil || l.End == 0 {
			continue
		}
		if s.OneIn(4) && l.Topic == eventsTopic {
			r.findTime(s, l)
			continue
		}
		offset, committed := s.randomOffset(max(l.Start-2, 0), l.End-1), s.OneIn(2)
		for i, code := 0, errcode.None; i < 3 && code == errcode.None && offset < l.End; i++ {
			offset, code = r.fetch(s, l, offset, committed)
		}
	}
}

// readAll reads a partition from its start to its end on a healthy cluster.
func (r *run) readAll(s *script, l *tiercheck.Log, committed bool) {
	offset := l.Start
	for stalled := s.w.Now; offset < l.End; {
		next, code := r.fetch(s, l, offset, committed)
		switch {
		case code == errcode.CorruptMessage:
			next++
		case code != errcode.None:
			s.Sleep(50 * millisecond)
		}
		if next = max(next, l.Start); next > offset {
			offset, stalled = next, s.w.Now
		}
		if committed && r.opt.Lossy() && s.w.Now-stalled > second {
			return // an unclean election may have lost a marker
		}
		if s.w.Now-stalled > catchUpBound {
			r.stuck("O4", "%s-%d: offset %d cannot be read: %s", l.Topic, l.ID.Partition, offset, code)
			return
		}
	}
}
