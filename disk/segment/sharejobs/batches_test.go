package sharejobs

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

var id = stream.ID{Topic: record.UUID{15: 9}}

// sixBatches writes a log of two segments, and returns it with the size of each batch.
func sixBatches(t *testing.T, disk *memory.Disk) (view segment.View, size int32) {
	ops := []contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "jobs"}}
	for offset := range record.Offset(6) {
		var build record.Builder
		build.Reset(record.PlainSpec(0))
		build.Append(1, nil, []byte("job"), nil)
		b, err := build.Build(nil)
		if err != nil {
			t.Fatal(err)
		}
		if b.BaseOffset = offset; offset == 3 {
			ops = append(ops, contract.DiskOp{Kind: contract.DiskRoll, Stream: id, Base: offset})
		}
		ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: b})
	}
	d := segment.OpenDir(disk.Mount(), 0)
	d.Write(ops, nil)
	view, _ = d.View(id)
	return view, ops[1].Batch.Size
}

// Any other error would make the share partition retry, and no repair would begin.
func TestListReportsACorruptBatch(t *testing.T) {
	disk := memory.New()
	view, size := sixBatches(t, disk)
	if err := disk.Flip("jobs-0/"+formats.LogName(0), int64(size)-2, 0); err != nil {
		t.Fatal(err)
	}
	got := AnswerFrom(&contract.Job{Kind: contract.JobListBatches, Stream: id, Budget: 9,
		Locate: []contract.LocatePartition{{Stream: id, Limit: 6, MaxBytes: size}}}, &view, nil).Located
	if got.Partitions[0].Err != errcode.CorruptMessage {
		t.Errorf("got %d batches and %v", len(got.Batches), got.Partitions[0].Err)
	}
}

func TestListStopsAtEachLimit(t *testing.T) {
	view, size := sixBatches(t, memory.New())
	for _, c := range []struct {
		name           string
		batches        int64
		limit          record.Offset
		maxBytes, want int32
	}{
		{"the end of the log", 9, 6, 9 * size, 6},
		{"batches", 2, 6, 9 * size, 2},
		{"batches, in the second segment", 4, 6, 9 * size, 4},
		{"offsets", 9, 5, 9 * size, 5},
		{"bytes", 9, 6, 4 * size, 4},
	} {
		got := AnswerFrom(&contract.Job{Kind: contract.JobListBatches, Stream: id, Budget: c.batches,
			Locate: []contract.LocatePartition{{Stream: id, Limit: c.limit, MaxBytes: c.maxBytes}}}, &view, nil).Located
		if len(got.Batches) != int(c.want) || got.Partitions[0].Err != 0 {
			t.Errorf("limited by %s: %d batches, want %d; %v", c.name, len(got.Batches), c.want, got.Partitions[0].Err)
		}
	}
}
