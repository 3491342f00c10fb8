package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

func noneBusy(stream.ID) bool { return false }

func TestZeroFilledStepsAreReclaimed(t *testing.T) {
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, Options{FillStep: 1024})
	next := record.Offset(0)
	zerosAfter := func(appends int) int {
		for range appends {
			appendRound(d, next, 1, "a")
			next++
		}
		data, _ := disk.Data("a-0/" + formats.LogName(0))
		return len(data) - int(d.logs[sid("a")].files.last().size)
	}
	if zerosAfter(50) == 0 {
		t.Fatal("there are no zeros to begin with")
	}
	d.SetScarce(true)
	if d.Reclaim(func(stream.ID) bool { return true }, nil); zerosAfter(0) == 0 {
		t.Error("a log that is being written concurrently was truncated")
	}
	if d.Reclaim(noneBusy, nil); zerosAfter(0) != 0 || zerosAfter(1) != 0 {
		t.Error("there are zeros while space is scarce")
	}
	if d.SetScarce(false); zerosAfter(1) == 0 {
		t.Error("there are no zeros after space has returned")
	}
}

// A compaction that runs out of disk space must return a retriable error. With any other error code, the core would not
// compact the log again until a restart.
func TestCompactionWithoutSpaceCanBeRetried(t *testing.T) {
	w := newCleanLog()
	var builder record.Builder
	builder.Reset(record.PlainSpec(0))
	builder.Append(w.now, []byte("key"), []byte("old"), nil)
	builder.Append(w.now, []byte("key"), []byte("new"), nil)
	b, err := builder.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	w.dir.writeAll([]contract.DiskOp{w.append(b)})
	w.roll()
	plan, _ := w.plan(0, 1<<20)
	v, _ := w.dir.View(sid("a"))
	c, err := w.dir.Clean(&v, plan, xorCompressor{})
	if err != nil {
		t.Fatal(err)
	}
	w.disk.SetQuota(w.disk.Used())
	for notify := false; !notify; {
		_, notify = c.Step()
	}
	events := w.dir.Keep(1, c, nil)
	if got := events[len(events)-1].Compacted; got.Err != errcode.OffsetNotAvailable || w.dir.Err() != nil {
		t.Errorf("the compaction ended with %+v, the directory with %v", got, w.dir.Err())
	}
}

func TestSpaceThatBecomesScarceDuringATaskIsReclaimed(t *testing.T) {
	disk, id := memory.New(), sid("a")
	d := openDir(disk.Mount())
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "a"},
		{Kind: contract.DiskAppend, Stream: id, Batch: build(spec{n: 1, pid: -1, pad: 16 << 20})}})
	d.Submit([]contract.DiskOp{{Kind: contract.DiskPurge, Stream: id}}, nil)
	task := d.BeginTask()
	d.SetScarce(true)
	task.Run()
	d.EndTask(task, nil)
	d.Resume(task, nil)
	trimmed := false
	disk.Before = func(op memory.Op) error {
		trimmed = trimmed || op.Kind == memory.OpTruncate
		return nil
	}
	if d.Reclaim(noneBusy, nil); !trimmed {
		t.Error("the blocks that an earlier process may have preallocated are not released")
	}
}
