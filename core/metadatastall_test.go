package core

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
)

// A node that cannot apply its leader's records reports a problem, even though it has a leader.
func TestStalledMetadataIsReported(t *testing.T) {
	v := newVoters(t, 1)
	v.allReady()
	leader := v.leader(-1)
	follower := v.nodes[v.other(leader)].core
	if v.run(100); follower.Trouble() != (Trouble{}) {
		t.Fatalf("while idle: %+v", follower.Trouble())
	}
	v.write(leader, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest + 1})
	v.run(200)
	for range 100 {
		if v.run(7); follower.Trouble() != (Trouble{Waits: true}) {
			t.Fatalf("with records of a later release: %+v", follower.Trouble())
		}
	}
}

// A controller is ready before it has read any metadata. A snapshot of that empty state would hide the voters with
// which its directory was formatted.
func TestNoSnapshotBeforeMetadataIsLoaded(t *testing.T) {
	v := newVoters(t, 1)
	c := v.nodes[0].core
	c.Stage, c.Effects = env.StageReady, new(contract.Effects)
	if c.metadata.MaybeSnapshot(true); c.metadata.BuildingSnapshot() {
		t.Error("an empty snapshot is being written")
	}
}
