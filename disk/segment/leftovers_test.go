package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// The journal must release a log after its segment is synced. Otherwise it could never reuse a part, and every group
// commit would sync each segment.
func TestJournalReleasesSyncedLogs(t *testing.T) {
	d := OpenDir(memory.New().Mount(), 0)
	appendRound(d, 0, 1, "a", "b")
	appendRound(d, 1, 1, "a", "b")
	if !d.journal.hasLiveEntries() {
		t.Fatal("the appends did not use the journal")
	}
	d.WantAll()
	if d.syncAll(); d.journal.hasLiveEntries() {
		t.Error("the journal still counts logs whose segments are synced")
	}
}

func TestRebuiltSnapshotIsDeletedWithItsSegment(t *testing.T) {
	disk, id, state := memory.New(), sid("a"), &contract.LogState{}
	ops := []contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}}
	for base := range record.Offset(3) {
		ops = append(ops, contract.DiskOp{Kind: contract.DiskRoll, Stream: id, Base: base, State: state},
			contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: build(spec{base: base, n: 1, pid: 7}),
				Sync: true})
	}
	d := openDir(disk.Mount())
	d.writeAll(ops)
	d.syncAll()
	name := testFolder + "/" + formats.SnapshotName(1)
	_ = disk.Mount().Remove(name) // it need not exist
	d = openDir(disk.Mount())
	_, err := recoverAll(d)
	check(t, err)
	_, err = disk.Data(name)
	check(t, err)
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: id, To: 2}})
	if _, err := disk.Data(name); err == nil {
		t.Errorf("%s outlives its segment", name)
	}
}

// Kafka reads the unused space of a closed segment's index as entries.
func TestRollTrimsMappedIndexes(t *testing.T) {
	disk, id := memory.New(), sid("a")
	d := OpenDirWith(disk.Mount(), 0, Options{IndexInterval: 1, IndexBytes: 3 * indexPage})
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}})
	const batches = 700
	for i := range record.Offset(batches) {
		b := build(spec{base: i, n: 1, pid: -1, ts: record.UnixMillis(i)})
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: id, Batch: b}})
	}
	if files := d.logs[id].files.last().index.files; files.offsets.mapping == nil || files.times.mapping == nil {
		t.Fatal("the indexes are not mapped")
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: batches}})
	check(t, checkIndexes(disk, d))
}
