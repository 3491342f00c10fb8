package oracle

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
)

// Where voters change, who votes is read from the logs, as each node has them.

// Voter is a node with one disk. A static one has no directory, and is whichever disk the node has.
type Voter struct {
	ID        record.NodeID
	Directory record.UUID
}

// Is reports whether a voter is a node with a certain disk.
func (v Voter) Is(disk Voter) bool {
	return v.ID == disk.ID && (v.Directory.IsZero() || v.Directory == disk.Directory)
}

// Voters are those of one record, or those that a world begins with.
type Voters []Voter

// Has reports whether a node with a certain disk is among them.
func (s Voters) Has(disk Voter) bool {
	return slices.ContainsFunc(s, func(v Voter) bool { return v.Is(disk) })
}

// Static reports whether they are those of the configuration.
func (s Voters) Static() bool { return len(s) > 0 && s[0].Directory.IsZero() }

// Majority reports whether something holds for more than half of them.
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

// changing is the book of a quorum whose voters change.
type changing struct {
	first     Voters
	written   map[Batch]Voters
	committed []Batch // of written, rising
	drawer    map[Voter]*Disk
}

// Changes has the judge read the voters from the logs. first count until a log says otherwise.
func (q *Quorum) Changes(first Voters) {
	q.changing = &changing{first: first, written: map[Batch]Voters{}, drawer: map[Voter]*Disk{}}
}

// Swapped tells that a node which is down has another disk now. The one before is kept as out, and
// what it has promised counts on.
func (q *Quorum) Swapped(now Voter, out *Disk) {
	n := q.node(now.ID)
	if out != nil {
		q.changing.drawer[n.disk()] = out
	}
	delete(q.changing.drawer, now)
	n.directory = now.Directory
	q.Recovered(now.ID)
}

func (n *quorumNode) disk() Voter { return Voter{n.ID, n.directory} }

// rule is the name of a rule: some have another where voters change.
func (q *Quorum) rule(static, dynamic string) string {
	if q.changing != nil {
		return dynamic
	}
	return static
}

// committedBelow returns the committed voters that are in force where a log ends.
func (c *changing) committedBelow(end record.Offset) Voters {
	for _, b := range slices.Backward(c.committed) {
		if b.Next <= end {
			return c.written[b]
		}
	}
	return c.first
}

// Committed returns the last voters that are.
func (q *Quorum) Committed() Voters { return q.changing.committedBelow(q.end()) }

// Changed is how many records of voters are committed.
func (q *Quorum) Changed() int { return len(q.changing.committed) }

// CommittedSince returns the voters of the records that were committed after so many.
func (q *Quorum) CommittedSince(changed int) (sets []Voters) {
	for _, b := range q.changing.committed[changed:] {
		sets = append(sets, q.changing.written[b])
	}
	return sets
}

// StoredEpoch is the epoch that a node's disk knows of.
func (q *Quorum) StoredEpoch(id record.NodeID) record.Epoch { return q.durableState(q.node(id)).Epoch }

// InQuestion returns the voters by which somebody may yet be elected: the last that are committed,
// and behind them those of logs that go further, the latest first.
func (q *Quorum) InQuestion() []Voters {
	var open []Batch
	for _, n := range q.nodes {
		for _, b := range n.batches {
			if _, says := q.changing.written[b]; says && b.Next > q.end() && !slices.Contains(open, b) {
				open = append(open, b)
			}
		}
	}
	slices.SortFunc(open, func(a, b Batch) int { return int(b.Epoch - a.Epoch) })
	sets := []Voters{q.Committed()}
	for _, b := range open {
		sets = append(sets, q.changing.written[b])
	}
	return sets
}

// votersOf returns who votes by a node's log.
func (q *Quorum) votersOf(n *quorumNode) (voters Voters) {
	if q.changing == nil {
		for _, v := range q.nodes {
			if v.Voter {
				voters = append(voters, Voter{ID: v.ID})
			}
		}
		return voters
	}
	for _, b := range slices.Backward(n.batches) {
		if voters, says := q.changing.written[b]; says {
			return voters
		}
	}
	return q.changing.committedBelow(n.start)
}

// voterKeeps reports whether a voter's disk has a batch, be it in its node or not.
func (q *Quorum) voterKeeps(v Voter, b Batch) bool {
	if n := q.node(v.ID); v.Is(n.disk()) && n.keeps(b) {
		return true
	}
	if q.changing == nil {
		return false
	}
	for of, disk := range q.changing.drawer { // any order: one is enough
		if has, below := disk.Keeps(disk.Root(0)+metadataFolder, b); v.Is(of) && (has || below) {
			return true
		}
	}
	return false
}

// votersIn returns the voters that a control batch names; nil: it names none.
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

// checkChangeOfVoters looks at a batch before it enters a log. New voters differ by one at most
// from those before, which are committed; and who changes them has committed a record of its own
// epoch (V2). Else two majorities may not meet.
func (q *Quorum) checkChangeOfVoters(n *quorumNode, batch *record.Batch) {
	b, next := BatchOf(batch), votersIn(batch)
	if _, known := q.changing.written[b]; next == nil || known {
		return
	}
	before, differ := q.votersOf(n), 0
	open := slices.ContainsFunc(n.batches, func(earlier Batch) bool {
		return q.changing.written[earlier] != nil && !slices.Contains(q.changing.committed, earlier)
	})
	q.changing.written[b] = next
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
		q.broken("V2",
			"%s changed the quorum voters from %v to %v at offset %d, but may add or remove only one voter at a time",
			n.Name, before, next, b.Base)
	case differ == 1 && open:
		q.broken("V2", "%s changed the voters from %v to %v at offset %d before the previous change was committed",
			n.Name, before, next, b.Base)
	case differ == 1 && (last < 0 || q.committed[last].Epoch < b.Epoch):
		q.broken("V2", "quorum leader %s changed the voters from %v to %v at offset %d, but must first commit a "+
			"record in its own epoch %d",
			n.Name, before, next, b.Base, b.Epoch)
	}
}

// checkElected: who leads has the votes of a majority of the voters that its log names (V1).
func (q *Quorum) checkElected(n *quorumNode) {
	voters := q.votersOf(n)
	if !voters.Majority(func(v Voter) bool {
		for _, votes := range []map[vote]record.NodeID{q.votes, q.lostVotes} {
			for given, candidate := range votes { // any order: one is enough
				if given.epoch == n.epoch && candidate == n.ID && v.Is(given.by) {
					return true
				}
			}
		}
		return v.Is(n.disk())
	}) {
		q.broken("V1", "%s is quorum leader in epoch %d without votes from a majority of the voters %v", n.Name,
			n.epoch, voters)
	}
}

// checkAsked: a candidate asks the voters that its log names (V2).
func (q *Quorum) checkAsked(n *quorumNode, req *kmsg.VoteRequest) {
	asked := Voter{record.NodeID(req.VoterID), req.Topics[0].Partitions[0].VoterDirectoryID}
	if voters := q.votersOf(n); !slices.Contains(voters, asked) {
		q.broken("V2", "%s requested a vote from %v, which is not one of the voters %v in the candidate's metadata log",
			n.Name, Voters{asked}, voters)
	}
}

// checkSnapshotVoters: a snapshot names the voters that are in force at its end (V2).
func (q *Quorum) checkSnapshotVoters(n *quorumNode, end record.Offset, file []byte) {
	it := record.Batches(file)
	if !it.Next() {
		return
	}
	has, want := votersIn(&it.Batch), q.changing.committedBelow(end)
	if !slices.Equal(has, want) && !(has == nil && want.Static()) {
		q.broken("V2", "%s stored a metadata snapshot at offset %d that lists the voters %v, expected %v", n.Name,
			end, has,
			want)
	}
}
