package runtime

import (
	"slices"

	"odradek/core/image"
)

// History returns the lineage and the position of the published metadata. The spans' Last may be outdated.
func (n *Node) History() (*image.Lineage, image.At) {
	at := n.Image().At() // first, because publishLineage precedes the image
	if lineage := n.lineage.Load(); lineage != nil {
		return lineage, at
	}
	return &image.Lineage{}, at
}

// publishLineage copies the core's epochs if a span has begun. Only the goroutine that runs the core calls it.
func (n *Node) publishLineage() {
	epochs, known := n.core.MetadataEpochs(), n.lineage.Load()
	if known == nil || !slices.EqualFunc(known.Epochs, epochs, func(a, b image.EpochSpan) bool {
		return a.From == b.From && a.Epoch == b.Epoch && a.First == b.First
	}) {
		n.lineage.Store(&image.Lineage{Epochs: slices.Clone(epochs)})
	}
}
