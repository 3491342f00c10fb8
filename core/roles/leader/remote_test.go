package leader

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/tier"
)

func TestLatestTieredOffset(t *testing.T) {
	manifest := tier.Name{Sequence: 2, Random: 1}
	for _, c := range []struct {
		name    string
		pointer tier.Pointer
		offset  int64
		epoch   int32
	}{
		{"before the first upload", tier.Pointer{Tiered: true, LogStart: 4, End: 4}, -1, -1},
		{"with stored records", tier.Pointer{Tiered: true, Manifest: manifest, LogStart: 3, End: 4}, 3, 1},
		{"after their deletion", tier.Pointer{Tiered: true, Manifest: manifest, LogStart: 4, End: 4}, 3, -1},
		{"with only a backup", tier.Pointer{Manifest: manifest, End: 4}, -1, -1},
	} {
		rep := &replica.Replica{Partition: &partition.Partition{}}
		rep.Pointer = c.pointer
		rep.Epochs.Assign(1, 3)
		out := kmsg.NewListOffsetsResponseTopicPartition()
		if tieredOffset(rep, latestTiered, &out); out.Offset != c.offset || out.LeaderEpoch != c.epoch {
			t.Errorf("%s: offset %d in epoch %d, want %d in epoch %d", c.name, out.Offset, out.LeaderEpoch, c.offset,
				c.epoch)
		}
	}
}
