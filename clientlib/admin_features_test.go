package clientlib

import (
	"reflect"
	"testing"

	"odradek/core/errcode"
)

// During a rolling upgrade, only the levels that every broker supports are reported.
func TestCommonFeatures(t *testing.T) {
	f := func(name string, low, high int16) Feature { return Feature{Name: name, Min: low, Max: high} }
	got := commonFeatures([]map[string]Feature{
		{"metadata.version": f("metadata.version", 7, 30), "old": f("old", 1, 1), "grown": f("grown", 0, 1)},
		{"metadata.version": f("metadata.version", 8, 29), "old": f("old", 2, 3), "new": f("new", 0, 2), "grown": f("grown", 0, 2)},
	})
	if want := []Feature{f("grown", 0, 1), f("metadata.version", 8, 29), f("new", 0, 0), f("old", 0, 0)}; !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestAdminFeatures(t *testing.T) {
	n := startNode(t, t.TempDir(), "127.0.0.1:0")
	defer stopNode(t, n)
	a, ctx := newClient(t, address(n)).Admin(), t.Context()
	level := func(name string) (int16, int64) {
		t.Helper()
		features, err := a.Features(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range features.List {
			if f.Name == name {
				return f.Level, features.Epoch
			}
		}
		t.Fatalf("feature %s is missing from %+v", name, features)
		return 0, 0
	}
	before, epoch := level("metadata.version")
	if err := a.RaiseFeatures(ctx, true, map[string]int16{"metadata.version": before + 1}); err != nil {
		t.Fatal(err)
	}
	if now, _ := level("metadata.version"); now != before {
		t.Errorf("a validate-only request changed the level to %d, want %d", now, before)
	}
	if err := a.RaiseFeatures(ctx, false, map[string]int16{"metadata.version": before + 1}); err != nil {
		t.Fatal(err)
	}
	if now, later := level("metadata.version"); now != before+1 || later <= epoch {
		t.Errorf("after an upgrade from level %d: level %d, epoch %d before and %d after", before, now, epoch, later)
	}
	wantError(t, a.RaiseFeatures(ctx, false, map[string]int16{"metadata.version": 99, "eligible.leader.replicas.version": 1}), errcode.InvalidUpdateVersion, nil, "only supports versions 7-")
}
