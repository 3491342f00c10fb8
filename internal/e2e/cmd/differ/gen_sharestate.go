package differ

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// awaitShareCoordinators creates the state topic and waits until all its partitions are loaded.
func (s *side) awaitShareCoordinators() error {
	find := &kmsg.FindCoordinatorRequest{Version: 6, CoordinatorType: 2,
		CoordinatorKeys: []string{"g:AAAAAAAAAAAAAAAAAAAAAg:0"}}
	read := &kmsg.ReadShareGroupStateSummaryRequest{GroupID: "g"}
	t := addEntry(&read.Topics)
	t.TopicID = queueID
	for partition := range int32(2) { // consecutive numbers have different coordinators
		addEntry(&t.Partitions).Partition = partition
	}
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if _, err := s.call(find); err != nil {
			return err
		}
		resp, err := s.call(read)
		if err != nil {
			return err
		}
		const unknownTopic = 3
		loaded := true
		if codes(resp, func(code int16) { loaded = loaded && code == unknownTopic }); loaded {
			return nil
		}
	}
	return fmt.Errorf("%s has no share coordinator after 2 minutes", s.name)
}

// statePartitions returns the topic and the partitions of a request to the share coordinator.
func (g *generator) statePartitions() ([16]byte, []int32) {
	return usuallyOr(g, queueID, topicName("never", neverLived)),
		usuallyOr(g, pick(g, []int32{0}, []int32{1}, []int32{0, 1}), []int32{-1}, []int32{0, 8}, nil)
}

func (g *generator) initializeState() *op {
	req := &kmsg.InitializeShareGroupStateRequest{GroupID: usuallyOr(g, stateGroup, "")}
	id, partitions := g.statePartitions()
	t := addEntry(&req.Topics)
	t.TopicID = id
	epoch := max(g.shares.stateEpochs[0], g.shares.stateEpochs[1]) + usuallyOr(g, int32(2), 0, 1)
	for _, partition := range partitions {
		p := addEntry(&t.Partitions)
		p.Partition, p.StateEpoch, p.StartOffset = partition, epoch, g.Int64N(4)-1
	}
	o := g.shareOp(req)
	o.then = func(resp kmsg.Response) {
		for _, t := range resp.(*kmsg.InitializeShareGroupStateResponse).Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					g.shares.stateEpochs[p.Partition], g.shares.read[p.Partition] = epoch, false
					g.shares.leaderEpoch++
				}
			}
		}
	}
	return o
}

// leaderEpoch returns a leader epoch for a request. It avoids stale epochs between an initialization and the next read,
// because only Kafka would reject them, based on its in-memory state.
func (g *generator) leaderEpoch(partition int32) int32 {
	if !g.shares.read[partition&1] {
		return usuallyOr(g, g.shares.leaderEpoch, -1)
	}
	return usuallyOr(g, g.shares.leaderEpoch, -1, 0)
}

func (g *generator) readState() *op {
	req := &kmsg.ReadShareGroupStateRequest{GroupID: stateGroup}
	id, partitions := g.statePartitions()
	t := addEntry(&req.Topics)
	t.TopicID = id
	g.shares.leaderEpoch += g.Int32N(2)
	for _, partition := range partitions {
		p := addEntry(&t.Partitions)
		p.Partition, p.LeaderEpoch = partition, g.leaderEpoch(partition)
		if id == queueID && partition == partition&1 && p.LeaderEpoch > 0 {
			g.shares.read[partition] = true
		}
	}
	return g.shareOp(req)
}

func (g *generator) writeState() *op {
	req := &kmsg.WriteShareGroupStateRequest{GroupID: stateGroup}
	id, partitions := g.statePartitions()
	t := addEntry(&req.Topics)
	t.TopicID = id
	for _, partition := range partitions {
		p := addEntry(&t.Partitions)
		p.Partition, p.LeaderEpoch = partition, g.leaderEpoch(partition)
		p.StateEpoch = usuallyOr(g, g.shares.stateEpochs[partition&1], -1, 0)
		p.StartOffset, p.DeliveryCompleteCount = g.Int64N(12)-1, g.Int32N(9)
		for range g.IntN(4) {
			b := addEntry(&p.StateBatches)
			b.FirstOffset = g.Int64N(30)
			b.DeliveryState, b.DeliveryCount = pick(g, int8(0), 2, 3, 4), int16(1+g.IntN(3))
			b.LastOffset = b.FirstOffset + g.Int64N(8)
		}
	}
	return g.shareOp(req)
}

func (g *generator) deleteState() *op {
	req := &kmsg.DeleteShareGroupStateRequest{GroupID: stateGroup}
	id, partitions := g.statePartitions()
	t := addEntry(&req.Topics)
	t.TopicID = id
	for _, partition := range partitions {
		addEntry(&t.Partitions).Partition = partition
	}
	return g.shareOp(req)
}

func (g *generator) readSummary() *op {
	req := &kmsg.ReadShareGroupStateSummaryRequest{GroupID: stateGroup}
	id, partitions := g.statePartitions()
	t := addEntry(&req.Topics)
	t.TopicID = id
	for _, partition := range partitions {
		addEntry(&t.Partitions).Partition = partition
	}
	return g.shareOp(req)
}
