package sharejobs

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs/memory"
)

func TestListStopsAtEachLimit(t *testing.T) {
	id := stream.ID{Topic: record.UUID{15: 9}}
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
	d := segment.OpenDir(memory.New().Mount(), 0)
	d.Write(ops, nil)
	view, _ := d.View(id)
	size := ops[1].Batch.Size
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
