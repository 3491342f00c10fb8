package backup

import (
	"testing"

	"odradek/core/image"
	"odradek/core/remote"
	"odradek/core/tier"
	"odradek/internal/parts"
)

// A broker that was down reads the records of old restore points while it starts.
func TestAgeOfPointThatStartingBrokerHasReplayed(t *testing.T) {
	e := parts.New(t).Env
	e.Config.Tier.URL, e.Now.Wall = "file:///tier", 3_601_000
	h := New(e, nil, remote.New(e, nil, nil, nil), nil)
	stored := tier.Stored{Number: 1, Time: 1000}
	for _, r := range []image.Record{&image.FeatureLevelRecord{Name: tier.Feature, Level: 1},
		&image.BackupRecord{Backup: tier.Backup{Number: 1, Phase: tier.Packing, Time: stored.Time}},
		&image.BackupRecord{Backup: tier.Backup{Number: 1, Oldest: 1, Newest: stored, Complete: stored}}} {
		old := e.Committed
		next, err := old.Replay([]image.Record{r}, image.At{Offset: old.Offset() + 1})
		if err != nil {
			t.Fatal(err)
		}
		e.Committed = next
		h.BatchCommitted(old)
	}
	if h.Start(); h.AgeMs() != 3_600_000 {
		t.Errorf("a restore point from an hour ago is %d ms old", h.AgeMs())
	}
}

func TestAgeOfPointFromSnapshot(t *testing.T) {
	e := parts.New(t).Env
	e.Config.Tier.URL, e.Now.Wall = "file:///tier", 3_601_000
	h, old := New(e, nil, remote.New(e, nil, nil, nil), nil), e.Committed
	h.Start()
	stored := tier.Stored{Number: 9, Time: 3_600_000}
	next, err := old.Replay([]image.Record{&image.FeatureLevelRecord{Name: tier.Feature, Level: 1},
		&image.BackupRecord{Backup: tier.Backup{Number: 9, Oldest: 1, Newest: stored, Complete: stored}}},
		image.At{Offset: 99})
	if err != nil {
		t.Fatal(err)
	}
	e.Committed = next
	if h.MetadataChanged(old); h.AgeMs() != 1000 {
		t.Errorf("a restore point from a second ago is %d ms old", h.AgeMs())
	}
}
