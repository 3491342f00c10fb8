package clientlib

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/api"
	"odradek/core/errcode"
)

// TestGroupBatches covers brokers that take many groups in a request, and older ones that take one.
func TestGroupBatches(t *testing.T) {
	at := address(startNode(t, t.TempDir(), "127.0.0.1:0"))
	setup := newClient(t, at)
	createTopic(t, setup, "t", 1)
	ids := []string{"c", "a", "b"}
	for i, id := range ids {
		offset := CommitOffset{TopicPartition: TopicPartition{"t", 0}, Offset: int64(i), LeaderEpoch: -1}
		if err := setup.Admin().AlterGroupOffsets(t.Context(), id, offset); err != nil {
			t.Fatal(err)
		}
	}
	for _, versions := range []map[api.Key]int16{nil, {api.FindCoordinator: 3, api.OffsetFetch: 7}} {
		c, err := New(Config{Bootstrap: at, Connection: ConnectionConfig{MaxVersions: versions}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		offsets, err := c.Admin().OffsetsOfGroups(t.Context(), ids...)
		for i, id := range ids {
			if err != nil || len(offsets[id]) != 1 || offsets[id][0].Offset != int64(i) {
				t.Errorf("versions %v: group %s has %v, want offset %d (%v)", versions, id, offsets[id], i, err)
			}
		}
		groups, err := c.Admin().DescribeGroups(t.Context(), "c", "missing", "a")
		if Code(err) != errcode.GroupIDNotFound || len(groups) != 2 || groups[0].ID != "c" || groups[1].ID != "a" {
			t.Errorf("versions %v: described %v, %v", versions, groups, err)
		}
	}
}

// TestRecordTimes uses batches that exceed the first fetch size, and several positions in a partition.
func TestRecordTimes(t *testing.T) {
	c := newClient(t, address(startNode(t, t.TempDir(), "127.0.0.1:0")))
	createTopic(t, c, "t", 3)
	p, err := c.NewProducer(ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	base := time.Now().Add(-time.Hour).Truncate(time.Second)
	for i := range int32(12) {
		m := &Message{Topic: "t", Partition: new(i % 3), Timestamp: base.Add(time.Duration(i) * time.Second),
			Value: make([]byte, 600_000)}
		if _, err := p.ProduceWait(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Admin().DeleteRecords(t.Context(), DeleteTo{TopicPartition{"t", 2}, 2}); err != nil {
		t.Fatal(err)
	}
	at := func(partition int32, offset int64) LogPosition {
		return LogPosition{TopicPartition{"t", partition}, offset}
	}
	want := map[LogPosition]int{at(0, 0): 0, at(0, 3): 9, at(1, 1): 4, at(2, 0): 8}
	got, err := c.Admin().RecordTimes(t.Context(), at(0, 3), at(0, 0), at(0, 4), at(1, 1), at(2, 0))
	seconds := map[LogPosition]int{}
	for position, stamp := range got {
		seconds[position] = int(stamp.Sub(base).Seconds())
	}
	if err != nil || fmt.Sprint(seconds) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v (%v)", seconds, want, err)
	}
}
