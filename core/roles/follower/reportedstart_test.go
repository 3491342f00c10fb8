package follower

import (
	"testing"

	"odradek/core/env"
	"odradek/core/record"
)

func TestFollowerReportsOnlyAStoredLogStart(t *testing.T) {
	c, rep, _ := copier(t)
	c.follower.followStart(rep, 1)
	c.replica.StoreSlice(env.WorkPerStep)
	c.follower.followStart(rep, 2) // while the first checkpoint is being written
	for want := range record.Offset(3) {
		if got := rep.Position().Start; got != want || rep.Start != 2 {
			t.Fatalf("after %d checkpoints, the log starts at %d, and the follower reports %d", want, rep.Start, got)
		}
		for _, s := range c.Effects.Stores {
			c.replica.CheckpointStored(s.Slot, s.Version)
		}
		c.Effects.Stores = nil
		c.replica.StoreSlice(env.WorkPerStep)
	}
}
