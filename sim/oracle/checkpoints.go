package oracle

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

var checkpointFiles = []string{contract.LogStartCheckpoint, contract.RecoveryPointCheckpoint,
	contract.HighWatermarkCheckpoint}

func entryOf(topic string, partition int32) string { return topic + " " + strconv.Itoa(int(partition)) }

// checkpoint reads a checkpoint file from the disk, keyed by topic and partition.
func (l *Logs) checkpoint(d *Directory, name string) map[string]record.Offset {
	out := map[string]record.Offset{}
	text, err := l.node.Disk.Peek(d.Root + name)
	if err != nil {
		return out
	}
	list, err := contract.ParseCheckpoint(text)
	if err != nil && !l.node.Disk.Rotten[d.Root+name] {
		l.fail("checkpoint", "%s: %v", name, err)
	}
	for _, e := range list {
		out[entryOf(e.Topic, e.Partition)] = e.Offset
	}
	return out
}

// CheckStopped checks a log directory after a graceful shutdown. An online directory must have the clean shutdown
// marker, and every recovery point must equal its log's end, so that the next startup scans nothing. An offline
// directory must not have the marker. img is the node's published metadata, or nil. missing lists the logs that were
// lost during a move between log directories, and so have no files to scan. removed lists those that the core no longer
// hosts.
func (l *Logs) CheckStopped(d *Directory, img *image.Image, missing, removed []stream.ID) {
	_, marked := l.node.Disk.DurableData(d.Root + contract.CleanMark)
	if marked && d.Lost || !marked && !d.Lost && !d.Failed {
		l.fail("stop", "after a graceful shutdown, log directory %d should have a clean shutdown marker unless the "+
			"directory is offline (marker present=%t, directory offline=%t)",
			d.ID, marked, d.Lost)
	}
	if d.Lost || d.Failed || l.node.Disk.Rotten[d.Root+contract.RecoveryPointCheckpoint] || img == nil {
		return
	}
	points := l.checkpoint(d, contract.RecoveryPointCheckpoint)
	for _, id := range d.Files.Streams() {
		if slices.Contains(missing, id) && !l.hasDirectory(d, id, img) || l.awaitsRemoval(id, img, removed) {
			continue
		}
		// In a cluster, the node may not have learned yet that all metadata is committed.
		if id == stream.Metadata && l.singleNode {
			l.checkStoppedLog(d, id, stream.MetadataName, points)
		}
		if t, ok := img.TopicByID(id.Topic); ok { // a log without a topic is being deleted
			l.checkStoppedLog(d, id, t.Name, points)
		}
	}
}

// awaitsRemoval reports whether a reassignment has removed this replica of a tiered partition. Its log stays on disk
// only for a comparison with the object store, and has no recovery point.
func (l *Logs) awaitsRemoval(id stream.ID, img *image.Image, removed []stream.ID) bool {
	_, exists := img.TopicByID(id.Topic)
	hasUsedStore := exists && img.TierPointer(id.Topic, id.Partition).Sequence > 0
	return l.exempt(hasUsedStore && slices.Contains(removed, id), mark.ExemptRemovedTieredLog)
}

// hasDirectory reports whether a partition's directory is on the disk.
func (l *Logs) hasDirectory(d *Directory, id stream.ID, img *image.Image) bool {
	t, exists := img.TopicByID(id.Topic)
	if exists {
		_, exists = l.node.Disk.DurableNames(fmt.Sprintf("%s%s-%d", d.Root, t.Name, id.Partition))
	}
	return exists
}

func (l *Logs) checkStoppedLog(d *Directory, id stream.ID, topic string, points map[string]record.Offset) {
	view, _ := d.Files.View(id)
	point, corrupt := points[entryOf(topic, id.Partition)], l.ledger.Corruption(l.node.ID, topic, id.Partition)
	// The recovery point of a corrupt log stays before the corruption, so that every startup rescans it.
	isRight := point == view.Next() || corrupt.Overlaps(spanFrom(point))
	dir := fmt.Sprintf("%s%s-%d", d.Root, topic, id.Partition)
	if !isRight && !l.exempt(len(corrupt) > 0 || l.node.Disk.hasCorruptTxnIndex(dir), mark.ExemptCorruptFiles) {
		l.fail("stop", "%s-%d: after a graceful shutdown the recovery point is %d, expected the log end offset %d",
			topic, id.Partition, point, view.Next())
	}
	names, _ := l.node.Disk.DurableNames(dir)
	for _, file := range LogFiles(dir, names) { // Kafka relies on the file lengths.
		data, _ := l.node.Disk.DurableData(file)
		rest := int64(len(data))
		for it := record.Batches(data); it.Next(); {
			rest -= int64(it.Batch.Size)
		}
		if rest > 0 && !corrupt.Overlaps(spanFrom(BaseOffset(file))) { // the length of a corrupt file is unknown
			l.fail("stop",
				"after a graceful shutdown, segment file %s should end with its last batch, but has %d extra bytes",
				file, rest)
		}
	}
}

// CheckEntries verifies that no checkpoint entry is beyond the recovered end of its log. That would mean that durable
// data is missing, or that the entry belongs to an earlier topic of the same name.
func (l *Logs) CheckEntries(d *Directory, opened []contract.Event) {
	for _, name := range checkpointFiles {
		entries := l.checkpoint(d, name)
		for i := range opened {
			o, id := opened[i].Opened, opened[i].Stream
			if _, here := d.Files.View(id); !here {
				continue
			}
			if at := entries[entryOf(o.Topic, id.Partition)]; at > o.LogEnd {
				l.fail("checkpoint",
					"checkpoint file %s has the entry %d for %s-%d, but an entry must not exceed the log end offset %d",
					name, at, o.Topic, id.Partition, o.LogEnd)
			}
		}
	}
}

// CheckCreated verifies that no checkpoint file has an entry with a new partition's name, which would be mistaken for
// the new partition's entry.
func (l *Logs) CheckCreated(d *Directory, op *contract.DiskOp) {
	for _, name := range checkpointFiles {
		if at, ok := l.checkpoint(d, name)[entryOf(op.Topic, op.Stream.Partition)]; ok {
			l.fail("checkpoint", "partition %s-%d was created while checkpoint file %s still records offset %d for "+
				"a deleted partition of the same name; the stale entry should have been removed first",
				op.Topic, op.Stream.Partition,
				name, at)
		}
	}
}

// CheckStored runs before a checkpoint of recovery points or high watermarks is written. Everything below those offsets
// must be durable on disk, whatever the core believes.
func (l *Logs) CheckStored(d *Directory, s *contract.Store, img *image.Image) {
	if s.Slot.Name != contract.RecoveryPointCheckpoint && s.Slot.Name != contract.HighWatermarkCheckpoint {
		return
	}
	entries, err := contract.ParseCheckpoint(s.Bytes)
	if err != nil {
		l.fail("checkpoint", "%v", err)
		return
	}
	l.checkKept(d, s.Slot.Name, entries, img)
	starts := l.checkpoint(d, contract.LogStartCheckpoint) // No data is required below the log start offset.
	for _, e := range entries {
		id, ok := d.streamOf(img, e.Topic, e.Partition)
		if !ok {
			continue
		}
		dir := fmt.Sprintf("%s%s-%d", d.Root, e.Topic, e.Partition)
		corrupt := l.ledger.Corruption(l.node.ID, e.Topic, e.Partition)
		end := max(l.durableEnd(d, dir, id, corrupt), starts[entryOf(e.Topic, e.Partition)])
		if e.Offset > end && !l.exempt(corrupt.Overlaps(spanFrom(end-1)), mark.ExemptCorruptFiles) {
			l.fail("checkpoint",
				"checkpoint file %s records offset %d for %s, but the log is synced to disk only up to offset %d",
				s.Slot.Name, e.Offset, dir, end)
		}
	}
}

// checkKept verifies that a checkpoint file keeps its entry for every partition on the node, even one that is not
// loaded. Without the entry, the next startup would mistake corruption below it for an interrupted write.
func (l *Logs) checkKept(d *Directory, name string, entries []contract.CheckpointEntry, img *image.Image) {
	listed := map[string]bool{}
	for _, e := range entries {
		listed[entryOf(e.Topic, e.Partition)] = true
	}
	for _, id := range d.Files.Streams() {
		o := l.logs[id]
		if o == nil || o.deleted || o.root != d.Root {
			continue
		}
		topic := strings.TrimSuffix(o.name, fmt.Sprintf("-%d", id.Partition))
		if key := entryOf(topic, id.Partition); listed[key] || l.checkpoint(d, name)[key] == 0 {
			continue
		}
		if now, ok := d.streamOf(img, topic, id.Partition); img != nil && (!ok || now != id) {
			continue // The topic has been deleted.
		}
		if p := PartitionIn(img, id); p != nil && img.TierPointer(id.Topic, id.Partition).Tiered &&
			!slices.Contains(p.Former(), l.node.ID) {
			continue // A removed replica stays on disk until it has checked the object store.
		}
		// Without that file, the partition is being recreated.
		_, err := l.node.Disk.Peek(d.Root + o.name + "/partition.metadata")
		if err == nil && !l.exempt(len(l.corruptionOf(o)) > 0, mark.ExemptCorruptFiles) {
			l.fail("checkpoint", "checkpoint file %s lost its entry for %s, although the partition still exists",
				name, o.name)
		}
	}
}

// streamOf finds the log in a partition's directory. It returns false if the topic is deleted, or if another topic's
// directory still has the name.
func (d *Directory) streamOf(img *image.Image, topic string, partition int32) (stream.ID, bool) {
	if topic == stream.MetadataName {
		return stream.Metadata, true
	}
	if img == nil {
		return stream.ID{}, false // No partition is loaded yet, so the entries are those that recovery found.
	}
	t, ok := img.Topic(topic)
	if !ok {
		return stream.ID{}, false
	}
	id := stream.ID{Topic: t.ID, Partition: partition}
	_, ok = d.Files.View(id)
	return id, ok
}

// durableEnd returns the offset after the last durable batch in a partition directory. An empty log ends at the base
// offset of its last segment. Without segments, any end is valid.
func (l *Logs) durableEnd(d *Directory, dir string, id stream.ID, corrupt Corruption) record.Offset {
	names, _ := l.node.Disk.DurableNames(dir)
	for len(names) > 0 && !strings.HasSuffix(names[len(names)-1], ".log") {
		names = names[:len(names)-1]
	}
	if len(names) == 0 {
		view, _ := d.Files.View(id)
		return view.Next()
	}
	last := dir + "/" + names[len(names)-1]
	end := BaseOffset(last)
	for _, b := range corrupt.readableBatches(l.node.Disk.DurableLog(last)) {
		end = max(end, b.NextOffset())
	}
	return end
}
