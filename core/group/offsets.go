package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/mirror"
	"odradek/core/record"
)

// topic indexes the groups that have committed offsets in one topic.
type topic struct {
	name         string
	groupOffsets []*topicOffsets // one for each group, in an order that depends only on the log
}

// topicOffsets holds the offsets of one group in one topic.
type topicOffsets struct {
	group      *group
	topic      *topic
	index      int // the index of this entry in topic.groupOffsets
	partitions []*partitionOffset
}

// partitionOffset holds the committed offset of one partition, and the pending offsets of open transactions.
type partitionOffset struct {
	partition int32
	committed bool // if false, there are only pending offsets
	offset    committedOffset
	pending   []pendingOffset
}

type committedOffset struct {
	offset      int64
	leaderEpoch int32
	origin      mirror.Origin
	// at is the position of the commit record in the log. Of two commits, the later record takes precedence, even if
	// the transaction of the earlier record ends afterwards.
	at       record.Offset
	time     record.UnixMillis
	expires  record.UnixMillis // NoTimestamp means that the group's retention applies
	topicID  record.UUID       // zero in old records
	metadata string
}

func (s *Shard) replayOffset(at record.Offset, p coordinator.Producer, key, value []byte) error {
	var k kmsg.OffsetCommitKey
	if err := k.UnsafeReadFrom(key); err != nil {
		return fmt.Errorf("cannot parse the key of an offset commit record: %w", err)
	}
	if value == nil {
		s.removeOffset(k.Group, k.Topic, k.Partition)
		return nil
	}
	var v kmsg.OffsetCommitValue
	if err := v.UnsafeReadFrom(value); err != nil {
		return fmt.Errorf("cannot parse an offset commit record of group %q: %w", k.Group, err)
	}
	g := s.getOrCreateGroup(k.Group)
	o := s.getOrCreateOffset(s.offsets(g, k.Topic), k.Partition)
	c := committedOffset{offset: v.Offset, leaderEpoch: v.LeaderEpoch, at: at,
		time: record.UnixMillis(v.CommitTimestamp), expires: record.NoTimestamp, topicID: v.TopicID,
		metadata: strings.Clone(v.Metadata), origin: mirror.OriginIn(&v.UnknownTags)}
	if v.Version == offsetValueWithExpiry {
		c.expires = record.UnixMillis(v.ExpireTimestamp)
	}
	if v.Version < firstWithEpoch {
		c.leaderEpoch = int32(record.NoEpoch)
	}
	if p.ID != record.NoProducer {
		s.addPendingOffset(p.ID, k, o, c)
		return nil
	}
	s.setOffset(g, o, c)
	return nil
}

// offsets returns a group's offsets in a topic, and creates the entry if necessary. Call it only when replaying a
// commit.
func (s *Shard) offsets(g *group, name string) *topicOffsets {
	i, found := g.findTopic(name)
	if found {
		return g.topics[i]
	}
	t := s.topics[name]
	if t == nil {
		t = &topic{name: strings.Clone(name)}
		s.topics[t.name] = t
	}
	to := &topicOffsets{group: g, topic: t, index: len(t.groupOffsets)}
	t.groupOffsets = append(t.groupOffsets, to)
	g.topics = slices.Insert(g.topics, i, to)
	s.grow(g, topicOffsetsBytes)
	return to
}

func (g *group) findTopic(name string) (int, bool) {
	return slices.BinarySearchFunc(g.topics, name, func(t *topicOffsets,
		name string) int {
		return strings.Compare(t.topic.name, name)
	})
}

func (t *topicOffsets) find(partition int32) (int, bool) {
	return slices.BinarySearchFunc(t.partitions, partition,
		func(o *partitionOffset, p int32) int { return cmp.Compare(o.partition, p) })
}

// getOrCreateOffset returns a partition's entry, and creates it if necessary. Call it only when replaying a commit.
func (s *Shard) getOrCreateOffset(t *topicOffsets, partition int32) *partitionOffset {
	i, found := t.find(partition)
	if !found {
		t.partitions = slices.Insert(t.partitions, i, &partitionOffset{partition: partition})
		s.grow(t.group, offsetBytes)
	}
	return t.partitions[i]
}

// offset returns a group's entry for a partition, or nil.
func (g *group) offset(topic string, partition int32) *partitionOffset {
	if g == nil {
		return nil
	}
	if i, found := g.findTopic(topic); found {
		if j, found := g.topics[i].find(partition); found {
			return g.topics[i].partitions[j]
		}
	}
	return nil
}

// removeOffset deletes the committed and pending offsets of a partition. It also deletes the group if nothing else is
// left.
func (s *Shard) removeOffset(id, topic string, partition int32) {
	g := s.groups[id]
	if g == nil {
		return
	}
	i, found := g.findTopic(topic)
	if !found {
		return
	}
	to := g.topics[i]
	if j, found := to.find(partition); found {
		s.grow(g, -offsetBytes-len(to.partitions[j].offset.metadata))
		to.partitions = slices.Delete(to.partitions, j, j+1)
	}
	if len(to.partitions) > 0 {
		return
	}
	g.topics = slices.Delete(g.topics, i, i+1)
	s.grow(g, -topicOffsetsBytes)
	users := to.topic.groupOffsets
	last := users[len(users)-1]
	users[to.index], last.index = last, to.index
	users[len(users)-1] = nil
	to.topic.groupOffsets = users[:len(users)-1]
	if len(to.topic.groupOffsets) == 0 {
		delete(s.topics, to.topic.name)
	}
	s.removeIfUnused(g)
}

func offsetKey(group, topic string, partition int32) []byte {
	return (&kmsg.OffsetCommitKey{Version: keyOffset, Group: group, Topic: topic, Partition: partition}).AppendTo(nil)
}

// pair encodes the record of a committed offset. Only version 1 has an expiration time.
func (c *committedOffset) pair(group, topic string, partition int32) coordinator.Pair {
	v := kmsg.OffsetCommitValue{Version: offsetValue, Offset: c.offset, LeaderEpoch: c.leaderEpoch,
		Metadata:        c.metadata,
		CommitTimestamp: int64(c.time), ExpireTimestamp: int64(c.expires), TopicID: c.topicID}
	if c.expires != record.NoTimestamp {
		v.Version = offsetValueWithExpiry
	}
	c.origin.AddTo(&v.UnknownTags)
	return coordinator.Pair{Key: offsetKey(group, topic, partition), Value: v.AppendTo(nil)}
}
