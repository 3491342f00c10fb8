package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// deletions tracks the removal of the objects of deleted topics.
type deletions struct {
	changed bool
	busy    bool
	retry   backoff
	// topics holds the topic tombstones that this broker processes as the store coordinator.
	topics map[record.UUID]*deletion
	// late lists the deleted topics for which this broker may have written objects after the coordinator's last pass.
	// The broker deletes their objects itself, once their tombstones are gone.
	late []record.UUID
	// hadObjects holds the topics whose deletion left a tombstone while this broker was starting.
	hadObjects map[record.UUID]bool
}

// deletion is the progress of one topic tombstone. The tombstone is kept until a second pass, one grace period after
// the first, finds no objects. A former leader may still be uploading, and a listing may be stale.
type deletion struct {
	firstPassDone bool
	nextAt        int64
}

func (h *Host) graceMs() int64 { return 2 * h.Config.Tier.TimeoutMs }

func (h *Host) runDeletions() {
	d := &h.deletions
	if !d.changed || d.busy {
		return
	}
	d.changed = false
	topic, at, ok := h.nextDeletion()
	if !ok {
		h.Resolve(contract.TierDropTopic)
		return
	}
	if wait := max(at, d.retry.until) - h.NowMs(); wait > 0 {
		h.after(timerDeletions, wait)
	} else if d.busy = h.Owns(true); d.busy {
		h.startJob(&contract.TierJob{Kind: contract.TierDropTopic, Stream: stream.ID{Topic: topic}}, &runningJob{})
	}
}

// nextDeletion returns the topic whose objects are to be deleted next, and when.
func (h *Host) nextDeletion() (topic record.UUID, at int64, ok bool) {
	d, b := &h.deletions, h.Committed.Backup()
	for _, t := range d.late {
		if !h.Committed.HasTombstone(t) && !b.Forked() {
			return t, 0, true
		}
	}
	// A restored topic may still use the objects of a deleted topic. Restore points that are newer than the metadata
	// may also contain that topic.
	if h.Coordinator() != h.Self || b.Forked() || b.Number > 0 && h.Committed.Borrows() {
		d.topics = nil
		return topic, 0, false
	}
	current := map[record.UUID]*deletion{}
	for t := range h.Committed.Tombstones() {
		if !pointsAreLater(b, t.Point) {
			continue
		}
		x := d.topics[t.Topic]
		if x == nil {
			x = &deletion{}
		}
		if current[t.Topic] = x; !ok || x.nextAt < at {
			topic, at, ok = t.Topic, x.nextAt, true
		}
	}
	d.topics = current
	return topic, at, ok
}

func (h *Host) onDropped(r *runningJob, done *contract.TierDone) {
	d, topic := &h.deletions, r.stream.Topic
	if d.busy, d.changed = false, true; done.Failure != contract.TierOK {
		h.increaseBackoff(&d.retry)
		return
	}
	d.retry = backoff{}
	d.late = slices.DeleteFunc(d.late, func(t record.UUID) bool { return t == topic })
	if x := d.topics[topic]; x != nil {
		if x.firstPassDone && done.Count == 0 {
			h.nextRequest().Dropped = append(h.outbox.next.Dropped, topic)
		}
		x.firstPassDone, x.nextAt = true, h.NowMs()+h.graceMs()
	}
}

// cleanUpIfDeleted is called for a removed replica that may have written objects which no committed pointer refers to.
// A broker with outdated metadata can do that for any length of time after the topic's deletion. While deletions are
// paused, the topic may instead be missing because the metadata is older than the store.
func (h *Host) cleanUpIfDeleted(topic record.UUID) {
	d := &h.deletions
	if _, exists := h.Committed.TopicByID(topic); !exists && !slices.Contains(d.late, topic) && !h.DeletionsPaused() {
		d.late, d.changed = append(d.late, topic), true
	}
}

// DeletionReplayed is called for each deletion of a topic that a broker applies before it has assigned its logs.
func (h *Host) DeletionReplayed(topic record.UUID) {
	if d := &h.deletions; h.Committed.HasTombstone(topic) {
		if d.hadObjects == nil {
			d.hadObjects = map[record.UUID]bool{}
		}
		d.hadObjects[topic] = true
	}
}

// DeletedWhileDown is called for a recovered log whose topic has been deleted. The previous process may have uploaded
// its segments before it learned of the deletion. If the deletion left no tombstone, any objects of the topic are newer
// than the metadata, which has been restored. Only the operator may delete those.
func (h *Host) DeletedWhileDown(topic record.UUID) {
	if h.Enabled() && !h.Committed.TierStore().ID.IsZero() && h.deletions.hadObjects[topic] {
		h.cleanUpIfDeleted(topic)
	}
}
