package follower

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/stream"
)

// A follower resumes fetching after a truncation, even if an unrelated metadata change happened in the meantime.
func TestFetchResumesAfterTruncationAndMetadataChange(t *testing.T) {
	for _, metadataChanged := range []bool{false, true} {
		c, rep, _ := copier(t)
		id := rep.ID
		c.replica.Fetchers.Leave(id)
		rep.Cut(rep.Ends.Log)
		if metadataChanged {
			c.follower.ReapplyAfterTruncation(id)
		}
		c.follower.OnTruncated(id, rep.Generation, &contract.Opened{LogEnd: rep.Ends.Log, Durable: rep.Ends.Log,
			Segments: rep.Segments(), Epochs: rep.Epochs.Entries()})
		c.replica.LocalChanges = nil
		if ids, _ := c.named(); !slices.Contains(ids, id) {
			t.Errorf("metadata changed: %t; the fetch after the truncation omits the partition", metadataChanged)
		}
	}
}

// A log that is corrupt below the truncation point stays unchanged. If the replica is eligible to lead, the corruption
// is reported to the controller before the log is emptied.
func TestCorruptLogIsNotTruncated(t *testing.T) {
	c, rep, _ := copier(t)
	end := rep.Ends.Log
	rep.Cut(0)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: end,
		Lost: []contract.OffsetRange{{From: 0, To: end, Why: "magic 7"}}})
	if rep.Cutting() || rep.Ends.Log != end || !rep.IsLost(0) || !slices.Contains(c.replica.LocalChanges, rep.ID) {
		t.Fatalf("truncating: %t, the log ends at %d, lost: %v, local changes: %v", rep.Cutting(), rep.Ends.Log,
			rep.Lost,
			c.replica.LocalChanges)
	}
	lost := rep.Lost
	c, rep, _ = copier(t) // a diverging fetch response must not truncate the log either
	rep.Lost = lost
	p := kmsg.NewFetchResponseTopicPartition()
	p.LogStartOffset, p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = 0, 0, 0
	if delayed := c.delays(func() { c.follower.processPartitionData(rep, &p) }); rep.Cutting() || !delayed {
		t.Errorf("an eligible replica truncates: %t; it retries later: %t", rep.Cutting(), delayed)
	}
}

// Corruption among deleted records also blocks a truncation, so it must not be forgotten.
func TestCorruptionInDeletedRecordsBlocksTruncation(t *testing.T) {
	c, rep, _ := copier(t)
	rep.DeleteBelow(1)
	rep.Cut(2)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: rep.Ends.Log,
		Lost: []contract.OffsetRange{{From: 0, To: 1, Why: "magic 7"}}})
	if !rep.IsLost(1) || rep.IsLost(2) {
		t.Errorf("lost: %v", rep.Lost)
	}
}

// The truncation has lowered the recovery point. Unless the log is rolled durably, a power loss makes the corruption
// look like an interrupted write, and recovery discards all later records.
func TestFailedTruncationClosesTheCorruptSegment(t *testing.T) {
	c, rep, _ := copier(t)
	rep.Cut(1)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: rep.Ends.Log,
		Lost: []contract.OffsetRange{{From: 0, To: 1, Why: "magic 7"}}})
	c.replica.PassSlice(1)
	ops := c.replica.Effects.Disk
	if n := len(ops); n < 2 || ops[n-2].Kind != contract.DiskRoll || ops[n-1].Kind != contract.DiskCheckpoint {
		t.Errorf("the disk operations are %+v, want a roll and a checkpoint", ops)
	}
}

// An emptied log has no leader epochs. The leader may have deleted a stale epoch, and would report a divergence
// forever.
func TestEmptiedLogHasNoEpochs(t *testing.T) {
	c, rep, _ := copier(t)
	if len(rep.Epochs.Entries()) == 0 {
		t.Fatal("the log has no epoch to forget")
	}
	rep.Lost = []contract.OffsetRange{{From: 4, To: 40, Why: "magic 7"}}
	rep.Cut(0)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogStart: 32, LogEnd: 32, Durable: 32})
	if len(rep.Lost) > 0 {
		t.Errorf("an empty log has lost ranges: %v", rep.Lost)
	}
	if left := rep.Epochs.Entries(); len(left) != 0 || rep.Start != 32 || rep.Ends.Log != 32 {
		t.Errorf("the log goes from %d to %d, in epochs %v", rep.Start, rep.Ends.Log, left)
	}
}

// A Checkpoint that completes while a truncation is waiting must not advance the recovery point. After a power loss,
// recovery would report the truncated records as lost.
func TestCheckpointDuringTruncationKeepsRecoveryPoint(t *testing.T) {
	c, rep, _ := copier(t)
	end := rep.Ends.Log
	rep.Point = 0
	c.replica.BeginPass(&c.logdir.Dirs[rep.Dir], false)
	c.replica.PassSlice(1)
	rep.Point = end
	c.follower.truncate(rep, truncation{to: end - 2})
	if c.follower.delayed(rep.ID) == nil || rep.Point != 0 {
		t.Fatalf("the truncation does not wait for the checkpoint: the point is %d", rep.Point)
	}
	c.replica.OnCheckpointed(rep.ID, rep.Generation, end)
	if rep.Point != 0 {
		t.Errorf("the point is %d while the log awaits truncation to %d", rep.Point, end-2)
	}
	if c.logdir.Passing() {
		t.Error("the Checkpoint counts as in flight")
	}
}

// A truncation removes the whole batch that contains its offset. The checkpoint files must allow for that, or recovery
// would report corruption. If that batch contains the log start, the log restarts there.
func TestTruncationWithinABatch(t *testing.T) {
	c, rep, _ := copier(t)
	rep.Point, rep.Floor = 3, 3
	rep.DeleteBelow(2)
	c.follower.truncate(rep, truncation{to: 2})
	if rep.Point > 0 || rep.Floor > 0 {
		t.Fatalf("the log may end at 0, and its recovery point is %d, its stored high watermark %d", rep.Point,
			rep.Floor)
	}
	issueTruncation := func() *contract.DiskOp {
		c.Effects.Disk = nil
		c.settleCuts()
		if len(c.Effects.Disk) != 1 || c.Effects.Disk[0].Kind != contract.DiskTruncate {
			t.Fatalf("no truncation: %+v", c.Effects.Disk)
		}
		return &c.Effects.Disk[0]
	}
	if op := issueTruncation(); op.All || op.To != 2 {
		t.Fatalf("%+v", op)
	}
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: 1, Durable: 1,
		Segments: rep.Segments()[:1]})
	if op := issueTruncation(); !op.All || op.Base != 2 {
		t.Fatalf("the log start is 2, but the log was truncated to 1: %+v", op)
	}
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogStart: 2, LogEnd: 2, Durable: 2,
		Segments: []stream.Segment{{Base: 2}}})
	if rep.Start != 2 || rep.Ends.Log != 2 || rep.Cutting() {
		t.Fatalf("the log begins at %d and ends at %d; truncating: %t", rep.Start, rep.Ends.Log, rep.Cutting())
	}
}
