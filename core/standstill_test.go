package core

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
)

// A node that refuses what its leader sends has a leader, and is in trouble all the same.
func TestMetadataStandStill(t *testing.T) {
	v := newVoters(t, 1)
	v.allReady()
	leader := v.leader(-1)
	follower := v.nodes[v.other(leader)].core
	if v.run(100); follower.Trouble() != (Trouble{}) {
		t.Fatalf("at rest: %+v", follower.Trouble())
	}
	v.write(leader, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest + 1})
	v.run(200)
	for range 100 {
		if v.run(7); follower.Trouble() != (Trouble{Waits: true}) {
			t.Fatalf("with records of a later release: %+v", follower.Trouble())
		}
	}
}

// A controller is ready before it has read anything. A snapshot of that would hide the voters that
// its directory was formatted with (seed 20 of voters).
func TestNoSnapshotOfNothing(t *testing.T) {
	v := newVoters(t, 1)
	c := v.nodes[0].core
	c.Stage, c.Effects = env.StageReady, new(contract.Effects)
	if c.metadata.MaybeSnapshot(true); c.metadata.BuildingSnapshot() {
		t.Error("it is written")
	}
}
