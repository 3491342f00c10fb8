package oracle

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle/imagesum"
)

// Images checks the metadata that a single-node cluster publishes. Published metadata is durable, so it must survive
// restarts.
type Images struct {
	findings
	node record.NodeID
	// The latest published metadata, followed by what the controller has written since. A restart yields one of them.
	possible []*image.Image
	previous []*image.Image // those of the previous process, until the next one has published
}

// NewImages returns the metadata checker for a node.
func NewImages(run Run, node record.NodeID) *Images {
	return &Images{findings: findings{run}, node: node}
}

// Started is called when a process starts.
func (m *Images) Started() { m.previous, m.possible = append(m.previous, m.possible...), nil }

// Written records the metadata at the end of the log.
func (m *Images) Written(img *image.Image) { m.possible = append(m.possible, img) }

// Published verifies that a restart has lost no published metadata, and that the node leads exactly the partitions in
// its online log directories.
func (m *Images) Published(img *image.Image) {
	if len(m.previous) > 0 {
		var hasher imagesum.Hasher
		sum := hasher.Sum(img)
		if !slices.ContainsFunc(m.previous, func(was *image.Image) bool { return hasher.Sum(was) == sum }) {
			m.fail("image", "after a restart, the metadata at offset %d is neither what the node had published at "+
				"offset %d nor what it wrote later", img.Offset(), m.previous[0].Offset())
		}
	}
	m.previous = nil
	m.possible = slices.Insert(slices.DeleteFunc(m.possible,
		func(was *image.Image) bool { return was.Offset() <= img.Offset() }), 0, img)
	b, registered := img.Broker(m.node)
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			online := registered && image.DirOnline(p.DirectoryOf(m.node), b.LogDirs)
			if p.Leader != record.NoNode && !online || p.Leader == record.NoNode && online && !b.Fenced {
				m.fail("image", "%s-%d should have a leader exactly when its replica's log directory is online, "+
					"but the leader is %d, the replica is in directory %s, and the registration is %+v",
					t.Name, i, p.Leader, p.DirectoryOf(m.node), b)
			}
		}
	}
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
