package core

import (
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// A follower that has everything while it is fenced is proposed for the ISR when it takes part
// again, though nobody writes: it has nothing to fetch, so its fetches do not name the partition.
func TestIdleFollowerIsProposedWhenUnfenced(t *testing.T) {
	c, rep := oneNode(t)
	a := *rep.Assigned()
	a.LeaderEpoch, a.PartitionEpoch = a.LeaderEpoch+1, a.PartitionEpoch+1
	a.Replicas, a.ISR = []record.NodeID{c.Self, 2}, []record.NodeID{c.Self}
	rep.Assign(a, 0, &partition.Facts{})
	proposed := func(r image.Record) (members int) {
		end, generation := c.metadata.Append([]image.Record{r}), c.metadata.Quorum.Generation
		c.Effects.Calls = nil
		c.onWritten(stream.Metadata, generation, end)
		c.onDurable(stream.Metadata, generation, end)
		c.work()
		for i := range c.Effects.Calls {
			if req, ok := c.Effects.Calls[i].Body.(*kmsg.AlterPartitionRequest); ok {
				members += len(req.Topics[0].Partitions[0].NewEpochISR)
			}
		}
		return members
	}
	proposed(&image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 9, Fenced: true})
	c.leader.OnFetch(&contract.Request{Conn: 5, Key: api.Fetch, Fetch: &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: 9,
		SessionEpoch: api.FinalSessionEpoch, MaxWaitMs: 1000, MinBytes: 1, Partitions: []api.FetchPartition{
			{Topic: rep.Topic, Offset: rep.Ends.Log, CurrentEpoch: a.LeaderEpoch, LastFetchedEpoch: a.LeaderEpoch}}}})
	if n := proposed(&image.NoOpRecord{}); n != 0 {
		t.Fatalf("an ISR of %d is proposed with a fenced broker", n)
	}
	if n := proposed(&image.BrokerRegistrationChangeRecord{BrokerID: 2, BrokerEpoch: 9, Fenced: -1}); n != 2 {
		t.Fatalf("the follower is unfenced, and an ISR of %d is proposed", n)
	}
}

// The periodic check continues even if it finds all partitions already queued for the next AlterPartition request.
func TestLagCheckContinuesWhileProposalsAreQueued(t *testing.T) {
	c, rep := oneNode(t)
	a := *rep.Assigned()
	a.Replicas = []record.NodeID{c.Self, 2}
	rep.Assign(a, 0, &partition.Facts{})
	c.leader.MaybeAlterISR(rep)
	c.Timers.Cancel(env.Key(env.TimerISR, 0))
	c.leader.CheckLaggingFollowers()
	for {
		key, ok := c.Timers.Pop(math.MaxInt64)
		if !ok {
			t.Fatal("no further check is scheduled")
		} else if key.Kind == env.TimerISR {
			return
		}
	}
}
