package segment

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// The reference model (package modeltest) has found these faults in the recovery of damaged logs.

func segmentPath(base record.Offset) string { return "orders-0/" + formats.LogName(base) }

func TestCorruptBatchCostsNoUnsealedSegment(t *testing.T) {
	for name, change := range map[string]func([]byte){"a record": flipByte(70), "the count": flipByte(58)} {
		m := newMarkerLog(t, "plain plain roll plain")
		m.store(contract.HighWatermarkCheckpoint, 0)
		fs := m.disk.Mount()
		check(t, errors.Join(fs.Rename(segmentPath(2), "orders-0/"+formats.NextName(2)), fs.SyncDir("orders-0")))
		m.corrupt(1, change)
		if m.restart(); m.opened.LogEnd != 3 || m.outcomes() != ".x." {
			t.Errorf("%s: %s, want a loss of offset 1 alone", name, printOpened(m.opened))
		}
	}
}

func TestLostWriteHidesNoEarlierCorruption(t *testing.T) {
	m := newMarkerLog(t, "plain plain")
	m.store(contract.HighWatermarkCheckpoint, 0)
	m.dir.writeAll([]contract.DiskOp{m.append(build(spec{n: 1, pid: -1, pad: 1000})),
		m.append(build(spec{n: 1, pid: -1})), {Kind: contract.DiskSync, Stream: sid("a")}})
	m.dir.syncAll()
	check(t, m.disk.Corrupt(segmentPath(0), batchscan.Sector, make([]byte, batchscan.Sector)))
	m.corrupt(1, flipByte(70))
	if m.restart(); m.opened.LogEnd != 4 || m.outcomes() != ".xx." {
		t.Errorf("%s, want a reported loss of offsets 1 and 2", printOpened(m.opened))
	}
}

// The corrupt marker is a commit, in the place of an abort that the log has truncated.
func TestTruncatedAbortDecidesNoTransaction(t *testing.T) {
	m := newMarkerLog(t, "d1 a1 snapshot")
	m.truncate(1)
	commit := record.NewMarker(1, 0, record.Marker{Commit: true}, 1000)
	commit.BaseOffset, commit.LeaderEpoch = 1, 1
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid("a"), Batch: commit, Sync: true}})
	m.dir.syncAll()
	m.disk.PowerLoss(memory.NothingReaches)
	m.dir = openDir(m.disk.Mount())
	m.corrupt(1, destroy)
	m.expectAfterRestarts("?x")
}

// journaledAbort returns a log whose latest journal entry is in its closed segment, which ends at offset 3.
func journaledAbort(t *testing.T) *markerLog {
	m := newMarkerLog(t, "")
	m.dir = OpenDirWith(m.disk.Mount(), 0, Options{JournalLeast: 1, JournalPart: 4096})
	_, err := recoverAll(m.dir)
	check(t, err)
	data := build(spec{n: 1, pid: 1, attr: record.AttrTransactional, pad: 50})
	for _, b := range []record.Batch{data, data, record.NewMarker(1, 0, record.Marker{}, 1000)} {
		m.dir.writeAll([]contract.DiskOp{m.append(b), {Kind: contract.DiskSync, Stream: sid("a")}})
		m.dir.syncAll()
	}
	m.submit(contract.DiskOp{Kind: contract.DiskRoll, Base: m.end, State: m.state()})
	if m.dir.logs[sid("a")].entered == 0 {
		t.Fatal("test setup: the journal has no entry for the log")
	}
	return m
}

func (m *markerLog) submit(op contract.DiskOp) {
	op.Stream = sid("a")
	for m.dir.Submit([]contract.DiskOp{op}, nil); m.dir.Busy(); m.dir.syncAll() {
		m.dir.runTasks()
	}
}

func (m *markerLog) restartWithoutActiveSegment() {
	m.disk.Crash()
	check(m.t, m.disk.Unlink(segmentPath(m.end)))
	m.restart()
}

func TestJournalRestoresNoDeletedSegment(t *testing.T) {
	m := journaledAbort(t)
	m.submit(contract.DiskOp{Kind: contract.DiskDelete, To: m.end})
	m.restartWithoutActiveSegment()
	if data, _ := m.disk.Peek(segmentPath(0)); len(data) > 0 || len(m.dir.KeptJournals()) > 0 {
		t.Errorf("the journal still has the deleted segment: %s, %v", printOpened(m.opened), m.dir.KeptJournals())
	}
}

func TestJournalOverwritesNoCompactedSegment(t *testing.T) {
	m := journaledAbort(t)
	v, _ := m.dir.View(sid("a"))
	c, err := m.dir.Clean(&v, &contract.Compaction{To: m.end, MapBytes: 1000, Segment: 2000}, nil)
	check(t, err)
	for notify := false; !notify; {
		_, notify = c.Step()
	}
	m.dir.Keep(1, c, nil)
	m.submit(contract.DiskOp{Kind: contract.DiskSwap})
	swap := m.dir.BeginSwap()
	for swap.Step() {
	}
	m.dir.EndSwap(swap, nil)
	compacted, _ := m.disk.Peek(segmentPath(0))
	compacted = bytes.Clone(compacted)
	m.restartWithoutActiveSegment()
	if got, _ := m.disk.Peek(segmentPath(0)); !bytes.Equal(got, compacted) {
		t.Errorf("the replay has changed the compacted segment: %s", printOpened(m.opened))
	}
}

// In a compacted log, a gap would be no loss.
func TestRemovedSegmentIsLostDespiteAnOutdatedLabel(t *testing.T) {
	m := newMarkerLog(t, "d1 a1 roll plain")
	fs, label := m.disk.Mount(), m.dir.logs[sid("a")].files.segs[0].labelAs(formats.LabelActive)
	check(t, fs.Rename("orders-0/"+m.dir.logs[sid("a")].files.segs[0].label, "orders-0/"+label.Name()))
	check(t, m.disk.Unlink(segmentPath(0)))
	if m.restart(); len(m.opened.Lost) != 1 || m.opened.Lost[0].Gap {
		t.Errorf("%s, want a loss", printOpened(m.opened))
	}
}

func TestRemovedActiveSegmentCostsNoCompactedBatch(t *testing.T) {
	at := func(base record.Offset) []byte { return stamped(spec{base: base, n: 1, pid: -1}) }
	for _, watermark := range []record.Offset{5, 6} {
		disk, dir := lay(t, []record.Offset{0, 5}, [][]byte{slices.Concat(at(0), at(4)), at(5)})
		_, err := recoverAll(dir)
		check(t, err)
		m := &markerLog{t: t, disk: disk, dir: dir}
		m.store(contract.HighWatermarkCheckpoint, watermark)
		check(t, disk.Unlink(segmentPath(5)))
		m.restart()
		if slices.ContainsFunc(m.opened.Lost, func(r contract.OffsetRange) bool { return r.From < 5 }) {
			t.Errorf("high watermark %d: %s, want no loss below offset 5", watermark, printOpened(m.opened))
		}
	}
}

func TestTruncationToTheEndReadsNoTransactionIndex(t *testing.T) {
	m := newMarkerLog(t, "d1 a1 plain")
	m.dir = openDir(m.disk.Mount())
	_, err := recoverAll(m.dir)
	check(t, err)
	check(t, m.disk.Flip("orders-0/"+formats.TxnIndexName(0), 26, 0))
	if ev := m.truncate(m.end); ev.Kind != contract.EvTruncated {
		t.Error(printEvent(&ev))
	}
}

// A power loss has undone the removal of the snapshot of a deleted segment, which had the marker.
func TestSnapshotBelowTheLogOpensNoTransaction(t *testing.T) {
	m := newMarkerLog(t, "d1 roll c1 roll plain")
	stale, _ := m.disk.Peek("orders-0/" + formats.SnapshotName(1))
	m.submit(contract.DiskOp{Kind: contract.DiskDelete, To: 2})
	check(t, m.dir.replaceFile("orders-0/"+formats.SnapshotName(1), bytes.Clone(stale), true))
	check(t, m.disk.Unlink("orders-0/"+formats.SnapshotName(2)))
	if m.restart(); slices.ContainsFunc(m.opened.Producers, func(e producer.Entry) bool { return e.Open }) {
		t.Errorf("%s, want no open transaction", printOpened(m.opened))
	}
}

// A follower truncates to its log end when it starts.
func TestTruncationToTheEndKeepsACorruptSegment(t *testing.T) {
	const batches = 12
	for corrupt := range batches {
		m := newMarkerLog(t, strings.Repeat("plain ", batches)+"point")
		m.dir = openDir(m.disk.Mount())
		_, err := recoverAll(m.dir)
		check(t, err)
		m.corrupt(corrupt, func(p []byte) { p[1] = 1 }) // a base offset behind the log end
		ev := m.truncate(m.end)
		data, _ := m.disk.Peek(segmentPath(0))
		if ev.Kind != contract.EvTruncated || int64(len(data)) != m.starts[batches] {
			t.Errorf("batch %d: %s; the segment has %d bytes", corrupt, printEvent(&ev), len(data))
		}
	}
}

// The first recovery rebuilds the transaction index without the lost batch, so a plain repair would expose that batch.
func TestLossBelowTheRecoveryPointIsFoundAgain(t *testing.T) {
	m := newMarkerLog(t, "")
	m.submit(m.append(build(spec{n: 1, pid: 1, attr: record.AttrTransactional, pad: 500}))) // An index entry follows.
	m.submit(m.append(record.NewMarker(1, 0, record.Marker{}, 1000)))
	m.submit(contract.DiskOp{Kind: contract.DiskRoll, Base: m.end, State: m.state()})
	m.submit(contract.DiskOp{Kind: contract.DiskCheckpoint, State: m.state()})
	m.store(contract.RecoveryPointCheckpoint, m.end)
	check(t, m.disk.Corrupt(segmentPath(0), 0, make([]byte, record.HeaderSize)))
	for start := range 3 { // The process ends before it has lowered the recovery point.
		m.dir = openDir(m.disk.Mount())
		all, err := recoverAll(m.dir)
		if check(t, err); len(all[0].Lost) != 1 {
			t.Fatalf("start %d: %s, want a loss", start, printOpened(all[0]))
		}
	}
	m.restart()
	m.restart()
	if names, _ := m.disk.Names("orders-0"); strings.Contains(strings.Join(names, " "), "rescan") {
		t.Errorf("the mark has outlived the recovery point that it lowers: %v", names)
	}
}

func TestUnreadableDirectoryEndsNoHandover(t *testing.T) {
	n := newTwoDirs(t)
	n.catchUp()
	plan := n.plan(contract.MoveCopy).Future
	check(t, n.disks[0].Mount().Rename("orders-0", copyName(&plan, movedSuffix)))
	n.disks[1].Before = func(op memory.Op) error {
		if op.Kind == memory.OpList && op.Path == "orders-0" {
			n.disks[1].Before = nil
			return vfs.ErrIO
		}
		return nil
	}
	dirs := []*Dir{OpenDir(n.disks[0].Mount(), 0), OpenDir(n.disks[1].Mount(), 1)}
	if err := dirs[0].finishMoves(dirs); !errors.Is(err, vfs.ErrIO) {
		t.Errorf("recovery returns %v, and would report the partition as missing", err)
	}
}

// The last byte of a compressed batch is seldom zero.
func TestLostLastByteIsNoCorruption(t *testing.T) {
	m := newMarkerLog(t, "")
	b := build(spec{n: 1, pid: -1, pad: 443, attr: record.Attributes(record.CodecGzip)})
	if b.Size != batchscan.Sector+1 {
		t.Fatalf("the batch has %d bytes", b.Size)
	}
	m.dir.writeAll([]contract.DiskOp{m.append(b), {Kind: contract.DiskSync, Stream: sid("a")}})
	m.dir.syncAll()
	check(t, m.disk.Corrupt(segmentPath(0), batchscan.Sector, []byte{0}))
	if m.restart(); m.opened.LogEnd != 0 {
		t.Errorf("%s, want an interrupted write", printOpened(m.opened))
	}
}

// Compaction has removed the aborted batch, so only the snapshot at offset 2 has its transaction as open.
func TestLostAbortOutlivesItsCompactedTransaction(t *testing.T) {
	m := newMarkerLog(t, "d1 plain roll a1 point")
	plain := m.starts[1]
	data, _ := m.disk.Peek(segmentPath(0))
	check(t, m.dir.replaceFile(segmentPath(0), bytes.Clone(data[plain:]), true))
	check(t, m.disk.Unlink("orders-0/"+m.dir.logs[sid("a")].files.segs[0].label))
	check(t, m.disk.Unlink(segmentPath(2)))
	for start := range 3 {
		if m.restart(); len(m.opened.Lost) != 1 || m.opened.Lost[0].From != 2 {
			t.Fatalf("start %d: %s, want a loss of offset 2 alone", start, printOpened(m.opened))
		}
	}
}

// Otherwise, a power loss could leave only the new segment, and the log would start there.
func TestRecoveryBeginsNoSegmentBeforeItsPredecessorIsDurable(t *testing.T) {
	m := newMarkerLog(t, "")
	m.dir.writeAll([]contract.DiskOp{m.append(build(spec{n: 1, pid: -1, pad: 50}))})
	check(t, m.disk.Flip(segmentPath(0), 70, 0))
	m.disk.Crash()
	m.disk.Before = func(op memory.Op) error {
		names, _ := m.disk.DurableNames("orders-0")
		if op.Kind == memory.OpCreate && op.Path == segmentPath(1) && !slices.Contains(names, formats.LogName(0)) {
			t.Errorf("the durable files are %v", names)
		}
		return nil
	}
	if m.restart(); len(m.opened.Segments) != 2 {
		t.Errorf("%s, want a new segment", printOpened(m.opened))
	}
}

// A power loss just after the roll has taken the segment's label, and the snapshot that follows it.
func TestTransactionIndexRevealsARemovedSegment(t *testing.T) {
	m := newMarkerLog(t, "d1 roll a1 roll plain")
	label := m.dir.logs[sid("a")].files.segs[1].label
	for _, name := range []string{formats.LogName(1), label, formats.SnapshotName(2)} {
		check(t, m.disk.Unlink("orders-0/"+name))
	}
	m.expectAfterRestarts("ax.")
}

// The zeroed header parses as that of a batch with one offset. The others would look like a gap of compaction.
func TestCorruptLastBatchOfASegmentLeavesNoGap(t *testing.T) {
	m := newMarkerLog(t, "")
	first := build(spec{n: 1, pid: -1, ts: 1000}) // The time index names this batch, so it confirms nothing later.
	m.submit(m.append(first))
	m.submit(m.append(build(spec{n: 3, pid: -1})))
	m.submit(contract.DiskOp{Kind: contract.DiskRoll, Base: m.end, State: m.state()})
	m.submit(contract.DiskOp{Kind: contract.DiskCheckpoint, State: m.state()})
	m.store(contract.RecoveryPointCheckpoint, m.end)
	check(t, m.disk.Corrupt(segmentPath(0), int64(first.Size)+23, make([]byte, 4))) // the last offset delta
	if m.restart(); m.outcomes() != ".xxx" || m.opened.Lost[0].Gap {
		t.Errorf("%s, want a loss of the whole batch", printOpened(m.opened))
	}
}

func TestCompactedRecordsThatReturnHaveTheirEpoch(t *testing.T) {
	m := newMarkerLog(t, "plain plain plain d1")
	m.epochs = []stream.EpochStart{{Epoch: 1, Start: 3}} // The log start has moved, but is not stored yet.
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: sid("a"), Base: m.end, State: m.state()}})
	m.dir.syncAll()
	m.store(contract.RecoveryPointCheckpoint, m.end)
	data, _ := m.disk.Peek(segmentPath(0))
	compacted := slices.Concat(data[m.starts[1]:m.starts[2]], data[m.starts[3]:]) // offsets 1 and 3
	check(t, m.dir.onFile(segmentPath(0), func(file vfs.File) error {
		return errors.Join(writeWhole(file, compacted, 0), file.Truncate(int64(len(compacted))))
	}))
	check(t, m.disk.Unlink("orders-0/"+m.dir.logs[sid("a")].files.segs[0].label))
	if m.restart(); len(m.opened.Epochs) != 1 || m.opened.Epochs[0].Start != 1 {
		t.Errorf("%s, want an epoch that begins with the first batch", printOpened(m.opened))
	}
}

func TestInterruptedCreationInheritsNoTopicID(t *testing.T) {
	topic := sid("a").Topic
	if formats.LostTopicID(nil, []string{formats.MetadataFile}, topic) {
		t.Error("an empty partition.metadata alone identifies the listed topic")
	}
	if !formats.LostTopicID(nil, []string{formats.StartPrefix + "0", formats.MetadataFile}, topic) {
		t.Error("a complete directory without segments does not identify the listed topic")
	}
}

func TestLoweredRecoveryPointHidesNoLaterCorruption(t *testing.T) {
	m := newMarkerLog(t, "plain roll plain plain point")
	m.store(contract.HighWatermarkCheckpoint, 0)
	check(t, m.disk.MakeUnreadable(segmentPath(0), 0, m.starts[1]))
	m.restart()
	check(t, m.disk.Corrupt(segmentPath(1), 0, make([]byte, m.starts[3]-m.starts[1])))
	if m.restart(); m.outcomes() != "xxx" {
		t.Errorf("%s, want a loss of all three offsets", printOpened(m.opened))
	}
}
