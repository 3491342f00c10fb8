package follower

import (
	"testing"

	"odradek/core/checkpoint"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// Recovery may truncate a corrupt batch above both checkpointed offsets as a torn tail, with all records after it.
func TestCorruptionDoesNotLowerTheDurableBound(t *testing.T) {
	c, rep, _ := copier(t)
	c.Revision = contract.LatestRevision
	end := rep.Ends.Log
	rep.Floor, rep.Point = end, end
	// In any order of completion, one of the files on disk must still cover the log.
	stored := map[string]record.Offset{contract.RecoveryPointCheckpoint: end, contract.HighWatermarkCheckpoint: 0}
	c.logdir.Files.Want(rep.Dir, checkpoint.RecoveryPoints)
	c.follower.Damaged(rep, contract.OffsetRange{From: 0, To: 1})
	for c.logdir.Files.Due() {
		c.Effects.Stores = nil
		c.replica.StoreSlice(env.WorkPerStep)
		for _, s := range c.Effects.Stores {
			entries, err := contract.ParseCheckpoint(s.Bytes)
			if err != nil || len(entries) == 0 {
				t.Fatalf("%s has the entries %v: %v", s.Slot.Name, entries, err)
			}
			stored[s.Slot.Name] = entries[0].Offset
			if max(stored[contract.RecoveryPointCheckpoint], stored[contract.HighWatermarkCheckpoint]) < end {
				t.Fatalf("the log was durable up to %d, but the checkpoint files say %v", end, stored)
			}
			c.replica.CheckpointStored(s.Slot, s.Version)
		}
	}
	if point := stored[contract.RecoveryPointCheckpoint]; point != 0 {
		t.Errorf("the stored recovery point is %d, so a recovery would not find the corruption", point)
	}
}
