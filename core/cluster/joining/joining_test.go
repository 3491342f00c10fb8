package joining

import (
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
)

// nodeWithLevels returns a node whose cluster has finalized the given levels.
func nodeWithLevels(t *testing.T, levels ...*image.FeatureLevelRecord) *Joining {
	t.Helper()
	cfg, err := config.ParseNode([]config.Entry{{Key: "node.id", Value: "7"}})
	if err != nil {
		t.Fatal(err)
	}
	var records []image.Record
	for _, l := range levels {
		records = append(records, l)
	}
	img, err := new(image.Image).Replay(records, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	return New(&env.Env{Config: cfg, Self: 7, Committed: img, Effects: new(contract.Effects)})
}

// remedy returns the logged remedy, or "" if nothing was logged.
func (j *Joining) remedy() string {
	for _, n := range j.Effects.Notes {
		if n.Kind == contract.NoteCannotJoin {
			return n.Fields[1].Value
		}
	}
	return ""
}

// A broker that is rejected for a feature level logs the level that it lacks.
func TestRejectedBrokerLogsMissingFeatureLevels(t *testing.T) {
	j := nodeWithLevels(t, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest},
		&image.FeatureLevelRecord{Name: "share.version", Level: 1},
		&image.FeatureLevelRecord{Name: image.GroupVersion, Level: 9},
		&image.FeatureLevelRecord{Name: "queue.version", Level: 2})
	j.RegistrationRefused(errcode.UnsupportedVersion, 2)
	logged := j.remedy()
	for _, want := range []string{"group.version 9 (this release supports 0 to 1)",
		"queue.version 2 (this release does not support the feature)",
		"kraft.version 2 (this release supports 0 to 1)"} {
		if !strings.Contains(logged, want) {
			t.Errorf("%q is not in %q", want, logged)
		}
	}
	for _, has := range []string{image.MetadataVersion, "share.version"} {
		if strings.Contains(logged, has) {
			t.Errorf("%s is supported, but the node logged %q", has, logged)
		}
	}
}

// A node logs nothing until it has loaded the cluster's finalized levels.
func TestNothingIsLoggedBeforeLevelsAreKnown(t *testing.T) {
	j := nodeWithLevels(t)
	j.RegistrationRefused(errcode.UnsupportedVersion, 0)
	if logged := j.remedy(); logged != "" {
		t.Errorf("the node logged %q before it knew the levels", logged)
	}
}
