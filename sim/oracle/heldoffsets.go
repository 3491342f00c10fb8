package oracle

import (
	"fmt"

	"odradek/core/record"
	"odradek/sim/mark"
)

// Offsets that a transaction commits are held until its marker. Then they count, unless the log has a
// later one, or a tombstone.

// heldPlace is where a producer's transaction holds an offset.
type heldPlace struct {
	by record.ProducerID
	offsetPlace
}

// CommittedAs is what a member writes beside an offset that it commits in a transaction: who it is.
func CommittedAs(member string, generation int32) string {
	return fmt.Sprintf("%d %s", generation, member)
}

// enterHeld: a transaction commits offsets only for a member of the present generation (G2).
func (l *Groups) enterHeld(f *fold, got *storedRecord) {
	if at := (heldPlace{f.within, got.place}); l.held[at] == 0 {
		l.held[at] = l.event()
	}
	o := f.held[f.within][got.place]
	var member string
	var generation int32
	if _, err := fmt.Sscanf(o.Metadata, "%d %s", &generation, &member); err != nil {
		return // of no member
	}
	// A generation is stored with its assignments, and a transaction need not wait for them.
	if c := l.commitRecord(f, got, &o); c.epochs != nil || c.group == nil || generation <= c.group.Generation {
		l.checkCommitter(got.group, "in a transaction", member, generation, c, true)
	}
}

// endHeld takes in a marker.
func (l *Groups) endHeld(f *fold, by record.ProducerID, commit bool) {
	held := f.held[by]
	f.mark(by, commit)
	for at := range l.held { // any order: each by itself
		if at.by != by || l.of(at.group).fold != f {
			continue
		}
		delete(l.held, at)
		if o, there := held[at.offsetPlace]; there && f.offsets[at.offsetPlace].at == o.at && commit {
			l.offsets[at.offsetPlace] = append(l.offsets[at.offsetPlace], offsetVersion{l.event(), o.Offset})
		} else if commit {
			l.reach(mark.HandsCrossed)
		}
	}
}

// heldSince is the event since which a transaction has held an offset of a place; 0: none does.
func (l *Groups) heldSince(place offsetPlace) (since int64) {
	for by, held := range l.of(place.group).fold.held { // any order: a minimum
		if _, there := held[place]; there && (since == 0 || l.held[heldPlace{by, place}] < since) {
			since = l.held[heldPlace{by, place}]
		}
	}
	return since
}

// CheckStable: who asks for stable offsets is told none that a transaction has held from the call to
// the answer (G3).
func (l *Groups) CheckStable(a *Asked, topic string, partition int32) {
	if since := l.heldSince(offsetPlace{a.group, topic, partition}); since != 0 && since < l.since(a) {
		l.broken("G3", "group %s: %s returned a committed offset for %s-%d (requested at simulator event %d), but "+
			"should have returned UNSTABLE_OFFSET_COMMIT because a transactional commit has been pending "+
			"since event %d",
			a.group, l.nodes[a.node-1].Name, topic, partition, a.Call, since)
	}
}
