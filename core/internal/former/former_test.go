package former

import (
	"testing"

	"odradek/core/contract"
)

func TestRecordingHasTheBehaviorsOfItsOwnAndLaterReleases(t *testing.T) {
	for name, c := range map[string]struct {
		set            Set
		has050, has060 bool
	}{
		"running node":                   {Set{}, false, false},
		"recording of 0.5.0":             {Of(0), true, true},
		"recording of 0.6.0":             {Of(3), false, true},
		"recording of this tree":         {Of(contract.LatestRevision), false, false},
		"recording of the newer release": {Of(contract.LatestRevision + 1), false, false},
	} {
		if c.set.Has(until050) != c.has050 || c.set.Has(until060) != c.has060 {
			t.Errorf("%s: has the behaviors of 0.5.0: %t, of 0.6.0: %t", name, c.set.Has(until050), c.set.Has(until060))
		}
	}
}

// Otherwise a replay could not distinguish the recordings of the latest release from those of this tree.
func TestLatestRevisionFollowsTheNewestRelease(t *testing.T) {
	if want := contract.Revision(newestRelease) + 1; contract.LatestRevision != want {
		t.Errorf("contract.LatestRevision is %d, want %d", contract.LatestRevision, want)
	}
}
