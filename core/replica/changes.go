package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/stream"
)

// A local change is a partition whose replica may no longer match the committed metadata image. The queue of local
// changes is processed incrementally.

// QueueChanges queues partitions for reconciliation.
func (l *Logs) QueueChanges(ids ...stream.ID) { l.LocalChanges = append(l.LocalChanges, ids...) }

// QueueAll replaces the queue with all partitions of a metadata image.
func (l *Logs) QueueAll(img *image.Image) {
	l.LocalChanges = l.LocalChanges[:0]
	for t := range img.Topics() {
		for i := range t.Partitions {
			l.QueueChanges(stream.ID{Topic: t.ID, Partition: int32(i)})
		}
	}
}

// ChangesApplied removes the first n partitions from the queue, and reports whether it is now empty.
func (l *Logs) ChangesApplied(n int) bool {
	if l.LocalChanges = l.LocalChanges[n:]; len(l.LocalChanges) > 0 {
		return false
	}
	l.LocalChanges = nil
	return true
}

// OnOpened holds a recovered log until the committed metadata image assigns it.
func (l *Logs) OnOpened(id stream.ID, o *contract.Opened) {
	l.Opened[id] = o
	l.Unopened--
	if o.Cut > 0 {
		l.Note(contract.NoteLogCut, env.Text("topic", o.Topic), env.Number("partition", id.Partition),
			env.Number("bytes", o.Cut), env.Number("end", o.LogEnd))
	}
}

// TakeOpened returns the recovered log of a partition and passes its ownership to the caller.
func (l *Logs) TakeOpened(id stream.ID) (o *contract.Opened, found bool) {
	o, found = l.Opened[id]
	delete(l.Opened, id)
	return o, found
}

// SetOffline records whether a partition has no replica here because its directory is missing, full or failed.
func (l *Logs) SetOffline(id stream.ID, offline bool) {
	switch {
	case !offline:
		delete(l.offline, id)
	case l.offline == nil:
		l.offline = map[stream.ID]bool{id: true}
	default:
		l.offline[id] = true
	}
}

// StopUpkeep stops the background maintenance of logs for a shutdown. Checkpoint passes end once their pending
// operations complete.
func (l *Logs) StopUpkeep() {
	l.LocalChanges, l.retentionQueue, l.scrub.left = nil, nil, nil
	for i := range l.logdir.Dirs {
		l.logdir.Dirs[i].Pass.Shorten()
		l.logdir.Files.TakeDeferred(stream.DirID(i)) // no more partitions are created
		l.maybeEndPass(stream.DirID(i))
	}
}

// Truncating reports whether any log is being truncated. The producer state of such a log still includes the removed
// records.
func (l *Logs) Truncating() bool {
	for _, rep := range l.Replicas { // any order: one match is enough
		if rep.Cutting() && rep.isOnline() {
			return true
		}
	}
	return false
}

// HasWork reports whether any background maintenance is pending.
func (l *Logs) HasWork() bool {
	return len(l.retentionQueue)+len(l.expiryQueue)+len(l.scrub.left) > 0 ||
		len(l.cleaning.left) > 0 && l.Stop == env.Serving || l.passesPending || l.canStore()
}

// Owns reports whether a timer belongs to a pending flush or file deletion.
func (l *Logs) Owns(key env.TimerKey) (ok bool) {
	switch key.Kind {
	case env.TimerFlush:
		_, ok = l.delayedFlushes[key.ID]
	case env.TimerPurge:
		_, ok = l.delayedPurges[key.ID]
	}
	return ok
}
