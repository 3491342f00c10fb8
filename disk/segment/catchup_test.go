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

// catchingUp returns a directory whose log has one batch, the Appends of the next three, and the bytes of all.
func catchingUp(t *testing.T, disk *memory.Disk) (d *Dir, ops []contract.DiskOp, all []byte) {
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

func doAhead(d *Dir, ops []contract.DiskOp) []contract.Event {
	a := d.Ahead(ops)
	if a == nil {
		return nil
	}
	for i := range a.Steps() {
		a.Step(i)
	}
	return d.Take(a, nil)
}

// However the Appends are carried out after some of their batches were placed, the file is the same.
func TestPlacedBatchesAreTheLog(t *testing.T) {
	for placed := 1; placed <= 3; placed++ {
		for each := 1; each <= 3; each++ {
			disk := memory.New()
			d, ops, want := catchingUp(t, disk)
			doAhead(d, ops[:placed])
			for part := range slices.Chunk(ops, each) {
				doAhead(d, part)
				d.writeAll(part)
			}
			events := d.syncAll()
			got, _ := disk.DurableData("a-0/" + formats.LogName(0))
			if len(events) != 1 || events[0].UpTo != 4 || !bytes.HasPrefix(got, want) ||
				batchscan.TrimZeros(got) > len(want) {
				t.Errorf("%d placed, %d at a time: told %v, and the file has %q", placed, each, events, got)
			}
		}
	}
}

func TestPlacedBatchesAreNotWrittenAgain(t *testing.T) {
	disk := memory.New()
	d, ops, _ := catchingUp(t, disk)
	doAhead(d, ops)
	disk.Before = func(op memory.Op) error {
		t.Errorf("the Appends do %+v", op)
		return nil
	}
	if events := d.writeAll(ops[:2]); len(events) != 1 || events[0].UpTo != 3 {
		t.Errorf("told %v", events)
	}
}

// The Roll and the Appends with which a copy begins find their files, and the next round covers them.
func TestFirstSegmentIsMadeAhead(t *testing.T) {
	for appends := range 3 {
		_, ops, all := catchingUp(t, memory.New())
		want := all[len(all)/4:]
		ops = slices.Insert(ops, 0, contract.DiskOp{Kind: contract.DiskRoll, Stream: sid("a"), Base: 1,
			CatchesUp: true})
		disk := memory.New()
		d := openDir(disk.Mount())
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"}})
		first, rest := ops[:1+appends], ops[1+appends:]
		doAhead(d, first)
		disk.Before = func(op memory.Op) error {
			t.Errorf("with %d Appends, the directory does %+v", appends, op)
			return nil
		}
		d.writeAll(first)
		disk.Before = nil
		d.writeAll(rest)
		events := d.syncAll()
		if got, _ := disk.DurableData("a-0/" + formats.LogName(1)); len(events) != 1 || events[0].UpTo != 4 ||
			!bytes.Equal(got, want) {
			t.Errorf("with %d Appends: told %v, and the file has %q", appends, events, got)
		}
	}
}

func TestNothingIsPlacedBehindAnotherOperation(t *testing.T) {
	d, ops, _ := catchingUp(t, memory.New())
	roll := contract.DiskOp{Kind: contract.DiskRoll, Stream: sid("a"), Base: 2}
	if found := d.placings([]contract.DiskOp{ops[0], roll, ops[1]}); len(found) != 1 || len(found[0].Bufs) != 1 {
		t.Errorf("placed: %+v", found)
	}
}

func TestFailedPlacingFences(t *testing.T) {
	disk := memory.New()
	d, ops, _ := catchingUp(t, disk)
	disk.Before = func(memory.Op) error { return vfs.ErrIO }
	if events := doAhead(d, ops); len(events) != 1 || events[0].Kind != contract.EvIOFailed || d.Err() == nil {
		t.Errorf("told %v", events)
	}
}
