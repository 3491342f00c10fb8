package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/record"
	"odradek/core/request"
)

// pendingOffset is an offset that takes effect when its transaction commits.
type pendingOffset struct {
	producer record.ProducerID
	offset   committedOffset
}

// pendingOffsetRef locates a pending offset of a producer. A tombstone may have removed the offset since.
type pendingOffsetRef struct {
	group, topic string
	partition    int32
}

// addPendingOffset stores a transactional offset until the transaction marker arrives.
func (s *Shard) addPendingOffset(
	producer record.ProducerID, k kmsg.OffsetCommitKey, o *partitionOffset, c committedOffset,
) {
	if i := o.pendingOf(producer); i >= 0 {
		o.pending[i].offset = c
		return
	}
	o.pending = append(o.pending, pendingOffset{producer, c})
	g := s.groups[k.Group]
	i, _ := g.findTopic(k.Topic)
	s.open[producer] = append(s.open[producer], pendingOffsetRef{g.id, g.topics[i].topic.name, k.Partition})
}

func (o *partitionOffset) pendingOf(producer record.ProducerID) int {
	return slices.IndexFunc(o.pending, func(p pendingOffset) bool { return p.producer == producer })
}

// Mark ends a producer's transaction, and commits or discards its pending offsets.
func (s *Shard) Mark(_ record.Offset, p coordinator.Producer, commit bool) []uint64 {
	places := s.open[p.ID]
	delete(s.open, p.ID)
	var scopes []uint64
	for _, place := range places {
		g := s.groups[place.group]
		o := g.offset(place.topic, place.partition)
		if o == nil {
			continue
		}
		i := o.pendingOf(p.ID)
		if i < 0 {
			continue
		}
		if !slices.Contains(scopes, g.scope) {
			scopes = append(scopes, g.scope)
		}
		if c := o.pending[i].offset; commit && (!o.committed || c.at > o.offset.at) {
			s.setOffset(g, o, c)
		}
		o.pending = slices.Delete(o.pending, i, i+1)
		if !o.committed && len(o.pending) == 0 {
			s.removeOffset(place.group, place.topic, place.partition)
		}
	}
	return scopes
}

// plainCommit converts a request to OffsetCommit version 8, which has all needed fields and the same errors for an
// unknown group or a stale epoch. Topic IDs need version 10.
func plainCommit(q *kmsg.TxnOffsetCommitRequest) *kmsg.OffsetCommitRequest {
	plain := &kmsg.OffsetCommitRequest{Version: 8, Group: q.Group, Generation: q.Generation, MemberID: q.MemberID,
		InstanceID: q.InstanceID, RetentionTimeMillis: -1}
	if q.Version >= 6 {
		plain.Version = 10
	}
	if q.Version < 3 {
		plain.Generation = -1
	}
	for i := range q.Topics {
		t := kmsg.OffsetCommitRequestTopic{Topic: q.Topics[i].Topic, TopicID: q.Topics[i].TopicID}
		for _, p := range q.Topics[i].Partitions {
			if q.Version < 2 {
				p.LeaderEpoch = int32(record.NoEpoch)
			}
			t.Partitions = append(t.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p.Partition,
				Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: p.Metadata})
		}
		plain.Topics = append(plain.Topics, t)
	}
	return plain
}

// commitInTransaction writes offsets that take effect with the commit marker. The caller has already verified with the
// transaction coordinator that the transaction is open.
func (s *Shard) commitInTransaction(in *coordinator.In, token uint64, q *kmsg.TxnOffsetCommitRequest,
	out *coordinator.Out) {
	plain := plainCommit(q)
	commitResponse := &kmsg.OffsetCommitResponse{Topics: make([]kmsg.OffsetCommitResponseTopic, len(plain.Topics))}
	if q.Group == "" {
		commitResponse = request.CoordinatorError(plain, invalidGroupID).(*kmsg.OffsetCommitResponse)
	} else if topics := knownTopics(in.Image, plain, commitResponse); topics != nil {
		s.commitKnown(in, plain, coordinator.Producer{ID: record.ProducerID(q.ProducerID), Epoch: q.ProducerEpoch},
			topics, commitResponse, out)
	}
	resp := &kmsg.TxnOffsetCommitResponse{Version: q.Version}
	for _, t := range commitResponse.Topics {
		r := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			r.Partitions = append(r.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition,
				ErrorCode: p.ErrorCode})
		}
		resp.Topics = append(resp.Topics, r)
	}
	reply(out, token, coordinator.ScopeOf(q.Group), resp)
}
