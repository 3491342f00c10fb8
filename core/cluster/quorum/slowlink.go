package quorum

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// On a slow link, a fetch response or a snapshot can take longer than the fetch timeout. The follower can observe that
// bytes are still arriving. The leader cannot, because network buffers accept megabytes at once. The leader therefore
// sends BeginQuorumEpoch to every voter that has not fetched for a while, and the follower reports the ongoing transfer
// in its response.

// receivingTag is Odradek's own tagged field in the partition of a BeginQuorumEpoch response. It
// has no value. Apache Kafka and earlier releases ignore it.
const receivingTag = 10_000

// Receiving records that part of a response to a fetch, or part of a snapshot, has arrived.
func (q *Quorum) Receiving(now int64, from record.NodeID) {
	if q.role != Follower || from != q.leader || q.pull.ended {
		return
	}
	q.pull.heard, q.pull.receivingUntil = true, now+q.fetchTime()*1_000_000
	q.wait(now, q.fetchTime())
}

// reportReceiving adds the tag to a response if a transfer from the leader makes progress.
func (q *Quorum) reportReceiving(now int64, out *kmsg.BeginQuorumEpochResponseTopicPartition) {
	if q.role == Follower && now < q.pull.receivingUntil {
		out.UnknownTags.Set(receivingTag, []byte{})
	}
}

// noteReceiving treats a voter that reports an ongoing transfer as reachable, so that the leader does not resign for
// lack of a majority. The report never moves the high watermark.
func (q *Quorum) noteReceiving(now int64, from record.NodeID, in *kmsg.BeginQuorumEpochResponseTopicPartition) {
	p := q.peerOf(from)
	if q.role != Leader || p == nil || in.ErrorCode != 0 || record.Epoch(in.LeaderEpoch) != q.epoch {
		return
	}
	in.UnknownTags.Each(func(tag uint32, _ []byte) {
		if tag == receivingTag {
			p.receiving = now
			q.countMajority()
		}
	})
}

// SnapshotRequested treats a voter that fetches a snapshot as reachable, like noteReceiving. Followers that run Apache
// Kafka or an earlier release send no other requests during a snapshot transfer.
func (q *Quorum) SnapshotRequested(now int64, by Key) {
	if p := q.peerOf(by.ID); q.role == Leader && p != nil && q.set().has(by) {
		p.receiving = now
		q.countMajority()
	}
}
