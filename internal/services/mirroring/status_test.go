package mirroring

import (
	"testing"

	"odradek/core/mirror"
	"odradek/core/record"
)

func TestWaitNeedsNewEvidenceForEveryTopic(t *testing.T) {
	view := func(point mirror.Point, checked record.UnixMillis, state mirror.State) *mirrorView {
		v := &mirrorView{now: 100}
		v.Point, v.SourceChecked = point, checked
		v.Topics = []mirror.TopicDescription{{Topic: mirror.Topic{State: state}}}
		return v
	}
	before, after := mirror.Point{Time: 90, Sequence: 1}, mirror.Point{Time: 110, Sequence: 2}
	future := mirror.Point{Time: 900, Sequence: 1}
	for _, c := range []struct {
		name         string
		first, later *mirrorView
		active, done bool
	}{
		{"a new point", view(before, 0, mirror.Copying), view(after, 0, mirror.Copying), true, true},
		{"no new point", view(before, 0, mirror.Copying), view(before, 0, mirror.Copying), true, false},
		{"a point in the future", view(future, 0, mirror.Copying), view(future, 0, mirror.Copying), true, false},
		{"a new point, but no check", view(before, 90, mirror.Promoted), view(after, 90, mirror.Promoted), true, false},
		{"a new point and a check", view(before, 90, mirror.Promoted), view(after, 110, mirror.Promoted), true, true},
		{"a closed mirror", view(before, 90, mirror.Promoted), view(before, 110, mirror.Promoted), false, true},
		{"a check in the future", view(future, 900, mirror.Promoted), view(future, 900, mirror.Promoted), false, false},
	} {
		if why := c.later.whyOlderThan(c.first, c.active); (why == "") != c.done {
			t.Errorf("%s: the command waits for %q", c.name, why)
		}
	}
}
