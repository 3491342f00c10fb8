package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// The log has epoch 1 from offset 0, epoch 3 from offset 6 and epoch 4 from offset 8.
func TestEpochEndIsLost(t *testing.T) {
	for _, c := range []struct {
		lost   record.Offset
		epoch  record.Epoch // the follower's last
		offset record.Offset
		want   bool
	}{
		{5, 1, 6, true}, {5, 1, 7, true}, {5, 2, 6, true}, {7, 3, 8, true},
		{5, 1, 5, false}, {5, 3, 6, false}, {5, 3, 8, false}, {4, 1, 6, false}, {6, 1, 6, false}, {9, 4, 10, false},
		{5, record.NoEpoch, 6, false},
	} {
		rep := Replica{Partition: &partition.Partition{}}
		rep.Epochs = stream.NewEpochs([]stream.EpochStart{{Epoch: 1}, {Epoch: 3, Start: 6}, {Epoch: 4, Start: 8}})
		rep.Ends.Log, rep.Lost = 10, []contract.OffsetRange{{From: c.lost, To: c.lost + 1}}
		if got := rep.EpochEndIsLost(c.epoch, c.offset); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
