package shards

import (
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
)

func TestSnapshotReportsDeletedTopics(t *testing.T) {
	with := func(topics ...image.Record) *image.Image {
		img, err := image.Empty().Replay(topics, image.At{})
		if err != nil {
			t.Fatal(err)
		}
		return img
	}
	topic := func(name string, id byte) image.Record { return &image.TopicRecord{Name: name, ID: record.UUID{id}} }
	cfg, err := config.ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	h := &Host{Env: &env.Env{Committed: with(topic("kept", 1), topic("recreated", 4)), Node: cfg}}
	groups := &h.byKind[config.GroupCoordinator]
	groups.Shards = []*Shard{{}}
	for kind := range h.byKind {
		h.byKind[kind].coordinatorKind = kinds[kind]
	}
	h.MetadataSkipped(with(topic("kept", 1), topic("recreated", 2), topic("deleted", 3)))
	if slices.Sort(groups.deletedTopics); !slices.Equal(groups.deletedTopics, []string{"deleted", "recreated"}) {
		t.Errorf("the coordinators are notified of %q", groups.deletedTopics)
	}
}
