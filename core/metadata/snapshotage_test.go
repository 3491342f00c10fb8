package metadata

import (
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/quorum"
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
