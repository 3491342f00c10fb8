package cli

import (
	"strings"
	"testing"

	"odradek/clientlib"
)

// seen is a quorum that node 1 leads, with when each voter has fetched, and node 3 on a new disk.
func seen(newDisk int64, fetched ...int64) *clientlib.Quorum {
	q := &clientlib.Quorum{Leader: 1, Epoch: 4, Observers: []clientlib.QuorumReplica{{ID: 3, Directory: "new", LastFetch: newDisk}}}
	for i, at := range fetched {
		q.Voters = append(q.Voters, clientlib.QuorumReplica{ID: int32(i + 1), Directory: "old", LastFetch: at})
	}
	return q
}

// A voter that was killed a moment ago has fetched as lately as the others. Nothing is decided
// before the difference shows: else its new disk would be passed over, or the majority removed.
func TestVotersAreWatched(t *testing.T) {
	c := new(voterChange)
	for _, look := range []struct {
		q     *clientlib.Quorum
		waits bool
	}{{seen(-1, 10_000, 9900, 9900), true}, {seen(-1, 11_000, 10_900, 10_400), true}, {seen(-1, 12_600, 12_500, 10_400), false}} {
		if err := c.watch(look.q); (err != nil) != look.waits {
			t.Fatalf("%+v: %v", look.q.Voters, err)
		}
	}
	for _, of := range []struct {
		step   voterStep
		id     int32
		q      *clientlib.Quorum
		says   string
		passes bool
	}{
		{(*voterChange).remove, 2, seen(-1, 12_600, 12_500, 10_400),
			"no majority of the 2 remaining voters responds (not responding: 3)", false},
		{(*voterChange).remove, 1, seen(-1, 12_600), "the last voter", false},
		{(*voterChange).replace, 3, seen(-1, 12_600, 12_500, 10_400), "is not an observer", true},
		{(*voterChange).replace, 3, seen(12_500, 12_600, 12_500, 12_500), "is still running with directory ID old",
			true},
		{(*voterChange).add, 3, seen(12_500, 12_600, 12_500, 10_400), "quorum replace 3", false},
		{(*voterChange).add, 3, seen(12_500, 12_600, 12_500), "specify --address", true},
	} {
		c.id = of.id
		if err := of.step(c, t.Context(), nil, of.q); err == nil || !strings.Contains(err.Error(), of.says) || passes(err) != of.passes {
			t.Errorf("%v, want %q", err, of.says)
		}
	}
}
