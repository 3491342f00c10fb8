package oracle

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
)

// With a dynamic quorum, the oracle reads the voter set from each node's own log.

// Voter is a node with one particular disk. A static voter has no directory ID, and matches any disk of the node.
type Voter struct {
	ID        record.NodeID
	Directory record.UUID
}

// Is reports whether the voter matches a node with the given disk.
func (v Voter) Is(disk Voter) bool {
	return v.ID == disk.ID && (v.Directory.IsZero() || v.Directory == disk.Directory)
}

// Voters is the voter set of one record, or the initial set of a run.
type Voters []Voter

// Has reports whether the set includes a node with the given disk.
func (s Voters) Has(disk Voter) bool {
	return slices.ContainsFunc(s, func(v Voter) bool { return v.Is(disk) })
}

// Static reports whether the set comes from the static configuration.
func (s Voters) Static() bool { return len(s) > 0 && s[0].Directory.IsZero() }

// Majority reports whether holds is true for more than half of the voters.
func (s Voters) Majority(holds func(Voter) bool) bool {
	n := 0
	for _, v := range s {
		if holds(v) {
			n++
		}
	}
	return n > len(s)/2
}

func (s Voters) String() (text string) {
	for _, v := range s {
		text += fmt.Sprintf(" %d:%.4s", v.ID, v.Directory)
	}
	return "{" + text + " }"
}

// voterHistory is the oracle's state for a quorum whose voters change.
type voterHistory struct {
	first        Voters
	written      map[Batch]Voters
	writtenEnd   record.Offset // no key of written starts at or after this offset
	committed    []Batch       // the committed keys of written, sorted by offset
	removedDisks map[Voter]*Disk
}

// Changes makes the oracle read the voters from the logs. first applies until a log contains a voter set.
func (q *Quorum) Changes(first Voters) {
	q.dynamic = &voterHistory{first: first, written: map[Batch]Voters{}, removedDisks: map[Voter]*Disk{}}
}

// Swapped records that a stopped node now has a different disk. out is the old disk, whose data still counts for the
// majorities that it was part of.
func (q *Quorum) Swapped(now Voter, out *Disk) {
	n := q.node(now.ID)
	if out != nil {
		q.dynamic.removedDisks[n.disk()] = out
		q.markReplaced(now.ID)
	}
	delete(q.dynamic.removedDisks, now)
	n.directory = now.Directory
	q.Recovered(now.ID)
}

func (n *quorumNode) disk() Voter { return Voter{n.ID, n.directory} }

// oracleName returns the name of an oracle. Some have a different name with a dynamic quorum.
func (q *Quorum) oracleName(static, dynamic string) string {
	if q.dynamic != nil {
		return dynamic
	}
	return static
}

// committedBelow returns the committed voter set that is in effect at an offset.
func (c *voterHistory) committedBelow(end record.Offset) Voters {
	for _, b := range slices.Backward(c.committed) {
		if b.Next <= end {
			return c.written[b]
		}
	}
	return c.first
}

// Committed returns the latest committed voter set.
func (q *Quorum) Committed() Voters { return q.dynamic.committedBelow(q.end()) }

// Changed returns the number of committed voter set records.
func (q *Quorum) Changed() int { return len(q.dynamic.committed) }

// CommittedSince returns the committed voter sets after the given number of records.
func (q *Quorum) CommittedSince(changed int) (sets []Voters) {
	for _, b := range q.dynamic.committed[changed:] {
		sets = append(sets, q.dynamic.written[b])
	}
	return sets
}

// StoredEpoch returns the quorum epoch that is durable on a node's disk.
func (q *Quorum) StoredEpoch(id record.NodeID) record.Epoch { return q.durableState(q.node(id)).Epoch }

// PossibleVoterSets returns the voter sets under which a leader may still be elected: the latest committed set,
// followed by the uncommitted sets in any log, newest first. It returns nil if the voters are static.
func (q *Quorum) PossibleVoterSets() []Voters {
	if q.dynamic == nil {
		return nil
	}
	var open []Batch
	for _, n := range q.nodes {
		for _, b := range n.batches {
			if _, ok := q.dynamic.written[b]; ok && b.Next > q.end() && !slices.Contains(open, b) {
				open = append(open, b)
			}
		}
	}
	slices.SortFunc(open, func(a, b Batch) int { return int(b.Epoch - a.Epoch) })
	sets := []Voters{q.Committed()}
	for _, b := range open {
		sets = append(sets, q.dynamic.written[b])
	}
	return sets
}

// writtenBy returns the voter set that a batch contains, if it contains one.
func (h *voterHistory) writtenBy(b Batch) (voters Voters, ok bool) {
	if b.Base < h.writtenEnd {
		voters, ok = h.written[b]
	}
	return voters, ok
}

// votersOf returns the voter set according to a node's log.
func (q *Quorum) votersOf(n *quorumNode) (voters Voters) {
	if q.dynamic == nil {
		voters = make(Voters, 0, len(q.nodes))
		for _, v := range q.nodes {
			if v.Voter {
				voters = append(voters, Voter{ID: v.ID})
			}
		}
		return voters
	}
	for _, b := range slices.Backward(n.batches) {
		if voters, ok := q.dynamic.writtenBy(b); ok {
			return voters
		}
	}
	return q.dynamic.committedBelow(n.start)
}

// voterKeeps reports whether a voter's disk has a batch, even if the disk has been removed from its node.
func (q *Quorum) voterKeeps(v Voter, b Batch) bool {
	if n := q.node(v.ID); v.Is(n.disk()) && n.isDurable(b) {
		return true
	}
	if q.dynamic == nil {
		return false
	}
	for of, disk := range q.dynamic.removedDisks { // any order: one is enough
		if has, below := disk.Keeps(disk.Root(0)+metadataDir, b); v.Is(of) && (has || below) {
			return true
		}
	}
	return false
}

// votersIn returns the voter set in a control batch, or nil.
func votersIn(b *record.Batch) (voters Voters) {
	for records := b.Records(nil, nil); b.Control() && records.Next(); {
		kind, _ := record.ParseControlKey(records.Record.Key)
		r, _ := image.ParseControl(kind, records.Record.Value)
		if set, ok := r.(*image.Voters); ok {
			for _, v := range set.Voters {
				voters = append(voters, Voter{v.ID, v.DirectoryID})
			}
		}
	}
	slices.SortFunc(voters, func(a, b Voter) int { return int(a.ID - b.ID) })
	return voters
}

// checkChangeOfVoters checks a batch before it is appended (oracle V2). A new voter set differs from the previous one
// by at most one voter, the previous set is committed, and the leader has committed a record in its own epoch.
// Otherwise two majorities might not overlap.
func (q *Quorum) checkChangeOfVoters(n *quorumNode, batch *record.Batch) {
	b, next := BatchOf(batch), votersIn(batch)
	if _, known := q.dynamic.written[b]; next == nil || known {
		return
	}
	before, differ := q.votersOf(n), 0
	open := slices.ContainsFunc(n.batches, func(earlier Batch) bool {
		return q.dynamic.written[earlier] != nil && !slices.Contains(q.dynamic.committed, earlier)
	})
	q.dynamic.written[b], q.dynamic.writtenEnd = next, max(q.dynamic.writtenEnd, b.Base+1)
	for _, v := range next {
		if !before.Has(v) {
			differ++
			q.reach(mark.VoterAdded)
		}
	}
	for _, v := range before {
		if !slices.ContainsFunc(next, v.Is) {
			differ++
			q.reach(mark.VoterRemoved)
		}
	}
	if !next.Has(n.disk()) {
		q.reach(mark.LeaderRemoved)
	}
	if before.Static() {
		q.reach(mark.VotersRaised)
	}
	last := len(q.committed) - 1
	switch {
	case differ > 1:
		q.fail("V2",
			"%s changed the quorum voters from %v to %v at offset %d, but may add or remove only one voter at a time",
			n.Name, before, next, b.Base)
	case differ == 1 && open:
		q.fail("V2", "%s changed the voters from %v to %v at offset %d before the previous change was committed",
			n.Name, before, next, b.Base)
	case differ == 1 && (last < 0 || q.committed[last].Epoch < b.Epoch):
		q.fail("V2", "quorum leader %s changed the voters from %v to %v at offset %d, but must first commit a "+
			"record in its own epoch %d",
			n.Name, before, next, b.Base, b.Epoch)
	}
}

// checkVoteRequest verifies that a candidate requests votes only from the voters in its log (oracle V2).
func (q *Quorum) checkVoteRequest(n *quorumNode, req *kmsg.VoteRequest) {
	asked := Voter{record.NodeID(req.VoterID), req.Topics[0].Partitions[0].VoterDirectoryID}
	if voters := q.votersOf(n); !slices.Contains(voters, asked) {
		q.fail("V2", "%s requested a vote from %v, which is not one of the voters %v in the candidate's metadata log",
			n.Name, Voters{asked}, voters)
	}
}

// checkSnapshotVoters verifies that a snapshot lists the voters that are in effect at its end offset (oracle V2).
func (q *Quorum) checkSnapshotVoters(n *quorumNode, end record.Offset, file []byte) {
	it := record.Batches(file)
	if !it.Next() {
		return
	}
	has, want := votersIn(&it.Batch), q.dynamic.committedBelow(end)
	if !slices.Equal(has, want) && !(has == nil && want.Static()) {
		q.fail("V2", "%s stored a metadata snapshot at offset %d that lists the voters %v, expected %v", n.Name,
			end, has,
			want)
	}
}
