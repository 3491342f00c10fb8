package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// cleanup is the removal of a topic's stale offsets from all groups.
type cleanup struct {
	topic string
	// An offset without a topic ID is stale if its record precedes this position in the log.
	before record.Offset
	left   int // the number of the topic's groups that remain to be checked
}

// TopicChanged removes the offsets of a deleted topic.
func (s *Shard) TopicChanged(in *coordinator.In, id record.UUID, name string, out *coordinator.Out) {
	if _, there := in.Image.TopicByID(id); there {
		return
	}
	s.deleted++
	s.queueCleanup(in, name, out.Next(), out)
}

// queueCleanupOfAllTopics checks all topics, because the previous leader may have failed before it removed the offsets
// of a deleted topic. A lagging metadata image cannot cause valid offsets to be removed: the record that made this node
// the leader is newer than every topic for which earlier leaders accepted commits. That does not hold for restored
// metadata, so the check is skipped while deletions are paused.
func (s *Shard) queueCleanupOfAllTopics(in *coordinator.In, out *coordinator.Out) {
	if in.DeletionsPaused {
		return
	}
	names := make([]string, 0, len(s.topics))
	for name := range s.topics { // any order: they are sorted below
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		s.queueCleanup(in, name, record.NoOffset, out)
	}
}

func (s *Shard) queueCleanup(in *coordinator.In, name string, before record.Offset, out *coordinator.Out) {
	t := s.topics[name]
	if t == nil {
		return
	}
	s.cleanup = append(s.cleanup, cleanup{t.name, before, len(t.groupOffsets)})
	if len(s.cleanup) == 1 {
		s.setTimer(timerCleanup, in.Mono+soon, out)
	}
}

// cleanupDue checks a limited number of groups, and reschedules itself immediately if more remain.
func (s *Shard) cleanupDue(in *coordinator.In, out *coordinator.Out) {
	if in.Refused != errcode.None {
		s.setTimer(timerCleanup, in.Mono+retryMs*millisecond, out)
		return
	}
	for range s.config.Limits.Of(groupsPerStep) {
		if len(s.cleanup) == 0 {
			return
		}
		c := &s.cleanup[0]
		t := s.topics[c.topic]
		if t != nil {
			c.left = min(c.left, len(t.groupOffsets))
		}
		if t == nil || c.left == 0 {
			s.cleanup = s.cleanup[1:]
			continue
		}
		c.left-- // backwards, as in Sweep
		c.remove(in, t.groupOffsets[c.left], out)
	}
	s.setTimer(timerCleanup, in.Mono+soon, out)
}

func (c *cleanup) remove(in *coordinator.In, t *topicOffsets, out *coordinator.Out) {
	in.Whose = t.group.id
	currentTopic, _ := in.Image.Topic(c.topic)
	var pairs []coordinator.Pair
	for _, o := range t.partitions {
		stale := !o.committed || c.stale(&o.offset, currentTopic)
		for i := range o.pending {
			stale = stale && c.stale(&o.pending[i].offset, currentTopic)
		}
		if stale {
			pairs = append(pairs, coordinator.Pair{Key: offsetKey(t.group.id, c.topic, o.partition)})
		}
	}
	writeInParts(in, t.group.scope, pairs, out)
}

func (c *cleanup) stale(o *committedOffset, currentTopic *image.Topic) bool {
	if currentTopic == nil {
		return true
	}
	if !o.topicID.IsZero() {
		return o.topicID != currentTopic.ID
	}
	return o.at < c.before
}
