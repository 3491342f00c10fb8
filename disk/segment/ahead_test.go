package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// TestAheadOnce: a Create may have to wait after its folder was made ahead. What failed then is not tried again: the Create fails, and the directory is given up.
func TestAheadOnce(t *testing.T) {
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
			t.Errorf("%v failed, and the directory goes on", kind)
		}
	}
}

func TestNewFoldersShareTheSyncOfTheirNames(t *testing.T) {
	disk, syncs := memory.New(), 0
	d := openDir(disk.Mount())
	disk.Before = func(op memory.Op) error {
		if op.Kind == memory.OpSyncDir && op.Path == "" {
			syncs++
		}
		return nil
	}
	doAhead(d, []contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"},
		{Kind: contract.DiskCreate, Stream: sid("b"), Topic: "b"}})
	if syncs != 1 {
		t.Errorf("the directory was synced %d times", syncs)
	}
}

// Creates whose folders were made ahead sync nothing themselves: nobody can write meanwhile.
func TestCreatesThatWereMadeAheadSyncNothing(t *testing.T) {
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
		t.Errorf("a Create does %+v", op)
		return nil
	}
	d.Write(ops, nil)
	disk.Before = nil
	list, _ := disk.DurableData(formats.StreamsFile)
	if listed, _, _, err := formats.ParseStreams(list); err != nil || len(listed) != 2 || len(d.Streams()) != 2 {
		t.Errorf("the disk lists %v (%v), and the directory has %v", listed, err, d.Streams())
	}
}
