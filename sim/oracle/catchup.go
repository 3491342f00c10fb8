package oracle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// These topic properties list the throttled replicas. The simulated operators list either all replicas or none.
const (
	leaderThrottled   = "leader.replication.throttled.replicas"
	followerThrottled = "follower.replication.throttled.replicas"
)

// CatchUp checks how the replicas of one process catch up with their leaders.
type CatchUp struct {
	findings
	rate              int64                    // follower.replication.throttled.rate, or 0
	mayUseMainFetcher map[stream.ID]bool       // replicas that are not new, or have used a catch-up fetcher
	calls             map[contract.CallID]bool // catch-up fetches in flight
	// When the throttle rate will have covered all bytes that throttled replicas have received.
	throttledUntil clock.Time
}

// NewCatchUp returns the checker for one process.
func NewCatchUp(run Run, rate int64) *CatchUp {
	return &CatchUp{findings: findings{run}, rate: rate, mayUseMainFetcher: map[stream.ID]bool{},
		calls: map[contract.CallID]bool{}}
}

// maxThrottleCredit is how much unused time a throttle may accumulate, including the rounding of its clock.
const maxThrottleCredit = 102 * clock.Millisecond

// Observe checks one step.
func (c *CatchUp) Observe(s *Step, now clock.Time) {
	if s.Effects.Publish != nil {
		c.noteInSync(s)
	}
	if s.Event.Kind == contract.EvAnswered && c.calls[s.Event.Call] {
		delete(c.calls, s.Event.Call)
		for i := range s.Effects.Disk {
			if op := &s.Effects.Disk[i]; op.Kind == contract.DiskAppend && op.Copied && c.throttled(s, op.Stream) &&
				op.Batch.Count > 0 { // A follower fills gaps with empty batches of its own.
				c.throttledUntil = max(c.throttledUntil, now-maxThrottleCredit) +
					clock.Time(int64(op.Batch.Size)*int64(clock.Second)/c.rate)
			}
		}
	}
	for i := range s.Effects.Calls {
		if call := &s.Effects.Calls[i]; call.Lane.Fetches() {
			c.checkFetch(s, call, now)
		}
	}
}

// noteInSync records the newly assigned replicas that have joined the ISR. It cannot wait for their next fetch, because
// a replica that becomes leader may leave the ISR again before it fetches.
func (c *CatchUp) noteInSync(s *Step) {
	for t := range s.Effects.Publish.Topics() {
		for i, p := range t.Partitions {
			if slices.Contains(p.Adding, s.Node) && slices.Contains(p.Isr, s.Node) {
				c.mayUseMainFetcher[stream.ID{Topic: t.ID, Partition: int32(i)}] = true
			}
		}
	}
}

// throttled reports whether the follower throttle applies to a replica.
func (c *CatchUp) throttled(s *Step, id stream.ID) bool {
	t, ok := s.image().TopicByID(id.Topic)
	return ok && c.rate > 0 && configOf(s.image(), t.Name, followerThrottled) != "" &&
		!slices.Contains(t.Partitions[id.Partition].Isr, s.Node)
}

// checkFetch verifies that new replicas and in-sync replicas use separate fetchers, because acknowledgements wait for
// the fetches of in-sync replicas. It also verifies that a throttled replica fetches only once the rate covers its
// earlier fetches.
func (c *CatchUp) checkFetch(s *Step, call *contract.Call, now clock.Time) {
	req, ok := call.Body.(*kmsg.FetchRequest)
	if !ok || req.ReplicaState.ID < 0 {
		return
	}
	catchesUp := call.Lane >= contract.LaneCatchUp
	if catchesUp {
		c.calls[call.ID] = true
	}
	for _, t := range req.Topics {
		for _, asked := range t.Partitions {
			id := stream.ID{Topic: t.TopicID, Partition: asked.Partition}
			p := PartitionIn(s.image(), id)
			if p == nil {
				continue
			}
			inSync := slices.Contains(p.Isr, s.Node)
			switch {
			case catchesUp && inSync:
				c.fail("copies", "%s: node %d is in the ISR, but replicated the partition with the fetcher that is "+
					"reserved for out-of-sync replicas",
					id, s.Node)
			case !catchesUp && !inSync && slices.Contains(p.Adding, s.Node) && !c.mayUseMainFetcher[id]:
				c.fail("copies",
					"%s: node %d should copy a newly assigned replica with the fetcher for out-of-sync replicas, but "+
						"used the fetcher for in-sync replicas",
					id, s.Node)
			case catchesUp && c.throttled(s, id) && now < c.throttledUntil-2*clock.Millisecond:
				c.fail("throttle", "%s: node %d fetched %s earlier than its replication throttle allows",
					id, s.Node, c.throttledUntil-now)
			case catchesUp && c.throttled(s, id):
				c.reach(mark.Throttled)
			}
			c.mayUseMainFetcher[id] = c.mayUseMainFetcher[id] || catchesUp || inSync ||
				!slices.Contains(p.Adding, s.Node)
		}
	}
}
