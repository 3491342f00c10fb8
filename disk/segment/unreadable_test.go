package segment

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/disk/vfs/osfs"
)

// blockLog returns batches of one record from the offset 0 on. Each has the size of a block.
func blockLog(count int) (log []byte) {
	pad := vfs.Block - 200
	for len(stamped(spec{n: 1, pid: -1, pad: pad})) < vfs.Block {
		pad++
	}
	for offset := range record.Offset(count) {
		log = append(log, stamped(spec{base: offset, n: 1, pid: -1, pad: pad})...)
	}
	return log
}

const firstSegmentPath = testFolder + "/00000000000000000000.log"

// recoverBlockLog recovers a closed segment with the offsets 0 to 3, and an empty active one.
func recoverBlockLog(t *testing.T) (*memory.Disk, *Dir, View) {
	disk, dir := lay(t, []record.Offset{0, 4}, [][]byte{blockLog(4), nil})
	_, err := recoverAll(dir)
	check(t, err)
	v, _ := dir.View(sid("a"))
	return disk, dir, v
}

// lossReporters run each kind of read over the offset 2, and return the range that it reports as lost.
var lossReporters = map[string]func(t *testing.T, dir *Dir, v View) *contract.OffsetRange{
	"fetch": func(t *testing.T, _ *Dir, v View) *contract.OffsetRange {
		_, found := fetchFrom(t, v, 2, 1)
		return found.Lost
	},
	"lookup by time": func(_ *testing.T, _ *Dir, v View) *contract.OffsetRange {
		return v.LocateIntact(contract.LocatePartition{ByTime: true, From: 2, Limit: 4}, 0, false, nil).Lost
	},
	"coordinator load": func(_ *testing.T, _ *Dir, v View) *contract.OffsetRange {
		views := func(stream.ID) (View, func(), bool) { return v, func() {}, true }
		return Answer(&contract.Job{Kind: contract.JobLoad, From: 2, Plain: true}, views, xorCompressor{}).Loaded.Lost
	},
	"compaction": func(t *testing.T, dir *Dir, v View) *contract.OffsetRange {
		c, err := dir.Clean(&v, &contract.Compaction{To: 4, MapBytes: 1 << 16, Segment: 1 << 30}, xorCompressor{})
		check(t, err)
		for notify := false; !notify; {
			_, notify = c.Step()
		}
		events := dir.Keep(1, c, nil)
		return events[len(events)-1].Compacted.Lost
	},
}

func TestReadsReportUnreadableData(t *testing.T) {
	for name, read := range lossReporters {
		t.Run(name+" of a bad sector", func(t *testing.T) {
			disk, dir, v := recoverBlockLog(t)
			check(t, disk.MakeUnreadable(firstSegmentPath, 2*vfs.Block, 512))
			if lost := read(t, dir, v); !isRange(lost, 2, 3) || dir.Err() != nil {
				t.Errorf("lost %+v, want only the offset 2; the log directory has the error %v", lost, dir.Err())
			}
		})
		t.Run(name+" of a short file", func(t *testing.T) {
			_, dir, v := recoverBlockLog(t)
			check(t, v.segment(0).file.Truncate(2*vfs.Block+100))
			if lost := read(t, dir, v); !isRange(lost, 2, 4) || dir.Err() != nil {
				t.Errorf("lost %+v, want the offsets 2 and 3; the log directory has the error %v", lost, dir.Err())
			}
		})
	}
}

// failingFile fails its next reads.
type failingFile struct {
	vfs.File
	failures int
	err      error
}

func (f *failingFile) ReadAt(p []byte, at int64) (int, error) {
	if f.failures > 0 {
		f.failures--
		return 0, f.err
	}
	return f.File.ReadAt(p, at)
}

func TestTransientErrorsReportNoLoss(t *testing.T) {
	for name, read := range lossReporters {
		disk, dir, v := recoverBlockLog(t)
		failures := 2
		disk.Before = func(op memory.Op) error {
			if op.Kind == memory.OpRead && failures > 0 {
				failures--
				return vfs.ErrIO
			}
			return nil
		}
		if lost := read(t, dir, v); lost != nil || failures > 0 || dir.Err() != nil {
			t.Errorf("%s: lost %+v, %d failures left, log directory error %v", name, lost, failures, dir.Err())
		}
	}
	_, _, v := recoverBlockLog(t)
	v.sealed[0].file = &failingFile{File: v.sealed[0].file, failures: 1000, err: vfs.ErrTooMany}
	if _, found := fetchFrom(t, v, 2, 1); found.Lost != nil || found.Err != errcode.KafkaStorageError {
		t.Errorf("a fetch without a file descriptor returns %v, lost %+v", found.Err, found.Lost)
	}
}

// No recovery point covers the segment, so a torn write could be anywhere in it.
func TestRecoveryKeepsAnUnreadableTail(t *testing.T) {
	const batches = 4
	for bad := range record.Offset(batches) {
		for _, within := range []int64{0, 1024} {
			disk, dir := lay(t, []record.Offset{0}, [][]byte{blockLog(batches)})
			check(t, disk.MakeUnreadable(firstSegmentPath, int64(bad)*vfs.Block+within, 512))
			all, err := recoverAll(dir)
			check(t, err)
			o := all[0]
			isLast := bad == batches-1 // its header may be gone, so recovery reserves more offsets
			exact := len(o.Lost) == 1 && o.Lost[0].From == bad && (isLast || o.Lost[0].To == bad+1)
			if data, _ := disk.Peek(firstSegmentPath); !exact || o.LogEnd < batches || len(data) < batches*vfs.Block {
				t.Errorf("byte %d of batch %d: %d bytes are left: %s", within, bad, len(data), printOpened(o))
			}
		}
	}
}

func TestRewriteSkipsUnreadableBlocks(t *testing.T) {
	disk, _, v := recoverBlockLog(t)
	check(t, disk.MakeUnreadable(firstSegmentPath, vfs.Block, 512))
	var written []int64
	disk.Before = func(op memory.Op) error {
		for at := op.Off; op.Kind == memory.OpWrite && at < op.Off+op.Len; at += vfs.Block {
			written = append(written, at/vfs.Block)
		}
		return nil
	}
	_, err := vfs.Rewrite(v.segment(0).file, 0)
	if want := []int64{0, 2, 3}; err != nil || !slices.Equal(written, want) {
		t.Errorf("the blocks %v were rewritten, want %v: %v", written, want, err)
	}
}

func TestRemovedSegmentIsRepaired(t *testing.T) {
	n := newTwoDirs(t)
	v, _, _ := n.View(sid("a"))
	check(t, n.disks[0].Mount().Remove(secondSegment))
	// The file cache had closed the file, so it cannot be opened again.
	v.sealed[1].file = &failingFile{File: v.sealed[1].file, failures: 1000, err: vfs.ErrNotExist}
	if _, found := fetchFrom(t, v, 15, 1); !isRange(found.Lost, 12, 24) {
		t.Fatalf("a fetch returns %v, lost %+v", found.Err, found.Lost)
	}
	if taken := n.repair(); taken != 4*batchBytes {
		t.Errorf("the repair requested %d bytes, want the whole segment", taken)
	}
	check(t, n.dirs[0].Err())
	n.checkComplete("repaired")
}

// Access to a mapped page beyond the end of its file raises SIGBUS, like a page that the disk cannot read.
func TestUnreadableIndexPagesAreSurvived(t *testing.T) {
	const batches = 3000 // enough for mapped indexes
	root := t.TempDir()
	dir := OpenDirWith(osfs.New(root), 0, Options{IndexInterval: 1, IndexBytes: 1 << 20})
	defer dir.CloseFiles()
	_, err := recoverAll(dir)
	check(t, err)
	dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"},
		{Kind: contract.DiskRoll, Stream: sid("a")}})
	var log [][]byte
	add := func() {
		log = append(log, stamped(spec{base: record.Offset(len(log)), n: 1, pid: -1}))
		b, err := record.ParseStored(log[len(log)-1])
		check(t, err)
		dir.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid("a"), Batch: b}})
	}
	for range batches {
		add()
	}
	for _, name := range []string{formats.IndexName(0), formats.TimeIndexName(0)} {
		check(t, os.Truncate(filepath.Join(root, testFolder, name), 0))
	}
	add()
	v, _ := dir.View(sid("a"))
	if sent, found := fetchFrom(t, v, 1500, 1); !bytes.Equal(sent, log[1500]) {
		t.Errorf("a fetch returns %d bytes and %v", len(sent), found.Err)
	}
	byTime := contract.LocatePartition{ByTime: true, From: 1500, Limit: batches}
	if found := v.Locate(byTime, 0, false, nil); found.Offset != 1500 {
		t.Errorf("a lookup by time returns the offset %d and %v", found.Offset, found.Err)
	}
	events := dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: 2000}})
	if o := events[len(events)-1].Opened; o == nil || o.LogEnd != 2000 || len(o.Lost) > 0 {
		t.Errorf("a truncation returns %+v", events)
	}
}
