package oracle

import (
	"encoding/binary"
	"fmt"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Recovery is what a start has found of a log.
type Recovery struct {
	ID     stream.ID
	Opened *contract.Opened
	Dir    *Directory
	Folder string // of its files, with a slash
}

// Started begins a process: nothing is known of what it does.
func (l *Logs) Started() {
	for _, o := range l.logs { // any order: each by itself
		l.noteUnexpired(o)
		o.hw, o.start, o.durable, o.behind, o.producers, o.truncating, o.truncated = 0, 0, 0, 0, nil, false, 0
		o.appended = nil
		o.generation = 0
	}
}

// Recovered looks at what recovery made of a log, by a reading of its own: from the first byte to
// the last.
func (l *Logs) Recovered(r *Recovery) {
	o, opened := l.log(r.ID), r.Opened
	if o == nil {
		return
	}
	if o.root = r.Dir.Root; opened.Damage != "" { // of what is refused whole nothing is read
		return
	}
	l.named(o, opened.Topic)
	o.durable = max(opened.HighWatermark, opened.Durable)
	o.start = opened.LogStart
	l.forgetServed(o)
	if opened.Cut > 0 {
		l.reach(mark.TornTail)
	}
	if !l.damaged(o) && opened.LogEnd < o.promised {
		l.broken("S1", "%s: the recovered log ends at %d, but all offsets below %d had been synced to disk and "+
			"should have survived",
			o.name, opened.LogEnd, o.promised)
	}
	// Also where damage keeps the log from being read here: other batches will come to these
	// offsets.
	for producer, was := range o.outlive { // any order: each for itself
		if was.offset >= opened.LogEnd {
			delete(o.outlive, producer)
		}
	}
	o.producers, o.appended = map[record.ProducerID]sequence{}, nil
	for j := range opened.Producers {
		if e := &opened.Producers[j]; e.Count > 0 {
			last := &e.Batches[e.Count-1]
			o.producers[e.ID] = sequence{e.Epoch, record.AddSequence(last.LastSequence, 1), last.LastOffset, e.Open}
		}
	}
	if !l.damaged(o) {
		l.reread(r, o)
	}
}

// CheckFound: the folder of a log that was durable is there after a start (S5).
func (l *Logs) CheckFound(opened []contract.Event) {
	found := map[stream.ID]bool{}
	for i := range opened {
		found[opened[i].Stream] = true
	}
	var missing string          // the lowest
	for id, o := range l.logs { // any order: a minimum
		if o.promised > 0 && !o.deleted && !found[id] && (missing == "" || id.String() < missing) {
			missing = id.String()
		}
	}
	if missing != "" {
		l.broken("S5", "%s: the partition directory is missing after a restart, although it held durable records",
			missing)
	}
}

// forgetServed forgets, after a power loss, what a relaxed topic has served: it may hold something
// else there now.
func (l *Logs) forgetServed(o *log) {
	if o.powers != l.powers && !o.isDurable() {
		o.batches = nil
	}
	o.powers = l.powers
}

// reread reads a log from its start and compares what recovery says: the epoch of every batch
// (R10), the producers (P4), the end, and every entry of an index (R12).
func (l *Logs) reread(r *Recovery, o *log) {
	opened, disk := r.Opened, l.node.Disk
	epochs := stream.NewEpochs(opened.Epochs)
	last := map[record.ProducerID]record.Batch{}
	end := opened.LogStart
	for _, s := range opened.Segments {
		path := fmt.Sprintf("%s%020d", r.Folder, s.Base)
		data, err := disk.Peek(path + ".log")
		if err != nil {
			l.broken("S1", "%s: %v", o.name, err)
			return
		}
		ends := map[int64]record.Offset{} // position of each batch: its last offset
		times := map[record.Offset]record.UnixMillis{}
		pos := int64(0)
		for it := record.Batches(data[:min(int64(s.Size), int64(len(data)))]); it.Next(); pos += int64(it.Batch.Size) {
			b := it.Batch
			ends[pos], times[b.LastOffset()] = b.LastOffset(), b.MaxTimestamp
			end = b.NextOffset()
			if epoch := epochs.At(max(b.BaseOffset, opened.LogStart)); end > opened.LogStart && epoch != b.LeaderEpoch {
				l.broken("R10", "%s: offset %d was appended in leader epoch %d, but the leader epoch cache maps that "+
					"offset to epoch %d",
					o.name, b.BaseOffset, b.LeaderEpoch, epoch)
			}
			if b.Idempotent() && !b.Control() {
				b.Data = nil
				last[b.ProducerID] = b
			}
		}
		l.checkIndex(path+".index", s.Base, ends, o)
		l.checkTimeIndex(path+".timeindex", s.Base, times, o)
	}
	view, _ := r.Dir.Files.View(r.ID)
	behind := len(opened.Segments) > 0 && opened.LogEnd > end &&
		opened.LogEnd > opened.Segments[len(opened.Segments)-1].Base
	if behind || end > opened.LogEnd || view.Next() != opened.LogEnd {
		l.broken("S1", "%s: recovery reported the log end offset %d, but the segment files end at %d",
			o.name, opened.LogEnd, end)
	}
	l.checkProducers(r, o, last)
	l.checkOutlived(r, o)
	l.checkWork(r, o)
}

// checkIndex compares an index file with the batches of its segment. Behind its entries there may
// be zeros.
func (l *Logs) checkIndex(path string, base record.Offset, ends map[int64]record.Offset, o *log) {
	data, err := l.node.Disk.Peek(path)
	if err != nil || l.node.Disk.Rotten[path] {
		return // it is made when it is needed; of one that has rotted nothing is believed that the log does not say
	}
	for ; len(data) >= 8; data = data[8:] {
		rel, pos := binary.BigEndian.Uint32(data), binary.BigEndian.Uint32(data[4:])
		if rel == 0 && pos == 0 {
			l.reach(mark.IndexRoom)
			return
		}
		if last, ok := ends[int64(pos)]; !ok || last != base+record.Offset(rel) {
			l.broken("R12", "%s: offset index %s does not match its segment: an entry maps file position %d to a "+
				"batch with last offset %d (in the segment: batch found at that position=%t, last offset %d)",
				o.name, path, pos, base+record.Offset(rel), ok, last)
		}
	}
}

// checkTimeIndex compares a time index with the batches of its segment: each entry names the last
// offset of a batch that has its timestamp, and both rise. Behind the entries there may be zeros.
func (l *Logs) checkTimeIndex(path string, base record.Offset, times map[record.Offset]record.UnixMillis, o *log) {
	data, err := l.node.Disk.Peek(path)
	if err != nil || l.node.Disk.Rotten[path] {
		return
	}
	lastTS, lastRel := record.UnixMillis(record.NoTimestamp), int64(-1)
	for ; len(data) >= 12; data = data[12:] {
		ts, rel := record.UnixMillis(binary.BigEndian.Uint64(data)), int64(binary.BigEndian.Uint32(data[8:]))
		if ts == 0 && rel == 0 {
			return
		}
		if of, ok := times[base+record.Offset(rel)]; !ok || of != ts || ts <= lastTS || rel <= lastRel {
			l.broken("R12", "%s: time index %s has an entry that is out of order or does not match its segment: the "+
				"entry maps offset %d to timestamp %d (in the segment: batch found=%t, timestamp %d; previous entry: "+
				"timestamp %d, relative offset %d)",
				o.name, path, base+record.Offset(rel), ts, ok, of, lastTS, lastRel)
			return
		}
		lastTS, lastRel = ts, rel
	}
}

// checkProducers: of every producer that the log has batches of, recovery knows the last one (P4).
func (l *Logs) checkProducers(r *Recovery, o *log, last map[record.ProducerID]record.Batch) {
	known := map[record.ProducerID]bool{}
	for i := range r.Opened.Producers {
		e := &r.Opened.Producers[i]
		b, ok := last[e.ID]
		if known[e.ID] = true; !ok || e.Count == 0 || b.NextOffset() <= r.Opened.LogStart {
			continue // its batches were deleted
		}
		a := e.Batches[e.Count-1]
		if e.Epoch != b.ProducerEpoch || a.LastSequence != lastSequence(&b) || a.LastOffset != b.LastOffset() {
			l.broken("P4", "%s: producer %d was recovered with epoch %d and sequence %d at offset %d, but the log "+
				"has epoch %d and sequence %d at offset %d",
				o.name, e.ID, e.Epoch, a.LastSequence, a.LastOffset, b.ProducerEpoch, lastSequence(&b), b.LastOffset())
		}
	}
	lowest := record.NoOffset
	for id, b := range last { // any order: a minimum
		if at := b.LastOffset(); !known[id] && b.NextOffset() > r.Opened.LogStart &&
			!l.expiredBeforeRestart(o, id, at) && (lowest < 0 || at < lowest) {
			lowest = at
		}
	}
	if lowest >= 0 {
		l.broken("P4",
			"%s: recovery lost the state of producers that have batches in the log, such as the batch at offset %d",
			o.name, lowest)
	}
}

// lastSequence of a batch without one, as coordinators write them, is none.
func lastSequence(b *record.Batch) int32 {
	if b.BaseSequence < 0 {
		return record.NoSequence
	}
	return b.LastSequence()
}

// checkWork: a start reads no more of a log than it must. Below its recovery point segments are
// known by their indexes, and the rest of it by its epochs and its snapshot; from there on every
// batch is read, of the segment that the point lies in perhaps all (docs/decisions/0004). Where the
// log or a file of it has rotted, or something had to be cut, more may be read; and after a power
// loss, which may take the files that belong to the point while they are replaced.
func (l *Logs) checkWork(r *Recovery, o *log) {
	disk, opened := l.node.Disk, r.Opened
	if l.damaged(o) || disk.rotIn(r.Folder) || disk.Rotten[r.Dir.Root+contract.RecoveryPointCheckpoint] ||
		o.pointed != l.powers ||
		opened.Cut > 0 || len(opened.Lost) > 0 {
		return
	}
	point := l.checkpoint(r.Dir, contract.RecoveryPointCheckpoint)[entryOf(opened.Topic, r.ID.Partition)]
	must := int64(0)
	for i, s := range opened.Segments {
		if i+1 == len(opened.Segments) || opened.Segments[i+1].Base > point {
			must += int64(s.Size)
		}
	}
	if opened.Scanned > must {
		l.broken("work",
			"%s: recovery scanned %d bytes, but should scan only the segments from the recovery point (offset %d) "+
				"onward, which hold %d bytes",
			o.name, opened.Scanned, point, must)
	}
}

// rotIn reports whether rot has hit a file of a folder.
func (d *Disk) rotIn(folder string) bool {
	for path := range d.Rotten { // any order: a disjunction
		if strings.HasPrefix(path, folder) {
			return true
		}
	}
	return false
}
