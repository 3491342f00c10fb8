package follower

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/stream"
)

// The image may change while a follower's log is cut, and change nothing for it: it fetches on all
// the same when the cut is done.
func TestCutThatTheImageOvertakes(t *testing.T) {
	for _, overtaken := range []bool{false, true} {
		c, rep, _ := copier(t)
		id := rep.ID
		c.replica.Fetchers.Leave(id)
		rep.Cut(rep.Ends.Log)
		if overtaken {
			c.follower.ReapplyAfterTruncation(id)
		}
		c.follower.OnTruncated(id, rep.Generation, &contract.Opened{LogEnd: rep.Ends.Log, Durable: rep.Ends.Log,
			Segments: rep.Segments(), Epochs: rep.Epochs.Entries()})
		c.replica.LocalChanges = nil
		if ids, _ := c.named(); !slices.Contains(ids, id) {
			t.Errorf("after a cut, overtaken by the image: %t, the next fetch does not name the partition", overtaken)
		}
	}
}

// A log that could not be cut, as it is damaged below, stands as it was. Where this replica may
// lead, the controller is told first that it has not what it promised; then it is emptied.
func TestNotCut(t *testing.T) {
	c, rep, _ := copier(t)
	end := rep.Ends.Log
	rep.Cut(0)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: end,
		Lost: []contract.OffsetRange{{From: 0, To: end, Why: "magic 7"}}})
	if rep.Cutting() || rep.Ends.Log != end || !rep.IsLost(0) || !slices.Contains(c.replica.LocalChanges, rep.ID) {
		t.Fatalf("cutting: %t, the log ends at %d, lost: %v, to be taken up: %v", rep.Cutting(), rep.Ends.Log, rep.Lost,
			c.replica.LocalChanges)
	}
	lost := rep.Lost
	c, rep, _ = copier(t) // and so it stays when an answer comes
	rep.Lost = lost
	p := kmsg.NewFetchResponseTopicPartition()
	p.LogStartOffset, p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = 0, 0, 0
	if delayed := c.delays(func() { c.follower.processPartitionData(rep, &p) }); rep.Cutting() || !delayed {
		t.Errorf("who may lead cuts what it promised: %t; it asks again later: %t", rep.Cutting(), delayed)
	}
}

// Damage among deleted records keeps a log from being cut, too: it must not be forgotten.
func TestNotCutForWhatIsDeleted(t *testing.T) {
	c, rep, _ := copier(t)
	rep.DeleteBelow(1)
	rep.Cut(2)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: rep.Ends.Log,
		Lost: []contract.OffsetRange{{From: 0, To: 1, Why: "magic 7"}}})
	if !rep.IsLost(1) || rep.IsLost(2) {
		t.Errorf("lost: %v", rep.Lost)
	}
}

// A log that was emptied knows no epoch: what it would name as its last one its leader may have
// deleted, and tell it to begin elsewhere, for ever (seed 2792 of cluster).
func TestEmptiedLogKnowsNoEpoch(t *testing.T) {
	c, rep, _ := copier(t)
	if len(rep.Epochs.Entries()) == 0 {
		t.Fatal("the log has no epoch to forget")
	}
	rep.Lost = []contract.OffsetRange{{From: 4, To: 40, Why: "magic 7"}}
	rep.Cut(0)
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogStart: 32, LogEnd: 32, Durable: 32})
	if len(rep.Lost) > 0 {
		t.Errorf("what is lost of an empty log: %v", rep.Lost)
	}
	if left := rep.Epochs.Entries(); len(left) != 0 || rep.Start != 32 || rep.Ends.Log != 32 {
		t.Errorf("the log goes from %d to %d, in epochs %v", rep.Start, rep.Ends.Log, left)
	}
}

// A Checkpoint that completes while a cut waits for the file of recovery points moves no point: the
// next store of that file would say more than the cut leaves, and after a power loss recovery would
// take what was cut for lost.
func TestCheckpointedWhileACutWaits(t *testing.T) {
	c, rep, _ := copier(t)
	end := rep.Ends.Log
	rep.Point = 0
	c.replica.BeginPass(&c.logdir.Dirs[rep.Dir], false)
	c.replica.PassSlice(1)
	rep.Point = end
	c.follower.truncate(rep, truncation{to: end - 2})
	if c.follower.delayed(rep.ID) == nil || rep.Point != 0 {
		t.Fatalf("the cut does not wait for the files: the point is %d", rep.Point)
	}
	c.replica.OnCheckpointed(rep.ID, rep.Generation, end)
	if rep.Point != 0 {
		t.Errorf("the point is %d while the log is to be cut to %d", rep.Point, end-2)
	}
	if c.logdir.Passing() {
		t.Error("the Checkpoint counts as under way")
	}
}

// A batch that holds the offset of a cut goes as a whole: the log may end below it. What the
// directory's files say of the log before the cut is carried out must be true after it, or the next
// recovery takes it for damaged (seed 424656 of cluster). If the log start lies in that batch, the
// log begins anew there.
func TestCutWithinABatch(t *testing.T) {
	c, rep, _ := copier(t)
	rep.Point, rep.Floor = 3, 3
	rep.DeleteBelow(2)
	c.follower.truncate(rep, truncation{to: 2})
	if rep.Point > 0 || rep.Floor > 0 {
		t.Fatalf("the log may end at 0, and its recovery point is %d, its stored high watermark %d", rep.Point,
			rep.Floor)
	}
	carryOut := func() *contract.DiskOp {
		c.Effects.Disk = nil
		c.settleCuts()
		if len(c.Effects.Disk) != 1 || c.Effects.Disk[0].Kind != contract.DiskTruncate {
			t.Fatalf("no cut: %+v", c.Effects.Disk)
		}
		return &c.Effects.Disk[0]
	}
	if op := carryOut(); op.All || op.To != 2 {
		t.Fatalf("%+v", op)
	}
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogEnd: 1, Durable: 1,
		Segments: rep.Segments()[:1]})
	if op := carryOut(); !op.All || op.Base != 2 {
		t.Fatalf("its start was 2, and it is cut to end at 1: %+v", op)
	}
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{LogStart: 2, LogEnd: 2, Durable: 2,
		Segments: []stream.Segment{{Base: 2}}})
	if rep.Start != 2 || rep.Ends.Log != 2 || rep.Cutting() {
		t.Fatalf("the log begins at %d and ends at %d; cutting: %t", rep.Start, rep.Ends.Log, rep.Cutting())
	}
}
