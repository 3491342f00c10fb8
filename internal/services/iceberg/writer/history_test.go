package writer

import (
	"testing"

	"odradek/core/image"
	"odradek/core/record"
)

// Both clusters have the same records, so only their metadata distinguishes them.
func TestACloneStopsOnceTheOriginalHasCommitted(t *testing.T) {
	startedAt := func(time record.UnixMillis) func() (*image.Lineage, image.At) {
		return func() (*image.Lineage, image.At) {
			return &image.Lineage{Epochs: []image.EpochSpan{{Epoch: 1, First: 1}, {Epoch: 2, From: 5, First: time}}},
				image.At{Offset: 9, Epoch: 2}
		}
	}
	f := newFixture(t, 1)
	f.History = startedAt(200)
	clone := New(f.Config)
	f.commits(clone, 1)

	f.History = startedAt(100)
	original := New(f.Config)
	f.cycle(original, Stopped, "restored or cloned")
	f.resume()
	f.produce(0, 1)
	f.cycle(clone, Stopped, "restored or cloned")
	f.cycle(original, Running, "")
}
