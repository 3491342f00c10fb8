package follower

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// A leader's log may begin within a batch, where DeleteRecords moved it. A follower that begins
// anew there is sent that batch whole: its log begins with the batch, and starts where the leader's
// does.
func TestLeaderBeginsWithinABatch(t *testing.T) {
	c, rep, _ := copier(t)
	end := rep.Ends.Log
	started := func(base record.Offset) {
		t.Helper()
		c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogStart: base, LogEnd: base, Durable: base,
			Segments: []stream.Segment{{Base: base}}})
	}
	a := *rep.Assigned()
	a.Leader, a.LeaderEpoch = c.Self+1, a.LeaderEpoch+1
	rep.Assign(a, 0, &partition.Facts{})
	c.follower.truncate(rep, truncation{all: true, base: end + 1})
	c.settleCuts()
	started(end + 1)
	var builder record.Builder
	spec := record.PlainSpec(0)
	spec.BaseOffset, spec.LeaderEpoch = end, a.LeaderEpoch
	builder.Reset(spec)
	for range 3 {
		builder.Append(1, nil, []byte("v"), nil)
	}
	batch, err := builder.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	c.Effects = &contract.Effects{}
	c.Frame = 7
	c.follower.copyBatches(rep, batch.Data, 0)
	c.Frame = record.NoFrame
	clear(batch.Data) // the answer's buffer is somebody else's behind the Step
	if x := c.follower.delayed(rep.ID); x == nil || !x.all || x.base != end ||
		x.requiredVersions[checkpoint.LogStarts] == 0 ||
		c.replica.LogStartCheckpoints[rep.ID] != end+1 {
		t.Fatalf("it is cut: %+v, and is promised to begin at %d", x, c.replica.LogStartCheckpoints[rep.ID])
	}
	c.settleCuts()
	if op := c.Effects.Disk[0]; op.Kind != contract.DiskTruncate || !op.All || op.Base != end {
		t.Fatalf("the disk is asked for %+v", op)
	}
	started(end)
	kept := func(b *record.Batch) bool { return b.Frame == record.NoFrame && b.CheckCRC() == nil }
	if !slices.ContainsFunc(c.Effects.Disk, func(op contract.DiskOp) bool {
		return op.Kind == contract.DiskAppend && op.Batch.BaseOffset == end && kept(&op.Batch)
	}) {
		t.Errorf("the batch is not appended: %+v", c.Effects.Disk)
	}
	if rep.Start != end+1 || rep.HighWatermark() != end+1 || rep.Ends.Log != end+3 ||
		c.replica.LogStartCheckpoints[rep.ID] != end+1 {
		t.Errorf("the log starts at %d (promised %d) and ends at %d, its high watermark is %d; want %d, %d and %d",
			rep.Start, c.replica.LogStartCheckpoints[rep.ID], rep.Ends.Log, rep.HighWatermark(), end+1, end+3, end+1)
	}
}

// settleCuts has the files stored for which cuts wait.
func (c *node) settleCuts() {
	c.replica.StoreSlice(env.WorkPerStep)
	for _, s := range c.Effects.Stores {
		c.logdir.Files.Stored(s.Slot, s.Version)
	}
	c.Effects.Stores = nil
	c.follower.ResumeTruncations()
}
