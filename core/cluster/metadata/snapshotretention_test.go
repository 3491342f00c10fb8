package metadata

import (
	"testing"

	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
)

// The leader's response does not have the time of a snapshot, so a node must take it from the header.
func TestRetentionKeepsRecentFetchedSnapshot(t *testing.T) {
	fetched := contract.Snapshot{End: 10, Epoch: 1}
	l := &Log{Env: &env.Env{}, Quorum: &quorum.Quorum{}, Replayer: image.NewReplayer(image.Empty())}
	l.Config, l.Effects = &config.Node{}, &contract.Effects{}
	l.Config.Metadata.RetentionBytes, l.Config.Metadata.RetentionMs, l.Now.Wall = -1, 1000, 5500
	l.Quorum.Start = 20
	l.snaps = snapshots{kept: []contract.Snapshot{fetched}, fetching: &snapshotFetch{},
		reading: &snapshotReader{snapshot: fetched, last: 5000}}
	l.snapshotRead()
	l.snaps.kept = append(l.snaps.kept, contract.Snapshot{End: 20, Epoch: 1, Last: 5400})
	if l.DeleteOld(); len(l.snaps.kept) != 2 {
		t.Error("retention deleted a snapshot that is 500 ms old, although its limit is 1000 ms")
	}
}

// A node can finish its own snapshot after it has fetched a later one, which alone covers the start of its log.
func TestOvertakenSnapshotDoesNotDisplaceFetchedOne(t *testing.T) {
	own, fetched := contract.Snapshot{End: 50, Epoch: 1}, contract.Snapshot{End: 100, Epoch: 1}
	l := &Log{Env: &env.Env{Config: &config.Node{}, Effects: &contract.Effects{}}, Quorum: &quorum.Quorum{}}
	l.Now.Wall, l.Quorum.Start = 1000, fetched.End
	l.snaps = snapshots{kept: []contract.Snapshot{fetched}, writing: &snapshotWriter{snapshot: own, stored: true}}
	l.SnapshotStored(own.Slot())
	if stores := l.Effects.Stores; len(stores) != 1 || stores[0].Slot != own.Slot() || !stores[0].Remove ||
		len(l.snaps.kept) != 1 || l.snaps.kept[0] != fetched {
		t.Errorf("the node keeps %+v after the file operations %+v", l.snaps.kept, stores)
	}
}

// Without the interval, a quiet cluster would never shorten its metadata log.
func TestSnapshotIntervalRepeats(t *testing.T) {
	l := &Log{Env: &env.Env{Config: &config.Node{}, Committed: image.Empty()}}
	l.Config.Metadata.SnapshotMs = 1000
	l.SnapshotDue()
	if at, set := l.Timers.Next(); !set || at != 1000*1_000_000 {
		t.Errorf("the next snapshot is due at %d (timer set: %t), want after one second", at, set)
	}
}
