package timeline

import (
	"testing"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

func TestLeaderIsLostToItsOwnFencing(t *testing.T) {
	follower, leader := &Happening{Kind: Fenced, Other: 1}, &Happening{Kind: Fenced, Other: 3}
	s := &Story{Happenings: []*Happening{follower, leader}, partitions: partitions{}}
	h := s.partitions.of(stream.ID{})
	h.decisions = []decision{{1, &Happening{Kind: Decided, cause: follower}}}
	h.states[0] = &state{Partition: &image.Partition{Leader: 3}}
	h.states[1] = &state{Partition: &image.Partition{Leader: record.NoNode}, offset: 1,
		publications: []publication{{run: &Run{node: &Node{}}}}}
	s.reportPartitions()
	if change := s.Happenings[2]; s.causeOf(s.causeOf(change)) != leader {
		t.Errorf("%q is explained by %+v", change.Text, s.causeOf(s.causeOf(change)))
	}
}
