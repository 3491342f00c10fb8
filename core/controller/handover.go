package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
)

// Handovers asks the leaders that records would depose to prepare for that. It returns the records that can lose no
// acknowledged record, and whether a leader is still preparing. The caller then decides again later.
func (s *State) Handovers(img *image.Image, records []image.Record) (safe []image.Record, pending bool) {
	return s.handovers(img, records, (*demotion.Detector).Secure)
}

// AwaitsHandovers is Handovers for the records of a request, which are never given up.
func (s *State) AwaitsHandovers(img *image.Image, records []image.Record) (pending bool) {
	_, pending = s.handovers(img, records, (*demotion.Detector).SecureRequested)
	return pending
}

func (s *State) handovers(img *image.Image, records []image.Record,
	secure func(*demotion.Detector, int64, record.NodeID, *config.Node) demotion.Readiness,
) (safe []image.Record, pending bool) {
	safe = slices.DeleteFunc(slices.Clone(records), func(r image.Record) bool {
		id := deposed(img, r)
		if id == record.NoNode {
			return false
		}
		readiness := secure(&s.Sessions.detector, s.Now/1_000_000, id, s.Config)
		pending = pending || readiness == demotion.Pending
		return readiness != demotion.Ready
	})
	return safe, pending
}

// HandsOver reports whether a leader is preparing a handover, or has just completed one.
func (v *Sessions) HandsOver() bool { return v.detector.HandsOver() }

// deposed returns the broker from which a record takes a leadership, or NoNode.
func deposed(img *image.Image, r image.Record) record.NodeID {
	c, ok := r.(*image.PartitionChangeRecord)
	if !ok || c.Leader == image.LeaderSame {
		return record.NoNode
	}
	t, ok := img.TopicByID(c.TopicID)
	if !ok || int(c.PartitionID) >= len(t.Partitions) || t.Partitions[c.PartitionID].Leader == c.Leader {
		return record.NoNode
	}
	return t.Partitions[c.PartitionID].Leader
}
