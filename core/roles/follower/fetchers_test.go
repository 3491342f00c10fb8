package follower

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/fetcher"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

func (c *node) commit(t *testing.T, r image.Record) {
	img, err := c.Committed.Replay([]image.Record{r}, c.Committed.At())
	if err != nil {
		t.Fatal(err)
	}
	c.Committed = img
}

func (c *node) setFetchers(t *testing.T, count int) {
	c.commit(t, &image.ConfigRecord{ResourceType: image.ResourceBroker, Name: "num.replica.fetchers",
		Value: new(fmt.Sprint(count))})
}

// followPartitions makes the node follow that many new partitions of broker 2.
func (c *node) followPartitions(t *testing.T, of stream.ID, count int32) {
	c.commit(t, &image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 1,
		EndPoints: []image.Endpoint{{Name: c.Config.InterBroker, Host: "h", Port: 1}}})
	topic, _ := c.Committed.TopicByID(of.Topic)
	both := []record.NodeID{2, 1}
	for i := range count {
		id := stream.ID{Topic: of.Topic, Partition: of.Partition + 1 + i}
		rep := c.replica.Open(id, topic, &contract.Opened{Topic: "a"}, false)
		rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 1, Replicas: both, ISR: both}, 0, &partition.Facts{})
		c.follower.CopyFromLeader(rep)
	}
}

// fetchRound sends the due fetches and responds to them without a session, so that each fetch lists all of its
// partitions. It returns their number by lane.
func (c *node) fetchRound() map[contract.Lane]int {
	c.Effects.Calls = nil
	c.follower.MoveSlice()
	c.follower.FetchSlice()
	partitions := map[contract.Lane]int{}
	for _, call := range c.Effects.Calls {
		for _, topic := range call.Body.(*kmsg.FetchRequest).Topics {
			partitions[call.Lane] += len(topic.Partitions)
		}
		ended, resp := c.EndCall(&contract.Event{Call: call.ID, Answer: &kmsg.FetchResponse{}})
		c.follower.Fetched(ended.Then.Whose.(*fetcher.Fetcher), resp)
	}
	return partitions
}

func TestPartitionsFollowTheNumberOfFetchers(t *testing.T) {
	const partitions = 12
	c, first := newNode(t)
	c.followPartitions(t, first.ID, partitions)
	for _, count := range []int{1, 4, 3, 1} {
		c.setFetchers(t, count)
		c.fetchRound() // The node notices the change with the next response.
		want := map[contract.Lane]int{}
		for i := range count {
			want[contract.LaneFetch+contract.Lane(i*len(c.logdir.Dirs))] = partitions / count
		}
		if got := c.fetchRound(); !maps.Equal(got, want) {
			t.Errorf("with %d fetchers, the lanes have %v partitions, want %v", count, got, want)
		}
	}
}

func TestFetchersNeverReachTheCatchUpLanes(t *testing.T) {
	c, first := newNode(t)
	c.setFetchers(t, 1000)
	c.followPartitions(t, first.ID, 200)
	lanes := slices.Sorted(maps.Keys(c.fetchRound()))
	if len(lanes) != fetchLanes/len(c.logdir.Dirs) || lanes[len(lanes)-1] >= contract.LaneCatchUp {
		t.Errorf("the fetchers use the lanes %d", lanes)
	}
}
