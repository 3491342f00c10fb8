package apps

import (
	"fmt"
	"strings"
	"testing"
)

func TestExactlyOnce(t *testing.T) {
	for _, c := range []struct {
		outputs []int
		want    string
	}{
		{[]int{2, 0, 1}, "<nil>"},
		{[]int{0, 2}, "input 1 has 0 committed"},
		{[]int{0, 1, 2, 2}, "input 2 has 2 committed"},
		{[]int{0, 1, 2, 7}, "1 committed output records belong to no input"},
	} {
		r := &reader{counts: map[int]int{}, total: len(c.outputs)}
		for _, n := range c.outputs {
			r.counts[n]++
		}
		if got := fmt.Sprint(r.checkExactlyOnce(3)); !strings.HasPrefix(got, c.want) {
			t.Errorf("outputs %v: %s, want %s", c.outputs, got, c.want)
		}
	}
}
