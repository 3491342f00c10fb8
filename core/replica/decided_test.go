package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
	"odradek/internal/testkit/parts"
)

// The log has a closed segment with offsets 0 and 1. Offset 2 is committed, and may be a marker.
func TestCompactionWaitsForDurableMarkers(t *testing.T) {
	for _, c := range []struct {
		name      string
		marked    bool
		durable   record.Offset
		unflushed []record.NodeID
		compacts  bool
	}{
		{"no marker", false, 2, nil, true},
		{"no marker, unconfirmed replicas", false, 3, []record.NodeID{2}, true},
		{"durable marker", true, 3, nil, true},
		{"unsynced marker", true, 2, nil, false},
		{"durable marker, unconfirmed replicas", true, 3, []record.NodeID{2}, false},
	} {
		p := parts.New(t)
		change := image.NewPartitionChange()
		change.TopicID, change.Unflushed = p.ID.Topic, c.unflushed
		img, err := p.Committed.Replay([]image.Record{change}, image.At{Offset: 10})
		if err != nil {
			t.Fatal(err)
		}
		p.Committed, p.Log.Durable = img, c.durable
		p.Log.Producers = []producer.Entry{{ID: 7, Marked: c.marked}}
		l := New(p.Env, p.Dirs, p.Metadata)
		rep := openCompactedReplica(l, p, 0)
		if _, compacts := l.dirty(rep); compacts != c.compacts {
			t.Errorf("%s: compaction starts: %t, want %t", c.name, compacts, c.compacts)
		}
		rep.AwaitStable(2)
		if l.StableMoved(rep, rep.LastStable()); l.HasStoredChanges() != c.compacts {
			t.Errorf("%s: the upload is woken: %t, want %t", c.name, l.HasStoredChanges(), c.compacts)
		}
	}
}

// A follower acknowledges its log end offset with its next fetch, which it sends only after all required syncs have
// completed.
func TestFollowerConfirmsOnlyDurableMarkers(t *testing.T) {
	for _, syncsMarkers := range []bool{false, true} {
		p := parts.New(t)
		l := New(p.Env, p.Dirs, p.Metadata)
		rep := l.Open(p.ID, p.Topic, p.Log, false)
		both := []record.NodeID{1, 2}
		rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 1, Replicas: both, ISR: both}, 0, &partition.Facts{})
		rep.FlushMessages, rep.SyncsMarkers, rep.Roll = 1000, syncsMarkers, stream.RollLimits{Bytes: 1 << 20}
		marker := record.NewMarker(7, 0, record.Marker{}, 0)
		marker.BaseOffset, marker.LeaderEpoch = 3, 1
		if _, err := rep.Accept(&marker, 0); err != nil {
			t.Fatal(err)
		}
		l.Appended(rep, &marker)
		if op := l.Effects.Disk[len(l.Effects.Disk)-1]; op.Kind != contract.DiskAppend || op.Sync != syncsMarkers {
			t.Errorf("syncs markers: %t, but the append is %+v", syncsMarkers, op)
		}
		if rep.OnWritten(rep.Generation, 4, &partition.Facts{}); rep.Settled() == syncsMarkers {
			t.Errorf("syncs markers: %t, and has settled before the sync: %t", syncsMarkers, rep.Settled())
		}
		if rep.OnDurable(rep.Generation, 4, &partition.Facts{}); !rep.Settled() {
			t.Errorf("syncs markers: %t, and has not settled after the sync", syncsMarkers)
		}
	}
}

// Recovery ends a transaction at its marker, even if that is the uncommitted offset 2.
func TestCompactionWaitsForRecoveredMarkersToBeCommitted(t *testing.T) {
	p := parts.New(t)
	p.Log.HighWatermark, p.Log.Producers = 2, []producer.Entry{{ID: 7, Marked: true}}
	both := []record.NodeID{1, 2}
	p.Assigned = partition.Assignment{Leader: 2, LeaderEpoch: 1, Replicas: both, ISR: both}
	l := New(p.Env, p.Dirs, p.Metadata)
	rep := openCompactedReplica(l, p, 0)
	if decided := l.Decided(rep); decided != 0 {
		t.Errorf("with an uncommitted marker, the offsets below %d are decided", decided)
	}
	if rep.Learn(3, &partition.Facts{}); l.Decided(rep) != 3 {
		t.Errorf("after the commit, the offsets below %d are decided, want 3", l.Decided(rep))
	}
}

func TestOnlyAnOdradekLeaderConfirmsUnflushedReplicas(t *testing.T) {
	for want, features := range map[record.Offset][]image.FeatureRange{0: {{Name: image.FlushesEach}}, 3: nil} {
		p := parts.New(t)
		change := image.NewPartitionChange()
		change.TopicID, change.Leader, change.Unflushed = p.ID.Topic, 2, []record.NodeID{2}
		img, err := p.Committed.Replay([]image.Record{&image.RegisterBrokerRecord{BrokerID: 2, Features: features},
			change}, image.At{Offset: 10})
		if err != nil {
			t.Fatal(err)
		}
		p.Committed, p.Log.Producers = img, []producer.Entry{{ID: 7, Marked: true}}
		l := New(p.Env, p.Dirs, p.Metadata)
		if got := l.Decided(openCompactedReplica(l, p, 0)); got != want {
			t.Errorf("the leader has the features %v: the offsets below %d are decided, want %d", features, got, want)
		}
	}
}
