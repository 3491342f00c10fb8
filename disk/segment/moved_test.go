package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
)

// openBoth recovers two log directories as at startup, and returns the location and state of their only partition.
func openBoth(t *testing.T, disks [2]*memory.Disk) (in int, found *contract.Opened) {
	t.Helper()
	dirs := []*Dir{OpenDir(disks[0].Mount(), 0), OpenDir(disks[1].Mount(), 1)}
	folders, err := AllFolders(dirs)
	check(t, err)
	var scratch Scratch
	for i, d := range dirs {
		for _, f := range folders[i] {
			l, o, err := d.Recover(f, &scratch)
			check(t, err)
			check(t, d.Add(l))
			in, found = i, o
		}
	}
	Moved(dirs)
	for _, d := range dirs {
		lost, err := d.Enlist()
		check(t, err)
		if len(lost) > 0 {
			t.Errorf("log directory %d reports the partition as lost", d.id)
		}
	}
	return in, found
}

// A manually moved partition keeps the log start offset that DeleteRecords set, even if a log without fsync has lost
// the records before that offset.
func TestMovedFolderKeepsItsLogStart(t *testing.T) {
	for _, start := range []record.Offset{1, 23} {
		disks := [2]*memory.Disk{memory.New(), memory.New()}
		d := openDir(disks[0].Mount())
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"},
			{Kind: contract.DiskAppend, Stream: sid("a"), Batch: build(spec{n: 1, pid: -1})}, {Kind: contract.DiskAppend, Stream: sid("a"), Batch: build(spec{base: 1, n: 1, pid: -1})}})
		d.syncAll()
		d.Store(contract.Store{Slot: contract.Slot{Name: contract.LogStartCheckpoint}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: start}})})
		moveByHand(t, disks)
		for range 2 { // The second time, the first log directory no longer lists the partition.
			if in, o := openBoth(t, disks); in != 1 || o.LogStart != start || o.LogEnd != max(start, 2) {
				t.Errorf("moved to directory %d: %s, want a log start of %d", in, printOpened(o), start)
			}
		}
	}
}

// moveByHand moves the partition directory from the first log directory to the second.
func moveByHand(t *testing.T, disks [2]*memory.Disk) {
	t.Helper()
	from, to := disks[0].Mount(), disks[1].Mount()
	names, err := from.List(testFolder)
	check(t, err)
	check(t, to.Mkdir(testFolder))
	for _, name := range names {
		data, err := disks[0].Peek(testFolder + "/" + name)
		check(t, err)
		f, err := to.Create(testFolder + "/" + name)
		check(t, err)
		_, err = f.WriteAt([][]byte{data}, 0)
		check(t, err)
		check(t, from.Remove(testFolder+"/"+name))
	}
	check(t, from.Remove(testFolder))
}

// A crash can leave the entries of a deleted log in the checkpoint files of the destination.
func TestMovedFolderIgnoresEntriesOfADeletedLog(t *testing.T) {
	for _, file := range []string{contract.LogStartCheckpoint, contract.RecoveryPointCheckpoint,
		contract.HighWatermarkCheckpoint, contract.CleanerCheckpoint} {
		t.Run(file, func(t *testing.T) {
			disks := [2]*memory.Disk{memory.New(), memory.New()}
			d := openDir(disks[0].Mount())
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"},
				{Kind: contract.DiskAppend, Stream: sid("a"), Batch: build(spec{n: 2, pid: -1})}})
			d.syncAll()
			destination := OpenDir(disks[1].Mount(), 1)
			_, err := destination.Enlist()
			check(t, err)
			check(t, destination.WriteSlot(contract.Store{Slot: contract.Slot{Dir: 1, Name: file},
				Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: 50}})}))
			moveByHand(t, disks)
			for range 2 { // The second time, only the destination lists the partition.
				_, o := openBoth(t, disks)
				if o.LogStart != 0 || o.LogEnd != 2 || len(o.Lost) > 0 || o.HighWatermark > 0 || o.Cleaned > 0 {
					t.Errorf("recovered %s, want the offsets 0 and 1 and no checkpoint", printOpened(o))
				}
			}
		})
	}
}

// As is usual with Kafka, an operator may move a partition's checkpoint entry to a new log directory too.
func TestMovedFolderKeepsItsEntryInANewLogDirectory(t *testing.T) {
	disks := [2]*memory.Disk{memory.New(), memory.New()}
	d := openDir(disks[0].Mount())
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"},
		{Kind: contract.DiskAppend, Stream: sid("a"), Batch: build(spec{n: 2, pid: -1})}})
	d.syncAll()
	check(t, OpenDir(disks[1].Mount(), 1).WriteSlot(contract.Store{
		Slot:  contract.Slot{Dir: 1, Name: contract.LogStartCheckpoint},
		Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: 1}})}))
	moveByHand(t, disks)
	if _, o := openBoth(t, disks); o.LogStart != 1 {
		t.Errorf("recovered %s, want a log start of 1", printOpened(o))
	}
}
