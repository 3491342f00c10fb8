package sharecheck

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/sim/mark"
)

// find returns the newest generation that had a matching version at or after an event.
func (p *partition) find(since int64, matches func(*generation, *stateVersion) bool) *generation {
	for _, g := range slices.Backward(p.generations) {
		if slices.ContainsFunc(g.versions, func(v *stateVersion) bool { return v.until >= since && matches(g, v) }) {
			return g
		}
	}
	return nil
}

// onStateResponse checks a share coordinator's response when the requesting node receives it.
func (c *Checker) onStateResponse(proc *process, call sentCall, response kmsg.Response) {
	succeeded := false
	if call.cancelled {
		c.followCall(proc, call.Body, nil)
	} else {
		c.followCall(proc, call.Body, response)
	}
	switch resp := response.(type) {
	case *kmsg.ReadShareGroupStateResponse:
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				c.onLoad(proc, call, &t.Partitions[i])
			}
		}
	case *kmsg.WriteShareGroupStateResponse:
		succeeded = len(resp.Topics) > 0
		for _, t := range resp.Topics {
			for _, r := range t.Partitions {
				succeeded = succeeded && r.ErrorCode == 0
			}
		}
		c.reachIf(!succeeded, mark.ShareWriteFailed)
	case *kmsg.InitializeShareGroupStateResponse:
		succeeded = len(resp.Topics) > 0
		for _, t := range resp.Topics {
			for _, r := range t.Partitions {
				succeeded = succeeded && r.ErrorCode == 0
			}
		}
	}
	if _, isWrite := call.Body.(*kmsg.WriteShareGroupStateRequest); isWrite && response == nil {
		c.LostWrites = append(c.LostWrites, call.Call)
	}
	if succeeded {
		c.StoredWrites = append(c.StoredWrites, call.Call)
	}
}

func (c *Checker) onLoad(proc *process, call sentCall, r *kmsg.ReadShareGroupStateResponseTopicPartition) {
	if r.ErrorCode != 0 {
		return
	}
	req := call.Body.(*kmsg.ReadShareGroupStateRequest)
	p := c.partition(req.GroupID, r.Partition)
	l := &leaderState{partition: p, node: proc.node, loaded: stateVersion{start: r.StartOffset},
		start: r.StartOffset, locks: map[int64]*lock{}, units: map[int64]unit{}}
	for _, t := range req.Topics {
		for _, asked := range t.Partitions {
			if asked.Partition == r.Partition {
				l.epoch = asked.LeaderEpoch
			}
		}
	}
	for _, b := range r.StateBatches {
		l.loaded.merge(stateBatch{b.FirstOffset, b.LastOffset, deliveryState{b.DeliveryState, b.DeliveryCount}})
		c.reachIf(b.DeliveryState == archiving, mark.ShareArchivingLoaded)
	}
	c.reachIf(slices.Contains(l.loaded.offsets, deliveryState{}), mark.ShareHoleLoaded)
	matches := func(g *generation, v *stateVersion) bool {
		return g.stateEpoch == r.StateEpoch && v.start == r.StartOffset && slices.Equal(v.offsets, l.loaded.offsets)
	}
	if l.generation = c.findRead(p, call, matches); l.generation == nil {
		c.fail("H5", p, "node %d returned state epoch %d, start offset %d and the batches %v, which was not the "+
			"committed state during the request", call.Node, r.StateEpoch, r.StartOffset, r.StateBatches)
	} else if old := proc.leaders[p]; old == nil || old.epoch < l.epoch ||
		old.epoch == l.epoch && old.generation != l.generation {
		proc.leaders[p] = l
	} else if old.epoch == l.epoch && (old.start != l.start || !slices.Equal(l.loaded.offsets, l.generation.offsets)) {
		old.reloaded = true
	}
	for _, b := range r.StateBatches {
		if current := proc.leaders[p]; current != nil && b.DeliveryState == available {
			current.addUnit(unit{b.FirstOffset, b.LastOffset + 1})
		}
	}
}

// findRead returns the generation whose state a coordinator has returned, or nil. For a deposed coordinator, the state
// is that of its own log, which was current until its successor committed the next batch.
func (c *Checker) findRead(p *partition, call sentCall, matches func(*generation, *stateVersion) bool) *generation {
	since := call.event
	for _, l := range c.logs {
		if end, led := l.ledTo[call.Node]; l.ID == p.stateLog && led && end < l.End && c.deposed(p, call.Node) {
			since = min(since, l.Committed[l.IndexOf(end)].CommittedIn)
		}
	}
	return p.find(since, matches)
}

func (c *Checker) deposed(p *partition, coordinator record.NodeID) bool {
	if c.newest == nil {
		return false
	}
	t, ok := c.newest.TopicByID(p.stateLog.Topic)
	return ok && t.Partitions[p.stateLog.Partition].Leader != coordinator
}

// CheckLag verifies that a reported lag is consistent with some committed state and some committed log end offset.
func (c *Checker) CheckLag(group string, index int32, start, lag int64) {
	p := c.partition(group, index)
	if start >= 0 && p.find(0, func(_ *generation, v *stateVersion) bool {
		end := start + int64(v.completed) + lag
		return v.start == start && lag >= 0 &&
			(lag == 0 || end == p.source.end() || end < p.source.end() && p.source.records[end].batchStart == end)
	}) == nil {
		c.fail("response", p, "start offset %d with lag %d matches no committed state; the log ends at %d", start,
			lag, p.source.end())
	}
}
