package group

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// checkMirrorCommit rejects a mirror's commit if an offset of the group has changed since the mirror read it. The
// mirror's periodic rounds and a promotion copy offsets concurrently, and the older copy must not win.
func (s *Shard) checkMirrorCommit(q *kmsg.OffsetCommitRequest, topics []*image.Topic) errcode.Code {
	if _, copied := api.Tagged(&q.UnknownTags, api.TagMirrorCommit); !copied {
		return errcode.None
	}
	for i, t := range topics {
		for j := 0; t != nil && j < len(q.Topics[i].Partitions); j++ {
			p, current := &q.Topics[i].Partitions[j], int64(-1)
			if o := s.groups[q.Group].offset(t.Name, p.Partition); o != nil && o.isCommitted(t.ID) {
				current = max(o.offset.offset, -1)
				if deletesCopy(q, p) && (o.offset.origin != mirror.Copied || len(o.pending) > 0) {
					return errcode.FencedStateEpoch
				}
			}
			value, _ := api.Tagged(&p.UnknownTags, api.TagMirrorCommit)
			if expected, n := binary.Varint(value); n <= 0 || expected != current {
				return errcode.FencedStateEpoch
			}
		}
	}
	return errcode.None
}

func requestedOrigin(q *kmsg.OffsetCommitRequest, p *kmsg.OffsetCommitRequestTopicPartition) mirror.Origin {
	if !mirror.UsesOrigins(&q.UnknownTags) {
		return mirror.Own
	}
	return mirror.OriginIn(&p.UnknownTags)
}

// deletesCopy reports whether a mirror's commit deletes an offset. OffsetDelete has no tagged fields, so it could not
// be made conditional.
func deletesCopy(q *kmsg.OffsetCommitRequest, p *kmsg.OffsetCommitRequestTopicPartition) bool {
	_, conditional := api.Tagged(&q.UnknownTags, api.TagMirrorCommit)
	return conditional && p.Offset < 0 && requestedOrigin(q, p) == mirror.Copied
}

// addOrigins adds the origins to the result of fetchAll, if the request asks for them.
func (g *group) addOrigins(q *kmsg.OffsetFetchRequest, topics []kmsg.OffsetFetchResponseGroupTopic) {
	if !mirror.UsesOrigins(&q.UnknownTags) {
		return
	}
	for _, t := range topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			g.offset(t.Topic, p.Partition).offset.origin.AddTo(&p.UnknownTags)
		}
	}
}

// isMirrored reports whether a mirror copies the group's offsets of a topic. These do not expire even if a client has
// committed them, because the mirror would then copy the source's older offsets.
func (g *group) isMirrored(in *coordinator.In, topic string) bool {
	t, exists := in.Image.Topic(topic)
	if !exists || !in.Image.Mirrored(t.ID).ReadOnly() {
		return false
	}
	m := in.Image.Mirror(in.Image.Mirrored(t.ID).Mirror)
	return m != nil && mirror.Matches(m.Spec.Groups, g.id)
}

// wasRecentlyPromoted reports whether a topic was promoted within the retention time of offsets. That also protects
// offsets that are not marked as copies: those of clients, and the copies of an earlier release.
func wasRecentlyPromoted(in *coordinator.In, topic string, now record.UnixMillis) bool {
	t, exists := in.Image.Topic(topic)
	if !exists {
		return false
	}
	state := in.Image.Mirrored(t.ID)
	return state != nil && state.PromotedAt != 0 && int64(now-state.PromotedAt) < in.Config.Groups.RetentionMs
}

// inheritCopies returns the records that start the retention of the copied offsets of promoted topics. It skips an
// offset with a pending commit, which a later record would supersede.
func (g *group) inheritCopies(in *coordinator.In) (pairs []coordinator.Pair) {
	for _, t := range g.topics {
		for _, o := range t.partitions {
			c := o.offset
			if c.origin != mirror.Copied || len(o.pending) > 0 {
				continue
			}
			if _, exists := in.Image.TopicByID(c.topicID); exists && !in.Image.Mirrored(c.topicID).ReadOnly() {
				c.origin, c.time = mirror.Inherited, in.Wall
				pairs = append(pairs, c.pair(g.id, t.topic.name, o.partition))
			}
		}
	}
	return pairs
}
