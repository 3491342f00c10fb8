package group

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSpreadShares(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 3000 {
		partitions, members := 1+rng.IntN(14), 1+rng.IntN(14)
		previous := make([][]int, members)
		for m := range previous {
			previous[m] = rng.Perm(partitions)[:rng.IntN(partitions+1)/(1+rng.IntN(4))]
		}
		next := spreadShares(partitions, slices.Clone(previous))
		holders, loads := make([]int, partitions), make([]int, members)
		for m, own := range next {
			for _, p := range slices.Compact(slices.Sorted(slices.Values(own))) {
				holders[p]++
				loads[m]++
			}
		}
		want := (members + partitions - 1) / partitions
		if slices.Min(holders) != want || slices.Max(holders) != want || slices.Max(loads)-slices.Min(loads) > 1 {
			t.Fatalf("%d partitions after %v: %v is not balanced", partitions, previous, next)
		}
		if again := spreadShares(partitions, slices.Clone(next)); !slices.EqualFunc(again, next, slices.Equal) {
			t.Fatalf("the balanced assignment %v became %v", next, again)
		}
		if members >= partitions {
			continue
		}
		grown := spreadShares(partitions, append(slices.Clone(next), nil))
		for m := range next {
			if slices.ContainsFunc(grown[m], func(p int) bool { return !slices.Contains(next[m], p) }) {
				t.Fatalf("a new member moved partitions between others: %v became %v", next, grown)
			}
		}
	}
}
