package follower

import (
	"testing"

	"odradek/core/record"
)

func TestOnlyAnAdvanceWithinOneEpochIsDeliberate(t *testing.T) {
	var s leaderStart
	for _, c := range []struct {
		epoch  record.Epoch
		offset record.Offset
		want   bool
	}{
		{0, 39, false}, {0, 39, false}, {0, 41, true}, {0, 41, true},
		{1, 50, false}, {1, 0, false}, {1, 10, true},
	} {
		if got := s.observe(c.epoch, c.offset); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
