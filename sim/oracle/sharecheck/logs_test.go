package sharecheck

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

func TestOpenTransactionHoldsBackLaterRecords(t *testing.T) {
	for name, c := range map[string]struct {
		deletedBelow int64
		tracked      []record.Offset
		markerOf     record.ProducerID
		want         bool
	}{
		"in the log":                {0, nil, 8, true},
		"deleted, and tracked":      {1, []record.Offset{0}, 8, true},
		"deleted, and never seen":   {1, nil, 8, false},
		"uncommitted marker":        {0, []record.Offset{0}, 7, true},
		"marker found at the start": {0, nil, 7, false},
	} {
		tracker := oracle.NewTracker(nil, nil)
		marker := contract.DiskOp{Kind: contract.DiskAppend, Batch: record.NewMarker(c.markerOf, 0, record.Marker{}, 0)}
		tracker.Observe(&oracle.Step{Core: noLogs{}, Effects: &contract.Effects{Disk: []contract.DiskOp{marker}}}, nil)
		s := &source{records: []sourceRecord{{producer: 7}, {}}, open: map[record.ProducerID]int64{7: 0},
			deletedBelow: c.deletedBelow,
			log:          &committedLog{TrackedLog: tracker.Log(marker.Stream, "")}}
		proc := &process{tracked: map[stream.ID][]record.Offset{s.log.ID: c.tracked}}
		if got := s.unstable(proc, 1); got != c.want {
			t.Errorf("%s: unstable is %t, want %t", name, got, c.want)
		}
	}
}

func TestRecordIsRemovedOnlyByARealCompaction(t *testing.T) {
	c := New(nil, oracle.NewTracker(nil, nil), Rules{Partitions: 1, Compacted: true}, nil)
	s := c.sources[0]
	s.log = &committedLog{TrackedLog: &oracle.TrackedLog{}}
	for _, key := range []string{"a", "b", "a", "a"} {
		s.add(&record.Batch{}, &record.Record{Key: []byte(key)})
	}
	file := record.Gap(0, 2, 0)
	c.Compacted(s.log.ID, 0, file.Data)
	// The file lacks offset 1 without a reason, and does not cover offset 2.
	for offset, want := range []bool{true, false, false, false} {
		if got := s.removed(int64(offset)); got != want {
			t.Errorf("offset %d is removed: %t, want %t", offset, got, want)
		}
	}
}

func TestDeposedCoordinatorReturnsTheStateOfItsLog(t *testing.T) {
	id := record.UUID{1}
	img, err := image.Empty().Replay([]image.Record{&image.TopicRecord{Name: stateTopic, ID: id},
		&image.PartitionRecord{TopicID: id, Leader: 2}}, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	p := &partition{stateLog: stream.ID{Topic: id},
		generations: []*generation{{versions: []*stateVersion{{start: 0, until: 10}, {start: 1, until: 20}}}}}
	log := &oracle.TrackedLog{ID: p.stateLog, End: 3,
		Committed: []*oracle.Entry{{Next: 2, CommittedIn: 10}, {Next: 3, CommittedIn: 20}}}
	c := &Checker{newest: img, logs: []*committedLog{{TrackedLog: log, ledTo: map[record.NodeID]record.Offset{1: 2}}}}
	for start, want := range []bool{false, true} {
		g := c.findRead(p, sentCall{Call: contract.Call{Node: 1}, event: 30},
			func(_ *generation, v *stateVersion) bool { return v.start == int64(start) })
		if (g != nil) != want {
			t.Errorf("start offset %d is accepted: %t, want %t", start, g != nil, want)
		}
	}
}

type noLogs struct{ oracle.Core }

func (noLogs) Look(stream.ID) (oracle.LogState, bool) { return oracle.LogState{}, false }
