package quorum

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// A wiped controller with --standalone can start a second cluster that has the same cluster ID, and a node with an
// empty log can copy that cluster's log. Both clusters use the same offsets and epochs, so a fetch does not show that
// the logs differ. An observer whose log has never had a second voter therefore fetches its last batch again from each
// new leader, and continues only if the leader's batch has the same timestamp.

// leadership is a leader and its epoch.
type leadership struct {
	epoch  record.Epoch
	leader record.NodeID
}

// mustVerify reports whether this node has yet to compare its last batch with the leader's.
func (q *Quorum) mustVerify() bool {
	return q.VerifyTime > 0 && q.verified != leadership{q.epoch, q.leader} && q.Ends.Log > 1
}

// fetchOffset returns the offset of the next fetch from the leader.
func (q *Quorum) fetchOffset() record.Offset {
	if q.mustVerify() {
		return q.Ends.Log - 1
	}
	return q.Ends.Log
}

func (q *Quorum) markVerified() { q.verified = leadership{q.epoch, q.leader} }

// verifyLastBatch compares the first batch of a response with the last batch of the log. It accepts neither the records
// nor the high watermark of the response.
func (q *Quorum) verifyLastBatch(now int64, p *kmsg.FetchResponseTopicPartition, f *Facts) {
	it, last, written := record.Batches(p.RecordBatches), q.Ends.Log-1, q.VerifyTime
	switch b := &it.Batch; {
	case !it.Next() || b.CheckCRC() != nil || b.BaseOffset > last || b.LastOffset() < last:
		q.Refused(now)
	case b.LeaderEpoch != q.lastEpoch(): // the epoch ends one offset earlier in the leader's log
		q.diverged(q.lastEpoch(), last, f)
	case written < b.BaseTimestamp || written > max(b.BaseTimestamp, b.MaxTimestamp):
		q.diverged(0, 0, f) // no record is known to match
	default:
		q.markVerified()
	}
}
