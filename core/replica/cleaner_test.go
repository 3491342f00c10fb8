package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/parts"
)

// compacted is a log with a sealed segment and an active one, which is to be compacted.
func compacted(t *testing.T) (*Logs, *Replica) {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	return l, open(l, p, 0)
}

func open(l *Logs, p *parts.Parts, partitionID int32) *Replica {
	id, log := p.ID, *p.Log
	id.Partition = partitionID
	log.Segments = []stream.Segment{{Size: 100}, {Base: 2, Size: 100}}
	rep := l.Open(id, p.Topic, &log, false)
	rep.Assign(p.Assigned, 0, &partition.Facts{})
	rep.Compaction = stream.Compaction{On: true}
	return rep
}

// file is a file that the cleaner has written, and done the end of its work.
func file() *contract.Compacted { return &contract.Compacted{File: 0} }

func done() *contract.Compacted {
	return &contract.Compacted{File: record.NoOffset, Done: true, End: 2}
}

// A log whose cleaner failed on it is left alone, and what was written goes; one that was truncated
// meanwhile is tried again.
func TestCompactionGivenUp(t *testing.T) {
	for _, truncated := range []bool{false, true} {
		l, rep := compacted(t)
		l.clean(rep, &stream.Dirty{To: 2})
		if truncated {
			l.VoidCleaning(rep.ID)
		}
		l.OnCompacted(l.cleaning.job, &contract.Compacted{Err: errcode.CorruptMessage, Why: "rot",
			File: record.NoOffset})
		ops := l.Effects.Disk
		if len(ops) != 1 || ops[0].Kind != contract.DiskSwap || !ops[0].All || rep.Uncleanable == truncated ||
			l.cleaning.job != 0 {
			t.Errorf("truncated %t: %+v, given up for good: %t, under way: %d", truncated, ops, rep.Uncleanable,
				l.cleaning.job)
		}
	}
}

// Files that a cleaner has made wait until the end of the log is committed up to which they were
// made. If the log is truncated meanwhile, or has lost what they stand for, they go.
func TestHeldFilesGo(t *testing.T) {
	for name, ends := range map[string]func(*Logs, *Replica){ // any order: each by itself
		"truncated while one is held": func(l *Logs, rep *Replica) {
			if l.OnCompacted(l.cleaning.job, file()); len(rep.run.held) != 1 {
				t.Fatalf("held: %v", rep.run.held)
			}
			l.VoidCleaning(rep.ID)
		},
		"truncated before one is made": func(l *Logs, rep *Replica) {
			l.VoidCleaning(rep.ID)
			l.OnCompacted(l.cleaning.job, file())
		},
		"deleted while one is held": func(l *Logs, rep *Replica) {
			l.OnCompacted(l.cleaning.job, file())
			rep.DeleteBelow(rep.Segments()[1].Base)
			rep.run.upTo = rep.HighWatermark()
			l.SwapHeld(rep)
		},
	} {
		l, rep := compacted(t)
		l.clean(rep, &stream.Dirty{To: 2})
		x := rep.run
		x.upTo = rep.Ends.Log + 1 // not committed yet
		ends(l, rep)
		if ops := l.Effects.Disk; len(ops) != 1 || ops[0].Kind != contract.DiskSwap || !ops[0].All || len(x.held) > 0 ||
			!x.void {
			t.Errorf("%s: %+v, held: %v", name, ops, x.held)
		}
		if l.OnCompacted(l.cleaning.job, done()); rep.Cleaned != 0 {
			t.Errorf("%s: clean up to %d", name, rep.Cleaned)
		}
	}
}

// TestHeldFilesHoldUpNobody: a log whose end is not committed waits with what a cleaner has made of
// it, and the next log has its turn. Operators hear of one that waits for long.
func TestHeldFilesHoldUpNobody(t *testing.T) {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	first, second := open(l, p, 0), open(l, p, 1)
	l.clean(first, &stream.Dirty{To: 2})
	first.run.upTo = first.Ends.Log + 1
	l.OnCompacted(l.cleaning.job, file())
	l.OnCompacted(l.cleaning.job, done())
	l.Effects.Jobs = nil
	l.CleanSlice(env.WorkPerStep)
	if jobs := l.Effects.Jobs; len(jobs) != 1 || jobs[0].Stream != second.ID || first.run == nil {
		t.Fatalf("%+v is compacted next, and the first log waits: %t", jobs, first.run != nil)
	}
	l.OnCompacted(l.cleaning.job, done())
	for range 40 {
		l.Now.Mono += 15_000_000_000
		l.CleaningDue()
		l.CleanSlice(env.WorkPerStep)
	}
	told := 0
	for _, note := range l.Effects.Notes {
		if note.Kind == contract.NoteNotCompacted {
			told++
		}
	}
	if told != 1 {
		t.Errorf("operators are told %d times that a log waits", told)
	}
}

// TestRoomForACleaner: what a cleaner writes is what counts, not how large a segment may get.
func TestRoomForACleaner(t *testing.T) {
	l, rep := compacted(t)
	rep.Roll.Bytes = 1 << 30
	for _, c := range []struct {
		free           int64
		largest, bytes stream.Pos
		size           stream.Pos
		ok             bool
	}{
		{500 << 20, 100, 300, 1 << 30, true},                   // three records on a small disk
		{logdir.DiskReserve, 1 << 20, 5 << 20, 1 << 30, true},  // on a full disk, where it would help
		{logdir.DiskReserve, 5 << 20, 50 << 20, 5 << 20, true}, // likewise, one segment after the other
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
		l, rep := compacted(t)
		rep.Assign(partition.Assignment{Leader: c.leader, LeaderEpoch: 9, Replicas: []record.NodeID{1, 2, 3},
			ISR: c.isr, Adding: c.adding}, 0, &partition.Facts{})
		l.clean(rep, &stream.Dirty{To: 2})
		if plan := l.Effects.Jobs[0].Compact; plan.Protects(0) != c.keeps {
			t.Errorf("%+v: the plan keeps tombstones: %t", c, plan.Protects(0))
		}
	}
}
