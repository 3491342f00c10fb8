package dumpcheck

import "testing"

func TestSuccessionCoversAllTriples(t *testing.T) {
	seen := map[[3]int]bool{}
	for i := range len(handoverOrder) - 2 {
		if three := [3]int(handoverOrder[i:]); three[0] != three[1] && three[1] != three[2] {
			seen[three] = true
		}
	}
	if want := 3 * 2 * 2; len(seen) != want {
		t.Errorf("%d of %d orders: %v", len(seen), want, seen)
	}
}
