package follower

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/fetcher"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

const throttleRate = 1000 // bytes per millisecond

// throttledCopies returns a node to which a throttled reassignment adds one partition from each of the given number of
// leaders.
func throttledCopies(t *testing.T, leaders int) *node {
	c, first := newNode(t)
	rate, all := "1000000", "*"
	records := []image.Record{
		&image.ConfigRecord{ResourceType: image.ResourceBroker, ResourceName: "1",
			Name: "follower.replication.throttled.rate", Value: &rate},
		&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "a",
			Name: "follower.replication.throttled.replicas", Value: &all},
	}
	topic, _ := c.Committed.TopicByID(first.ID.Topic)
	for i := range leaders {
		leader := record.NodeID(i + 2)
		records = append(records, &image.RegisterBrokerRecord{BrokerID: leader, BrokerEpoch: 1,
			EndPoints: []image.Endpoint{{Name: c.Config.InterBroker, Host: "h", Port: 1}}})
		rep := c.replica.Open(stream.ID{Topic: first.ID.Topic, Partition: int32(leader)}, topic,
			&contract.Opened{Topic: "a"}, false)
		rep.Assign(partition.Assignment{Leader: leader, LeaderEpoch: 1, Replicas: []record.NodeID{leader, 1},
			ISR: []record.NodeID{leader}, Adding: []record.NodeID{1}}, 0, &partition.Facts{})
		c.follower.CopyFromLeader(rep)
	}
	var err error
	if c.Committed, err = c.Committed.Replay(records, image.At{Offset: 99}); err != nil {
		t.Fatal(err)
	}
	return c
}

// inFlightFetch is a fetch in flight, with the time of its response.
type inFlightFetch struct {
	call      contract.Call
	respondAt int64
}

// completeFetch responds to a fetch with the requested bytes, or at least one batch, and makes them durable.
func (c *node) completeFetch(t *testing.T, call *contract.Call, batch int64) (bytes int64) {
	requested := &call.Body.(*kmsg.FetchRequest).Topics[0]
	rep := c.replica.Replicas[stream.ID{Topic: requested.TopicID, Partition: requested.Partitions[0].Partition}]
	p := leaderResponse(t, rep, max(int64(requested.Partitions[0].PartitionMaxBytes), batch), 1<<30)
	ended, resp := c.EndCall(&contract.Event{Call: call.ID, Answer: &kmsg.FetchResponse{
		Topics: []kmsg.FetchResponseTopic{{TopicID: requested.TopicID,
			Partitions: []kmsg.FetchResponseTopicPartition{p}}}}})
	c.follower.Fetched(ended.Then.Whose.(*fetcher.Fetcher), resp)
	rep.Ends.Written, rep.Ends.Durable, c.Effects.Disk = rep.Ends.Log, rep.Ends.Log, nil
	c.replica.Fetchers.Settled(rep.ID)
	return int64(len(p.RecordBatches))
}

// copyFor advances the clock, with a round-trip time of roundTripMs. It returns the bytes from each leader, and the
// peak number of fetches per millisecond after the first second.
func (c *node) copyFor(t *testing.T, ms, roundTripMs, batch int64) (sent map[record.NodeID]int64, peakFetches int) {
	sent = map[record.NodeID]int64{}
	var calls []inFlightFetch
	for now := range ms {
		c.Now.Mono = contract.Instant(now * 1e6)
		for ; len(calls) > 0 && calls[0].respondAt <= now; calls = calls[1:] {
			sent[calls[0].call.Node] += c.completeFetch(t, &calls[0].call, batch)
		}
		for key, ok := c.Timers.Pop(int64(c.Now.Mono)); ok; key, ok = c.Timers.Pop(int64(c.Now.Mono)) {
			if key == env.Key(env.TimerFetcher, key.ID) {
				c.replica.Fetchers.TimerDue(key.ID, c.replica.Position)
			}
		}
		c.Effects.Calls = nil
		if c.follower.FetchSlice(); now > 1000 {
			peakFetches = max(peakFetches, len(c.Effects.Calls))
		}
		for _, call := range c.Effects.Calls {
			calls = append(calls, inFlightFetch{call, now + roundTripMs})
		}
	}
	return sent, peakFetches
}

func TestThrottleIsSharedFairlyAmongLeaders(t *testing.T) {
	const ms = 60_000
	for name, c := range map[string]struct {
		leaders            int
		roundTripMs, batch int64
		minFraction        float64 // the minimum throughput, as a fraction of the throttle rate
	}{
		"one leader":                       {1, 1, 1000, 0.98},
		"small batches":                    {3, 1, 1000, 0.98},
		"large batches":                    {3, 2, 50_000, 0.98},
		"far away":                         {3, 60, 1000, 0.98},
		"further than can be saved up for": {3, 150, 1000, 0.85},
		"many leaders":                     {40, 1, 1000, 0.98},
	} {
		sent, peakFetches := throttledCopies(t, c.leaders).copyFor(t, ms, c.roundTripMs, c.batch)
		if peakFetches != 1 || len(sent) != c.leaders {
			t.Errorf("%s: %d fetches at once, and %d leaders were asked", name, peakFetches, len(sent))
		}
		all := int64(0)
		for leader, bytes := range sent {
			if all += bytes; bytes < ms*throttleRate/int64(c.leaders)/2 {
				t.Errorf("%s: leader %d has sent %d bytes, less than half its part", name, leader, bytes)
			}
		}
		if got := float64(all) / (ms * throttleRate); got < c.minFraction || got > 1.01 {
			t.Errorf("%s: %.3f times the rate", name, got)
		}
	}
}
