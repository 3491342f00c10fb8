package quorum

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// Key names a replica of the metadata log: a node with one disk. A static voter has no directory,
// and is whoever has its number.
type Key struct {
	ID        record.NodeID
	Directory record.UUID
}

func keyOf(v *image.Voter) Key { return Key{v.ID, v.DirectoryID} }

// voterSet is who votes from an offset on, whether that is committed or not (Raft dissertation
// §4.1).
type voterSet struct {
	at     record.Offset // of its record; NoOffset: configured, or given when the directory was formatted
	level  int16         // of kraft.version
	voters []image.Voter // rising ids; never changed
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

// find returns the voter that has a number; nil: none has.
func (s *voterSet) find(id record.NodeID) *image.Voter {
	if i := slices.Index(s.ids, id); i >= 0 {
		return &s.voters[i]
	}
	return nil
}

// has reports whether a replica votes. Another disk of the same node does not: it lacks what the
// voter has promised.
func (s *voterSet) has(k Key) bool {
	v := s.find(k.ID)
	return v != nil && (v.DirectoryID.IsZero() || v.DirectoryID == k.Directory)
}

// without returns the other voters.
func (s *voterSet) without(id record.NodeID) []image.Voter {
	return slices.DeleteFunc(slices.Clone(s.voters), func(v image.Voter) bool { return v.ID == id })
}

// set returns the voters that count: the last ones of the log.
func (q *Quorum) set() *voterSet { return &q.sets[len(q.sets)-1] }

// placeAt returns the place of the set that is in force where a log ends.
func (q *Quorum) placeAt(end record.Offset) int {
	i := len(q.sets) - 1
	for i > 0 && q.sets[i].at >= end {
		i--
	}
	return i
}

func (q *Quorum) self() Key { return Key{q.cfg.Self, q.cfg.Directory} }

// own is this node as a Voters record has it.
func (q *Quorum) own() image.Voter {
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

// Voters returns who votes, by rising id. It must not be changed.
func (q *Quorum) Voters() []image.Voter { return q.set().voters }

// VoterIDs returns their numbers. It must not be changed.
func (q *Quorum) VoterIDs() []record.NodeID { return q.set().ids }

// KRaftVersion returns the level of kraft.version: 1 if the voters are in the log.
func (q *Quorum) KRaftVersion() int16 { return q.set().level }

// Alone reports whether this node is the only voter: it leads without asking anybody.
func (q *Quorum) Alone() bool { return q.voter && len(q.set().ids) == 1 }

// stands reports whether this node may stand for election. Who is removed does until that is
// committed: the others may lack the record, and cannot win against its longer log (Raft
// dissertation §4.2.2).
func (q *Quorum) stands() bool {
	if q.abstains && q.set().level == 0 || q.cfg.BrokerOnly || q.distrusted || q.cfg.Copies && q.empty() {
		return false
	}
	n := len(q.sets)
	return q.voter || n > 1 && q.hw <= q.set().at && q.sets[n-2].level > 0 && q.sets[n-2].has(q.self())
}

// Check refuses a control record by which no quorum can go on.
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

// Take enters the control records of a batch of the log that ends with an offset. It reports
// whether they say who votes: then Settle is due, once the log is read back.
func (q *Quorum) Take(at record.Offset, controls []image.Control) bool {
	level, voters, says := q.set().level, q.set().voters, false
	for _, r := range controls {
		switch r := r.(type) {
		case *image.KRaftVersion:
			level, says = r.Level, true
		case *image.Voters:
			voters, says = r.Voters, true
		}
	}
	if says {
		q.sets = append(q.sets, newSet(at, level, voters))
		q.findSelf()
	}
	return says
}

// Restore begins anew with the control records of a snapshot.
func (q *Quorum) Restore(end record.Offset, controls []image.Control) {
	q.sets = []voterSet{q.configured()}
	if q.Take(end-1, controls) {
		q.sets = q.sets[1:]
	}
	q.findSelf()
}

// takeBack forgets the sets whose records a cut has taken.
func (q *Quorum) takeBack(end record.Offset) {
	q.sets = q.sets[:q.placeAt(end)+1]
	q.findSelf()
}

func (q *Quorum) findSelf() { q.voter = !q.cfg.BrokerOnly && q.set().has(q.self()) }

// SnapshotControls returns what the first batch of a snapshot holds behind its header: the voters
// that are in force at its end, where kraft.version keeps them in the log. Earlier ones are
// forgotten.
func (q *Quorum) SnapshotControls(end record.Offset) []image.Control {
	q.sets = q.sets[q.placeAt(end):]
	s := &q.sets[0]
	if s.level == 0 {
		return nil
	}
	return []image.Control{&image.KRaftVersion{Level: s.level}, &image.Voters{Voters: s.voters}}
}

// Settle draws what follows from other voters than before.
func (q *Quorum) Settle(now int64, f *Facts) {
	if level := q.set().level; level > q.schema {
		q.schema = level
		q.save(f)
	}
	switch {
	case q.role == Leader:
		q.checked = max(q.checked, now) // the new majority has its whole time
		q.meetVoters(now)
		q.advance(f)
	case (q.role == Prospective || q.role == Candidate) && !q.stands():
		q.becomeUnattached(now, q.epoch, f)
	}
}

// sameVoter reports whether two entries say the same. Kafka keeps endpoints in no order.
func sameVoter(a, b *image.Voter) bool {
	lacks := func(e image.VoterEndpoint) bool { return !slices.Contains(b.Endpoints, e) }
	return keyOf(a) == keyOf(b) && a.Min == b.Min && a.Max == b.Max && len(a.Endpoints) == len(b.Endpoints) &&
		!slices.ContainsFunc(a.Endpoints, lacks)
}

// outdated reports whether the log has this voter with other endpoints or levels than it has now.
// One that was started without a listener leaves them as they are.
func (q *Quorum) outdated() bool {
	own := q.own()
	return q.voter && q.set().level > 0 && len(own.Endpoints) > 0 && !sameVoter(&own, q.set().find(own.ID))
}
