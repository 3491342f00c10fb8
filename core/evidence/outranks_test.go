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

func TestBestAfterLoss(t *testing.T) {
	early := func(end record.Offset, matched record.Epoch, matchedEnd record.Offset) *Report {
		return &Report{End: end, Epochs: []stream.EpochStart{{}},
			Standing: Standing{Matched: matched, MatchedEnd: matchedEnd}}
	}
	late := &Report{End: 9, Epochs: []stream.EpochStart{{}, {Epoch: 2, Start: 4}}} // diverges at offset 4
	restored := early(7, 2, 4)
	restored.Stale = true
	for _, c := range []struct {
		name          string
		winner, loser *Report
	}{
		{"longer log", early(9, 0, 0), early(7, 3, 7)},
		{"extends a log that has matched a later leader", late, early(4, 3, 4)},
		{"later epoch", late, early(12, 0, 0)},
		{"later epoch than the other log's match", late, early(7, 1, 4)},
		{"has matched a later leader", early(7, 3, 7), late},
		{"has copied other records since it matched the same leader", early(7, 2, 4), late},
		{"the other log may be older than its role", late, restored},
	} {
		if BestAfterLoss([]Report{*c.winner, *c.loser}) != 0 || BestAfterLoss([]Report{*c.loser, *c.winner}) != 1 {
			t.Errorf("%s: %+v must be preferred to %+v in either order", c.name, *c.winner, *c.loser)
		}
	}
	// The first log overrules the second, which overrules the third, which extends the first.
	cycle := []Report{*early(7, 3, 7), *late, *early(9, 0, 0)}
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		if best := BestAfterLoss([]Report{cycle[order[0]], cycle[order[1]], cycle[order[2]]}); order[best] != 0 {
			t.Errorf("in the order %v, the log %d is chosen", order, order[best])
		}
	}
}
