package core

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// OutOfSync returns the replicas that keep a broker from being ready: those that are not in sync with a leader on
// another broker. It omits replicas without a leader or in an offline log directory, because they cannot catch up. It
// also omits replicas that a reassignment is adding, because nothing depends on them.
//
// Set offline if the broker has an offline directory. Otherwise a replica in a missing directory is included, because
// it is about to be copied again.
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
