package record

import "math"

// ResetProducer is the reserved producer ID of a reset marker: an abort marker that makes a partition forget all other
// producers. It separates the records of two clusters, which hand out the same producer IDs.
const ResetProducer ProducerID = math.MaxInt64

// NewReset builds a reset marker. Its offset and leader epoch are still to be assigned.
func NewReset(at UnixMillis) Batch { return NewMarker(ResetProducer, 0, Marker{}, at) }

// Resets reports whether the batch is a reset marker. It reads only the header.
func (b *Batch) Resets() bool { return b.ProducerID == ResetProducer && b.Control() }
