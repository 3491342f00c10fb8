package leader

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// survivor is a leader whose log has a closed segment at offset 0 and an active one at offset 3. A reassignment removes
// its only follower, broker 2.
type survivor struct {
	*node
	t   *testing.T
	rep *replica.Replica
}

func newSurvivor(t *testing.T, adding ...record.NodeID) *survivor {
	n, rep := newNode(t)
	rep.Rest(0, rep.Roll.Index)
	rep.Append(&record.Batch{Count: 1, Size: 70}, 0, 0)
	rep.OnWritten(rep.Generation, rep.Ends.Log, &partition.Facts{})
	s := &survivor{n, t, rep}
	both := []record.NodeID{n.Self, 2}
	s.reassign(func(a *partition.Assignment) {
		a.LeaderEpoch++
		a.Replicas, a.ISR, a.Adding, a.Removes, a.Survives = both, both, adding, true, true
	})
	return s
}

func (s *survivor) reassign(change func(*partition.Assignment)) {
	a := *s.rep.Assigned()
	a.PartitionEpoch++
	change(&a)
	s.rep.Assign(a, s.NowMs(), &partition.Facts{})
	s.replica.ReviewVerification(s.rep)
}

// wantProposal checks whether the leader proposes "nothing", an ISR that "holds" the removal, or one that "confirms".
func (s *survivor) wantProposal(want string) {
	s.t.Helper()
	got := "nothing"
	if s.leader.MaybeAlterISR(s.rep); s.leader.propose() {
		if got = "confirms"; s.leader.alterPartition.body.Topics[0].Partitions[0].UnknownTags.Len() > 0 {
			got = "holds"
		}
		s.rep.Refused(false, &partition.Facts{})
	}
	if got != want {
		s.t.Fatalf("the proposal is %q, want %q", got, want)
	}
}

// read completes the only running job, which must read the segment at base from pos on.
func (s *survivor) read(base record.Offset, pos stream.Pos, done contract.Scrubbed) {
	s.t.Helper()
	jobs := s.Effects.Jobs
	if len(jobs) != 1 || jobs[0].Scrub.Base != base || jobs[0].Scrub.Pos != pos {
		s.t.Fatalf("the jobs are %+v, want one read of segment %d at byte %d", jobs, base, pos)
	}
	s.Effects.Jobs = nil
	if damaged, _ := s.replica.OnScrubJobDone(s.rep.ID, &done); damaged != nil {
		s.replica.AddLost(damaged, done.Lost)
	}
}

func (s *survivor) readAll(lost contract.OffsetRange) {
	s.t.Helper()
	s.wantProposal("nothing")
	s.read(0, 0, contract.Scrubbed{Pos: 100, Next: 3, Done: true, Lost: lost})
	s.wantProposal("nothing")
	s.read(3, 0, contract.Scrubbed{Pos: 70, Next: 4, Done: true})
}

func TestSurvivorConfirmsAfterReadingItsLog(t *testing.T) {
	s := newSurvivor(t)
	s.readAll(contract.OffsetRange{})
	s.wantProposal("confirms")

	s.reassign(func(a *partition.Assignment) { a.LeaderEpoch++ })
	s.readAll(contract.OffsetRange{})

	s.reassign(func(a *partition.Assignment) { a.Survives = false })
	s.reassign(func(a *partition.Assignment) { a.Survives = true })
	s.readAll(contract.OffsetRange{})
}

func TestSurvivorShrinksTheISRDuringVerification(t *testing.T) {
	s := newSurvivor(t)
	s.Now.Mono += contract.Instant(2 * s.Config.Replication.LagMs * 1e6)
	s.wantProposal("holds")
}

func TestSurvivorReadsAReplacedSegmentAgain(t *testing.T) {
	s := newSurvivor(t)
	s.wantProposal("nothing")
	s.read(0, 0, contract.Scrubbed{Pos: 50, Next: 1})
	s.read(0, 50, contract.Scrubbed{Done: true}) // the file is gone
	s.rep.Swap(stream.Segment{File: 1, Size: 80}, 0)
	s.replica.ScrubTimerDue(1) // the retry
	s.readAll(contract.OffsetRange{})
	s.wantProposal("confirms")
}

func TestCorruptSurvivorKeepsReplicasThatMayRepairIt(t *testing.T) {
	for name, c := range map[string]struct { // any order
		adding []record.NodeID
		end    record.Offset
		want   string
	}{
		"an original replica":                  {nil, 1, "nothing"},
		"an added replica with the records":    {[]record.NodeID{2}, 2, "nothing"},
		"an added replica without the records": {[]record.NodeID{2}, 1, "confirms"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSurvivor(t, c.adding...)
			s.readAll(contract.OffsetRange{From: 1, To: 2})
			s.rep.Heard(2, 7, 7, c.end, 0, s.NowMs(), &partition.Facts{})
			s.wantProposal(c.want)
			blocked := func(n contract.Note) bool { return n.Kind == contract.NoteRemovalBlocked }
			if !slices.ContainsFunc(s.Effects.Notes, blocked) {
				t.Error("the cause of the wait is not logged")
			}
		})
	}
}

func TestRemovalAcceptsCorruptionThatWasKnown(t *testing.T) {
	s := newSurvivor(t)
	s.reassign(func(a *partition.Assignment) { a.ISR = []record.NodeID{s.Self} })
	s.readAll(contract.OffsetRange{From: 1, To: 2})
	s.wantProposal("nothing")
	repeat := func() {
		s.reassign(func(a *partition.Assignment) { a.Survives = false })
		s.reassign(func(a *partition.Assignment) { a.Survives = true })
	}
	repeat()
	s.readAll(contract.OffsetRange{From: 1, To: 2})
	s.wantProposal("confirms")

	repeat()
	s.readAll(contract.OffsetRange{From: 0, To: 1})
	s.wantProposal("nothing")
}
