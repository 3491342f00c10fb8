package segment

import (
	"bytes"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// newCatchUpFixture returns a Dir whose log has one batch, the Appends of the next three batches, and the bytes of all
// four.
func newCatchUpFixture(t *testing.T, disk *memory.Disk) (d *Dir, ops []contract.DiskOp, all []byte) {
	d = OpenDirWith(disk.Mount(), 0, Options{FillStep: 1 << 10})
	for offset := range record.Offset(4) {
		var build record.Builder
		build.Reset(record.PlainSpec(0))
		build.Append(1, nil, bytes.Repeat([]byte{'a' + byte(offset)}, 150), nil)
		b, err := build.Build(nil)
		check(t, err)
		b.BaseOffset = offset
		ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: sid("a"), Batch: b, Sync: true,
			CatchesUp: true})
		b.Data = slices.Clone(b.Data)
		b.Stamp()
		all = append(all, b.Data...)
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"}, ops[0]})
	return d, ops[1:], all
}

func runAhead(d *Dir, ops []contract.DiskOp) []contract.Event {
	a := d.Ahead(ops)
	if a == nil {
		return nil
	}
	for i := range a.Steps() {
		a.Step(i)
	}
	return d.Take(a, nil)
}

// TestPrewrittenBatchesMatchLog checks that the file has the same contents however many batches are prewritten and
// however the Appends are grouped.
func TestPrewrittenBatchesMatchLog(t *testing.T) {
	for placed := 1; placed <= 3; placed++ {
		for each := 1; each <= 3; each++ {
			disk := memory.New()
			d, ops, want := newCatchUpFixture(t, disk)
			runAhead(d, ops[:placed])
			for part := range slices.Chunk(ops, each) {
				runAhead(d, part)
				d.writeAll(part)
			}
			events := d.syncAll()
			got, _ := disk.DurableData("a-0/" + formats.LogName(0))
			if len(events) != 1 || events[0].UpTo != 4 || !bytes.HasPrefix(got, want) ||
				batchscan.TrimZeros(got) > len(want) {
				t.Errorf("%d prewritten, %d at a time: got events %v, and the file has %q", placed, each, events, got)
			}
		}
	}
}

func TestPrewrittenBatchesAreNotRewritten(t *testing.T) {
	disk := memory.New()
	d, ops, _ := newCatchUpFixture(t, disk)
	runAhead(d, ops)
	disk.Before = func(op memory.Op) error {
		t.Errorf("unexpected I/O during the Appends: %+v", op)
		return nil
	}
	if events := d.writeAll(ops[:2]); len(events) != 1 || events[0].UpTo != 3 {
		t.Errorf("unexpected events %v", events)
	}
}

// TestFirstSegmentIsPrecreated checks that the initial Roll and Appends of a replica use the prepared files, and that
// the next group commit covers them.
func TestFirstSegmentIsPrecreated(t *testing.T) {
	for appends := range 3 {
		_, ops, all := newCatchUpFixture(t, memory.New())
		want := all[len(all)/4:]
		ops = slices.Insert(ops, 0, contract.DiskOp{Kind: contract.DiskRoll, Stream: sid("a"), Base: 1,
			CatchesUp: true})
		disk := memory.New()
		d := openDir(disk.Mount())
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"}})
		first, rest := ops[:1+appends], ops[1+appends:]
		runAhead(d, first)
		disk.Before = func(op memory.Op) error {
			t.Errorf("with %d Appends, unexpected I/O: %+v", appends, op)
			return nil
		}
		d.writeAll(first)
		disk.Before = nil
		d.writeAll(rest)
		events := d.syncAll()
		if got, _ := disk.DurableData("a-0/" + formats.LogName(1)); len(events) != 1 || events[0].UpTo != 4 ||
			!bytes.Equal(got, want) {
			t.Errorf("with %d Appends: got events %v, and the file has %q", appends, events, got)
		}
	}
}

func TestPrewriteStopsAtOtherOperation(t *testing.T) {
	d, ops, _ := newCatchUpFixture(t, memory.New())
	roll := contract.DiskOp{Kind: contract.DiskRoll, Stream: sid("a"), Base: 2}
	if found := d.catchUpWrites([]contract.DiskOp{ops[0], roll, ops[1]}); len(found) != 1 || len(found[0].Bufs) != 1 {
		t.Errorf("want one prewritten batch, got %+v", found)
	}
}

func TestFailedPrewriteFences(t *testing.T) {
	disk := memory.New()
	d, ops, _ := newCatchUpFixture(t, disk)
	disk.Before = func(memory.Op) error { return vfs.ErrIO }
	if events := runAhead(d, ops); len(events) != 1 || events[0].Kind != contract.EvIOFailed || d.Err() == nil {
		t.Errorf("unexpected events %v", events)
	}
}
