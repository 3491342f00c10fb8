package image

import (
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
	"odradek/core/stream"
)

// A snapshot must preserve the bounds, also of topics that are deleted, tiered or restored in between.
func TestBoundsSurviveASnapshot(t *testing.T) {
	offset := rapid.Map(rapid.IntRange(0, 9), func(n int) record.Offset { return record.Offset(n) })
	rapid.Check(t, func(t *rapid.T) {
		img := Empty()
		for range rapid.IntRange(1, 40).Draw(t, "batches") {
			batch := world{img}.draw(t)
			if topic, ok := batch[0].(*TopicRecord); ok {
				topic.Bounded = rapid.Bool().Draw(t, "bounded")
			} else if id := (stream.ID{Topic: world{img}.topicID(t)}); img.MayHaveBounds(id, stream.Bounds{}) {
				b := stream.Bounds{Start: offset.Draw(t, "start"), Tombstones: offset.Draw(t, "tombstones"),
					Surveyed: 9, Late: []stream.Arrival{{From: offset.Draw(t, "from"), To: 9, At: 7}}}
				batch = append([]Record{&NoOpRecord{Bounds: []PartitionBounds{{id, 1, b}}}}, batch...)
			}
			if next, err := img.Replay(batch, At{}); err == nil {
				img = next
			}
		}
		checkFold(t, img)
	})
}
