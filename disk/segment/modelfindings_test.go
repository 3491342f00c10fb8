package segment

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// The reference model (package modeltest) has found the faults that these tests cover.

func (m *markerLog) truncate(to record.Offset) contract.Event {
	return m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: to}})[0]
}

func TestTruncationTrustsNoCorruptHeader(t *testing.T) {
	const baseOffset, producerID = 0, 43
	for name, c := range map[string]struct {
		script  string
		corrupt int
		change  func([]byte)
		to      record.Offset
	}{
		"a cut at the log end":   {"d1 plain", 0, flipByte(producerID + 6), 2},
		"a negative producer ID": {"d1 plain plain", 0, func(p []byte) { p[producerID] |= 0x80 }, 2},
		"a base offset":          {"plain plain plain", 1, flipByte(baseOffset + 6), 2},
		"an earlier segment":     {"d1 plain roll plain plain", 0, flipByte(producerID + 6), 3},
	} {
		m := newMarkerLog(t, c.script)
		m.corrupt(c.corrupt, c.change)
		m.dir.logs[sid("a")].files.snapshots = nil // The producer state must come from the batches.
		ev := m.truncate(c.to)
		if o := ev.Opened; o == nil || len(o.Lost) != 1 || int(o.Lost[0].From) != c.corrupt || o.LogEnd != m.end {
			t.Errorf("%s: %s, want the corruption and no cut", name, printEvent(&ev))
		}
	}
}

func TestTruncationRemovesABatchWithACorruptHeader(t *testing.T) {
	m := newMarkerLog(t, "plain plain plain")
	m.corrupt(1, erase)
	if ev := m.truncate(1); ev.Opened == nil || ev.Opened.LogEnd != 1 || len(ev.Opened.Lost) > 0 {
		t.Errorf("%s, want a log that ends at 1", printEvent(&ev))
	}
}

// Recovery closes a corrupt active segment, and retention may then delete it.
func TestProducersOutliveACorruptSegment(t *testing.T) {
	m := newMarkerLog(t, "plain plain d1 plain")
	m.corrupt(0, flipByte(70))
	for range 2 {
		m.dir = openDir(m.disk.Mount())
		all, err := recoverAll(m.dir)
		check(t, err)
		if !slices.ContainsFunc(all[0].Producers, func(e producer.Entry) bool { return e.ID == 1 && e.Open }) {
			t.Fatalf("the transaction of producer 1 is forgotten: %s", printOpened(all[0]))
		}
		m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), To: m.end}})
	}
}

// The follower of a compacted topic would append the batch at its corrupt offset.
func TestSalvageRejectsACorruptBaseOffset(t *testing.T) {
	m := newMarkerLog(t, "plain plain roll plain")
	m.corrupt(1, flipByte(5))
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), All: true,
		Aside: []contract.OffsetRange{{From: 1, To: 2}}}})
	v, _ := m.dir.View(sid("a"))
	var offsets []record.Offset
	for it := record.Batches(NewUpkeep(oneDir{dir: m.dir}).salvage(&v, 0, 1<<20)); it.Next(); {
		offsets = append(offsets, it.Batch.BaseOffset)
	}
	if !slices.Equal(offsets, []record.Offset{0}) {
		t.Errorf("salvaged the offsets %v, want only 0", offsets)
	}
}

func TestRemovedJournalIsReportedAfterAPowerLoss(t *testing.T) {
	disk := crashedWithLargeBatches(t)
	disk.PowerLoss(memory.NothingReaches)
	check(t, disk.Unlink(journal.File))
	d := openDir(disk.Mount())
	_, err := recoverAll(d)
	if check(t, err); len(d.KeptJournals()) != 1 {
		t.Error("recovery does not report that the journal is gone")
	}
}

// A coordinator would continue its load after the corrupt offset, and so skip the rest of its log.
func TestLoadRejectsACorruptBaseOffset(t *testing.T) {
	for corrupt := 1; corrupt < 8; corrupt++ {
		m := newMarkerLog(t, strings.Repeat("plain ", 8)) // A load skips the headers before an index entry.
		m.corrupt(corrupt, flipByte(5))
		v, _ := m.dir.View(sid("a"))
		for it := record.Batches(v.Load(0, 1<<20).Bytes); it.Next(); {
			if it.Batch.BaseOffset >= m.end {
				t.Errorf("batch %d is loaded with offset %d", corrupt, it.Batch.BaseOffset)
			}
		}
	}
}

// interrupt cuts the power at one file operation of op, and reports whether op has that many.
func (m *markerLog) interrupt(op contract.DiskOp, seed uint64, stop int) bool {
	stopAt := m.disk.Ops() + stop
	m.disk.Before = func(op memory.Op) error {
		if op.N == stopAt {
			m.disk.PowerLoss(rand.New(rand.NewPCG(seed, uint64(stop))).IntN)
		}
		return nil
	}
	op.Stream = sid("a")
	m.dir.writeAll([]contract.DiskOp{op})
	m.disk.Before = nil
	return m.disk.Ops() >= stopAt
}

func TestProducersOutliveAnInterruptedDeletion(t *testing.T) {
	for seed := range uint64(20) { // The seed decides which unsynced changes survive.
		for stop, reached := 1, true; reached; stop++ {
			m := newMarkerLog(t, "d1 roll plain roll plain roll plain")
			reached = m.interrupt(contract.DiskOp{Kind: contract.DiskDelete, To: 3}, seed, stop)
			if m.restart(); len(m.opened.Producers) != 1 {
				t.Fatalf("seed %d, operation %d: producer 1 is forgotten: %s", seed, stop, printOpened(m.opened))
			}
		}
	}
}

// A restart would take the producers from that snapshot, once the log has reached its offset again.
func TestTruncationIntoAGapKeepsNoLaterSnapshot(t *testing.T) {
	at := func(base record.Offset) []byte { return stamped(spec{base: base, n: 1, pid: -1}) }
	_, dir := lay(t, []record.Offset{0, 5}, [][]byte{slices.Concat(at(0), at(4)), at(5)})
	all, err := recoverAll(dir)
	check(t, err)
	l := &dir.logs[sid("a")].files
	stale := l.folder + "/" + formats.SnapshotName(2) // of a segment that compaction has merged
	check(t, touch(dir.fs, stale))
	l.snapshots = slices.Insert(l.snapshots, 0, 2)
	ev := dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: l.id, To: 3}})[0]
	if _, err := dir.fs.Open(stale); ev.Opened == nil || ev.Opened.LogEnd != 1 || !errors.Is(err, vfs.ErrNotExist) {
		t.Errorf("after %s and %s, opening the snapshot returns %v", printOpened(all[0]), printEvent(&ev), err)
	}
}

// The zeros end within the base offset of the second batch, which then looks like the first.
func TestZeroedSectorMovesNoBatch(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		m := newMarkerLog(t, "")
		first := build(spec{n: 1, pid: -1, pad: 434})
		if first.Size != batchscan.Sector-8 {
			t.Fatalf("the first batch has %d bytes", first.Size)
		}
		m.dir.writeAll([]contract.DiskOp{m.append(first), m.append(build(spec{n: 1, pid: -1})),
			{Kind: contract.DiskRoll, Stream: sid("a"), Base: 2, State: m.state()}})
		check(t, m.disk.Corrupt("orders-0/"+formats.LogName(0), 0, make([]byte, batchscan.Sector)))
		if restarts {
			m.restart()
		}
		v, _ := m.dir.View(sid("a"))
		got := v.LocateIntact(contract.LocatePartition{Limit: 1, MaxBytes: 1000}, 1000, true, nil)
		if len(got.Extents) > 0 {
			t.Errorf("restart: %t: offset 0 is served from %+v", restarts, got.Extents)
		}
	}
}

func TestRemovedActiveSegmentExposesNoAbortedRecords(t *testing.T) {
	m := newMarkerLog(t, "plain d1 roll a1 point")
	check(t, m.disk.Unlink("orders-0/"+formats.LogName(2)))
	for range 2 {
		m.dir = openDir(m.disk.Mount()) // The process ends before it has lowered the recovery point.
		all, err := recoverAll(m.dir)
		check(t, err)
		if m.opened = all[0]; m.outcomes() != ".ax" {
			t.Fatalf("the outcomes are %q, want an aborted transaction", m.outcomes())
		}
	}
}

// The recovery point is at the base of a segment without a checkpoint there, as after a truncation.
func TestProducersOutliveALoweredRecoveryPoint(t *testing.T) {
	m := newMarkerLog(t, "d1 roll plain")
	m.store(contract.RecoveryPointCheckpoint, 1)
	m.disk.Crash()
	m.dir = openDir(m.disk.Mount())
	_, err := recoverAll(m.dir)
	check(t, err)
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), To: 1}})
	m.disk.PowerLoss(memory.NothingReaches)
	if m.restart(); len(m.opened.Producers) != 1 {
		t.Errorf("producer 1 is forgotten: %s", printOpened(m.opened))
	}
}

func TestTruncationReplaysNoLostBatch(t *testing.T) {
	for field, at := range map[string]int{"producer ID": 49, "base offset": 1} {
		m := newMarkerLog(t, "d1 plain")
		m.corrupt(0, flipByte(at))
		m.restart()
		m.dir.logs[sid("a")].files.snapshots = nil
		if ev := m.truncate(m.end); ev.Opened == nil || len(ev.Opened.Producers) > 0 {
			t.Errorf("a corrupt %s: %s, want no producer", field, printEvent(&ev))
		}
	}
}

func TestSyncedEmptyLogRegainsNoSegment(t *testing.T) {
	m := newMarkerLog(t, "plain")
	m.store(contract.HighWatermarkCheckpoint, 0)
	check(t, m.disk.Mount().Remove("orders-0/"+formats.LogName(0))) // as a truncation does before its sync
	m.disk.Crash()
	m.dir = openDir(m.disk.Mount())
	_, err := recoverAll(m.dir)
	check(t, err)
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskSync, Stream: sid("a")}})
	m.dir.syncAll()
	m.disk.PowerLoss(memory.NothingReaches)
	if m.restart(); m.opened.LogEnd != 0 {
		t.Errorf("the segment is back: %s", printOpened(m.opened))
	}
}

// The corrupt base offset makes the batch end where a later segment begins.
func TestSalvageMovesNoBatch(t *testing.T) {
	m := newMarkerLog(t, "plain roll plain plain roll plain")
	m.corrupt(0, func(p []byte) { p[7] = 2 })
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), All: true,
		Aside: []contract.OffsetRange{{From: 0, To: 1}}}})
	v, _ := m.dir.View(sid("a"))
	if got := NewUpkeep(oneDir{dir: m.dir}).salvage(&v, 0, 1); len(got) > 0 {
		t.Errorf("the salvage of offset 0 returns %x", got)
	}
}

func TestRecoveryReportsAnIOErrorOfACheckpoint(t *testing.T) {
	errInjected := errors.New("injected error")
	for _, name := range checkpointFiles {
		for _, kind := range []memory.OpKind{memory.OpOpen, memory.OpSize, memory.OpSyncData} {
			m := newMarkerLog(t, "plain point")
			m.store(name, 1)
			m.disk.Before = func(op memory.Op) error {
				if op.Kind == kind && op.Path == name {
					return errInjected
				}
				return nil
			}
			if _, err := recoverAll(openDir(m.disk.Mount())); !errors.Is(err, errInjected) {
				t.Errorf("%s of %s fails, and recovery returns %v", kind, name, err)
			}
		}
	}
}

func TestCorruptOffsetAfterAFetchHidesNoAbort(t *testing.T) {
	m := newMarkerLog(t, "plain d1 a1 plain")
	m.corrupt(2, func(p []byte) { p[7] = 0 })
	v, _ := m.dir.View(sid("a"))
	q := contract.LocatePartition{Limit: m.end, MaxBytes: int32(m.starts[2]), Committed: true}
	if got := v.LocateIntact(q, 1000, true, nil); len(got.Aborted) != 1 {
		t.Errorf("%+v, want the aborted transaction", got)
	}
}

func TestRemovedJournalIsReportedIfItsDirectoryRemains(t *testing.T) {
	d := newRealDir(t, withFileCache)
	d.losePower()
	d.sh("rm " + journal.File + " " + journal.Link)
	_, err := d.restart()
	check(t, err)
	d.wantWarning("may be lost")
}

// The first record is corrupt, and is alone in its part. A power loss may keep the size of a segment without its data.
func TestCorruptFirstRecordCostsOnlyItsBatch(t *testing.T) {
	for _, zeros := range []int{0, 5000} {
		disk := memory.New()
		options := withTails(Options{FillStep: 1, JournalPart: 4096}, 1<<20)
		d := OpenDirWith(disk.Mount(), 0, options)
		_, err := recoverAll(d)
		check(t, err)
		appendRound(d, 0, 1, "a", "b")
		for offset := record.Offset(1); offset < 4; offset++ {
			for _, topic := range []string{"a", "b"} {
				d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid(topic), Sync: true,
					Deferrable: true, Batch: build(spec{base: offset, n: 1, pid: -1, pad: 1200})}})
			}
			d.syncAll()
		}
		disk.Crash()
		check(t, disk.Corrupt(journal.File, 500, []byte("rot")))
		d = OpenDirWith(disk.Mount(), 0, options)
		check(t, d.onFile("b-0/"+formats.LogName(0), func(file vfs.File) error {
			size, err := file.Size()
			return errors.Join(err, writeWhole(file, make([]byte, zeros), size))
		}))
		logs, err := recoverAll(d)
		check(t, err)
		if a, b := logs[0], logs[1]; len(a.Lost) != 1 || len(b.Lost) > 0 || b.LogEnd != 4 {
			t.Errorf("%d zeros: %s and %s, want a loss only in the first", zeros, printOpened(a), printOpened(b))
		}
	}
}

// The corrupt header claims the offsets of the batches that follow it.
func TestLookupByTimeSkipsNoIntactBatch(t *testing.T) {
	m := newMarkerLog(t, "plain d1 c1 c2 c3 c4")
	m.corrupt(0, func(p []byte) { p[26] = 2 })
	v, _ := m.dir.View(sid("a"))
	q := contract.LocatePartition{From: 1, Limit: m.end, ByTime: true, Timestamp: 1000}
	if got := v.Locate(q, 1000, true, nil); got.Offset != 2 {
		t.Errorf("%+v, want offset 2", got)
	}
}

func TestCorruptHeaderHidesNoBatchBeforeAGap(t *testing.T) {
	at := func(base record.Offset) []byte { return stamped(spec{base: base, n: 1, pid: -1}) }
	disk, dir := lay(t, []record.Offset{0, 5}, [][]byte{slices.Concat(at(0), at(1), at(4)), at(5)})
	_, err := recoverAll(dir)
	check(t, err)
	check(t, disk.Flip("orders-0/"+formats.LogName(0), 8, 6)) // in the length
	v, _ := dir.View(sid("a"))
	if got := v.LocateIntact(contract.LocatePartition{From: 1, Limit: 5, MaxBytes: 1}, 1, true, nil); got.Err != 0 {
		t.Errorf("a fetch of offset 1 returns %v, and reports %v as lost", got.Err, got.Lost)
	}
}

func TestInterruptedDeletionExposesNoAbortedRecords(t *testing.T) {
	for seed := range uint64(100) { // The seed decides which unsynced changes survive.
		for stop, reached := 1, true; reached; stop++ {
			m := newMarkerLog(t, "d1 a1 roll plain point")
			reached = m.interrupt(contract.DiskOp{Kind: contract.DiskDelete, To: 2, Kept: seed%2 == 0}, seed, stop)
			if m.restart(); m.opened.LogStart == 0 && m.outcomes() != "a.." {
				t.Fatalf("seed %d, operation %d: the outcomes are %s", seed, stop, m.outcomes())
			}
		}
	}
}
