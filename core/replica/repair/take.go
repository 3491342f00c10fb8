package repair

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// fetchBytes is the size of one repair fetch.
const fetchBytes = 1 << 20

// Request returns a fetch for corrupt offsets. It fetches as a consumer, because a replica fetch would acknowledge all
// earlier offsets and could return uncommitted records.
func Request(self record.NodeID, id stream.ID, from record.Offset, leaderEpoch record.Epoch) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.SessionEpoch, req.MaxBytes = 17, api.FinalSessionEpoch, fetchBytes
	req.UnknownTags.Set(api.TagRepair, binary.BigEndian.AppendUint32(nil, uint32(self)))
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = id.Partition, int64(from), fetchBytes
	p.CurrentLeaderEpoch = int32(leaderEpoch)
	t := kmsg.NewFetchRequestTopic()
	t.TopicID, t.Partitions = id.Topic, []kmsg.FetchRequestTopicPartition{p}
	req.Topics = append(req.Topics, t)
	return req
}

// Log is the state of a corrupt replica that is needed to validate the leader's batches.
type Log struct {
	Epochs    *stream.Epochs
	Producers *producer.State
	Cleaned   record.Offset // the log is compacted below this offset
	// Incomplete is set if recovery rebuilt the producer and transaction state without the corrupt batches.
	Incomplete bool
	// LostBytes is the size of the lost batches that are still wanted, or 0 if it is unknown.
	LostBytes int64
}

// Take returns these errors if a retry may succeed. After any other error, the range cannot be repaired.
var (
	ErrNoAnswer     = errors.New("the leader cannot serve these offsets at the moment")
	ErrNotCommitted = errors.New("the requested offsets are not committed yet")
)

// Take returns a copy of the batches in the leader's response that start the corrupt range. The argument resp is nil if
// the request failed.
func (l *Log) Take(resp kmsg.Response, wants contract.OffsetRange) ([]byte, error) {
	r, ok := resp.(*kmsg.FetchResponse)
	if !ok || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, ErrNoAnswer
	}
	p := &r.Topics[0].Partitions[0]
	switch code := errcode.Code(p.ErrorCode); {
	case code == errcode.OffsetOutOfRange:
		return nil, errors.New("the leader's log does not contain these offsets")
	case code == errcode.TopicAuthorizationFailed:
		return nil, errors.New("this broker is not authorized to read the topic: add its principal to super.users or " +
			"grant it READ with an ACL")
	case code != errcode.None:
		return nil, ErrNoAnswer
	case record.Offset(p.HighWatermark) < wants.To:
		return nil, ErrNotCommitted
	}
	size, next := 0, wants.From
	it := record.StoredBatches(p.RecordBatches)
	for next < wants.To && it.Next() && it.Batch.CheckCRC() == nil {
		if err := l.checkReplacement(&it.Batch, next, wants.To); err != nil {
			return nil, fmt.Errorf("the leader's batch at offset %d %w", it.Batch.BaseOffset, err)
		}
		size, next = size+int(it.Batch.Size), it.Batch.NextOffset()
	}
	if size == 0 {
		return nil, ErrNoAnswer // a full copy would stop at the same place and lose more data
	}
	if l.comparesSizes() && (int64(size) > l.LostBytes || (int64(size) == l.LostBytes) != (next == wants.To)) {
		return nil, errors.New("this replica has compacted the range, and the leader's batches have another size")
	}
	return bytes.Clone(p.RecordBatches[:size]), nil
}

// comparesSizes reports whether the size of the lost batches shows if this replica had compacted them. The leader's
// batches must have all their records, so lost batches of the same total size had them too.
func (l *Log) comparesSizes() bool { return l.Cleaned > 0 && l.LostBytes > 0 }

// checkReplacement checks that a batch is the one that was lost at the given offset, and that it ends within the
// corrupt range. Compacted ranges cannot be combined, because replicas compact independently. One replica may have
// already removed the tombstone for a value that the other still has.
func (l *Log) checkReplacement(b *record.Batch, at, to record.Offset) error {
	_, horizon := b.Horizon()
	compactedThere := horizon || b.Count != b.LastOffsetDelta+1 || b.BaseOffset > at
	mayBeCompactedHere := at < l.Cleaned && !l.comparesSizes()
	switch {
	case compactedThere || mayBeCompactedHere:
		return errors.New("is in a range that one of the two replicas has compacted")
	case b.BaseOffset < at || b.NextOffset() > to:
		return fmt.Errorf("is not within offsets %d to %d", at, to)
	case b.LeaderEpoch != l.Epochs.At(at):
		return fmt.Errorf("has leader epoch %d, but this replica has epoch %d at that offset", b.LeaderEpoch,
			l.Epochs.At(at))
	case l.Incomplete && !l.leavesStateUnchanged(b):
		return errors.New("contains producer state that this replica could not recover at startup")
	}
	return nil
}

// leavesStateUnchanged reports whether the producer and transaction state is the same with and without a batch.
func (l *Log) leavesStateUnchanged(b *record.Batch) bool {
	if b.Attributes&record.AttrTransactional != 0 || b.Control() {
		return false
	}
	if !b.Idempotent() {
		return true
	}
	e, known := l.Producers.Lookup(b.ProducerID)
	remembered := slices.ContainsFunc(e.Batches[:e.Count], func(a producer.Appended) bool {
		return a.BaseOffset == b.BaseOffset
	})
	forgotten := int(e.Count) == producer.Window && e.Batches[0].BaseOffset > b.BaseOffset
	return known && (e.Epoch > b.ProducerEpoch || remembered || forgotten)
}
