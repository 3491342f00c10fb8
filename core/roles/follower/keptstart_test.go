package follower

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

func TestOnlyAnAdvanceWithinOneEpochIsDeliberate(t *testing.T) {
	var s leaderStart
	for _, c := range []struct {
		epoch  record.Epoch
		offset record.Offset
		want   bool
	}{
		{0, 39, false}, {0, 39, false}, {0, 41, true}, {0, 41, true},
		{1, 50, false}, {1, 0, false}, {1, 10, true},
	} {
		if got := s.observe(c.epoch, c.offset); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

// While deletions are paused, a diverged follower stops replicating only if that saves records which the leader has
// deleted. Otherwise it truncates its log, so that it can rejoin the ISR.
func TestDivergedFollowerWaitsOnlyToKeepRecords(t *testing.T) {
	const leaderLogStart = 5
	for name, x := range map[string]struct {
		divergesAt int64
		waits      bool
	}{
		"at its own log start":      {3, false},
		"between the log starts":    {4, true},
		"at the leader's log start": {leaderLogStart, false},
	} {
		c, rep := nodeWithAddingReplica(t)
		for range 3 {
			c.deliverRecord(t, rep, 3) // the offsets 3 to 5 are uncommitted
		}
		rep.DeleteBelow(3)
		c.Config.Tier.URL = "file:///tier"
		c.commit(t, &image.ConfigRecord{ResourceType: image.ResourceBroker, Name: config.DeletionPausedKey,
			Value: new("true")})
		p := kmsg.NewFetchResponseTopicPartition()
		p.LogStartOffset, p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = leaderLogStart, 1, x.divergesAt
		c.follower.processPartitionData(rep, &p)
		if waits := !rep.Cutting(); waits != x.waits {
			t.Errorf("the log diverges %s: the follower waits: %t, want %t", name, waits, x.waits)
		}
	}
}
