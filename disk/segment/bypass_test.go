package segment

import (
	"math/rand/v2"
	"testing"

	"odradek/core/record"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs/memory"
)

func TestBypassSizeFollowsLargeCommits(t *testing.T) {
	for _, c := range []struct {
		name                                  string
		commits, written, micros, least, most int64
	}{
		{"NVMe", 50, 1 << 20, 500, commitMaxPerLog, commitMaxPerLog},
		{"200 MB/s", 50, 400_000, 2000, 590_000, 610_000},
		{"saturated cloud volume", 50, 1 << 20, 30_000, journalMaxPerLog, journalMaxPerLog},
		{"slow small commits", 50, 4096, 5000, commitMaxPerLog, commitMaxPerLog},
		{"one stall", 1, 1 << 20, 60e6, commitMaxPerLog * 3 / 4, commitMaxPerLog},
		{"coarse clock", 50, 1 << 20, 0, commitMaxPerLog, commitMaxPerLog},
	} {
		var b bypassSize
		for range c.commits {
			b.observe(c.written, c.micros)
		}
		if b.bytes() < c.least || b.bytes() > c.most {
			t.Errorf("%s: %d bytes, want %d to %d", c.name, b.bytes(), c.least, c.most)
		}
	}
}

func TestBacklogBypassesTheJournalOnlyWhileTheDiskIsSlow(t *testing.T) {
	w := &world{t: t, rng: rand.New(rand.NewPCG(1, 1)), disk: memory.New(), points: map[string]record.Offset{},
		stages: &stages{}}
	w.dir = OpenDirWith(w.disk.Mount(), 0, Options{Tails: tail.NewPool(tail.Config{Budget: 64 << 20})})
	if _, err := recoverAll(w.dir); err != nil || !w.make("t0") || !w.put(1, true) || !w.sync() {
		t.Fatal(err, w.dir.Err())
	}
	m := w.models[0]
	usesJournal := func() bool {
		for size := 0; size < 2*journalMaxPerLog; {
			op := w.smallAppend(m)
			w.write(op)
			size += len(op.Batch.Data)
		}
		committed := w.beginCommit()
		if committed {
			w.dir.ObserveCommit(w.stages.commits[0], 100_000)
		}
		if !w.quiesce() || m.durable != m.next() {
			t.Fatalf("%d of %d records are durable: %v", m.durable, m.next(), w.dir.Err())
		}
		return committed
	}
	commits := 0
	for commits < 10 && usesJournal() {
		commits++
	}
	if commits == 0 || commits == 10 {
		t.Fatalf("%d slow commits precede the bypass, want 1 to 9", commits)
	}
	for range 10 {
		w.dir.AgeTails()
	}
	if !usesJournal() {
		t.Error("the log does not try the journal again after ten seconds")
	}
}
