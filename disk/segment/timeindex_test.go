package segment

import (
	"bytes"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// Recovery overwrites the first entry of a small time index and truncates the file, without a sync. A power loss can
// keep the write and undo the truncation, after the segment was closed below the recovery point.
func TestTimeIndexWithRepeatedEntryIsRebuilt(t *testing.T) {
	disk, id := memory.New(), sid("a")
	state := &contract.LogState{Epochs: []stream.EpochStart{{}}}
	add := func(base record.Offset) contract.DiskOp {
		batch := build(spec{base: base, n: 1, pid: -1, ts: 100 + record.UnixMillis(base)})
		return contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: batch}
	}
	d := OpenDir(disk.Mount(), 0)
	_, err := recoverAll(d)
	check(t, err)
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "a"}, add(0), add(1),
		{Kind: contract.DiskRoll, Stream: id, Base: 2, State: state}, add(2),
		{Kind: contract.DiskCheckpoint, Stream: id, Close: true, State: state}})
	d.syncAll()
	d.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
		Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "a", Offset: 3}})})

	path := "a-0/" + formats.TimeIndexName(0)
	entry, err := disk.Data(path)
	check(t, err)
	file, err := disk.Mount().Open(path)
	check(t, err)
	check(t, writeWhole(file, entry, timeEntry))
	disk.Crash()

	_, err = recoverAll(OpenDir(disk.Mount(), 0))
	check(t, err)
	if got, _ := disk.Data(path); len(entry) != timeEntry || !bytes.Equal(got, entry) {
		t.Errorf("the time index is %x, want the single entry %x", got, entry)
	}
}

// The largest timestamp is in the middle of the segment, where only the time index reveals it. If recovery took a
// smaller one from an incomplete index, retention would delete the segment early.
func TestInterruptedRebuildOfATimeIndex(t *testing.T) {
	timestamps, id := []record.UnixMillis{100, 200, 900, 100, record.NoTimestamp}, sid("a")
	path, options := "a-0/"+formats.TimeIndexName(0), Options{IndexInterval: 1}
	for name, damage := range map[string]func(*memory.Disk) error{
		"missing": func(disk *memory.Disk) error { return disk.Mount().Remove(path) },
		"corrupt": func(disk *memory.Disk) error { return disk.Flip(path, timeEntry+7, 0) },
	} {
		for step, interrupted := 1, true; interrupted; step++ {
			disk := closedSegment(t, options, timestamps)
			check(t, damage(disk))
			crashAt := disk.Ops() + step
			disk.Before = func(op memory.Op) error {
				if op.N == crashAt {
					disk.Crash()
				}
				return nil
			}
			_, _ = recoverAll(OpenDirWith(disk.Mount(), 0, options)) // fails unless it ends before the crash
			interrupted, disk.Before = disk.Ops() >= crashAt, nil
			disk.Crash()
			d := OpenDirWith(disk.Mount(), 0, options)
			_, err := recoverAll(d)
			check(t, err)
			if got := d.logs[id].files.segs[0].maxTS; got != 900 {
				t.Errorf("%s index, crash at operation %d: the largest timestamp is %d, want 900", name, step, got)
			}
		}
	}
}

// closedSegment returns a crashed disk with one segment below the recovery point, which has a batch for each timestamp.
func closedSegment(t *testing.T, options Options, timestamps []record.UnixMillis) *memory.Disk {
	id, end, state := sid("a"), record.Offset(len(timestamps)), &contract.LogState{Epochs: []stream.EpochStart{{}}}
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, options)
	_, err := recoverAll(d)
	check(t, err)
	ops := []contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "a"}}
	for i, ts := range timestamps {
		batch := build(spec{base: record.Offset(i), n: 1, pid: -1, ts: ts})
		ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: batch})
	}
	d.writeAll(append(ops, contract.DiskOp{Kind: contract.DiskRoll, Stream: id, Base: end, State: state},
		contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: id, Close: true, State: state}))
	d.syncAll()
	d.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
		Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "a", Offset: end}})})
	disk.Crash()
	return disk
}

// Releases up to 0.5.0 rebuild a time index in place, so a crash can leave any number of its sectors.
func TestIncompleteTimeIndexIsRebuilt(t *testing.T) {
	const entriesInThreeSectors = 128
	var timestamps []record.UnixMillis
	for i := range record.UnixMillis(entriesInThreeSectors + 1) { // the first batch has no entry
		timestamps = append(timestamps, 100+i)
	}
	timestamps = append(timestamps, slices.Repeat([]record.UnixMillis{100}, 2000)...)
	timestamps = append(timestamps, 900, record.NoTimestamp)
	path, options := "a-0/"+formats.TimeIndexName(0), Options{IndexInterval: 1}
	for _, entries := range []int64{0, 5, entriesInThreeSectors} {
		disk := closedSegment(t, options, timestamps)
		want, err := disk.Data(path)
		check(t, err)
		want = bytes.Clone(want)
		file, err := disk.Mount().Open(path)
		check(t, err)
		check(t, file.Truncate(entries*timeEntry))
		d := OpenDirWith(disk.Mount(), 0, options)
		_, err = recoverAll(d)
		check(t, err)
		got, _ := disk.Data(path)
		if largest := d.logs[sid("a")].files.segs[0].maxTS; largest != 900 || !bytes.Equal(got, want) {
			t.Errorf("%d entries: the largest timestamp is %d, want 900; the index has %d bytes, want %d", entries,
				largest, len(got), len(want))
		}
	}
}
