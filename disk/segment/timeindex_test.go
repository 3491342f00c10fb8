package segment

import (
	"bytes"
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
