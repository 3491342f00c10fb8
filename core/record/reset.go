package record

import "math"

// ResetProducer is the reserved producer ID of a reset marker, which is an abort marker that clears the state of all
// other producers in a partition. It separates the records of two clusters, which may allocate the same producer IDs.
const ResetProducer ProducerID = math.MaxInt64

// NewReset builds a reset marker. The caller assigns its offset and leader epoch.
func NewReset(at UnixMillis) Batch { return NewMarker(ResetProducer, 0, Marker{}, at) }

// Resets reports whether the batch is a reset marker. It reads only the header.
func (b *Batch) Resets() bool { return b.ProducerID == ResetProducer && b.Control() }
