package health

import "testing"

func TestOnlyAvoidableRackSharingCounts(t *testing.T) {
	rackOf := map[int32]string{1: "east", 2: "east", 3: "west"}
	for _, c := range []struct {
		replicas []int32
		usable   []string
		want     bool
	}{
		{[]int32{1, 2}, []string{"east", "west"}, true},
		{[]int32{1, 2}, []string{"east"}, false},
		{[]int32{1}, []string{"east", "west"}, false},
		{[]int32{1, 2, 3}, []string{"east", "west"}, false},
		{[]int32{1, 2, 3}, []string{"east", "west", "north"}, true},
		{[]int32{4, 5}, []string{"east", "west"}, false},
	} {
		if got := couldSpanMore(c.replicas, rackOf, c.usable); got != c.want {
			t.Errorf("replicas %v with the racks %v: got %t", c.replicas, c.usable, got)
		}
	}
}
