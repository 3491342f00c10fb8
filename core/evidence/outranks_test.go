package evidence

import (
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
)

func TestOutranks(t *testing.T) {
	early := func(end, hw record.Offset) *Report {
		return &Report{End: end, HighWatermark: hw, Epochs: []stream.EpochStart{{}}}
	}
	late := func(end, hw record.Offset) *Report { // diverges from the early log at offset 4
		return &Report{End: end, HighWatermark: hw, Epochs: []stream.EpochStart{{}, {Epoch: 1, Start: 4}}}
	}
	for _, c := range []struct {
		name          string
		winner, loser *Report
	}{
		{"longer log", early(9, 0), early(7, 7)},
		{"later epoch", late(5, 0), early(9, 0)},
		{"high watermark at the divergence", late(5, 0), early(9, 4)},
		{"high watermark beyond the divergence", early(7, 5), late(9, 4)},
		{"high watermark beyond the other log", early(9, 7), late(5, 0)},
		{"high watermark in the later epoch", late(6, 6), early(9, 3)},
	} {
		if !c.winner.Outranks(c.loser) || c.loser.Outranks(c.winner) {
			t.Errorf("%s: %+v must outrank %+v, and not the reverse", c.name, *c.winner, *c.loser)
		}
	}
}
