//go:build cgo

package histories

import (
	"strings"
	"testing"
)

// TestGroupJudge shows the judge a group that keeps its promises, and then each way to break one.
func TestGroupJudge(t *testing.T) {
	for _, c := range []struct {
		want string // nothing: a good group
		do   func(first, second *attendant)
	}{
		{"", func(_, second *attendant) {
			second.given(0)
			for at := range int64(4) {
				second.got(0, 2+at) // 2 was read before, and not committed
			}
		}},
		{"begins partition 0 at offset 1, and 2 was committed", func(_, second *attendant) {
			second.given(0)
			second.tries(map[int32]int64{0: 1})
			for at := range int64(5) {
				second.got(0, 1+at)
			}
		}},
		{"at offset 3, which nobody committed", func(_, second *attendant) {
			second.given(0)
			for at := range int64(3) {
				second.got(0, 3+at)
			}
		}},
		{"no member has read offset 3 of partition 0", func(_, second *attendant) {
			second.tries(map[int32]int64{0: 4})
			second.given(0)
			second.got(0, 4)
			second.got(0, 5)
		}},
		{"reads offset 5 of partition 0 after offset 3", func(first, _ *attendant) {
			first.got(0, 3)
			first.got(0, 5)
		}},
	} {
		g := NewGroupJudge("g")
		first, second := g.attend("first"), g.attend("second")
		first.given(0)
		for at := range int64(3) {
			first.got(0, at)
		}
		first.tries(map[int32]int64{0: 2})
		first.committed(map[int32]int64{0: 2})
		c.do(first, second)
		err := g.judge(map[int32]int64{0: 6})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("want %q, the judge says %v", c.want, err)
		}
	}
}
