package follower

import (
	"slices"
	"testing"
)

func TestMalformedRecords(t *testing.T) {
	_, rep := newNode(t)
	whole := leaderResponse(t, rep, 1, 0).RecordBatches
	badMagic := slices.Clone(whole)
	badMagic[16] = 9
	for _, c := range []struct {
		name            string
		records         []byte
		asFirst, asNext bool // whether the records are malformed in the first and in a later partition
	}{
		{"no records", nil, false, false},
		{"a batch", whole, false, false},
		{"a batch and a part", slices.Concat(whole, whole[:20]), false, false},
		{"a part of a batch", whole[:len(whole)-1], true, false},
		{"a part of a header", whole[:5], true, false},
		{"a wrong magic byte", badMagic, true, true},
	} {
		first, next := malformed(c.records, true), malformed(c.records, false)
		if (first != nil) != c.asFirst || (next != nil) != c.asNext {
			t.Errorf("%s: in the first partition %v, in a later one %v", c.name, first, next)
		}
	}
}
