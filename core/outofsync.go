package core

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// OutOfSync returns the replicas of a broker that its readiness waits for: those that are not in sync with a leader
// elsewhere. Waiting does not help a replica without a leader or in an offline log directory, and nothing depends on
// one that a reassignment is adding. offline is true if the broker has an offline directory. If it has none, a replica
// in a missing directory is about to be copied again.
func OutOfSync(img *image.Image, broker record.NodeID, offline bool) (ids []stream.ID) {
	self, ok := img.Broker(broker)
	if !ok {
		return nil
	}
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			if p.Leader == record.NoNode || p.Leader == self.ID || !slices.Contains(p.Replicas, self.ID) ||
				slices.Contains(p.Isr, self.ID) || slices.Contains(p.Adding, self.ID) ||
				offline && !image.DirOnline(p.DirectoryOf(self.ID), self.LogDirs) {
				continue
			}
			ids = append(ids, stream.ID{Topic: t.ID, Partition: int32(i)})
		}
	}
	return ids
}
