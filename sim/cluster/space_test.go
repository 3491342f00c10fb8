package cluster

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

func TestEmptyBatchHasTheLimitOfTheNextBatch(t *testing.T) {
	copied := func(b record.Batch) contract.DiskOp {
		return contract.DiskOp{Kind: contract.DiskAppend, Copied: true, Batch: b}
	}
	empty, data := copied(record.Batch{}), copied(record.Batch{Count: 1})
	marker := copied(record.NewMarker(1, 0, record.Marker{}, 0))
	for name, c := range map[string]struct {
		ops  []contract.DiskOp
		want int64
	}{
		"before a marker": {[]contract.DiskOp{empty, empty, marker}, minFreeForCopiedMarkers},
		"before records":  {[]contract.DiskOp{empty, data, marker}, minFreeForFollower},
		"alone":           {[]contract.DiskOp{empty}, minFreeForFollower},
	} {
		if got := minFreeFor(c.ops, false); got != c.want {
			t.Errorf("%s: the limit is %d, want %d", name, got, c.want)
		}
	}
}

func TestCompactionWaitsOnlyForItsOwnLog(t *testing.T) {
	for name, c := range map[string]struct {
		free   int64
		moving string
		want   bool
	}{
		"another log moves":      {ampleSpace, "t-10.ab-future", true},
		"this log moves":         {ampleSpace, "t-1.ab-future", false},
		"producers are rejected": {minFreeForLeader - 1, "", true},
		"no space for a copy":    {minFreeForCleaner, "", false},
	} {
		if got := mayCompact("t-1", 100, c.free, []string{"t-1", c.moving}); got != c.want {
			t.Errorf("%s: the log may be compacted: %t, want %t", name, got, c.want)
		}
	}
}
