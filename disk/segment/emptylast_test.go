package segment

import (
	"errors"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// TestEmptySegmentNameIsSynced covers a recovery that renames the active segment to its final name and crashes before
// it syncs the directory. The next recovery sees the name in the page cache, and has nothing to sync after the recovery
// point. Appends to that segment must still not be reported as durable before the name is.
func TestEmptySegmentNameIsSynced(t *testing.T) {
	disk, id := memory.New(), sid("a")
	d := openDir(disk.Mount())
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}, {Kind: contract.DiskAppend, Stream: id, Batch: build(spec{n: 5, pid: -1})}})
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: 5, State: &contract.LogState{}}, {Kind: contract.DiskCheckpoint, Stream: id, State: &contract.LogState{}}})
	d.syncAll()
	d.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: 5}})})
	check(t, d.CloseFiles())

	fs := disk.Mount() // Simulate a power loss before a group commit has renamed the segment.
	check(t, errors.Join(fs.Rename("orders-0/"+formats.LogName(5), "orders-0/"+formats.NextName(5)),
		fs.SyncDir("orders-0")))
	_, err := recoverAll(openDir(disk.Mount()))
	check(t, err)
	disk.Crash()

	d = openDir(disk.Mount())
	_, err = recoverAll(d)
	check(t, err)
	if names, _ := disk.DurableNames("orders-0"); slices.Contains(names, formats.LogName(5)) {
		t.Fatal("test setup: the segment's name is already durable")
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: id, Batch: build(spec{base: 5, n: 3, pid: -1}), Sync: true}})
	d.syncAll()
	if names, _ := disk.DurableNames("orders-0"); !slices.Contains(names, formats.LogName(5)) {
		t.Errorf("offset 5 is durable, but its segment's name is not; the disk has %q", names)
	}
}
