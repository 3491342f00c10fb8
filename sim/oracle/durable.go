package oracle

import (
	"fmt"

	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/stream"
)

// Acknowledgement is what a producer is about to be told of a batch.
type Acknowledgement struct {
	ID       stream.ID
	Result   *api.ProduceResult
	Sent     *record.Batch
	All      bool          // acks=all
	Single   bool          // it is alone in its request
	Durable  bool          // its topic is durable, or has just been made so
	LogStart record.Offset // of the leader
}

// Acknowledged: the disk has a batch of a durable topic that is acknowledged, whatever the core
// believes. It reads what the disk would have after a power loss that kept nothing else. A batch
// that is alone in its request is acknowledged when it is decided. Of several one may wait for the
// others while its directory is given up, or while its topic is made durable; or, of several nodes,
// while it ceases to lead: then it may delete the batch, or be copied anew, and only what was
// committed counts.
func (a *Answers) Acknowledged(m *Moment, k *Acknowledgement, d *Directory) {
	r, l := k.Result, a.logs
	if k.All && !a.alone {
		a.replicas.acknowledged(l.node.Name, k.ID, r.BaseOffset+record.Offset(k.Sent.Count))
	}
	if d.Lost && k.Single {
		a.broken("directory", "%s-%d: the broker acknowledged offset %d, but should have rejected the write because "+
			"the partition's log directory is offline", r.Topic,
			r.Partition, r.BaseOffset)
	}
	if !k.Durable || !k.Single && !a.alone && m.Image != nil && !m.part(r.Topic, r.Partition).serves {
		return
	}
	if r.BaseOffset < k.LogStart || l.ledger.IsDamaged(l.node.ID, r.Topic, r.Partition) {
		return // what was hit may hide it from a simple look
	}
	folder, file := fmt.Sprintf("%s%s-%d", d.Root, r.Topic, r.Partition), ""
	names, there := l.node.Disk.DurableNames(folder)
	if !there { // it is changing its place
		folder = l.node.Disk.FolderOf(folder[len(d.Root):])
		names, _ = l.node.Disk.DurableNames(folder)
	}
	for _, path := range LogFiles(folder, names) {
		if BaseOffset(path) <= r.BaseOffset {
			file = path
		}
	}
	for it := record.Batches(l.node.Disk.DurableLog(file)); it.Next(); {
		b := &it.Batch
		if b.BaseOffset != r.BaseOffset {
			continue
		}
		if err := b.CheckCRC(); err != nil {
			a.broken("durable", "%s: the batch acknowledged at offset %d is corrupt on disk: %v", folder, r.BaseOffset,
				err)
		} else if !isSame(b, k.Sent) {
			a.broken("durable", "%s: the batch on disk at offset %d differs from the batch that was acknowledged",
				folder, r.BaseOffset)
		}
		return
	}
	a.broken("durable", "%s: the batch acknowledged at offset %d is not on disk", folder, r.BaseOffset)
}

// isSame reports whether a stored batch is the one that was sent. A retry of an idempotent producer
// may have been stamped anew, and then only its number tells.
func isSame(stored, sent *record.Batch) bool {
	if sent.Idempotent() {
		return stored.ProducerID == sent.ProducerID && stored.ProducerEpoch == sent.ProducerEpoch &&
			stored.BaseSequence == sent.BaseSequence && stored.Count == sent.Count
	}
	return stored.CRC == sent.CRC
}
