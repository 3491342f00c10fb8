package metadata

import (
	"slices"
	"testing"

	"odradek/core/record"
)

func TestTopicSetDeduplicatesInInsertionOrder(t *testing.T) {
	var s topicSet
	for _, id := range []record.UUID{{3}, {1}, {3}, {2}, {1}} {
		s.add(id)
	}
	if want := []record.UUID{{3}, {1}, {2}}; !slices.Equal(s.ids, want) {
		t.Errorf("got %v, want %v", s.ids, want)
	}
}
