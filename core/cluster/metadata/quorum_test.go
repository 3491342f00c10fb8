package metadata

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// After a restart, the log must start with its oldest known epoch, not at the base of a retained segment. Otherwise the
// leader could make a follower truncate committed records.
func TestMetadataLogBeginsWithItsEpochs(t *testing.T) {
	segments := []stream.Segment{{Base: 22, Size: 300, MaxTimestamp: record.NoTimestamp}}
	for _, c := range []struct {
		name   string
		opened contract.Opened
		want   record.Offset
	}{
		{"epochs begin later", contract.Opened{LogStart: 22, LogEnd: 29,
			Epochs: []stream.EpochStart{{Epoch: 6, Start: 23}, {Epoch: 7, Start: 24}}}, 24},
		{"epochs begin with it", contract.Opened{LogStart: 22, LogEnd: 29,
			Epochs: []stream.EpochStart{{Epoch: 4, Start: 22}}}, 22},
		{"no epochs", contract.Opened{LogStart: 22, LogEnd: 22}, 22},
		{"epochs begin at the end", contract.Opened{LogStart: 22, LogEnd: 23,
			Epochs: []stream.EpochStart{{Epoch: 4, Start: 23}}}, 23},
	} {
		c.opened.Segments = segments
		if log := recoveredLog(&c.opened, c.opened.LogEnd); log.Start != c.want ||
			log.Ends.Log != c.opened.LogEnd {
			t.Errorf("%s: the log begins at %d and ends at %d, want %d and %d", c.name, log.Start, log.Ends.Log, c.want,
				c.opened.LogEnd)
		}
	}
}
