package fetch

import (
	"testing"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// A Kafka follower starts to fetch before it has received its broker epoch. The first fetch with the epoch covers every
// partition of the session, and later ones are incremental again.
func TestFollowerLearnsItsEpoch(t *testing.T) {
	c := NewSessions(10)
	full := &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: -1, Partitions: []api.FetchPartition{{Topic: "a"}, {Topic: "a", Partition: 1, Offset: 5}}}
	s := c.Add(full, nil, 0, func(uint64) uint64 { return 6 })
	for i, x := range []struct {
		epoch          int64
		wantPartitions int
		forget         []api.FetchForgotten
	}{{-1, 0, nil}, {9, 2, nil}, {9, 0, nil}, {10, 1, []api.FetchForgotten{{Topic: "a"}}}} {
		req := &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: x.epoch, SessionID: s.ID, SessionEpoch: s.Epoch,
			Forgotten: x.forget}
		if _, code := c.Use(req, 0); code != errcode.None || len(req.Partitions) != x.wantPartitions {
			t.Errorf("fetch %d: %v, %+v", i, code, req.Partitions)
		} else if x.wantPartitions > 0 && req.Partitions[x.wantPartitions-1].Offset != 5 {
			t.Errorf("fetch %d claims %+v", i, req.Partitions)
		}
	}
}

// After a delayed fetch has reported a lower offset, the session reports all offsets again.
func TestSessionReportsAllOffsetsAfterDelayedFetch(t *testing.T) {
	c := NewSessions(10)
	full := &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: 9, Partitions: []api.FetchPartition{{Topic: "a", Offset: 25}}}
	s := c.Add(full, nil, 0, func(uint64) uint64 { return 6 })
	var id stream.ID
	c.Register(s.parts[partKey{topic: "a"}], id)
	for i, wantPartitions := range []int{0, 1, 0} {
		if wantPartitions > 0 {
			c.Doubt(id)
		}
		req := &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: 9, SessionID: s.ID, SessionEpoch: s.Epoch}
		if _, code := c.Use(req, 0); code != errcode.None || len(req.Partitions) != wantPartitions {
			t.Errorf("fetch %d: %v, %+v", i, code, req.Partitions)
		}
	}
}

// A follower that repeats a fetch offset has dropped a response. The high watermark must be sent again, or its
// consumers would wait for the next record.
func TestHighWatermarkIsResentAfterDroppedResponse(t *testing.T) {
	for _, x := range []struct {
		replica record.NodeID
		offset  record.Offset
		resent  bool
	}{{2, 19, true}, {2, 16, true}, {2, 20, false}, {-1, 19, false}} {
		c, result := NewSessions(10), api.FetchResult{Topic: "a", HighWatermark: 19}
		req := &api.FetchRequest{ReplicaID: x.replica, Partitions: []api.FetchPartition{{Topic: "a", Offset: 19}}}
		s := c.Add(req, []api.FetchResult{result}, 0, func(uint64) uint64 { return 6 })
		req.SessionID, req.SessionEpoch, req.Partitions[0].Offset = s.ID, s.Epoch, x.offset
		if _, code := c.Use(req, 0); code != errcode.None || s.Queue()[0].Answer(&result, true) != x.resent {
			t.Errorf("%+v: %v", x, code)
		}
	}
}
