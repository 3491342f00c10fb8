package metadata

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
)

// Apache Kafka and earlier releases halt on the records of tiered storage. After tier.Feature is lowered, each node
// therefore removes them from its disk: the batch that lowers the feature begins a segment, a snapshot follows its
// commit, and then all earlier snapshots and segments are deleted. The same applies to mirror.Feature.

func (t *TailBatch) endsTier() bool {
	return slices.ContainsFunc(t.Records, func(r positionedRecord) bool { return image.EndsOwnRecords(r.Record) })
}

// needsTierExitSnapshot reports whether no snapshot covers the end of tiered storage yet.
func (s *snapshots) needsTierExitSnapshot() bool {
	return s.tierEnd > 0 && (len(s.kept) == 0 || s.kept[len(s.kept)-1].End < s.tierEnd)
}

// trimTier deletes the log below the oldest snapshot, once that covers the end of tiered storage.
func (l *Log) trimTier() {
	s, q := &l.snaps, l.Quorum
	if s.tierEnd == 0 || len(s.kept) == 0 || s.kept[0].End < s.tierEnd || s.fetching != nil || q.Cutting() {
		return
	}
	s.tierEnd = 0
	if start := s.kept[0].End; start > q.Start && q.DeleteBelow(start) {
		l.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: stream.Metadata, To: start})
	}
}
