package segment

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/startup"
	"odradek/disk/vfs/memory"
)

// TestLogStart: recovery begins a log where the checkpoint says, and goes on there if the tail that held that offset is lost; a checkpoint that cannot be read
// is an error, for without it deleted records would come back.
func TestLogStart(t *testing.T) {
	disk := memory.New()
	d := OpenDir(disk.Mount(), 0)
	id := sid("a")
	create := contract.DiskOp{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}
	d.writeAll([]contract.DiskOp{create, {Kind: contract.DiskAppend, Stream: id, Batch: build(spec{n: 3, pid: -1})}})
	put := func(offset record.Offset) {
		text := contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: offset}})
		if _, ok := d.Store(contract.Store{Slot: contract.Slot{Name: contract.LogStartCheckpoint}, Bytes: text}); !ok {
			t.Fatal(d.Err())
		}
	}
	recovered := func() *contract.Opened {
		d = OpenDir(disk.Mount(), 0)
		all, err := recoverAll(d)
		if err != nil {
			t.Fatal(err)
		}
		return all[0]
	}
	put(2)
	if o := recovered(); o.LogStart != 2 || o.LogEnd != 3 || len(o.Segments) != 1 {
		t.Fatalf("inside: %s", printOpened(o))
	}
	put(5)
	for range 2 {
		if o := recovered(); o.LogStart != 5 || o.LogEnd != 5 || len(o.Segments) != 0 {
			t.Fatalf("beyond the end: %s", printOpened(o))
		}
	}
	if names, _ := disk.Mount().List("orders-0"); len(names) != 2 {
		t.Fatalf("files are left: %v", names)
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: 5}, {Kind: contract.DiskAppend, Stream: id, Batch: build(spec{base: 5, n: 1, pid: -1})}})
	if o := recovered(); o.LogStart != 5 || o.LogEnd != 6 || o.Segments[0].Base != 5 {
		t.Fatalf("after an append: %s", printOpened(o))
	}
	d.Store(contract.Store{Slot: contract.Slot{Name: contract.LogStartCheckpoint}, Bytes: []byte("0\n1\n")})
	check(t, disk.Mount().Remove("orders-0/"+startup.StartFile(id.Topic, 5)))
	if _, err := recoverAll(OpenDir(disk.Mount(), 0)); err == nil {
		t.Fatal("a checkpoint that cannot be read is ignored, although no start file replaces it")
	}
}

// TestCleanMark: a mark of a clean stop is gone, durably, before anything is written.
func TestCleanMark(t *testing.T) {
	disk := memory.New()
	fs := disk.Mount()
	if _, err := fs.Create(contract.CleanMark); err != nil {
		t.Fatal(err)
	}
	if err := fs.SyncDir(""); err != nil {
		t.Fatal(err)
	}
	for _, there := range []bool{true, false} {
		if clean, epoch, err := OpenDir(disk.Mount(), 0).DropCleanMark(); err != nil || clean != there || epoch != -1 {
			t.Fatal(clean, epoch, err)
		}
	}
	for text, want := range map[string]int64{`{"version":0,"brokerEpoch":42}`: 42, `{ "brokerEpoch" : 42 }`: -1, `{"version":0, "brokerEpoch": 7, "x":1}`: 7, `{"brokerEpoch":-1}`: -1, "": -1} { // any order: each by itself
		if got := formats.BrokerEpoch([]byte(text)); got != want {
			t.Errorf("%s: %d", text, got)
		}
	}
	disk.PowerLoss(func(int) int { return 0 })
	if names, err := disk.Mount().List(""); err != nil || !slices.Equal(names, []string{recoveringFile}) {
		t.Fatalf("after a power loss: %v, %v", names, err)
	}
}
