package health

import (
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/core/evidence"
)

func TestVotersAndTruncations(t *testing.T) {
	truncated := func(t evidence.Truncations) func(*State) {
		return func(s *State) { s.truncated = map[int32]evidence.Truncations{2: t} }
	}
	for _, c := range []struct {
		change  func(*State)
		want    string
		healthy bool
	}{
		{func(s *State) { s.Quorum.CannotVote = map[int32]string{2: "why"} }, "controller 2 cannot vote: why", false},
		{func(s *State) {
			s.Quorum.Voters[1].Directory = "old"
			s.Quorum.Observers = []clientlib.QuorumReplica{{ID: 2, Directory: "new", LastFetch: 900_001}}
		}, "odradek quorum replace 2", false},
		{truncated(evidence.Truncations{Done: 1, Offsets: 5, Latest: "orders-0"}),
			"truncated 5 committed offsets", false},
		{truncated(evidence.Truncations{Done: 1, Offsets: 5, AgoMs: (2 * time.Hour).Milliseconds()}),
			"truncated 5", true},
		{truncated(evidence.Truncations{Refused: 1, Example: "orders-0"}),
			"a leader lacks, for example in orders-0", false},
	} {
		s := healthyCluster()
		c.change(s)
		r := s.Assess()
		if len(r.Troubles) != 1 || !strings.Contains(r.Troubles[0].Line(), c.want) || r.Healthy() != c.healthy {
			t.Errorf("want %q, healthy %t; got %+v", c.want, c.healthy, r.Troubles)
		}
	}
}
