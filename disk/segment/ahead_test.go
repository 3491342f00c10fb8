package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// TestAheadDoesNotRetry covers a Create that is postponed after its directory was prepared. A failed preparation must
// not be retried: the Create fails, and the log directory goes offline.
func TestAheadDoesNotRetry(t *testing.T) {
	for _, kind := range []memory.OpKind{memory.OpMkdir, memory.OpSyncDir} {
		disk := memory.New()
		d := openDir(disk.Mount())
		fails := true
		disk.Before = func(op memory.Op) error {
			if fails && op.Kind == kind {
				fails = false
				return vfs.ErrIO
			}
			return nil
		}
		ops := []contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"}}
		for range 2 {
			a := d.Ahead(ops)
			if a == nil {
				break
			}
			for i := range a.Steps() {
				a.Step(i)
			}
			d.Take(a, nil)
		}
		if d.Write(ops, nil); d.Err() == nil {
			t.Errorf("%v failed, but the log directory is still online", kind)
		}
	}
}

func TestNewDirsShareOneParentSync(t *testing.T) {
	disk, syncs := memory.New(), 0
	d := openDir(disk.Mount())
	disk.Before = func(op memory.Op) error {
		if op.Kind == memory.OpSyncDir && op.Path == "" {
			syncs++
		}
		return nil
	}
	runAhead(d, []contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"},
		{Kind: contract.DiskCreate, Stream: sid("b"), Topic: "b"}})
	if syncs != 1 {
		t.Errorf("the directory was synced %d times", syncs)
	}
}

// TestPreparedCreatesDoNotSync checks that a Create with a prepared directory performs no I/O, because it blocks all
// other writes while it runs.
func TestPreparedCreatesDoNotSync(t *testing.T) {
	disk := memory.New()
	d := openDir(disk.Mount())
	_, err := recoverAll(d)
	check(t, err)
	_, err = d.Enlist()
	check(t, err)
	ops := []contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"},
		{Kind: contract.DiskCreate, Stream: sid("b"), Topic: "b"}}
	a := d.Ahead(ops)
	for i := range a.Steps() {
		a.Step(i)
	}
	d.Take(a, nil)
	disk.Before = func(op memory.Op) error {
		t.Errorf("unexpected I/O during a Create: %+v", op)
		return nil
	}
	d.Write(ops, nil)
	disk.Before = nil
	list, _ := disk.DurableData(formats.StreamsFile)
	if listed, _, _, err := formats.ParseStreams(list); err != nil || len(listed) != 2 || len(d.Streams()) != 2 {
		t.Errorf("the disk lists %v (%v), and the directory has %v", listed, err, d.Streams())
	}
}
