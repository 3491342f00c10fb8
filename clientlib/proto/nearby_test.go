package proto

import (
	"slices"
	"testing"
)

// A consumer with a rack is redirected to a nearby replica and reads there. If that replica is unreachable or lags, the
// consumer returns to the leader and stops sending its rack.
func TestNearby(t *testing.T) {
	for _, fault := range []string{"none", "cut", "lags"} {
		t.Run(fault, func(t *testing.T) {
			s := newStage(t, 5, 0, ResetEarliest)
			s.f.brokers, s.f.near = 2, map[string]int32{"r": 1}
			s.k.cfg.Rack = "r"
			s.k.Assign(s.c, s.now, s.f.topic, 0, Earliest())
			s.take()
			s.send(0, 0)
			s.run()
			s.read()
			if s.next[0] != 1 || s.f.given[1] == 0 || s.f.given[0] != 0 {
				t.Fatalf("read %d records; records served by broker: %v", s.next[0], s.f.given)
			}
			switch fault {
			case "cut":
				for _, id := range slices.Clone(s.links) {
					if s.f.links[id].broker == 1 {
						s.cut(id, false)
					}
				}
				s.f.near["r"] = 1 // the leader still prefers that replica
			case "lags":
				s.f.lags = true
			}
			s.send(0, 0)
			for range 10 {
				s.run()
				s.wait(100 * millisecond)
			}
			s.read()
			if s.next[0] != 2 || (s.f.given[0] > 0) != (fault != "none") {
				t.Errorf("read %d records; records served by broker: %v", s.next[0], s.f.given)
			}
		})
	}
}
