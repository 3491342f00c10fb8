package image

import (
	"odradek/core/base/coder"
	"odradek/core/record"
)

// Lineage distinguishes a metadata log from another one that has the same offsets and epochs, such as the log of a
// controller that was restored or wiped. A snapshot's header stores it, so that it outlives the batches that it
// describes.
type Lineage struct {
	// Founder is the directory ID of the voter that began the log as the only voter of a dynamic quorum. It is zero
	// once the quorum has had another voter.
	Founder record.UUID
	// Epochs describes the newest epochs in ascending order. Each span ends where the next one begins.
	Epochs []EpochSpan
}

// EpochSpan bounds the timestamps of the batches of one epoch, from an offset on.
type EpochSpan struct {
	Epoch       record.Epoch
	From        record.Offset
	First, Last record.UnixMillis
}

func (l *Lineage) code(c *coder.Coder) {
	c.UUID(&l.Founder)
	coder.Array(c, &l.Epochs, 28, func(c *coder.Coder, s *EpochSpan) {
		coder.Int32(c, &s.Epoch)
		coder.Int64(c, &s.From)
		coder.Int64(c, &s.First)
		coder.Int64(c, &s.Last)
	})
}
