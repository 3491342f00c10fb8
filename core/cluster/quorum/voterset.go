package quorum

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// Key identifies a replica of the metadata log by its node ID and directory ID. A static voter has no directory ID, and
// matches any replica with its node ID.
type Key struct {
	ID        record.NodeID
	Directory record.UUID
}

func keyOf(v *image.Voter) Key { return Key{v.ID, v.DirectoryID} }

// voterSet is the set of voters from an offset on. It takes effect before it is committed (Raft dissertation §4.1).
type voterSet struct {
	// The offset of the Voters record, or NoOffset if the set comes from configuration or formatting.
	at     record.Offset
	level  int16         // the level of kraft.version
	voters []image.Voter // sorted by ID, and immutable
	ids    []record.NodeID
}

func newSet(at record.Offset, level int16, voters []image.Voter) voterSet {
	s := voterSet{at: at, level: level, voters: slices.Clone(voters)}
	slices.SortFunc(s.voters, func(a, b image.Voter) int { return int(a.ID) - int(b.ID) })
	for i := range s.voters {
		s.ids = append(s.ids, s.voters[i].ID)
	}
	return s
}

// find returns the voter with the given ID, or nil.
func (s *voterSet) find(id record.NodeID) *image.Voter {
	if i := slices.Index(s.ids, id); i >= 0 {
		return &s.voters[i]
	}
	return nil
}

// has reports whether a replica is a voter. Another disk of the same node is not, because it lacks the voter's votes
// and acknowledged records.
func (s *voterSet) has(k Key) bool {
	v := s.find(k.ID)
	return v != nil && (v.DirectoryID.IsZero() || v.DirectoryID == k.Directory)
}

// without returns the other voters.
func (s *voterSet) without(id record.NodeID) []image.Voter {
	return slices.DeleteFunc(slices.Clone(s.voters), func(v image.Voter) bool { return v.ID == id })
}

// set returns the current voter set, which is the last one in the log.
func (q *Quorum) set() *voterSet { return &q.sets[len(q.sets)-1] }

// setIndexAt returns the index of the voter set that applies to a log with the given end offset.
func (q *Quorum) setIndexAt(end record.Offset) int {
	i := len(q.sets) - 1
	for i > 0 && q.sets[i].at >= end {
		i--
	}
	return i
}

func (q *Quorum) self() Key { return Key{q.cfg.Self, q.cfg.Directory} }

// ownVoter returns this node's entry for a Voters record.
func (q *Quorum) ownVoter() image.Voter {
	return image.Voter{ID: q.cfg.Self, DirectoryID: q.cfg.Directory, Endpoints: q.cfg.Endpoints,
		Max: image.KRaftDynamic}
}

// configured returns the voters of controller.quorum.voters.
func (q *Quorum) configured() voterSet {
	var voters []image.Voter
	for _, id := range q.cfg.Voters {
		v := image.Voter{ID: id}
		if at, ok := q.cfg.Addresses[id]; ok {
			v.Endpoints = []image.VoterEndpoint{{Name: q.cfg.Listener, Host: at.Host, Port: at.Port}}
		}
		voters = append(voters, v)
	}
	return newSet(record.NoOffset, 0, voters)
}

// Voters returns the voters, sorted by ID. The caller must not modify the result.
func (q *Quorum) Voters() []image.Voter { return q.set().voters }

// VoterIDs returns the IDs of the voters. The caller must not modify the result.
func (q *Quorum) VoterIDs() []record.NodeID { return q.set().ids }

// KRaftVersion returns the level of kraft.version: 1 if the voters are in the log.
func (q *Quorum) KRaftVersion() int16 { return q.set().level }

// Alone reports whether this node is the only voter, and so can lead without an election.
func (q *Quorum) Alone() bool { return q.voter && len(q.set().ids) == 1 }

// mayBeCandidate reports whether this node may run for election. A removed voter may still run until its removal is
// committed, because the other voters may lack that record and could not win against its longer log (Raft dissertation
// §4.2.2).
func (q *Quorum) mayBeCandidate() bool {
	if q.abstains && q.set().level == 0 || q.cfg.BrokerOnly || q.distrusted || q.cfg.Copies && q.empty() {
		return false
	}
	n := len(q.sets)
	return q.voter || n > 1 && q.hw <= q.set().at && q.sets[n-2].level > 0 && q.sets[n-2].has(q.self())
}

// Check returns an error for a control record that would make the quorum unusable.
func Check(r image.Control) error {
	switch r := r.(type) {
	case *image.KRaftVersion:
		if r.Level < 0 || r.Level > image.KRaftDynamic {
			return fmt.Errorf("the cluster has finalized kraft.version %d, but this release supports 0 to %d: run a "+
				"newer release",
				r.Level, image.KRaftDynamic)
		}
	case *image.Voters:
		if ids := newSet(0, 0, r.Voters).ids; len(ids) == 0 || ids[0] < 0 || len(slices.Compact(ids)) < len(r.Voters) {
			return errors.New("a Voters record is empty, or contains a negative or duplicate node ID")
		}
	}
	return nil
}

// Take applies the control records of the batch that ends at the given offset. It reports whether they define a new
// voter set. If so, the caller must call Settle once the log is loaded.
func (q *Quorum) Take(at record.Offset, controls []image.Control) bool {
	level, voters, changed := q.set().level, q.set().voters, false
	for _, r := range controls {
		switch r := r.(type) {
		case *image.KRaftVersion:
			level, changed = r.Level, true
		case *image.Voters:
			voters, changed = r.Voters, true
		}
	}
	if changed {
		q.sets = append(q.sets, newSet(at, level, voters))
		q.updateIsVoter()
	}
	return changed
}

// Restore resets the voter sets from the control records of a snapshot.
func (q *Quorum) Restore(end record.Offset, controls []image.Control) {
	q.sets = []voterSet{q.configured()}
	if q.Take(end-1, controls) {
		q.sets = q.sets[1:]
	}
	q.updateIsVoter()
}

// truncateSets discards the voter sets whose records were truncated.
func (q *Quorum) truncateSets(end record.Offset) {
	q.sets = q.sets[:q.setIndexAt(end)+1]
	q.updateIsVoter()
}

func (q *Quorum) updateIsVoter() { q.voter = !q.cfg.BrokerOnly && q.set().has(q.self()) }

// SnapshotControls returns the control records that follow a snapshot's header. For a dynamic quorum, they hold the
// voters at the end of the snapshot. It also discards the earlier voter sets.
func (q *Quorum) SnapshotControls(end record.Offset) []image.Control {
	q.sets = q.sets[q.setIndexAt(end):]
	s := &q.sets[0]
	if s.level == 0 {
		return nil
	}
	return []image.Control{&image.KRaftVersion{Level: s.level}, &image.Voters{Voters: s.voters}}
}

// Settle updates the node's role and state after the voters have changed.
func (q *Quorum) Settle(now int64, f *Facts) {
	if level := q.set().level; level > q.schema {
		q.schema = level
		q.save(f)
	}
	switch {
	case q.role == Leader:
		q.checked = max(q.checked, now) // the new majority gets a full timeout
		q.meetVoters(now)
		q.advance(f)
	case (q.role == Prospective || q.role == Candidate) && !q.mayBeCandidate():
		q.becomeUnattached(now, q.epoch, f)
	}
}

// sameVoter reports whether two entries are equal. It ignores the order of the endpoints, which Kafka does not
// preserve.
func sameVoter(a, b *image.Voter) bool {
	lacks := func(e image.VoterEndpoint) bool { return !slices.Contains(b.Endpoints, e) }
	return keyOf(a) == keyOf(b) && a.Min == b.Min && a.Max == b.Max && len(a.Endpoints) == len(b.Endpoints) &&
		!slices.ContainsFunc(a.Endpoints, lacks)
}

// ownEntryOutdated reports whether the log has stale endpoints or versions for this voter. A node that was started
// without a listener leaves them unchanged.
func (q *Quorum) ownEntryOutdated() bool {
	own := q.ownVoter()
	return q.voter && q.set().level > 0 && len(own.Endpoints) > 0 && !sameVoter(&own, q.set().find(own.ID))
}
