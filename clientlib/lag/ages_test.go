package lag

import (
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

// TestAgeAfterRestart checks that a new reader reports the age of records that were written before it started.
func TestAgeAfterRestart(t *testing.T) {
	n := testcluster.InProcess(t, testcluster.Config{}).Node(1)
	dial := func() *clientlib.Client {
		c, err := clientlib.New(clientlib.Config{Bootstrap: n.Address()})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	c := dial()
	if _, err := c.Admin().CreateTopics(t.Context(), false,
		clientlib.NewTopic{Name: "orders", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for _, age := range []time.Duration{2 * time.Hour, time.Hour, time.Minute} {
		for partition := range int32(2) {
			if _, err := p.ProduceWait(t.Context(), &clientlib.Message{Topic: "orders", Partition: new(partition),
				Timestamp: time.Now().Add(-age), Value: []byte("v")}); err != nil {
				t.Fatal(err)
			}
		}
	}
	of := func(partition int32, offset int64) clientlib.CommitOffset {
		return clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: "orders", Partition: partition},
			Offset: offset}
	}
	committed := map[string][]clientlib.CommitOffset{"late": {of(0, 1), of(1, 2)}, "done": {of(0, 3)}}
	for id, offsets := range committed { // any order: independent
		if err := c.Admin().AlterGroupOffsets(t.Context(), id, offsets...); err != nil {
			t.Fatal(err)
		}
	}
	groups, err := New(dial(), nil).Groups(t.Context())
	if err != nil || len(groups) != 2 {
		t.Fatalf("%+v %v", groups, err)
	}
	for _, g := range groups {
		want := map[string]float64{"late": 3600, "done": 0}[g.ID]
		if g.Seconds < want || g.Seconds > want+60 || g.Longer {
			t.Errorf("group %s has a lag of %v s (lower bound: %t), want %v", g.ID, g.Seconds, g.Longer, want)
		}
	}
}

// TestAgesAreRemembered checks that a record's age stays known after the samples that it came from have expired.
func TestAgesAreRemembered(t *testing.T) {
	now := time.Unix(10_000, 0)
	p := func(seconds float64, longer bool) *Partition {
		return &Partition{TopicPartition: clientlib.TopicPartition{Topic: "t"}, Offset: 7, Lag: 1, Seconds: seconds,
			Longer: longer}
	}
	var r Reader
	r.resolveAges(t.Context(), now, []*Partition{p(800, false)})
	later := p(900, true)
	r.resolveAges(t.Context(), now.Add(10*time.Minute), []*Partition{later})
	if later.Seconds != 1400 || later.Longer {
		t.Errorf("%+v", later)
	}
	r.resolveAges(t.Context(), now, nil)
	if len(r.written) != 0 {
		t.Errorf("ages of consumed records are still cached: %v", r.written)
	}
}
