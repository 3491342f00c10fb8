package remote

import (
	"testing"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

func TestRecoveredLogOfDeletedTopic(t *testing.T) {
	topic := record.UUID{7}
	tombstone := func(remove bool) image.Record {
		return &image.TierTombstoneRecord{Tombstone: tier.Tombstone{Topic: topic}, Remove: remove}
	}
	for _, c := range []struct {
		name                string
		atDeletion, atStart []image.Record
		deletes             bool
	}{
		{"the metadata knows no objects of the topic", nil, nil, false},
		{"the coordinator is still deleting the objects", []image.Record{tombstone(false)}, nil, false},
		{"the coordinator has finished", []image.Record{tombstone(false)}, []image.Record{tombstone(true)}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := parts.New(t)
			h := New(node.Env, node.Dirs, node.Lifecycle, replica.New(node.Env, node.Dirs, node.Metadata))
			h.Config.Tier.URL = "file:///store"
			commitStore(t, h, laterStore)
			commit := func(records []image.Record) {
				img, err := h.Committed.Replay(records, image.At{Offset: h.Committed.Offset() + 10})
				if err != nil {
					t.Fatal(err)
				}
				h.Committed = img
			}
			commit(c.atDeletion)
			h.DeletionReplayed(topic)
			commit(c.atStart)
			h.DeletedWhileDown(topic)
			_, _, due := h.nextDeletion()
			asCoordinator := h.deletions.topics[topic] != nil
			if deletes := due && !asCoordinator; deletes != c.deletes {
				t.Errorf("the broker deletes the topic's objects: %v, want %v", deletes, c.deletes)
			}
		})
	}
}
