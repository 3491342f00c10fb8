package oracle

import (
	"fmt"

	"odradek/core/record"
	"odradek/sim/mark"
)

// Offsets that a transaction commits are pending until its marker. They then take effect, unless the log has a later
// commit or a tombstone for the same key.

// pendingKey identifies a pending offset of a producer's transaction.
type pendingKey struct {
	producer record.ProducerID
	offsetKey
}

// CommittedAs returns the metadata with which a member identifies itself in a transactional offset commit.
func CommittedAs(member string, generation int32) string {
	return fmt.Sprintf("%d %s", generation, member)
}

// recordPending records a transactional offset commit, and verifies that it is from a member of the current generation
// (oracle G2).
func (l *Groups) recordPending(f *groupState, got *storedRecord) {
	if at := (pendingKey{f.txnProducer, got.key}); l.pending[at] == 0 {
		l.pending[at] = l.event()
	}
	o := f.pending[f.txnProducer][got.key]
	var member string
	var generation int32
	if _, err := fmt.Sscanf(o.Metadata, "%d %s", &generation, &member); err != nil {
		return // The commit is not from a group member.
	}
	// A generation is stored together with its assignments, and a transaction need not wait for them.
	if c := l.commitRecord(f, got, &o); c.epochs != nil || c.group == nil || generation <= c.group.Generation {
		l.checkCommitter(got.group, "in a transaction", member, generation, c, true)
	}
}

// resolvePending applies a transaction marker.
func (l *Groups) resolvePending(f *groupState, by record.ProducerID, commit bool) {
	pending := f.pending[by]
	f.applyMarker(by, commit)
	for at := range l.pending { // any order: the offsets are independent
		if at.producer != by || l.logOf(at.group).state != f {
			continue
		}
		delete(l.pending, at)
		if o, exists := pending[at.offsetKey]; exists && f.offsets[at.offsetKey].at == o.at && commit {
			l.offsets[at.offsetKey] = append(l.offsets[at.offsetKey], offsetVersion{l.event(), o.Offset})
		} else if commit {
			l.reach(mark.HandsCrossed)
		}
	}
}

// pendingSince returns the event since which a transaction has had a pending offset for the key, or 0 if none has.
func (l *Groups) pendingSince(place offsetKey) (since int64) {
	for by, pending := range l.logOf(place.group).state.pending { // any order: a minimum
		if _, exists := pending[place]; exists && (since == 0 || l.pending[pendingKey{by, place}] < since) {
			since = l.pending[pendingKey{by, place}]
		}
	}
	return since
}

// CheckStable verifies that a request for stable offsets does not return an offset that had a pending transactional
// commit from the request until the response (oracle G3).
func (l *Groups) CheckStable(a *GroupRequest, topic string, partition int32) {
	if since := l.pendingSince(offsetKey{a.group, topic, partition}); since != 0 && since < l.since(a) {
		l.fail("G3", "group %s: %s returned a committed offset for %s-%d (requested at simulator event %d), but "+
			"should have returned UNSTABLE_OFFSET_COMMIT because a transactional commit has been pending "+
			"since event %d",
			a.group, l.nodes[a.node-1].Name, topic, partition, a.Call, since)
	}
}
