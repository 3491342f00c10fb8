package segment

import (
	"bytes"
	"fmt"
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

var journaledSegment = "a-0/" + formats.LogName(0)

// failJournaledSegment returns a disk on which the sync of journaledSegment has failed. Only the page cache has that
// segment's last batches: six that are also in the journal, and the given number of later ones.
func failJournaledSegment(t *testing.T, o Options, unjournaled int) (*memory.Disk, *syncWorkload) {
	disk, w := memory.New(), newSyncWorkload(t)
	w.options = o
	w.start(disk.Mount())
	w.runOp(workloadLogs, contract.DiskCreate)
	for range 7 {
		w.append(workloadLogs, 1200, true)
	}
	for range unjournaled {
		w.append(workloadLogs, 5000, false)
	}
	w.checkpoint(workloadLogs[2:])
	disk.FailSync(journaledSegment)
	w.dir.WantAll()
	w.dir.syncAll()
	if w.dir.Err() == nil || isOnDisk(disk, journaledSegment) {
		t.Fatal("the sync has lost no data")
	}
	disk.Crash()
	return disk, w
}

func isOnDisk(disk *memory.Disk, path string) bool {
	cached, _ := disk.Data(path)
	stored, _ := disk.DurableData(path)
	return bytes.Equal(cached, stored)
}

// After the failed sync of a segment, each file sync of the next start fails in turn.
func TestFailedSyncsAroundTheLastEntry(t *testing.T) {
	for unjournaled := range 2 {
		onBothPaths(t, fmt.Sprint(unjournaled, " later batches"), func(t *testing.T, o Options) {
			for n, left := 1, 0; left <= 0; n++ {
				disk, w := failJournaledSegment(t, o, unjournaled)
				left = n
				disk.Before = func(op memory.Op) error {
					if op.Kind == memory.OpSyncData {
						if left--; left == 0 {
							return vfs.ErrIO
						}
					}
					return nil
				}
				if w.start(disk.Mount()) && !isOnDisk(disk, journaledSegment) {
					t.Errorf("sync %d: the replayed segment differs between the page cache and the disk", n)
				}
				disk.Before = nil
				w.restartAndVerify(disk)
			}
		})
	}
}

// The page cache hides the gap that a lost record leaves before or between the other entries.
func TestDamagedJournalDoesNotLimitReconciliation(t *testing.T) {
	for _, lost := range []int64{0, 2} {
		disk, w := failJournaledSegment(t, withTails(Options{}, 1<<20), 0)
		check(t, disk.Corrupt(journal.File, lost*vfs.Block+100, bytes.Repeat([]byte{0xff}, 3000)))
		if !w.start(disk.Mount()) || len(w.dir.kept) != 1 {
			t.Fatalf("record %d: the start has failed, or has not found the damage", lost)
		}
		w.checkpoint(workloadLogs)
		if !isOnDisk(disk, journaledSegment) {
			t.Errorf("record %d: the segment differs between the page cache and the disk", lost)
		}
	}
}
