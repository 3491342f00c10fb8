package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

// The number of batches decides whether the indexes are on the heap or mapped when they are removed.
func TestDerivedFilesRemovedWhileRunning(t *testing.T) {
	for _, batches := range []record.Offset{3, 700} {
		onBothPaths(t, "", func(t *testing.T, o Options) {
			o.IndexInterval, o.IndexBytes = 1, 1<<20
			d, end := newRealDirWith(t, withFileCache, o), record.Offset(3)
			state := &contract.LogState{}
			kinds := []contract.DiskKind{contract.DiskCheckpoint, contract.DiskRoll, contract.DiskCheckpoint}
			for _, kind := range kinds {
				for range 2 {
					var ops []contract.DiskOp
					for ; len(ops) < int(batches); end++ {
						ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: sid("a"), Deferrable: true,
							Batch: build(spec{base: end, n: 1, pid: -1, ts: record.UnixMillis(end)})})
					}
					d.writeAll(ops)
					d.sh("rm -f a-0/*index a-0/*.snapshot; find . -empty -delete")
				}
				d.writeAll([]contract.DiskOp{{Kind: kind, Stream: sid("a"), Base: end, State: state}})
				d.sh("rm -f a-0/*index a-0/*.snapshot; find . -empty -delete")
				d.syncAll()
				check(t, d.Err())
			}
			d.wantIndexed(end)
			if got, err := d.restart(); got != end || err != nil {
				t.Fatalf("the log ends at %d, want %d: %v", got, end, err)
			}
			d.wantIndexed(end)
		})
	}
}

// wantIndexed checks that the offset index of the first segment has an entry for each batch but the first.
func (d *realDir) wantIndexed(end record.Offset) {
	s := &d.logs[sid("a")].files.segs[0]
	for i := range int(min(end, s.next)) - 1 {
		if offset, _ := s.index.entry(i); offset != record.Offset(i+1) {
			d.t.Fatalf("index entry %d has the offset %d", i, offset)
		}
	}
}
