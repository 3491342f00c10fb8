package controller

import (
	"encoding/binary"
	"math"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// maxProducerIDGap bounds the number of producer IDs that a new active controller skips. It is far above the number of
// IDs that a cluster uses, and allows about 100,000 elections before IDs stop being exact as JSON numbers.
const maxProducerIDGap = 1 << 36

// InheritProducerIDs is called after Begin if an earlier controller has written the metadata log. That log may be a
// backup, or lack its end, and a controller cannot always know it. A broker would drop the first batch of a reused ID
// as a duplicate, so the next block starts at a random distance. See design record 36.
func (s *State) InheritProducerIDs() {
	s.Sessions.producerIDGap = record.ProducerID(binary.BigEndian.Uint64(s.Incarnation[8:]) % maxProducerIDGap)
}

// withRandomGap returns records that skip a fixed number of producer IDs, and makes the next block start at a random
// distance too. A new metadata log has no gap yet, so a second loss or restore would otherwise reach the same IDs.
func (s *State) withRandomGap(skip []image.Record) []image.Record {
	if len(skip) > 0 {
		s.InheritProducerIDs()
	}
	return skip
}

// nextProducerID returns the first ID of the next block. It is in the cluster's private range, whose start is random,
// because an empty metadata log may replace one whose producers are still running.
func (s *State) nextProducerID(img *image.Image) record.ProducerID {
	random := binary.BigEndian.Uint64(s.Incarnation[8:]) % mirror.CounterStarts
	next, gap := mirror.FirstPrivateID(img.NextProducerID(), random), s.Sessions.producerIDGap
	s.Sessions.producerIDGap = 0
	if next > math.MaxInt64/2 {
		return next
	}
	return next + gap
}

// keepsLowestProducer returns KeepsLowestProducer of a new mirror.
func (s *State) keepsLowestProducer(img *image.Image) bool {
	for b := range img.Brokers() {
		if !image.Offers(b.Features, mirror.LowestProducerFeature) {
			return false
		}
	}
	return true
}

// restoredProducerID returns the ID at which a cluster continues after it restores a backup whose next ID is stored.
// Two clusters that restore the same backup must not share a private range, and the IDs that this cluster has already
// assigned must stay below mirror.SharedIDsEnd.
func (s *State) restoredProducerID(img *image.Image, stored record.ProducerID) record.ProducerID {
	next := stored + lostProducerIDs
	if !mirror.IsPrivateID(next) || next <= img.NextProducerID() {
		return next
	}
	random := s.Random.N(mirror.CounterStarts >> 6)
	return max(next+record.ProducerID(random), mirror.FirstPrivateID(img.NextProducerID(), random))
}

// advanceProducerID returns the record that raises the next producer ID, unless it is already as high.
func advanceProducerID(img *image.Image, next record.ProducerID) []image.Record {
	if next <= img.NextProducerID() {
		return nil
	}
	return []image.Record{&image.ProducerIDsRecord{BrokerID: record.NoNode, BrokerEpoch: -1, NextProducerID: next}}
}
