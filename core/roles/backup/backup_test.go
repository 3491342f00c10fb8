package backup

import (
	"testing"

	"odradek/core/image"
	"odradek/core/replica/remote"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

// A broker that was down or isolated reads the records of a restore point long after they were written. A broker that
// takes part in the point does not depend on its wall clock, which is an hour ahead in that case.
func TestAgeOfPointFromLog(t *testing.T) {
	stored := tier.Stored{Number: 1, Time: 1000}
	records := []image.Record{&image.FeatureLevelRecord{Name: tier.Feature, Level: 1},
		&image.BackupRecord{Backup: tier.Backup{Number: 1, Phase: tier.Packing, Time: stored.Time}},
		&image.BackupRecord{Backup: tier.Backup{Number: 1, Oldest: 1, Newest: stored, Complete: stored}}}
	for _, c := range []struct {
		readBeforeStart int
		takesPartIn     int64
		wantMs          int64
	}{{3, 0, 3_600_000}, {2, 0, 3_600_000}, {0, 0, 3_600_000}, {0, 1, 0}} {
		e := parts.New(t).Env
		e.Config.Tier.URL, e.Now.Wall = "file:///tier", 3_601_000
		h := New(e, nil, remote.New(e, nil, nil, nil), nil)
		h.point.number = c.takesPartIn
		commit := func(records []image.Record) {
			for _, r := range records {
				old := e.Committed
				next, err := old.Replay([]image.Record{r}, image.At{Offset: old.Offset() + 1})
				if err != nil {
					t.Fatal(err)
				}
				e.Committed = next
				h.BatchCommitted(old)
			}
		}
		commit(records[:c.readBeforeStart])
		h.Start()
		if commit(records[c.readBeforeStart:]); h.AgeMs() != c.wantMs {
			t.Errorf("%+v: the restore point is %d ms old", c, h.AgeMs())
		}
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
