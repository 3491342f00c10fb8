package controller

import "testing"

// A new leader epoch notifies consumers that their follower is gone. Without follower fetching, the epoch is unchanged,
// as in Kafka.
func TestFencedFollowerWithRackBumpsLeaderEpoch(t *testing.T) {
	for _, x := range []struct {
		selector bool
		rack     string
		raises   bool
	}{{true, "b", true}, {true, "", false}, {false, "b", false}} {
		w := newWorld(t, true)
		cfg := *w.s.Config
		cfg.Replication.NearestReplica, cfg.Rack = x.selector, x.rack
		w.s.Config = &cfg
		w.up(1, 2, 3)
		w.topic("t", on(1, 2, 3))
		w.silence(2)
		w.want("t", 1, nodes(1, 3), nil)
		epoch := w.partition("t").LeaderEpoch
		if (epoch > 0) != x.raises {
			t.Errorf("%+v: leader epoch %d", x, epoch)
		}
		if w.up(2); w.partition("t").LeaderEpoch != epoch {
			t.Errorf("%+v: unfencing the follower bumped the epoch again", x)
		}
	}
}
