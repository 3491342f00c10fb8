package core

import (
	"math"
	"testing"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// commitAndCount commits a batch, applies it, and returns how many partitions the broker queued for it.
func commitAndCount(c *Core, records ...image.Record) (queued int) {
	end, generation := c.metadata.Append(records), c.metadata.Quorum.Generation
	c.onWritten(stream.Metadata, generation, end)
	c.onDurable(stream.Metadata, generation, end)
	c.metadata.ApplySlice(math.MaxInt)
	c.applyCommittedBatches()
	for queued = len(c.replica.LocalChanges); c.assignment.HasWork(); {
		c.work()
	}
	return queued
}

// A broker's work for a batch depends on its own changed replicas, not on the size of their topic.
func TestOnlyChangedLocalReplicasAreQueued(t *testing.T) {
	const partitions, local = 1000, 10 // the first ten partitions have a replica on this node
	c, _ := oneNode(t)
	id := record.UUID{9}
	create := []image.Record{&image.TopicRecord{Name: "wide", ID: id}}
	for i := range int32(partitions) {
		replicas := []record.NodeID{7, 8}
		if i < local {
			replicas[1] = c.Self
		}
		create = append(create, &image.PartitionRecord{TopicID: id, PartitionID: i, Replicas: replicas, Isr: replicas,
			Leader: 7, Directories: make([]record.UUID, 2)})
	}
	change := func(partition int32, edit func(*image.PartitionChangeRecord)) []image.Record {
		r := image.NewPartitionChange()
		r.TopicID, r.PartitionID, r.Isr = id, partition, []record.NodeID{7}
		if edit != nil {
			edit(r)
		}
		return []image.Record{r}
	}
	moveTo := func(broker record.NodeID) func(*image.PartitionChangeRecord) {
		return func(r *image.PartitionChangeRecord) { r.Replicas = []record.NodeID{7, broker} }
	}
	setElr := func(r *image.PartitionChangeRecord) { r.Elr = []record.NodeID{c.Self} }
	value := "1000"
	for _, step := range []struct {
		name    string
		records []image.Record
		want    int
	}{
		{"create the topic", create, local},
		{"change a local replica", change(0, nil), 1},
		{"change another broker's replica", change(500, nil), 0},
		{"move a replica here", change(500, moveTo(c.Self)), 1},
		{"move a replica away", change(1, moveTo(8)), 1},
		{"set an ELR", change(2, setElr), 1},
		{"clear all ELRs", []image.Record{&image.ClearElrRecord{}}, 1},
		{"change a config", []image.Record{&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "wide",
			Name: "retention.ms", Value: &value}}, local},
		{"delete the topic", []image.Record{&image.RemoveTopicRecord{TopicID: id}}, local},
	} {
		if got := commitAndCount(c, step.records...); got != step.want {
			t.Errorf("%s: the broker queued %d partitions, want %d", step.name, got, step.want)
		}
	}
}
