package segment

import (
	"bytes"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs/memory"
)

func TestAnyFlippedBitOfARecordIsCorrected(t *testing.T) {
	j := newJournal(1, journalParts, &Options{JournalPart: testPart})
	want := savedRecord(testFirstSeq, "a-0", 0, 0, stamped(spec{n: 2, pid: -1}))
	for bit := range 8 * len(want) {
		data := slices.Clone(want)
		data[bit/8] ^= 1 << (bit % 8)
		if records, corrupt := j.parse(data, true); len(records) != 1 || corrupt || !bytes.Equal(data, want) {
			t.Fatalf("bit %d: %d records; corrupt: %t", bit, len(records), corrupt)
		}
	}
}

// crashedWithLargeBatches returns a disk whose journal has offsets 1 to 9 of the logs a and b, one per record. A lost
// batch leaves a whole sector of zeros, like an interrupted write.
func crashedWithLargeBatches(t *testing.T) *memory.Disk {
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, withTails(Options{FillStep: 1}, 1<<20))
	_, err := recoverAll(d)
	check(t, err)
	appendRound(d, 0, 1, "a", "b")
	for offset := record.Offset(1); offset < 10; offset++ {
		for _, topic := range []string{"a", "b"} {
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid(topic), Sync: true, Deferrable: true,
				Batch: build(spec{base: offset, n: 1, pid: -1, pad: 1200})}})
		}
		d.syncAll()
	}
	disk.Crash()
	return disk
}

// The power also fails before each file operation of the first recovery.
func TestCorruptRecordCostsOnlyItsBatches(t *testing.T) {
	const fourthRecord = 3 * 4096
	for name, c := range map[string]struct {
		at      int64
		damaged int // the number of logs that lose offset 4
	}{"the magic": {0, 0}, "one batch": {500, 1}, "the sequence number": {12, 2}} {
		for stop, reached := 1, true; reached; stop++ {
			disk := crashedWithLargeBatches(t)
			check(t, disk.Corrupt(journal.File, fourthRecord+c.at, []byte("rot")))
			reached = interruptRecovery(disk, stop)
			d := openDir(disk.Mount())
			logs, err := recoverAll(d)
			if kept := d.KeptJournals(); len(logs) != 2 || len(kept) != 1 || kept[0].Why != "the journal was corrupt" {
				t.Fatalf("%s, operation %d: kept journals: %v: %v", name, stop, kept, err)
			}
			for i, o := range logs {
				lostOne := len(o.Lost) == 1 && o.Lost[0].From == 4 && o.Lost[0].To == 5
				if o.LogEnd != 10 || i < c.damaged && !lostOne || i >= c.damaged && len(o.Lost) > 0 {
					t.Fatalf("%s, operation %d: %s ends at %d, and has lost %v", name, stop, o.Topic, o.LogEnd, o.Lost)
				}
			}
		}
	}
}

func TestMarkersOutlastLowDiskSpace(t *testing.T) {
	d := newRealDirWith(t, withFileCache, withTails(Options{}, 1<<20))
	d.SetScarce(true)
	for range 2 {
		d.Reclaim(noneBusy, nil)
		d.syncAll()
	}
	d.sh("test ! -e " + journal.File)
	d.SetScarce(false)
	appendRound(d.Dir, 3, 1, "a")
	d.sh("mv a-0 out")
	_, err := d.restart()
	check(t, err)
	d.sh("mv out a-0")
	if end, err := d.restart(); end != 4 {
		t.Errorf("the log ends at %d, want 4: %v", end, err)
	}
}

func TestQuietJournalIsRetired(t *testing.T) {
	onBothPaths(t, "after a deletion", func(t *testing.T, o Options) { wantRetirement(t, o, retireAfterDeletion) })
	onBothPaths(t, "by age", func(t *testing.T, o Options) { wantRetirement(t, o, retireAfterAge) })
}

func wantRetirement(t *testing.T, o Options, limit int) {
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, o)
	_, err := recoverAll(d)
	check(t, err)
	appendRound(d, 0, 1, "a", "b")
	appendRound(d, 1, 1, "a", "b")
	if limit == retireAfterDeletion {
		d.Submit([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("b"), All: true}}, nil)
		task := d.BeginTask()
		task.Run()
		d.EndTask(task, nil)
	}
	for second := range limit + 1 {
		d.AgeJournal(nil)
		d.syncAll()
		if _, missing := disk.Peek(journal.File); (missing != nil) != (second == limit) {
			t.Fatalf("after %d seconds, the journal exists: %t", second, missing == nil)
		}
	}
	if data, _ := disk.DurableData("a-0/" + formats.LogName(0)); len(data) < int(d.logs[sid("a")].files.last().size) {
		t.Error("the journal was removed before the segment was synced")
	}
}

// A power loss can tear the oldest part, and can leave one record behind an incomplete one. These gaps cannot be that.
func TestGapsThatNoPowerLossExplains(t *testing.T) {
	const block, perPart, commits = 4096, 8, journalParts*8 - 2
	for name, c := range map[string]struct{ first, count int64 }{
		"at the start": {0, 1}, "in the oldest part": {3, 1}, "before the last record": {commits - 3, 2},
	} {
		disk, o := memory.New(), Options{JournalPart: perPart * block}
		d := OpenDirWith(disk.Mount(), 0, withTails(o, 1<<20))
		_, err := recoverAll(d)
		check(t, err)
		d.journal.partCount = maxJournalParts // no part is freed
		for offset := range record.Offset(commits + 1) {
			appendRound(d, offset, 1, "a")
		}
		disk.Crash()
		check(t, disk.Corrupt(journal.File, c.first*block, make([]byte, c.count*block)))
		d = OpenDirWith(disk.Mount(), 0, o)
		logs, err := recoverAll(d)
		check(t, err)
		if lost := logs[0].Lost; logs[0].LogEnd != commits+1 || len(d.KeptJournals()) != 1 || len(lost) != 1 ||
			int64(lost[0].To-lost[0].From) != c.count {
			t.Errorf("%s: the log ends at %d, and has lost %v; kept: %v", name, logs[0].LogEnd, lost, d.KeptJournals())
		}
	}
}
