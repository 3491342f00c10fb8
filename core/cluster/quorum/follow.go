package quorum

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// pull is a follower's fetching from its leader.
//
// Invariant: one is under way, or what the last one brought is not durable yet, or the log is being cut, or the next one is due at retry.
type pull struct {
	busy   bool          // a fetch is under way
	heard  bool          // the leader has answered in this epoch, and not said that it stops
	retry  int64         // no fetch before
	known  record.Offset // high watermark by the leader's last answer
	asked  kmsg.Request  // which one
	failed bool          // the last fetch came to nothing

	ended          bool  // the leader has sent EndQuorumEpoch
	askOthersAt    int64 // when an observer that doubts its leader asks another voter; 0: it has no doubt
	receivingUntil int64 // until then, a transfer from the leader counts as making progress
}

// fetchWaitMs is how long a leader may park a fetch at most.
const fetchWaitMs = 500

// fetchWait is how long the leader may park this node's fetches: the answer comes well before the node gives its leader up. Else it would ask for votes each time, and drop the answer.
func (q *Quorum) fetchWait() int32 { return int32(max(min(fetchWaitMs, q.cfg.FetchMs/2), 1)) }

// commitWaitMs is the wait of a fetch while this node has records that it does not know to be
// committed. A leader of Apache Kafka's does not end the wait for a high watermark that has moved
// before the fetch came: this node would hear of a new leader of its partitions half a second late.
const commitWaitMs = 10

// follows reports whether this node is to fetch: from its leader, or as an observer from any voter that may know who leads.
func (q *Quorum) follows() bool {
	return q.loaded && !q.cutting && !q.failed && !q.stopping &&
		(q.role == Follower || !q.mayBeCandidate() && q.role != Leader)
}

// maybeFetch asks for what comes next, from the durable end on: the offset of a fetch is a claim.
func (q *Quorum) maybeFetch(now int64, f *Facts) {
	if !q.follows() || q.pull.busy || now < q.pull.retry || q.Ends.Durable < q.Ends.Log {
		return
	}
	if q.role != Follower { // an observer: one of the others knows who leads
		if voters, servers := q.discoveryTargets(); len(voters)+len(servers) > 0 {
			q.discover(now, append(voters, servers...), f)
		} else {
			q.pull.retry = now + q.cfg.FetchMs*1_000_000
		}
		return
	}
	if q.awaitsEpochs(now, f) {
		return
	}
	if !q.mayBeCandidate() && !q.pull.failed && !q.pull.ended { // the time that its own disk took is not the leader's
		q.wait(now, q.fetchTime())
	}
	req := q.fetchRequest()
	req.Topics[0].Partitions[0].FetchOffset = int64(q.fetchOffset())
	q.pull.busy, q.pull.asked = true, req
	q.call(f, q.leader, req)
}

func (q *Quorum) fetchRequest() *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version = 17
	req.ClusterID = &q.cfg.ClusterID
	req.ReplicaState.ID = int32(q.cfg.Self)
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.SessionEpoch = q.fetchWait(), 0, q.cfg.MaxBytes, -1
	if q.hw < q.Ends.Log {
		req.MaxWaitMillis = min(req.MaxWaitMillis, commitWaitMs)
	}
	t, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	t.TopicID = stream.MetadataTopic
	p.CurrentLeaderEpoch, p.FetchOffset, p.LastFetchedEpoch = int32(q.epoch), int64(q.Ends.Log), int32(q.lastEpoch())
	p.LogStartOffset, p.PartitionMaxBytes = int64(q.Start), q.cfg.MaxBytes
	p.ReplicaDirectoryID = q.cfg.Directory
	t.Partitions = []kmsg.FetchRequestTopicPartition{p}
	req.Topics = []kmsg.FetchRequestTopic{t}
	return req
}

// onFetched takes the answer to a fetch. It counts only if this node is still where it asked from.
func (q *Quorum) onFetched(now int64, call Call, req *kmsg.FetchRequest, resp kmsg.Response, f *Facts) {
	asked, server := &req.Topics[0].Partitions[0], call.To <= firstBootstrapID
	q.seeking = q.seeking && !server
	q.endProbe(call)
	checksEpoch := q.endEpochRequest(req)
	if q.pull.asked == req {
		q.pull.busy, q.pull.asked = false, nil
	}
	// One that was given up for too slow counts, too: the next may be no faster.
	counts := q.follows() && record.Epoch(asked.CurrentLeaderEpoch) == q.epoch && (q.role != Follower ||
		call.To == q.leader)
	if !counts && !server && !checksEpoch && q.pull.askOthersAt == 0 {
		return
	}
	r, ok := resp.(*kmsg.FetchResponse)
	q.foreign = q.foreign || ok && errcode.Code(r.ErrorCode) == errcode.InconsistentClusterID
	ok = ok && errcode.Code(r.ErrorCode) == errcode.None && len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1
	if ok && server {
		q.noteEmptyServer(call.At)
	}
	if ok && q.observeFetched(now, call, r, f) || !counts {
		return
	}
	if !ok {
		q.backOff(now)
		return
	}
	p := &r.Topics[0].Partitions[0]
	if errcode.Code(p.ErrorCode) != errcode.None || q.role != Follower ||
		record.Offset(asked.FetchOffset) != q.fetchOffset() {
		q.backOff(now)
		return
	}
	q.pull.failed, q.pull.askOthersAt, q.restart.hadLeader = false, 0, true
	if !q.pull.ended { // a response that EndQuorumEpoch has overtaken must not delay the election
		q.pull.heard = true
		q.wait(now, q.fetchTime())
	}
	switch {
	case q.mustVerify() && p.SnapshotID.EndOffset >= 0 && record.Offset(p.SnapshotID.EndOffset) < q.Ends.Log:
		q.markVerified() // there is no batch to compare, and this snapshot would take the log backwards
	case p.SnapshotID.EndOffset >= 0 && p.SnapshotID.Epoch >= 0:
		q.markVerified()
		q.cutting = true
		f.Empty = &SnapshotID{End: record.Offset(p.SnapshotID.EndOffset), Epoch: record.Epoch(p.SnapshotID.Epoch)}
	case p.DivergingEpoch.Epoch >= 0 && p.DivergingEpoch.EndOffset >= 0:
		q.diverged(record.Epoch(p.DivergingEpoch.Epoch), record.Offset(p.DivergingEpoch.EndOffset), f)
	case q.mustVerify():
		q.verifyLastBatch(now, p, f)
	default:
		if q.markVerified(); len(p.RecordBatches) > 0 {
			f.Records = p.RecordBatches
		}
		q.refused = false
		q.pull.known = max(q.pull.known, record.Offset(p.HighWatermark))
	}
}

// observeFetched takes note of the leader that an answer names.
func (q *Quorum) observeFetched(now int64, call Call, r *kmsg.FetchResponse, f *Facts) bool {
	p := &r.Topics[0].Partitions[0]
	var at Address
	if p.ErrorCode == 0 { // only the leader answers so
		at = call.At
	}
	for _, e := range r.Brokers {
		if e.NodeID == p.CurrentLeader.LeaderID {
			at = Address{e.Host, uint16(e.Port)}
		}
	}
	return q.observe(now, record.Epoch(p.CurrentLeader.LeaderEpoch), record.NodeID(p.CurrentLeader.LeaderID), at, f)
}

// Refused has the follower ask again, after a while, for what it did not accept.
func (q *Quorum) Refused(now int64) {
	q.refused = true
	q.pull.retry = now + max(q.cfg.RetryMs, 1)*1_000_000
}

// Waits reports whether this node does not get on with the log of its leader just now: it has
// refused what that sent, or its disk has yet to take it.
func (q *Quorum) Waits() bool { return q.role != Leader && (q.refused || q.Ends.Durable < q.Ends.Log) }

// Learn moves a follower's high watermark to what its leader said, as far as its log goes. It is called when the records of the answer are accepted.
func (q *Quorum) Learn(f *Facts) {
	if hw := min(q.pull.known, q.Ends.Log); q.role != Leader && hw > q.hw {
		q.hw, f.Moved = hw, true
	}
	q.noteCommittedVoter()
	q.maybeVoteAgain(f)
}

func (q *Quorum) backOff(now int64) {
	q.pull.retry, q.pull.failed = now+max(q.cfg.RetryMs, 1)*1_000_000, true
	q.suspectLeader(now)
}

// diverged has the log cut where it parts from the leader's: at the end of the leader's epoch, or of this log's epochs up to that one if they end before. Below the high
// watermark nobody may cut: the leader has lost what a majority had.
func (q *Quorum) diverged(epoch record.Epoch, end record.Offset, f *Facts) {
	own, ownEnd := q.Epochs.EndOffset(epoch, q.Ends.Log)
	to := end
	if own == record.NoEpoch {
		ownEnd = q.Start
	}
	to = max(min(to, ownEnd), q.Start)
	q.cutting = true
	f.Cut, f.To, f.Conflict = true, to, end == 0 && q.hw > 0
}

// Accept takes a batch that was fetched. An error: it does not go on from the log's end, or is of an epoch that it cannot have.
func (q *Quorum) Accept(b *record.Batch) (rolled bool, err error) {
	switch {
	case b.BaseOffset != q.Ends.Log:
		return false, fmt.Errorf("the leader sent offset %d, but this node's metadata log ends at offset %d",
			b.BaseOffset, q.Ends.Log)
	case b.LeaderEpoch < q.Epochs.Latest() || b.LeaderEpoch > q.epoch:
		return false, fmt.Errorf("the leader sent a batch with epoch %d at offset %d, but the log's latest epoch is "+
			"%d and the leader's epoch is %d", b.LeaderEpoch, b.BaseOffset, q.Epochs.Latest(), q.epoch)
	}
	return q.Log.Accept(b, q.rollLimits(), b.MaxTimestamp), nil
}

// Abandoned ends a wish for a snapshot that could not be had: the log stays as it is.
func (q *Quorum) Abandoned(now int64, f *Facts) {
	q.cutting, q.refused, q.verified = false, true, leadership{}
	q.backOff(now)
}

// Reopened takes the log over as it is after a cut, or with nothing but the snapshot below its start. Whoever was waiting for it goes on.
// below is the epoch of the newest snapshot, NoEpoch without one.
func (q *Quorum) Reopened(now int64, log stream.Log, below record.Epoch, f *Facts) {
	log.Generation = q.Generation
	q.Log, q.below = log, below
	q.hw = max(q.hw, log.Start)
	q.cutting = false
	q.truncateSets(log.Ends.Log)
	q.Settle(now, f)
	q.maybeFetch(now, f)
}
