package metadata

import (
	"testing"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

func TestLineageExcludesAnotherHistory(t *testing.T) {
	var times lineage
	add := func(offset record.Offset, epoch record.Epoch, at record.UnixMillis) {
		var b record.Batch
		b.BaseOffset, b.LeaderEpoch, b.BaseTimestamp, b.MaxTimestamp = offset, epoch, at, at
		times.add(&b)
	}
	add(10, 1, 200)
	add(11, 1, 190) // the leader's clock was set back
	add(12, 3, 500)
	add(12, 2, 300) // the batch of epoch 3 was truncated
	for _, c := range []struct {
		point    evidence.Point
		excluded bool
	}{
		{evidence.Point{End: 11, Epoch: 1, Time: 200}, false},
		{evidence.Point{End: 12, Epoch: 1, Time: 190}, false},
		{evidence.Point{End: 12, Epoch: 1, Time: 189}, true},
		{evidence.Point{End: 12, Epoch: 1, Time: 201}, true},
		{evidence.Point{End: 10, Epoch: 1, Time: 100}, false}, // earlier than any batch that this process has seen
		{evidence.Point{End: 12, Epoch: 1}, false},
		{evidence.Point{End: 13, Epoch: 2, Time: 500}, true},
		{evidence.Point{End: 13, Epoch: 2, Time: 300}, false},
		{evidence.Point{End: 13, Epoch: 3, Time: 500}, true},
	} {
		if times.excludes(c.point) != c.excluded {
			t.Errorf("%+v: excluded is %t", c.point, !c.excluded)
		}
	}
}

func TestOriginIsUnknownWithoutTheFirstBatch(t *testing.T) {
	for _, c := range []struct {
		name    string
		lineage lineage
		unknown bool
	}{
		{"a snapshot without lineage", lineage{}, true},
		{"a log that continues such a snapshot", lineage{Epochs: []image.EpochSpan{{From: 40}}}, true},
		{"a quorum that has had several voters", lineage{Epochs: []image.EpochSpan{{}}}, false},
		{"a founder whose first epochs are dropped", lineage{record.UUID{1}, []image.EpochSpan{{From: 40}}}, false},
	} {
		if c.lineage.hasUnknownOrigin() != c.unknown {
			t.Errorf("%s: unknown is %t", c.name, !c.unknown)
		}
	}
}

// All replicas of a log must agree on its origin, however much of the log they have.
func TestOriginIsTheTimestampOfTheFirstBatch(t *testing.T) {
	var l lineage
	for offset, at := range []record.UnixMillis{200, 150, 300} { // the leader's clock was set back
		l.add(&record.Batch{BaseOffset: record.Offset(offset), LeaderEpoch: 1, BaseTimestamp: at, MaxTimestamp: at})
	}
	if fromSnapshot := lineage(*l.upTo(2)); l.origin() != 200 || fromSnapshot.origin() != 200 {
		t.Errorf("origin %d, from a snapshot %d, want 200", l.origin(), fromSnapshot.origin())
	}
}
