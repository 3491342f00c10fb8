package oracle

import (
	"fmt"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

var checkpointFiles = []string{contract.LogStartCheckpoint, contract.RecoveryPointCheckpoint,
	contract.HighWatermarkCheckpoint}

func entryOf(topic string, partition int32) string { return fmt.Sprintf("%s %d", topic, partition) }

// checkpoint reads a file of checkpoints as the disk has it, by topic and partition.
func (l *Logs) checkpoint(d *Directory, name string) map[string]record.Offset {
	out := map[string]record.Offset{}
	text, err := l.node.Disk.Peek(d.Root + name)
	if err != nil {
		return out
	}
	list, err := contract.ParseCheckpoint(text)
	if err != nil && !l.node.Disk.Rotten[d.Root+name] {
		l.broken("checkpoint", "%s: %v", name, err)
	}
	for _, e := range list {
		out[entryOf(e.Topic, e.Partition)] = e.Offset
	}
	return out
}

// CheckStopped: after a clean stop every directory that stands is marked, and every recovery point
// is its log's end, so that the next start reads nothing. One that was given up has no mark. img is
// what the node has published; nil: nothing.
func (l *Logs) CheckStopped(d *Directory, img *image.Image) {
	_, marked := l.node.Disk.DurableData(d.Root + contract.CleanMark)
	if marked && d.Lost || !marked && !d.Lost && !d.Failed {
		l.broken("stop", "after a graceful shutdown, log directory %d should have a clean shutdown marker unless the "+
			"directory is offline (marker present=%t, directory offline=%t)",
			d.ID, marked, d.Lost)
	}
	if d.Lost || d.Failed || l.node.Disk.Rotten[d.Root+contract.RecoveryPointCheckpoint] || img == nil {
		return
	}
	points := l.checkpoint(d, contract.RecoveryPointCheckpoint)
	for _, id := range d.Files.Streams() {
		// Of several nodes another one may not have told yet that all is committed.
		if id == stream.Metadata && l.alone {
			l.checkStoppedLog(d, id, stream.MetadataName, points)
		}
		// One that is hit stands before that, so that each start looks again. One that has no topic
		// is on its way out.
		if t, ok := img.TopicByID(id.Topic); ok && !l.ledger.IsDamaged(l.node.ID, t.Name, id.Partition) {
			l.checkStoppedLog(d, id, t.Name, points)
		}
	}
}

func (l *Logs) checkStoppedLog(d *Directory, id stream.ID, topic string, points map[string]record.Offset) {
	view, _ := d.Files.View(id)
	if point := points[entryOf(topic, id.Partition)]; point != view.Next() {
		l.broken("stop", "%s-%d: after a graceful shutdown the recovery point is %d, expected the log end offset %d",
			topic, id.Partition, point, view.Next())
	}
	folder := fmt.Sprintf("%s%s-%d", d.Root, topic, id.Partition)
	names, _ := l.node.Disk.DurableNames(folder)
	for _, file := range LogFiles(folder, names) { // Kafka goes by their lengths
		data, _ := l.node.Disk.DurableData(file)
		rest := int64(len(data))
		for it := record.Batches(data); it.Next(); {
			rest -= int64(it.Batch.Size)
		}
		if rest > 0 {
			l.broken("stop",
				"after a graceful shutdown, segment file %s should end with its last batch, but has %d extra bytes",
				file, rest)
		}
	}
}

// CheckEntries: no file of checkpoints says more of a log than recovery found, be it that what was
// durable is not there or that the entry was another topic's, of the same name.
func (l *Logs) CheckEntries(d *Directory, opened []contract.Event) {
	for _, name := range checkpointFiles {
		entries := l.checkpoint(d, name)
		for i := range opened {
			o, id := opened[i].Opened, opened[i].Stream
			if _, here := d.Files.View(id); !here {
				continue
			}
			if at := entries[entryOf(o.Topic, id.Partition)]; at > o.LogEnd {
				l.broken("checkpoint",
					"checkpoint file %s has the entry %d for %s-%d, but an entry must not exceed the log end offset %d",
					name, at, o.Topic, id.Partition, o.LogEnd)
			}
		}
	}
}

// CheckCreated: a partition is made only when no file of checkpoints has an entry of its name: it
// would be taken for the new one's.
func (l *Logs) CheckCreated(d *Directory, op *contract.DiskOp) {
	for _, name := range checkpointFiles {
		if at, ok := l.checkpoint(d, name)[entryOf(op.Topic, op.Stream.Partition)]; ok {
			l.broken("checkpoint", "partition %s-%d was created while checkpoint file %s still records offset %d for "+
				"a deleted partition of the same name; the stale entry should have been removed first",
				op.Topic, op.Stream.Partition,
				name, at)
		}
	}
}

// CheckStored is asked when a file of recovery points or high watermarks is about to be written:
// the disk must have everything below them, whatever the core believes.
func (l *Logs) CheckStored(d *Directory, s *contract.Store, img *image.Image) {
	if s.Slot.Name != contract.RecoveryPointCheckpoint && s.Slot.Name != contract.HighWatermarkCheckpoint {
		return
	}
	entries, err := contract.ParseCheckpoint(s.Bytes)
	if err != nil {
		l.broken("checkpoint", "%v", err)
		return
	}
	l.checkKept(d, s.Slot.Name, entries, img)
	starts := l.checkpoint(d, contract.LogStartCheckpoint) // below a log start nothing need be there
	for _, e := range entries {
		id, ok := d.streamOf(img, e.Topic, e.Partition)
		if !ok || l.ledger.IsDamaged(l.node.ID, e.Topic, e.Partition) {
			continue
		}
		folder := fmt.Sprintf("%s%s-%d", d.Root, e.Topic, e.Partition)
		if end := max(l.durableEnd(d, folder, id), starts[entryOf(e.Topic, e.Partition)]); e.Offset > end {
			l.broken("checkpoint",
				"checkpoint file %s records offset %d for %s, but the log is synced to disk only up to offset %d",
				s.Slot.Name, e.Offset, folder, end)
		}
	}
}

// checkKept: a file does not stop speaking of a partition that this node has, be it taken up or
// not: the next start would take for an interrupted write what it finds wrong below.
func (l *Logs) checkKept(d *Directory, name string, entries []contract.CheckpointEntry, img *image.Image) {
	said := map[string]bool{}
	for _, e := range entries {
		said[entryOf(e.Topic, e.Partition)] = true
	}
	for _, id := range d.Files.Streams() {
		o := l.logs[id]
		if o == nil || o.deleted || o.root != d.Root || l.damaged(o) {
			continue
		}
		topic := strings.TrimSuffix(o.name, fmt.Sprintf("-%d", id.Partition))
		if key := entryOf(topic, id.Partition); said[key] || l.checkpoint(d, name)[key] == 0 {
			continue
		}
		if now, ok := d.streamOf(img, topic, id.Partition); img != nil && (!ok || now != id) {
			continue // its topic is gone
		}
		if _, err := l.node.Disk.Peek(d.Root + o.name + "/partition.metadata"); err == nil { // else it is made anew
			l.broken("checkpoint", "checkpoint file %s lost its entry for %s, although the partition still exists",
				name, o.name)
		}
	}
}

// streamOf finds the log that a partition's folder holds; false while the topic is gone, or
// another's folder still has its place.
func (d *Directory) streamOf(img *image.Image, topic string, partition int32) (stream.ID, bool) {
	if topic == stream.MetadataName {
		return stream.Metadata, true
	}
	if img == nil {
		return stream.ID{}, false // nothing is taken up yet: what is said of a partition is what the start found
	}
	t, ok := img.Topic(topic)
	if !ok {
		return stream.ID{}, false
	}
	id := stream.ID{Topic: t.ID, Partition: partition}
	_, ok = d.Files.View(id)
	return id, ok
}

// durableEnd is the offset behind the last batch that the disk has of a folder. An empty log ends
// where its last segment begins, or anywhere if it has none.
func (l *Logs) durableEnd(d *Directory, folder string, id stream.ID) record.Offset {
	names, _ := l.node.Disk.DurableNames(folder)
	files := LogFiles(folder, names)
	if len(files) == 0 {
		view, _ := d.Files.View(id)
		return view.Next()
	}
	last := files[len(files)-1]
	end := BaseOffset(last)
	for it := record.Batches(l.node.Disk.DurableLog(last)); it.Next(); {
		end = it.Batch.NextOffset()
	}
	return end
}
