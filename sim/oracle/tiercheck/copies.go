package tiercheck

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/object/memstore"
	"odradek/disk/object/points"
	"odradek/sim/oracle"
)

// LastCopyChecker verifies that no operation removes the last copy of a committed batch that must still be retained
// (oracle O8). It decodes the objects and the segment files itself, and ignores what manifests and restore points list.
type LastCopyChecker struct {
	*Objects
	// Store and Disks are all the places in which a copy can be.
	Store *memstore.Store
	Disks func() []*oracle.Disk
	// LossAccepted is set once the operator has requested the deletion of the restore points that hold the last copy of
	// a batch.
	LossAccepted bool
	// mayDiscard is set only for a restored cluster. It reports whether an object no longer needs to keep a batch of
	// the original cluster. See ForRestoredCluster.
	mayDiscard func(l *Log, b *oracle.Entry, key string) bool
	discards   map[replicaKey]discard
	// appendedSinceCreate holds the base offsets of the batches of each log that a running process has created.
	appendedSinceCreate map[replicaKey]map[record.Offset]bool
}

// NewLastCopyChecker returns the oracle for the cluster that o checks.
func NewLastCopyChecker(o *Objects, disks func() []*oracle.Disk) *LastCopyChecker {
	return &LastCopyChecker{Objects: o, Store: o.store, Disks: disks, discards: map[replicaKey]discard{},
		appendedSinceCreate: map[replicaKey]map[record.Offset]bool{}}
}

// DeletedBelow returns the offset below which retention or DeleteRecords may have removed the records of a partition.
func (c *Checker) DeletedBelow(id stream.ID) record.Offset {
	start := c.Image.TierPointer(id.Topic, id.Partition).LogStart
	if l := c.byID[id]; l != nil {
		start = max(start, l.Start, l.formerStart, l.Asked)
	}
	return start
}

// retainedBatches returns the committed batches whose records must still exist. It omits the batches that were removed
// by retention, DeleteRecords, compaction, an aborted transaction, the disabling of tiered storage or the deletion of
// the topic. Oracle O2 checks the log start offset.
func (o *Objects) retainedBatches(l *Log) (list []*oracle.Entry) {
	if _, exists := o.Image.TopicByID(l.ID.Topic); !exists || l.Untiered {
		return nil
	}
	start := o.DeletedBelow(l.ID)
	var latest []oracle.Record
	if l.compacted {
		latest = oracle.LastValues(l.Visible(0, l.End))
	}
	isLatest := func(r oracle.Record) bool { return slices.Contains(latest, r) }
	for _, b := range l.Committed[l.IndexOf(start):] {
		if !b.Control() && b.Outcome != oracle.TxnAborted &&
			(!l.compacted || slices.ContainsFunc(b.Content, isLatest)) {
			list = append(list, b)
		}
	}
	return list
}

// CheckRemoval is called before a node deletes an object.
func (c *LastCopyChecker) CheckRemoval(node record.NodeID, key string) {
	if number, kind, ok := c.Root().ParsePointKey(key); ok && kind == object.KindPoint && c.mayDiscard == nil {
		c.checkPointDeletion(node, number)
	} else if !c.removed[key] { // a corrupt object does not count as a copy
		c.checkOtherCopyExists(node, key, c.batchesIn(c.Store, key))
	}
}

// checkPointDeletion is called before a node deletes a restore point. A restore can read a pack only through a restore
// point. If a batch's segment object was destroyed, or if the upload has left the batch out, the last restore point
// whose packs contain the batch is therefore its last copy.
func (c *LastCopyChecker) checkPointDeletion(node record.NodeID, number int64) {
	c.addUncommittedPoints()
	ranges := c.inPacks[number]
	if delete(c.inPacks, number); c.removed[c.Root().PointKey(number)] || c.LossAccepted {
		return
	}
	for _, l := range c.logs {
		var needed []batchID
		for _, b := range c.retainedBatches(l) {
			id := c.idOf(l.ID, &b.Batch)
			destroyed := func(d damage) bool {
				return strings.HasSuffix(d.key, ".segment") && slices.Contains(d.batches, id)
			}
			if ranges.contains(id) && (c.wasSkipped(id) || slices.ContainsFunc(c.damages, destroyed)) &&
				!c.inRestorePoint(id, false) {
				needed = append(needed, id)
			}
		}
		needed = c.dropBatchesInStore(needed, node, "", footer)
		if needed = c.dropBatchesOnDisk(needed, l, c.Disks()); len(needed) > 0 {
			c.fail("O8", l, "node %d removes point %d, which has the last copy of the committed offsets %d to %d",
				node, number, needed[0].base, needed[0].next-1)
		}
	}
}

// packedRanges are the offsets that a restore point has in packs.
type packedRanges map[stream.ID]object.Range

func rangesInPacks(point *points.Point) packedRanges {
	ranges := packedRanges{}
	for _, id := range point.Streams() {
		part, _ := point.Partition(id)
		ranges[id] = object.Range{From: part.ObjectsEnd(), To: part.End}
	}
	return ranges
}

// addUncommittedPoints adds the restore points whose coordinator was replaced before it could report them to the
// controller. A restore reads only the store, so these points are copies too.
func (c *LastCopyChecker) addUncommittedPoints() {
	for n := max(c.Image.Backup().Oldest, 1); n < c.Image.Backup().Number; n++ {
		if _, stored := c.store.Bytes(c.Root().PointKey(n)); !stored || c.inPacks[n] != nil {
			continue
		}
		if point, err := c.Open(n); err == nil {
			c.inPacks[n] = rangesInPacks(point)
		}
	}
}

func (p packedRanges) contains(b batchID) bool {
	return p[b.stream].From <= b.base && b.next <= p[b.stream].To
}

// inRestorePoint reports whether the packs of an unexpired restore point contain a batch. If intact is set, the restore
// point's own object must be readable too.
func (c *LastCopyChecker) inRestorePoint(b batchID, intact bool) bool {
	for number, ranges := range c.inPacks { // any order: the result is a disjunction
		if ranges.contains(b) && !(intact && c.removed[c.Root().PointKey(number)]) {
			return true
		}
	}
	return false
}

// CheckOverwrite is called before a node writes an object.
func (c *LastCopyChecker) CheckOverwrite(node record.NodeID, key string, data []byte) {
	held := c.batchesIn(c.Store, key)
	if len(held) == 0 {
		return
	}
	old, _ := c.Store.Bytes(key)
	c.Store.Set(key, data)
	held = dropBatches(slices.Clone(held), c.batchesIn(c.Store, key))
	c.Store.Set(key, old)
	c.checkOtherCopyExists(node, key, held)
}

func (c *LastCopyChecker) checkOtherCopyExists(node record.NodeID, key string, held []batchID) {
	for _, l := range c.logs {
		if !slices.ContainsFunc(held, func(b batchID) bool { return b.stream == l.ID }) {
			continue
		}
		var needed []batchID
		for _, b := range c.retainedBatches(l) {
			id := c.idOf(l.ID, &b.Batch)
			if slices.Contains(held, id) && (c.mayDiscard == nil || !c.mayDiscard(l, b, key)) &&
				!c.isPackUnreachable(id, key) {
				needed = append(needed, id)
			}
		}
		needed = c.dropBatchesInStore(needed, node, key, footer)
		if needed = c.dropBatchesOnDisk(needed, l, c.Disks()); len(needed) > 0 {
			c.fail("O8", l, "node %d removes %s, which has the last copy of the committed offsets %d to %d",
				node, key, needed[0].base, needed[0].next-1)
		}
	}
}

// isPackUnreachable reports whether a pack no longer counts as a copy of a batch that has no intact segment object,
// because the restore points that refer to the pack have expired. checkPointDeletion has already checked their
// deletion.
func (c *LastCopyChecker) isPackUnreachable(b batchID, key string) bool {
	destroyed := func(d damage) bool { return d.key != key && slices.Contains(d.batches, b) }
	return strings.HasPrefix(key, c.Root().PointsKey()) && (c.mayDiscard != nil || !c.inRestorePoint(b, true)) &&
		(c.wasSkipped(b) || slices.ContainsFunc(c.damages, destroyed))
}

// dropBatchesInStore removes from list the batches that exist in any object other than key. A fault can destroy such an
// object at any moment, so a damaged object still counts if the node cannot know of the damage. read is how much of
// the object the node must have read.
func (c *LastCopyChecker) dropBatchesInStore(list []batchID, node record.NodeID, key string, read depth) []batchID {
	for _, d := range c.damages {
		if d.key != key && (d.revealedBy > read || slices.Contains(d.readers, node)) {
			list = dropBatches(list, d.batches)
		}
	}
	for _, other := range slices.Backward(c.Store.Keys()) {
		if len(list) == 0 {
			break
		}
		if strings.HasSuffix(other, ".segment") && other != key ||
			strings.HasSuffix(other, ".pack") && other != packOf(key) && key != "" {
			list = dropBatches(list, c.batchesIn(c.Store, other))
		}
	}
	return list
}

// CheckLocalDeletion verifies that a replica deletes a local segment only if a segment object has its batches. Call it
// after Observe has seen the step. Other replicas do not count as copies, because they delete their segments
// independently.
func (c *LastCopyChecker) CheckLocalDeletion(s *oracle.Step) {
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		l := c.byID[op.Stream]
		if l == nil || op.Kind != contract.DiskDelete || op.All || l.compacted {
			continue
		}
		was := c.beforeDelete[replicaKey{s.Node, s.Life, l.ID}]
		var needed []batchID
		for _, b := range c.retainedBatches(l) {
			if b.BaseOffset >= was.LocalStart && b.Next <= min(op.To, was.LogEnd) {
				needed = append(needed, c.idOf(l.ID, &b.Batch))
			}
		}
		if needed = c.dropBatchesInStore(needed, s.Node, "", content); len(needed) > 0 {
			c.fail("O8", l, "node %d deletes its copy of the committed offsets %d to %d, which no segment object has",
				s.Node, needed[0].base, needed[0].next-1)
		}
	}
}

// RestoredCluster describes a cluster that was restored from older disks, and that therefore does not know the later
// records of the original cluster.
type RestoredCluster struct {
	// Now returns the true time. Appended returns the number of bytes that the restored cluster has added to a log.
	Now      func() record.UnixMillis
	Appended func(*Log) int64
	// BackupUntil is the time until which the original cluster's restore points must be kept.
	BackupUntil record.UnixMillis
}

// ForRestoredCluster returns the oracle for a restored cluster, which has its own store and disks. The oracle uses the
// committed logs of the original cluster, which must not run in the meantime. A record must be kept for as long as the
// original cluster's retention settings require. If only the backup has the record, it must be kept for
// backup.retention.ms.
func (c *LastCopyChecker) ForRestoredCluster(
	h RestoredCluster, store *memstore.Store, disks func() []*oracle.Disk,
) *LastCopyChecker {
	return &LastCopyChecker{Objects: c.Objects, Store: store, Disks: disks,
		mayDiscard: func(l *Log, b *oracle.Entry, key string) bool {
			tiered := c.Image.TierPointer(l.ID.Topic, l.ID.Partition).Tiered && strings.HasSuffix(key, ".segment")
			return !tiered && h.Now() >= h.BackupUntil || c.expired(l, b, h.Now(), h.Appended(l))
		}}
}
