package tiercheck

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/object/memstore"
	"odradek/sim/oracle"
)

// Copies checks that no operation removes the last copy of a committed batch that retention still covers (O8). It
// decodes the objects and the segment files itself, and ignores what manifests and restore points list.
type Copies struct {
	*Objects
	// Store and Disks are all the places in which a copy can be.
	Store *memstore.Store
	Disks func() []*oracle.Disk
	// GivenUp is set once the operator has asked for the deletion of the points that have the last copy of a batch.
	GivenUp bool
	// released, if set, reports whether a batch of a lost history need not stay in an object. See After.
	released func(l *Log, b *batch, key string) bool
}

// NewCopies returns the oracle for the cluster that o follows.
func NewCopies(o *Objects, disks func() []*oracle.Disk) *Copies {
	return &Copies{Objects: o, Store: o.store, Disks: disks}
}

// covered returns the committed batches with records that nothing has deleted: neither retention, DeleteRecords,
// compaction, an abort, the end of tiering, nor the deletion of the topic. O2 checks the log start offset.
func (o *Objects) covered(l *Log) (list []*batch) {
	if _, exists := o.Image.TopicByID(l.ID.Topic); !exists || l.Untiered {
		return nil
	}
	start := max(l.Start, l.formerStart, l.Asked, o.Image.TierPointer(l.ID.Topic, l.ID.Partition).LogStart)
	var latest []Record
	if l.compacted {
		latest = LastValues(l.Visible(0, l.End))
	}
	isLatest := func(r Record) bool { return slices.Contains(latest, r) }
	for _, b := range l.batches[l.search(start):] {
		if !b.Control() && b.outcome != aborted && (!l.compacted || slices.ContainsFunc(b.records, isLatest)) {
			list = append(list, b)
		}
	}
	return list
}

// CheckRemoval is called before a node deletes an object.
func (c *Copies) CheckRemoval(node record.NodeID, key string) {
	if number, kind, ok := c.Root().ParsePointKey(key); ok && kind == object.KindPoint && c.released == nil {
		c.checkLastPoint(node, number)
	} else if !c.removed[key] { // a corrupt object is no copy
		c.checkHeld(node, key, c.batchesIn(c.Store, key))
	}
}

// checkLastPoint is called before a node deletes a restore point. A restore can read a pack only through a point, so
// the last point that has a batch in its packs is the last copy if the batch's segment object was destroyed.
func (c *Copies) checkLastPoint(node record.NodeID, number int64) {
	ranges := c.inPacks[number]
	if delete(c.inPacks, number); c.removed[c.Root().PointKey(number)] || c.GivenUp {
		return
	}
	for _, l := range c.logs {
		var needed []batchID
		for _, b := range c.covered(l) {
			id := c.idOf(l.ID, &b.Batch)
			destroyed := func(d damage) bool {
				return strings.HasSuffix(d.key, ".segment") && slices.Contains(d.batches, id)
			}
			if ranges.have(id) && slices.ContainsFunc(c.damages, destroyed) && !c.pointHas(id, false) {
				needed = append(needed, id)
			}
		}
		if needed = c.withoutLocal(c.withoutStored(needed, node, ""), l, c.Disks()); len(needed) > 0 {
			c.broken("O8", l, "node %d removes point %d, which has the last copy of the committed offsets %d to %d",
				node, number, needed[0].base, needed[0].next-1)
		}
	}
}

// packedRanges are the offsets that a restore point has in packs.
type packedRanges map[stream.ID]object.Range

func (p packedRanges) have(b batchID) bool {
	return p[b.stream].From <= b.base && b.next <= p[b.stream].To
}

// pointHas reports whether a point that has not expired has a batch in its packs. With intact, the point object
// must be readable too.
func (c *Copies) pointHas(b batchID, intact bool) bool {
	for number, ranges := range c.inPacks { // any order: the result is a disjunction
		if ranges.have(b) && !(intact && c.removed[c.Root().PointKey(number)]) {
			return true
		}
	}
	return false
}

// CheckOverwrite is called before a node writes an object.
func (c *Copies) CheckOverwrite(node record.NodeID, key string, data []byte) {
	held := c.batchesIn(c.Store, key)
	if len(held) == 0 {
		return
	}
	old, _ := c.Store.Bytes(key)
	c.Store.Set(key, data)
	held = without(slices.Clone(held), c.batchesIn(c.Store, key))
	c.Store.Set(key, old)
	c.checkHeld(node, key, held)
}

func (c *Copies) checkHeld(node record.NodeID, key string, held []batchID) {
	for _, l := range c.logs {
		if !slices.ContainsFunc(held, func(b batchID) bool { return b.stream == l.ID }) {
			continue
		}
		var needed []batchID
		for _, b := range c.covered(l) {
			id := c.idOf(l.ID, &b.Batch)
			if slices.Contains(held, id) && (c.released == nil || !c.released(l, b, key)) && !c.unreachable(id, key) {
				needed = append(needed, id)
			}
		}
		if needed = c.withoutLocal(c.withoutStored(needed, node, key), l, c.Disks()); len(needed) > 0 {
			c.broken("O8", l, "node %d removes %s, which has the last copy of the committed offsets %d to %d",
				node, key, needed[0].base, needed[0].next-1)
		}
	}
}

// unreachable reports whether a pack is no longer a copy of a batch whose segment object was destroyed, because its
// points have expired. checkLastPoint has checked their deletion.
func (c *Copies) unreachable(b batchID, key string) bool {
	return strings.HasPrefix(key, c.Root().PointsKey()) && (c.released != nil || !c.pointHas(b, true)) &&
		slices.ContainsFunc(c.damages, func(d damage) bool { return d.key != key && slices.Contains(d.batches, b) })
}

// withoutStored removes the batches that another object than the given one has. A fault can destroy that object at any
// moment, so it also counts if the node cannot know of the fault.
func (c *Copies) withoutStored(list []batchID, node record.NodeID, key string) []batchID {
	for _, d := range c.damages {
		if d.key != key && (d.silent || slices.Contains(d.readers, node)) {
			list = without(list, d.batches)
		}
	}
	for _, other := range slices.Backward(c.Store.Keys()) {
		if len(list) == 0 {
			break
		}
		if strings.HasSuffix(other, ".segment") && other != key ||
			strings.HasSuffix(other, ".pack") && other != packOf(key) && key != "" {
			list = without(list, c.batchesIn(c.Store, other))
		}
	}
	return list
}

// CheckLocal takes a step that Observe has seen. Replicas delete their segments independently of each other, so only a
// segment object counts as another copy.
func (c *Copies) CheckLocal(s *oracle.Step) {
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		l := c.byID[op.Stream]
		if l == nil || op.Kind != contract.DiskDelete || op.All || l.compacted {
			continue
		}
		was := c.previous[replicaKey{s.Node, s.Life, l.ID}]
		var needed []batchID
		for _, b := range c.covered(l) {
			if b.BaseOffset >= was.LocalStart && b.next <= min(op.To, was.LogEnd) {
				needed = append(needed, c.idOf(l.ID, &b.Batch))
			}
		}
		if needed = c.withoutStored(needed, s.Node, ""); len(needed) > 0 {
			c.broken("O8", l, "node %d deletes its copy of the committed offsets %d to %d, which no segment object has",
				s.Node, needed[0].base, needed[0].next-1)
		}
	}
}

// LostHistory is what a cluster that was restored from earlier disks does to the records of its original.
type LostHistory struct {
	// Now returns the true time, and Appended the bytes that the restored cluster has added to a log.
	Now      func() record.UnixMillis
	Appended func(*Log) int64
	// BackupUntil is how long the original's restore points must stay.
	BackupUntil record.UnixMillis
}

// After returns the oracle for a restored cluster, which has a store and disks of its own. The committed logs are those
// of the original, which must not run meanwhile. A record must stay for as long as the original's retention covers it.
// If only the backup has it, it must stay for backup.retention.ms.
func (c *Copies) After(h LostHistory, store *memstore.Store, disks func() []*oracle.Disk) *Copies {
	return &Copies{Objects: c.Objects, Store: store, Disks: disks, released: func(l *Log, b *batch, key string) bool {
		tiered := c.Image.TierPointer(l.ID.Topic, l.ID.Partition).Tiered && strings.HasSuffix(key, ".segment")
		return !tiered && h.Now() >= h.BackupUntil || c.expired(l, b, h.Now(), h.Appended(l))
	}}
}
