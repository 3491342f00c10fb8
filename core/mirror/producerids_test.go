package mirror

import (
	"math"
	"testing"

	"odradek/core/record"
)

func TestPrivateIDsBoundTheEarlierOnes(t *testing.T) {
	for _, before := range []record.ProducerID{0, 1, 1000, 1023, 1024, 1 << 32, 1<<52 - 1} {
		for _, random := range []uint64{0, CounterStarts - 1} {
			first := FirstPrivateID(before, random)
			for _, next := range []record.ProducerID{first, first + CounterStarts} {
				if end := SharedIDsEnd(next); end < before || end > 2*before || FirstPrivateID(next, 7) != next {
					t.Errorf("%d moves to %d, where shared IDs end at %d", before, next, end)
				}
			}
		}
		if end := SharedIDsEnd(before); end != math.MaxInt64 {
			t.Errorf("without a move from %d, shared IDs end at %d", before, end)
		}
	}
}
