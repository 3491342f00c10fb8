package oracle

import (
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Images checks the metadata that a single-node cluster publishes. Committed metadata is durable, so its epochs must
// survive restarts.
type Images struct {
	findings
	node         record.NodeID
	epochs       map[stream.ID]partitionEpochs
	nextProducer record.ProducerID
}

// partitionEpochs holds the latest leader epoch and partition epoch of a partition.
type partitionEpochs struct{ leader, partition int32 }

// NewImages returns the metadata checker for a node.
func NewImages(run Run, node record.NodeID) *Images {
	return &Images{findings: findings{run}, node: node, epochs: map[stream.ID]partitionEpochs{}}
}

// Published verifies that the node leads exactly the partitions in its online log directories, that no epoch decreases,
// and that each leader change also increases the partition epoch.
func (m *Images) Published(img *image.Image) {
	b, registered := img.Broker(m.node)
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			was, now := m.epochs[id], partitionEpochs{int32(p.LeaderEpoch), p.PartitionEpoch}
			if now.leader < was.leader || now.partition < was.partition ||
				now.leader-was.leader > now.partition-was.partition {
				m.fail("image", "%s-%d: invalid epoch change to leader epoch %d and partition epoch %d from leader "+
					"epoch %d and partition epoch %d; neither epoch may decrease, and each new leader epoch needs a "+
					"new partition epoch", t.Name, i,
					now.leader, now.partition, was.leader, was.partition)
			}
			m.epochs[id] = now
			online := registered && image.DirOnline(p.DirectoryOf(m.node), b.LogDirs)
			if p.Leader != record.NoNode && !online || p.Leader == record.NoNode && online && !b.Fenced {
				m.fail("image", "%s-%d should have a leader exactly when its replica's log directory is online, "+
					"but the leader is %d, the replica is in directory %s, and the online directories are %v",
					t.Name, i, p.Leader,
					p.DirectoryOf(m.node), b.LogDirs)
			}
		}
	}
	if img.NextProducerID() < m.nextProducer {
		m.fail("image", "the next producer ID in the cluster metadata must never decrease, but went from %d to %d",
			m.nextProducer, img.NextProducerID())
	}
	m.nextProducer = img.NextProducerID()
}

// CheckRegistered verifies that a serving broker has a complete, unfenced registration for its current incarnation.
func CheckRegistered(run Run, img *image.Image, node record.NodeID, incarnation record.UUID) {
	f := findings{run}
	b, ok := img.Broker(node)
	switch {
	case !ok || b.Fenced || b.Incarnation != incarnation:
		f.fail("image", "the broker is serving requests, but the cluster metadata has no unfenced registration for "+
			"its incarnation ID %s (registered=%t, registration %+v)", incarnation, ok, b)
	case len(b.Endpoints) == 0 || len(b.Features) == 0:
		f.fail("image",
			"the broker serves requests, but its registration has no endpoints or no feature versions: %+v", b)
	}
}
