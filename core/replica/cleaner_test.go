package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
	"odradek/internal/testkit/parts"
)

// newCompactedLog returns a compacted log with one closed and one active segment.
func newCompactedLog(t *testing.T) (*Logs, *Replica) {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	return l, openCompactedReplica(l, p, 0)
}

func openCompactedReplica(l *Logs, p *parts.Parts, partitionID int32) *Replica {
	id, log := p.ID, *p.Log
	id.Partition = partitionID
	log.Segments = []stream.Segment{{Size: 100}, {Base: 2, Size: 100}}
	rep := l.Open(id, p.Topic, &log, false)
	rep.Assign(p.Assigned, 0, &partition.Facts{})
	rep.Compaction = stream.Compaction{On: true}
	return rep
}

// fileResult returns the cleaner's result for one output file.
func fileResult() *contract.Compacted { return &contract.Compacted{File: 0} }

func finalResult() *contract.Compacted {
	return &contract.Compacted{File: record.NoOffset, Done: true, End: 2}
}

// If the cleaner fails, its output is deleted and the log becomes uncleanable. If the log was truncated in the
// meantime, it is retried instead.
func TestFailedCompaction(t *testing.T) {
	for _, truncated := range []bool{false, true} {
		l, rep := newCompactedLog(t)
		l.clean(rep, &stream.Dirty{To: 2})
		if truncated {
			l.DiscardCleaning(rep.ID)
		}
		l.OnCompacted(l.cleaning.job, &contract.Compacted{Err: errcode.CorruptMessage, Why: "rot",
			File: record.NoOffset})
		ops := l.Effects.Disk
		if len(ops) != 1 || ops[0].Kind != contract.DiskSwap || !ops[0].All || rep.Uncleanable == truncated ||
			l.cleaning.job != 0 {
			t.Errorf("truncated %t: %+v, uncleanable: %t, job: %d", truncated, ops, rep.Uncleanable,
				l.cleaning.job)
		}
	}
}

// The cleaner's output is held until the log is committed up to the end that the cleaner saw. It is discarded if the
// log is truncated, or the source segments are deleted, in the meantime.
func TestHeldFilesAreDiscarded(t *testing.T) {
	for name, invalidate := range map[string]func(*Logs, *Replica){ // any order: independent cases
		"truncated while one is held": func(l *Logs, rep *Replica) {
			if l.OnCompacted(l.cleaning.job, fileResult()); len(rep.run.held) != 1 {
				t.Fatalf("held: %v", rep.run.held)
			}
			l.DiscardCleaning(rep.ID)
		},
		"truncated before one is made": func(l *Logs, rep *Replica) {
			l.DiscardCleaning(rep.ID)
			l.OnCompacted(l.cleaning.job, fileResult())
		},
		"deleted while one is held": func(l *Logs, rep *Replica) {
			l.OnCompacted(l.cleaning.job, fileResult())
			rep.DeleteBelow(rep.Segments()[1].Base)
			rep.run.upTo = rep.HighWatermark()
			l.SwapHeld(rep)
		},
	} {
		l, rep := newCompactedLog(t)
		l.clean(rep, &stream.Dirty{To: 2})
		x := rep.run
		x.upTo = rep.Ends.Log + 1 // not committed yet
		invalidate(l, rep)
		if ops := l.Effects.Disk; len(ops) != 1 || ops[0].Kind != contract.DiskSwap || !ops[0].All || len(x.held) > 0 ||
			!x.discarded {
			t.Errorf("%s: %+v, held: %v", name, ops, x.held)
		}
		if l.OnCompacted(l.cleaning.job, finalResult()); rep.Cleaned != 0 {
			t.Errorf("%s: clean up to %d", name, rep.Cleaned)
		}
	}
}

// A partition can be removed from a broker and assigned to it again while the cleaner runs. The cleaner's output is
// then deleted, and the new log is compacted only after that deletion, which would also remove the new output.
func TestCompactionOfReplacedReplicaIsDiscarded(t *testing.T) {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	old := openCompactedReplica(l, p, 0)
	l.clean(old, &stream.Dirty{To: 2})
	l.Remove(old)
	rep := openCompactedReplica(l, p, 0)
	l.Effects.Disk, l.Effects.Jobs = nil, nil
	l.OnCompacted(l.cleaning.job, fileResult())
	l.OnCompacted(l.cleaning.job, finalResult())
	if ops := l.Effects.Disk; len(ops) != 1 || ops[0].Kind != contract.DiskSwap || !ops[0].All {
		t.Fatalf("the output is not deleted: %+v", ops)
	}
	startsCompaction := func() bool {
		l.CleaningDue()
		l.CleanSlice(env.WorkPerStep)
		return len(l.Effects.Jobs) > 0
	}
	if startsCompaction() {
		t.Fatal("the new log is compacted before the old output is deleted")
	}
	l.OnCleanedDropped(rep.ID)
	if !startsCompaction() || rep.Cleaned != 0 {
		t.Errorf("after the deletion, the new log is clean up to %d, jobs: %+v", rep.Cleaned, l.Effects.Jobs)
	}
}

// While one log waits for a commit with its cleaned files, the cleaner continues with the next log. A long wait is
// logged once.
func TestHeldFilesDoNotBlockOtherLogs(t *testing.T) {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	first, second := openCompactedReplica(l, p, 0), openCompactedReplica(l, p, 1)
	l.clean(first, &stream.Dirty{To: 2})
	first.run.upTo = first.Ends.Log + 1
	l.OnCompacted(l.cleaning.job, fileResult())
	l.OnCompacted(l.cleaning.job, finalResult())
	l.Effects.Jobs = nil
	l.CleanSlice(env.WorkPerStep)
	if jobs := l.Effects.Jobs; len(jobs) != 1 || jobs[0].Stream != second.ID || first.run == nil {
		t.Fatalf("%+v is compacted next, and the first log waits: %t", jobs, first.run != nil)
	}
	l.OnCompacted(l.cleaning.job, finalResult())
	for range 40 {
		l.Now.Mono += 15_000_000_000
		l.CleaningDue()
		l.CleanSlice(env.WorkPerStep)
	}
	reported := 0
	for _, note := range l.Effects.Notes {
		if note.Kind == contract.NoteNotCompacted {
			reported++
		}
	}
	if reported != 1 {
		t.Errorf("the blocked compaction was logged %d times", reported)
	}
}

// The free space that the cleaner needs depends on what it writes, not on the maximum segment size.
func TestCleanerSpaceRequirement(t *testing.T) {
	l, rep := newCompactedLog(t)
	rep.Roll.Bytes = 1 << 30
	for _, c := range []struct {
		free           int64
		largest, bytes stream.Pos
		size           stream.Pos
		ok             bool
	}{
		{500 << 20, 100, 300, 1 << 30, true},                   // three records on a small disk
		{logdir.DiskReserve, 1 << 20, 5 << 20, 1 << 30, true},  // a full disk, on which compaction would free space
		{logdir.DiskReserve, 5 << 20, 50 << 20, 5 << 20, true}, // the same, one segment at a time
		{logdir.DiskReserve, 50 << 20, 50 << 20, 0, false},
		{10 << 30, 1 << 30, 50 << 30, 1 << 30, true},
	} {
		l.logdir.Dirs[0].Free = c.free
		if size, ok := l.cleanedSize(rep, &stream.Dirty{Largest: c.largest,
			Bytes: c.bytes}); size != c.size || ok != c.ok {
			t.Errorf("%d bytes free, %d to compact, a segment of %d: files of %d, %t; want %d, %t", c.free, c.bytes,
				c.largest, size, ok, c.size, c.ok)
		}
	}
}

// Leaders and followers keep all tombstones while any replica is outside the ISR, even one that is being added.
func TestTombstonesWaitForReplicas(t *testing.T) {
	for _, c := range []struct {
		leader      record.NodeID
		isr, adding []record.NodeID
		keeps       bool
	}{
		{1, []record.NodeID{1, 2, 3}, nil, false},
		{2, []record.NodeID{1, 2, 3}, nil, false},
		{1, []record.NodeID{1, 2}, nil, true},
		{2, []record.NodeID{1, 2}, nil, true},
		{1, []record.NodeID{1, 2}, []record.NodeID{3}, true},
	} {
		l, rep := newCompactedLog(t)
		rep.Assign(partition.Assignment{Leader: c.leader, LeaderEpoch: 9, Replicas: []record.NodeID{1, 2, 3},
			ISR: c.isr, Adding: c.adding}, 0, &partition.Facts{})
		l.clean(rep, &stream.Dirty{To: 2})
		if plan := l.Effects.Jobs[0].Compact; plan.Protects(0) != c.keeps {
			t.Errorf("%+v: the plan keeps tombstones: %t", c, plan.Protects(0))
		}
	}
}

func TestKeyMapStaysWithinItsShare(t *testing.T) {
	for share, want := range map[int64]int64{0: 128 << 20, 1 << 20: 1 << 20, 1 << 30: 128 << 20} {
		l, _ := newCompactedLog(t)
		if l.LimitKeyMap(share); l.keyMapBytes() != want {
			t.Errorf("with a share of %d bytes, the key map has %d", share, l.keyMapBytes())
		}
	}
}

func TestIdleLogIsCompactedWhenItsTombstoneExpires(t *testing.T) {
	l, rep := newCompactedLog(t)
	l.clean(rep, &stream.Dirty{To: 2})
	done := finalResult()
	done.Tombstone = contract.Tombstone{Offset: 0, Horizon: l.Now.Wall + 1000}
	l.OnCompacted(l.cleaning.job, done)
	if l.hasExpiredTombstone(rep, 2) {
		t.Error("the log is due before the delete horizon")
	}
	l.Now.Wall += 1000
	if !l.hasExpiredTombstone(rep, 2) {
		t.Error("the log is not due at the delete horizon")
	}
	rep.BackedUp = true
	if l.hasExpiredTombstone(rep, 2) {
		t.Error("the log is due although its backup lacks the tombstone, which the compaction would therefore keep")
	}
}
