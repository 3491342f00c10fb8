package follower

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/replica/partition"
)

// A follower whose log ends before the leader's log start restarts from that offset.
func TestFollowerBehindLeaderLogStartRestarts(t *testing.T) {
	c, rep, _ := copier(t)
	rep.Start = rep.Ends.Log
	resp := &kmsg.FetchResponseTopicPartition{ErrorCode: int16(errcode.OffsetOutOfRange),
		LogStartOffset: int64(rep.Ends.Log) + 5}
	c.follower.processPartitionData(rep, resp)
	if c.follower.delayed(rep.ID) == nil && len(c.Effects.Disk) == 0 || !rep.Cutting() {
		t.Fatal("the log was not restarted")
	}
	if x := c.follower.delayed(rep.ID); x != nil && (!x.all || x.base != rep.Ends.Log+5) {
		t.Fatalf("unexpected truncation: %+v", *x)
	}
}

// If a topic acknowledges without fsync, a follower's log can start after the leader's log end. The follower then
// restarts from that end offset, and lowers its checkpointed log start.
func TestFollowerStartingAfterLeaderLogEndRestarts(t *testing.T) {
	c, rep, _ := copier(t)
	rep.Start = rep.Ends.Log
	c.replica.CheckpointLogStart(rep.ID, rep.Start)
	c.follower.truncateToDivergence(rep, rep.Epochs.Latest(), 0, 0)
	if x := c.follower.delayed(rep.ID); !rep.Cutting() || x == nil || !x.all || x.base != 0 ||
		x.requiredVersions[checkpoint.LogStarts] == 0 {
		t.Fatalf("truncating: %t, %+v", rep.Cutting(), x)
	}
	if _, ok := c.replica.LogStartCheckpoints[rep.ID]; ok {
		t.Error("the checkpointed log start is beyond the log end")
	}
}

// A follower that diverges below the leader's log start discards its whole log. Otherwise it would keep, and could
// serve, records that the leader never had.
func TestDivergenceBelowLeaderLogStartDiscardsLog(t *testing.T) {
	for _, c := range []struct {
		// start is the leader's log start, and end is the end offset of the epoch on the leader. base is the expected
		// new start of the follower's log, or -1 if the log is only truncated.
		start, end, base record.Offset
	}{{1, 1, -1}, {1, 0, 1}, {0, 0, -1}} {
		core, rep, _ := copier(t)
		if rep.Ends.Log < 1 || rep.Start != 0 {
			t.Fatalf("the log goes from %d to %d", rep.Start, rep.Ends.Log)
		}
		core.follower.truncateToDivergence(rep, rep.Epochs.Latest(), c.end, c.start)
		if x := core.follower.delayed(rep.ID); x == nil || x.all != (c.base >= 0) || x.all && x.base != c.base ||
			!x.all && x.to != c.end {
			t.Errorf("%+v: cut %+v", c, x)
		}
	}
}

// A follower whose log ends at the leader's log start keeps its records and producer state. Without that state, it
// would append a retried batch twice after becoming the leader.
func TestFollowerEndingAtLeaderLogStartKeepsState(t *testing.T) {
	c, rep, _ := copier(t)
	a := *rep.Assigned()
	a.Leader, a.LeaderEpoch, a.PartitionEpoch, a.Replicas, a.ISR = 2, a.LeaderEpoch+1, a.PartitionEpoch+
		1, []record.NodeID{2, c.Self}, []record.NodeID{2}
	rep.Assign(a, 0, &partition.Facts{})
	c.replica.Fetchers.Advance(rep.Position()) // in a new generation
	c.nameAll(t)
	p := kmsg.NewFetchResponseTopicPartition()
	p.LogStartOffset, p.HighWatermark = int64(rep.Ends.Log), int64(rep.Ends.Log)
	if c.follower.processPartitionData(rep, &p); rep.Cutting() || rep.Start != rep.Ends.Log {
		t.Errorf("restarted: %t; its log starts at %d of %d", rep.Cutting(), rep.Start, rep.Ends.Log)
	}
}

// A follower that diverges within its deleted records restarts its log. Otherwise it would diverge forever.
func TestDivergenceInDeletedRecordsRestartsLog(t *testing.T) {
	c, rep, _ := copier(t)
	start := rep.Ends.Log
	rep.DeleteBelow(start)
	if c.follower.truncateToDivergence(rep, 0, start, start); c.follower.delayed(rep.ID) == nil ||
		!c.follower.delayed(rep.ID).all ||
		c.follower.delayed(rep.ID).base != start {
		t.Errorf("cut %+v, epochs %v", c.follower.delayed(rep.ID), rep.Epochs.Entries())
	}
}

// An empty follower has no epoch with which to detect divergence. If it is ahead of the leader, it gets
// OFFSET_OUT_OF_RANGE and restarts at the leader's log start, or waits if it is already there.
func TestEmptyFollowerAheadOfLeaderRestarts(t *testing.T) {
	for start, restarts := range map[record.Offset]bool{0: true, record.NoOffset: false,
		3: false} { // any order: independent cases
		c, rep, _ := copier(t)
		rep.Start = rep.Ends.Log
		c.replica.CheckpointLogStart(rep.ID, rep.Start)
		delayed := c.delays(func() {
			c.follower.processPartitionData(rep,
				&kmsg.FetchResponseTopicPartition{ErrorCode: int16(errcode.OffsetOutOfRange),
					LogStartOffset: int64(start)})
		})
		if _, checkpointed := c.replica.LogStartCheckpoints[rep.ID]; rep.Cutting() != restarts ||
			checkpointed == restarts ||
			delayed == restarts {
			t.Errorf("leader log start %d: truncating: %t, log start checkpointed: %t, delayed: %t",
				start, rep.Cutting(), checkpointed, delayed)
		}
		if x := c.follower.delayed(rep.ID); restarts && (x == nil || !x.all || x.base != start) {
			t.Errorf("unexpected truncation: %+v", x)
		}
	}
}
