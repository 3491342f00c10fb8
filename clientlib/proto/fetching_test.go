package proto

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// TestAssignedAgainWithinSession covers a partition that is unassigned and assigned again between two fetches. The
// request must list it once and must not also forget it, or the broker would drop it from the session for good.
func TestAssignedAgainWithinSession(t *testing.T) {
	for _, byID := range []bool{true, false} {
		c := NewClient(Config{Bootstrap: []string{"b:1"}})
		k := c.NewConsumer(ConsumerConfig{})
		k.Assign(c, 0, "t", 0, At(5))
		s := &fetchSession{id: 1, epoch: 1, byID: byID}
		k.name(c, s, kmsg.NewPtrFetchRequest(), k.find("t", 0))
		k.Unassign(c, 0, "t", 0)
		k.Assign(c, 0, "t", 0, At(5))
		if !byID { // a session that uses names does not notice a recreated topic
			c.meta.topics["t"].id = record.UUID{7}
		}
		s.told[0].keep = false
		req := kmsg.NewPtrFetchRequest()
		k.name(c, s, req, k.find("t", 0))
		s.forget(req)
		if len(req.Topics) != 1 || len(req.ForgottenTopics) != 0 || len(s.told) != 1 {
			t.Errorf("by ID %t: the request lists %d topics and forgets %d", byID, len(req.Topics),
				len(req.ForgottenTopics))
		}
	}
}

// TestStaleLeaderIsNotFetchedFrom covers a partitioned former leader whose epoch is older than that of the group's
// committed offset. That leader would report the offset as out of range, and the consumer would read everything again.
func TestStaleLeaderIsNotFetchedFrom(t *testing.T) {
	s := newStage(t, 5, 3, ResetEarliest)
	s.k.Assign(s.c, s.now, s.f.topic, 0, Earliest())
	s.run()
	s.read()
	s.f.brokers, s.f.apart = 2, map[int32]bool{0: true}
	s.f.parts[0].leader, s.f.parts[0].epoch = 1, 1
	p := s.k.find(s.f.topic, 0)
	s.k.seek(p, s.now, At(2))
	p.epoch = 1
	for range 30 {
		s.c.run(s.now)
		s.run()
		s.wait(100 * millisecond)
	}
	if s.f.given[1] != 1 || p.next != 3 || len(s.c.fx.Moved) > 0 {
		t.Errorf("the new leader returned %d records, and the next offset is %d; %v", s.f.given[1], p.next,
			s.c.fx.Moved)
	}
}

// TestCommittedEpochFromAnotherCluster checks that a committed offset with a leader epoch that the topic never had,
// such as one copied from another cluster, is eventually read anyway.
func TestCommittedEpochFromAnotherCluster(t *testing.T) {
	s := newStage(t, 5, 3, ResetEarliest)
	s.k.Assign(s.c, s.now, s.f.topic, 0, Earliest())
	s.run()
	s.read()
	p := s.k.find(s.f.topic, 0)
	s.k.seek(p, s.now, At(2))
	p.epoch = 7
	given := s.f.given[0]
	for range 100 {
		s.c.run(s.now)
		s.run()
		s.wait(s.c.cfg.MetadataMaxAge / 50)
	}
	if s.f.given[0] != given+1 || p.next != 3 {
		t.Errorf("%d records were returned, and the next offset is %d", s.f.given[0]-given, p.next)
	}
}
