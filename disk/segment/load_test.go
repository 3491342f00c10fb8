package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// A coordinator's load fails only when it has reached the corrupt batch.
func TestCoordinatorLoadReturnsBatchesBeforeCorruption(t *testing.T) {
	for _, change := range []func([]byte){flipByte(90), destroy, erase} {
		m := newMarkerLog(t, "plain plain plain plain plain plain plain")
		m.corrupt(5, change)
		m.restart()
		views := func(id stream.ID) (View, func(), bool) {
			v, ok := m.dir.View(id)
			return v, func() {}, ok
		}
		job := &contract.Job{Kind: contract.JobLoad, Stream: sid("a"), Plain: true}
		got := load(job, views, noCodec{})
		for ; len(got.Bytes) > 0; got = load(job, views, noCodec{}) {
			for it := record.StoredBatches(got.Bytes); it.Next(); {
				job.From = it.Batch.NextOffset()
			}
		}
		if job.From != 5 || got.Err != errcode.CorruptMessage {
			t.Errorf("the load ends at offset %d with %v, want offset 5", job.From, got.Err)
		}
	}
}

// noCodec is a Decompressor for logs without compressed batches.
type noCodec struct{ Decompressor }
