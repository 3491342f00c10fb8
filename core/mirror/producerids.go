package mirror

import (
	"math"
	"math/bits"

	"odradek/core/record"
)

// Kafka assigns producer IDs from 0, so a copied or restored batch can have the ID of a local producer. Every cluster
// therefore moves to a random range, which no other cluster uses. An ID in that range has these bits:
//
//	52     1
//	46-51  the bit length of the cluster's next ID before the move
//	0-45   a counter that starts at a random value in its lower half
//
// The next ID is thus the only state, and every release preserves it. IDs stay exact as JSON numbers.
const (
	privateBit  = 52
	counterBits = 46

	// CounterStarts is the number of values at which the counter can start.
	CounterStarts = 1 << (counterBits - 1)
)

// LowestProducerFeature is in the registration of a broker that keeps the lowest shared producer ID of a read-only
// partition. An earlier release lets all copied producers expire.
const LowestProducerFeature = "odradek.mirror.lowest.producer"

// IsPrivateID reports whether a producer ID is in the random range of some cluster.
func IsPrivateID(id record.ProducerID) bool { return id>>privateBit == 1 }

// FirstPrivateID returns the producer ID at which a cluster continues instead of next. random is below CounterStarts.
func FirstPrivateID(next record.ProducerID, random uint64) record.ProducerID {
	if next >= 1<<privateBit {
		return next
	}
	return record.ProducerID(1<<privateBit | uint64(bits.Len64(uint64(next)))<<counterBits | random)
}

// SharedIDsEnd returns the exclusive upper bound of the IDs that both a local producer and a producer of another
// cluster can have, now or later. next is the local cluster's next producer ID.
func SharedIDsEnd(next record.ProducerID) record.ProducerID {
	if !IsPrivateID(next) {
		return math.MaxInt64
	}
	return 1<<((next-1<<privateBit)>>counterBits) - 1
}
