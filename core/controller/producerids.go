package controller

import (
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// nextProducerID returns the first ID of the next block. With mirroring enabled, it is in the cluster's private range.
func (s *State) nextProducerID(img *image.Image) record.ProducerID {
	next := img.NextProducerID()
	if !s.SeparatesProducerIDs || s.Config.Mirror.Dir == "" || mirror.IsPrivateID(next) {
		return next
	}
	return mirror.FirstPrivateID(next, s.Random.N(mirror.CounterStarts))
}

// keepsLowestProducer returns KeepsLowestProducer of a new mirror.
func (s *State) keepsLowestProducer(img *image.Image) bool {
	for b := range img.Brokers() {
		if !image.Offers(b.Features, mirror.LowestProducerFeature) {
			return false
		}
	}
	return s.SeparatesProducerIDs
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
