package replica

import (
	"testing"
	"time"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/internal/testkit/parts"
)

const budgetEntries = 800

// budgetFixture has two partitions. Short-lived producers have filled the budget in one of them.
type budgetFixture struct {
	*Logs
	busy, quiet *Replica
	rejected    record.ProducerID
}

func newBudgetFixture(t *testing.T) *budgetFixture {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	l.LimitProducers(budgetEntries * producer.EntryBytes)
	f := &budgetFixture{Logs: l, busy: openCompactedReplica(l, p, 0), quiet: openCompactedReplica(l, p, 1)}
	for f.write(f.busy, f.rejected, 0) {
		f.rejected++
		if f.rejected > budgetEntries {
			t.Fatal("the producers exceed the budget")
		}
	}
	return f
}

func (f *budgetFixture) write(rep *Replica, id record.ProducerID, sequence int32) bool {
	b := record.Batch{ProducerID: id, BaseSequence: sequence, Count: 1, Size: 70}
	admitted := f.AdmitsProducer(rep, &b)
	if admitted {
		f.AppendTo(rep, &b)
	}
	return admitted
}

func (f *budgetFixture) wait(ms int64) {
	f.Now.Mono += contract.Instant(time.Duration(ms) * time.Millisecond)
	f.Now.Wall += record.UnixMillis(ms)
}

func (f *budgetFixture) sweep(units int) (steps int) {
	for f.ProducersDue(); len(f.expiryQueue) > 0; steps++ {
		f.ExpireSlice(units)
	}
	return steps
}

func (f *budgetFixture) notes(kind contract.NoteKind) (n int) {
	for _, note := range f.Effects.Notes {
		if note.Kind == kind {
			n++
		}
	}
	return n
}

func TestFullProducerBudgetDelaysOnlyNewProducersOfTheCause(t *testing.T) {
	f := newBudgetFixture(t)
	f.wait(f.Config.ProducerMinRetentionMs - 1)
	f.sweep(env.WorkPerStep)
	if !f.busy.Producers.Knows(0) || !f.write(f.busy, 0, 1) || !f.write(f.busy, record.NoProducer, -1) {
		t.Error("a producer that needs no further memory cannot write")
	}
	for id := range record.ProducerID(budgetEntries / 16) {
		if !f.write(f.quiet, id, 0) {
			t.Fatalf("the other partition rejects producer %d, which is within its share", id)
		}
	}
	if stats := f.ProducerStats(); stats.Delayed != 1 || f.notes(contract.NoteProducersDelayed) != 1 {
		t.Errorf("the delay is not reported: %+v", stats)
	}
}

func TestIdleProducersAreEvictedWithAWarning(t *testing.T) {
	f := newBudgetFixture(t)
	f.write(f.quiet, 0, 0)
	f.wait(f.Config.ProducerMinRetentionMs)
	if f.write(f.busy, f.rejected, 1) {
		t.Error("a batch has overtaken its rejected predecessor")
	}
	if !f.write(f.busy, f.rejected, 0) || !f.write(f.busy, f.rejected, 1) {
		t.Error("the retries are rejected")
	}
	f.sweep(env.WorkPerStep)
	stats := f.ProducerStats()
	if stats.Entries != budgetEntries/2 || stats.Evicted == 0 || f.notes(contract.NoteProducersEvicted) != 1 {
		t.Errorf("after the eviction: %+v", stats)
	}
	if !f.quiet.Producers.Knows(0) {
		t.Error("a partition within its share has lost a producer")
	}
}

func TestProducersLeaveTheBudget(t *testing.T) {
	f := newBudgetFixture(t)
	f.write(f.quiet, 0, 0)
	f.Remove(f.quiet)
	f.wait(f.Node.ProducerExpirationMs)
	if steps := f.sweep(1); steps < int(f.rejected)/producersPerUnit {
		t.Errorf("%d producers expired in only %d steps", f.rejected, steps)
	}
	if stats := f.ProducerStats(); stats.Entries != 0 || stats.Evicted != 0 {
		t.Errorf("after the expiry: %+v", stats)
	}
}

func TestOldProducersFromARestartBlockNoNewOne(t *testing.T) {
	f := newBudgetFixture(t)
	f.wait(f.Config.ProducerMinRetentionMs)
	entries := f.busy.Producers.Entries()
	entries[0].Batches[0].Timestamp, entries[0].Batches[0].LastOffset = f.Now.Wall, f.busy.Ends.Log-1
	f.RestoreProducers(f.busy, entries)
	if !f.write(f.busy, f.rejected, 0) || !f.busy.Producers.Knows(0) {
		t.Errorf("the new producer is rejected, or the active one is evicted: %+v", f.ProducerStats())
	}
}

func TestExpiredProducersFromARestartBlockNoNewOne(t *testing.T) {
	f := newBudgetFixture(t)
	if !f.DelaysProducers() {
		t.Error("health does not report the delay")
	}
	f.Node.ProducerExpirationMs = f.Config.ProducerMinRetentionMs / 10
	entries := f.busy.Producers.Entries()
	for i := range entries {
		entries[i].Batches[0].Timestamp = f.Now.Wall
	}
	f.wait(f.Node.ProducerExpirationMs)
	f.RestoreProducers(f.busy, entries)
	if !f.write(f.busy, f.rejected, 0) || f.DelaysProducers() {
		t.Errorf("the new producer is rejected: %+v", f.ProducerStats())
	}
}

// One partition has a limit of its own, at which it forgets only idle producers, the oldest first.
func TestMaxIDs(t *testing.T) {
	f := newBudgetFixture(t)
	f.LimitProducers(4 * maxPartitionProducers * producer.EntryBytes)
	id := record.ProducerID(0)
	for ; id <= maxPartitionProducers && f.write(f.quiet, id, 0); id++ {
		f.Effects.Reset()
	}
	if id != maxPartitionProducers || !f.quiet.Producers.Knows(0) {
		t.Fatalf("the partition has admitted %d producers, and knows %d", id, f.quiet.Producers.Len())
	}
	f.wait(f.Config.ProducerMinRetentionMs)
	if !f.write(f.quiet, id, 0) || f.quiet.Producers.Knows(0) || !f.quiet.Producers.Knows(id-1) {
		t.Error("the new producer has not replaced the oldest ones")
	}
}
