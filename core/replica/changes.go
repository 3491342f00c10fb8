package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/stream"
)

// Local changes are partitions of which the committed image may say something else than what this
// node has made of them. They are looked at in slices.

// QueueChanges has partitions looked at.
func (l *Logs) QueueChanges(ids ...stream.ID) { l.LocalChanges = append(l.LocalChanges, ids...) }

// QueueAll has every partition of an image looked at, each once.
func (l *Logs) QueueAll(img *image.Image) {
	l.LocalChanges = l.LocalChanges[:0]
	for t := range img.Topics() {
		for i := range t.Partitions {
			l.QueueChanges(stream.ID{Topic: t.ID, Partition: int32(i)})
		}
	}
}

// ChangesApplied ends the look at the first n, and reports whether those were the last ones.
func (l *Logs) ChangesApplied(n int) bool {
	if l.LocalChanges = l.LocalChanges[n:]; len(l.LocalChanges) > 0 {
		return false
	}
	l.LocalChanges = nil
	return true
}

// OnOpened keeps what recovery found until the committed image says whose it is.
func (l *Logs) OnOpened(id stream.ID, o *contract.Opened) {
	l.Opened[id] = o
	l.Unopened--
	if o.Cut > 0 {
		l.Note(contract.NoteLogCut, env.Text("topic", o.Topic), env.Number("partition", id.Partition),
			env.Number("bytes", o.Cut), env.Number("end", o.LogEnd))
	}
}

// TakeOpened returns what recovery found of a partition, which is somebody else's from now on.
func (l *Logs) TakeOpened(id stream.ID) (o *contract.Opened, found bool) {
	o, found = l.Opened[id]
	delete(l.Opened, id)
	return o, found
}

// SetOffline notes whether the directory of a partition that is not here is missing, full or has failed.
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

// StopUpkeep ends the upkeep of logs: the next incarnation goes on with it. Passes end with what
// the disk was asked for.
func (l *Logs) StopUpkeep() {
	l.LocalChanges, l.retentionQueue, l.scrub.left = nil, nil, nil
	for i := range l.logdir.Dirs {
		l.logdir.Dirs[i].Pass.Shorten()
		l.logdir.Files.TakeDeferred(stream.DirID(i)) // nothing is made any more
		l.maybeEndPass(stream.DirID(i))
	}
}

// Truncating reports whether a log is being truncated: what is known of its producers is of more
// than will be there.
func (l *Logs) Truncating() bool {
	for _, rep := range l.Replicas { // any order: one is enough
		if rep.Cutting() && rep.stands() {
			return true
		}
	}
	return false
}

// HasWork reports whether a slice of upkeep is left.
func (l *Logs) HasWork() bool {
	return len(l.retentionQueue)+len(l.expiryQueue)+len(l.scrub.left) > 0 ||
		len(l.cleaning.left) > 0 && l.Stop == env.Serving || l.passesPending || l.canStore()
}

// Owns reports whether a deadline is that of a log.
func (l *Logs) Owns(key env.TimerKey) (ok bool) {
	switch key.Kind {
	case env.TimerFlush:
		_, ok = l.delayedFlushes[key.ID]
	case env.TimerPurge:
		_, ok = l.delayedPurges[key.ID]
	}
	return ok
}
