package follower

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
)

// checkpointedLog returns a replica with one segment, whose records are all below its recovery point.
func checkpointedLog(t *testing.T) (*node, *replica.Replica) {
	t.Helper()
	c, rep, _ := copier(t)
	rep.Point = rep.Ends.Log
	return c, rep
}

// expectDiskOps advances the checkpoint passes, and compares the kinds of the disk operations that they request.
func (c *node) expectDiskOps(t *testing.T, want ...contract.DiskKind) {
	t.Helper()
	c.Effects.Disk = nil
	c.replica.PassSlice(replica.CheckpointsPerStep)
	var got []contract.DiskKind
	for _, op := range c.Effects.Disk {
		got = append(got, op.Kind)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the disk operations are %v, want %v", got, want)
	}
}

// expectStoredPoint completes all writes of checkpoint files, and compares the last recovery point that they store.
// record.NoOffset means that none is written.
func (c *node) expectStoredPoint(t *testing.T, want record.Offset) {
	t.Helper()
	got := record.NoOffset
	for c.logdir.Files.Due() {
		c.Effects.Stores = nil
		c.replica.StoreSlice(env.WorkPerStep)
		for _, s := range c.Effects.Stores {
			if s.Slot.Name == contract.RecoveryPointCheckpoint {
				entries, err := contract.ParseCheckpoint(s.Bytes)
				if err != nil || len(entries) == 0 {
					t.Fatalf("%s has the entries %v: %v", s.Slot.Name, entries, err)
				}
				got = entries[0].Offset
			}
			c.replica.CheckpointStored(s.Slot, s.Version)
		}
	}
	if got != want {
		t.Fatalf("the stored recovery point is %d, want %d", got, want)
	}
}

// Recovery may truncate a corrupt batch in the active segment as a torn tail, unless the recovery point is above it.
func TestCorruptionDoesNotLowerTheDurableBound(t *testing.T) {
	c, rep := checkpointedLog(t)
	c.follower.Damaged(rep, contract.OffsetRange{From: 1, To: 2})
	c.expectDiskOps(t, contract.DiskRoll, contract.DiskCheckpoint)
	c.expectStoredPoint(t, record.NoOffset)

	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	c.expectStoredPoint(t, 1)
	c.expectDiskOps(t)

	c.follower.Damaged(rep, contract.OffsetRange{From: 0, To: 1})
	c.expectDiskOps(t, contract.DiskCheckpoint) // the segment is closed already
	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	c.expectStoredPoint(t, 0)
	if c.logdir.Passing() {
		t.Error("a checkpoint pass is still running, and would block a shutdown")
	}
}

func TestCheckpointFromBeforeTheRollDoesNotLowerTheRecoveryPoint(t *testing.T) {
	c, rep := checkpointedLog(t)
	rep.Point--
	c.replica.PointsDue()
	c.expectDiskOps(t, contract.DiskCheckpoint)
	c.follower.Damaged(rep, contract.OffsetRange{From: 0, To: 1})
	c.expectDiskOps(t)

	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	if rep.Point == 0 {
		t.Fatal("the recovery point was lowered into the active segment")
	}
	c.expectDiskOps(t, contract.DiskRoll, contract.DiskCheckpoint)
	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	c.expectStoredPoint(t, 0)
}

// The recovery point never passes the range, so only a roll can keep a later recovery from truncating it.
func TestCorruptionAboveTheRecoveryPointClosesItsSegment(t *testing.T) {
	c, rep := checkpointedLog(t)
	rep.Point = 0
	c.follower.Damaged(rep, contract.OffsetRange{From: 0, To: 1})
	c.expectDiskOps(t, contract.DiskRoll, contract.DiskCheckpoint)
	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	c.expectDiskOps(t)
}

func TestShutdownStoresTheRecoveryPointOfNewCorruption(t *testing.T) {
	c, rep := checkpointedLog(t)
	c.follower.Damaged(rep, contract.OffsetRange{From: 1, To: 2})
	c.Stop = env.StopDraining
	c.replica.StopUpkeep()
	c.replica.BeginPass(&c.logdir.Dirs[rep.Dir], true)
	c.expectDiskOps(t, contract.DiskRoll, contract.DiskCheckpoint)
	c.replica.OnCheckpointed(rep.ID, rep.Generation, rep.Ends.Log)
	c.expectStoredPoint(t, 1)
}
