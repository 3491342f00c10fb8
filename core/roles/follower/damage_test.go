package follower

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
)

// A corrupt replica must not fetch before its log is emptied. Its fetch offset acknowledges all earlier records, so a
// delayed fetch could add the emptied replica to the ISR.
func TestCorruptReplicaDoesNotFetch(t *testing.T) {
	c, rep, f := copier(t)
	c.replica.Fetchers.Remove(rep.ID)
	rep.Lost = []contract.OffsetRange{{From: 1, To: 2, Why: "its CRC"}}
	c.follower.CopyFromLeader(rep)
	if ids, _ := c.named(); len(ids) != 0 {
		t.Fatalf("the follower fetches %v, and lacks %v", ids, rep.Lost)
	}
	c.follower.truncate(rep, truncation{all: true})
	c.settleCuts()
	c.follower.OnTruncated(rep.ID, rep.Generation, &contract.Opened{Exists: true, Topic: rep.Topic})
	// The response to the fetch that removed the partition from the session.
	c.follower.Fetched(f, kmsg.NewPtrFetchResponse())
	if ids, _ := c.named(); len(ids) != 1 || rep.Ends.Log != 0 {
		t.Fatalf("emptied, the follower fetches %v from offset %d", ids, rep.Ends.Log)
	}
}

// A corrupt replica is reported as lost while other replicas are eligible, until it has been copied again. Once it
// has left the ELR and there is no leader, it reports its real directory, because its intact records may be all that
// remain.
func TestCorruptLastKnownLeaderReportsItsDirectory(t *testing.T) {
	c, rep, _ := copier(t)
	actualDir, other := c.logdir.Dirs[rep.Dir].ID, c.Self+1
	for _, x := range []struct {
		leader              record.NodeID
		isr, elr, lastKnown []record.NodeID
		dir, want           record.UUID
		intact              bool
	}{
		{leader: c.Self, isr: []record.NodeID{c.Self}, dir: actualDir, want: actualDir},
		{leader: c.Self, isr: []record.NodeID{c.Self}, elr: []record.NodeID{other}, dir: actualDir,
			want: image.DirLost},
		{leader: record.NoNode, lastKnown: []record.NodeID{c.Self}, dir: image.DirLost, want: actualDir},
		{leader: record.NoNode, lastKnown: []record.NodeID{other}, dir: image.DirLost, want: actualDir},
		{leader: record.NoNode, elr: []record.NodeID{other}, dir: image.DirLost, want: actualDir},
		{leader: record.NoNode, elr: []record.NodeID{other, c.Self}, dir: actualDir, want: image.DirLost},
		{leader: other, isr: []record.NodeID{other}, dir: actualDir, want: image.DirLost},
		{leader: other, isr: []record.NodeID{other}, dir: image.DirLost, want: image.DirLost},
		{leader: other, isr: []record.NodeID{other}, dir: image.DirLost, want: actualDir, intact: true},
	} {
		c, rep, _ = copier(t)
		p := c.replica.CommittedPartition(rep)
		p.Replicas = []record.NodeID{c.Self, other}
		p.Leader, p.Isr, p.Elr, p.LastKnownElr, p.Directories = x.leader, x.isr, x.elr, x.lastKnown,
			[]record.UUID{x.dir, actualDir}
		if rep.Lost = nil; !x.intact {
			rep.Lost = []contract.OffsetRange{{From: 0, To: 1, Why: "its CRC"}}
		}
		if got, differs := c.follower.directoryToReport(rep.ID); got != x.want || differs != (x.dir != x.want) {
			t.Errorf("leader %d, ISR %v, ELR %v and %v, assigned to %v: reported %v (%t), want %v", x.leader,
				x.isr, x.elr, x.lastKnown, x.dir, got, differs, x.want)
		}
	}
}

// The leader may never send the records, so even a full disk keeps the segments at first.
func TestCorruptSegmentsAreKept(t *testing.T) {
	c, rep, _ := copier(t)
	other := c.Self + 1
	p := c.replica.CommittedPartition(rep)
	p.Replicas, p.Leader, p.Isr, p.Directories = []record.NodeID{c.Self, other}, other, []record.NodeID{other},
		[]record.UUID{image.DirLost, c.logdir.Dirs[rep.Dir].ID}
	rep.Lost = []contract.OffsetRange{{From: 1, To: 2, Why: "its CRC"}}
	c.logdir.Dirs[rep.Dir].Free, c.follower.state(rep.ID).unrepairableReason = logdir.DiskReserve, "it is compacted"
	if c.follower.Repair(rep, p); c.follower.delayed(rep.ID) == nil || len(c.Effects.Disk) > 0 {
		t.Fatalf("truncated before the checkpoint files were updated: %+v", c.Effects.Disk)
	}
	c.settleCuts()
	ops := c.Effects.Disk
	if n := len(ops); n == 0 || !ops[n-1].All || len(ops[n-1].Aside) != 1 || !rep.KeepsSegments {
		t.Errorf("the segments are not kept: %+v", ops)
	}
}

// Corruption that reads find at runtime is handled as in recovery, but only after several consecutive failures.
func TestRepeatedReadFailuresMarkCorruption(t *testing.T) {
	c, rep, _ := copier(t)
	other := c.Self + 1
	p := c.replica.CommittedPartition(rep)
	p.Replicas, p.Leader, p.Isr = []record.NodeID{c.Self, other}, c.Self, []record.NodeID{c.Self, other}
	rep.Point, rep.Ends.Log = 5, 5
	c.follower.FoundDamaged(rep, 3)
	c.follower.FoundDamaged(rep, 3)
	c.follower.FoundDamaged(rep, 1)
	if c.follower.FoundDamaged(rep, 3); len(rep.Lost) > 0 {
		t.Fatalf("%v is marked as lost after only two consecutive failures", rep.Lost)
	}
	c.follower.FoundDamaged(rep, 3)
	c.follower.FoundDamaged(rep, 3)
	c.follower.FoundDamaged(rep, 3)
	if len(rep.Lost) != 1 || rep.Lost[0].From != 3 || !rep.IsLost(3) || rep.IsLost(4) {
		t.Errorf("the lost ranges are %v", rep.Lost)
	}
	c.expectDiskOps(t, contract.DiskRoll, contract.DiskCheckpoint)
	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	c.expectStoredPoint(t, 3)
	if _, differs := c.follower.directoryToReport(rep.ID); !differs {
		t.Error("the corruption is not reported to the controller")
	}
}

// The commit of the corrupt offsets may be waiting for this replica, so the repair must not wait for it forever.
func TestRepairOfUncommittedOffsetsFallsBackToFullCopy(t *testing.T) {
	c, rep, _ := copier(t)
	other := c.Self + 1
	p := c.replica.CommittedPartition(rep)
	p.Replicas, p.Leader, p.Isr, p.Directories = []record.NodeID{c.Self, other}, other, []record.NodeID{other},
		[]record.UUID{image.DirLost, c.logdir.Dirs[rep.Dir].ID}
	rep.Lost = []contract.OffsetRange{{From: 1, To: 2, Why: "its CRC"}}
	c.follower.beginRepair(rep)
	c.follower.OnRepairStepDone(&contract.Mended{Wants: rep.Lost[0]})
	uncommitted := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{
		Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 1}}}}}
	for fetches := 1; fetches <= maxRepairRetries; fetches++ {
		c.follower.OnRepairFetched(uncommitted)
		c.follower.Repair(rep, p)
		if emptied := rep.Cutting(); emptied != (fetches == maxRepairRetries) {
			t.Fatalf("after %d of %d fetches, the log is emptied: %t", fetches, maxRepairRetries, emptied)
		}
	}
}
