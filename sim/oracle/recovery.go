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

// Recovery is the result of recovering one log at startup.
type Recovery struct {
	ID     stream.ID
	Opened *contract.Opened
	Dir    *Directory
	Folder string // the partition's directory, with a trailing slash

}

// Started resets the per-process state when a new process starts.
func (l *Logs) Started() {
	for _, o := range l.logs { // any order: the logs are independent
		o.hw, o.start, o.durable, o.truncating, o.truncateGeneration = 0, 0, 0, false, 0
		o.generation = 0
	}
}

// Recovered checks the result of a log's recovery, by reading the whole log independently.
func (l *Logs) Recovered(r *Recovery) {
	o, opened := l.log(r.ID), r.Opened
	if o == nil {
		return
	}
	if o.root = r.Dir.Root; opened.Damage != "" { // The whole log was rejected, so there is nothing to read.
		return
	}
	l.setTopic(o, opened.Topic)
	o.durable = max(opened.HighWatermark, opened.Durable)
	o.start = opened.LogStart
	if opened.Cut > 0 {
		l.reach(mark.TornTail)
	}
	if opened.LogEnd < o.everDurable &&
		!l.exempt(l.corruptionOf(o).Overlaps(spanFrom(opened.LogEnd-1)), mark.ExemptCorruptFiles) {
		l.fail("S1", "%s: the recovered log ends at %d, but all offsets below %d had been synced to disk and "+
			"should have survived",
			o.name, opened.LogEnd, o.everDurable)
	}
	// Other batches will reuse these offsets.
	for producer, was := range o.lastBatches { // any order: the producers are independent
		if was.offset >= opened.LogEnd {
			delete(o.lastBatches, producer)
		}
	}
	l.noteLogEnd(r.ID, opened.LogEnd)
	l.verifyRecoveredLog(r, o)
}

// CheckFound verifies that the directory of every log with durable records still exists after a restart (oracle S5).
func (l *Logs) CheckFound(opened []contract.Event) {
	found := map[stream.ID]bool{}
	for i := range opened {
		found[opened[i].Stream] = true
	}
	var missing string          // the lowest missing log
	for id, o := range l.logs { // any order: a minimum
		if o.everDurable > 0 && !o.deleted && !found[id] && (missing == "" || id.String() < missing) {
			missing = id.String()
		}
	}
	if missing != "" {
		l.fail("S5", "%s: the partition directory is missing after a restart, although it held durable records",
			missing)
	}
}

// verifyRecoveredLog reads a log from its start and checks the results of recovery: the epoch of every batch (oracle
// R10), the producers (P4), the end offset, and every index entry (R12).
func (l *Logs) verifyRecoveredLog(r *Recovery, o *log) {
	opened, corrupt := r.Opened, l.corruptionOf(o)
	scan := logScan{end: opened.LogStart, last: map[record.ProducerID]record.Batch{}}
	span := WholeLog
	for i, s := range opened.Segments {
		if span = spanFrom(s.Base); i+1 < len(opened.Segments) {
			span.To = opened.Segments[i+1].Base
		}
		l.checkUnlessCorrupt(corrupt, span, func() { l.verifySegment(r, o, s, &scan) })
	}
	l.checkUnlessCorrupt(corrupt, spanFrom(min(span.From, scan.end-1)), func() { l.checkRecoveredEnd(r, o, scan.end) })
	l.checkUnlessCorrupt(corrupt, WholeLog, func() {
		l.checkProducers(r, o, scan.last)
		l.checkProducersSurvive(r, o)
	})
}

// logScan is what the segments of a log have shown so far.
type logScan struct {
	end  record.Offset
	last map[record.ProducerID]record.Batch
}

// verifySegment checks the epochs and indexes of a recovered segment, and adds its batches to the scan.
func (l *Logs) verifySegment(r *Recovery, o *log, s stream.Segment, scan *logScan) {
	opened, path := r.Opened, fmt.Sprintf("%s%020d", r.Folder, s.Base)
	data, err := l.node.Disk.Peek(path + ".log")
	if err != nil {
		l.fail("S1", "%s: %v", o.name, err)
		return
	}
	epochs := stream.NewEpochs(opened.Epochs)
	ends := map[int64]record.Offset{} // last offset of the batch at each file position
	times := map[record.Offset]record.UnixMillis{}
	data = data[:min(int64(s.Size), int64(len(data)))]
	for pos, found := range l.corruptionOf(o).readableBatches(data) {
		b := *found
		ends[pos], times[b.LastOffset()] = b.LastOffset(), b.MaxTimestamp
		scan.end = b.NextOffset()
		epoch := epochs.At(max(b.BaseOffset, opened.LogStart))
		if scan.end > opened.LogStart && epoch != b.LeaderEpoch {
			l.fail("R10", "%s: offset %d was appended in leader epoch %d, but the leader epoch cache maps that "+
				"offset to epoch %d",
				o.name, b.BaseOffset, b.LeaderEpoch, epoch)
		}
		if isResetMarker(&b) {
			clear(scan.last)
			l.checkReset(r, o, b.BaseOffset)
		}
		if b.Idempotent() && !b.Control() {
			b.Data = nil
			scan.last[b.ProducerID] = b
		}
	}
	l.checkIndex(path+".index", s.Base, ends, o)
	l.checkTimeIndex(path+".timeindex", s.Base, times, o)
}

// checkRecoveredEnd compares the recovered log end with the end of the last batch in the files.
func (l *Logs) checkRecoveredEnd(r *Recovery, o *log, end record.Offset) {
	opened := r.Opened
	view, _ := r.Dir.Files.View(r.ID)
	pastEnd := len(opened.Segments) > 0 && opened.LogEnd > end &&
		opened.LogEnd > opened.Segments[len(opened.Segments)-1].Base
	if pastEnd || end > opened.LogEnd || view.Next() != opened.LogEnd {
		l.fail("S1", "%s: recovery reported the log end offset %d, but the segment files end at %d",
			o.name, opened.LogEnd, end)
	}
}

// checkIndex compares an offset index with the batches of its segment. Zeros may follow the entries.
func (l *Logs) checkIndex(path string, base record.Offset, ends map[int64]record.Offset, o *log) {
	data, err := l.node.Disk.Peek(path)
	if err != nil || l.node.Disk.Rotten[path] {
		// A missing index is created on demand, and entries of a corrupt one are used only if the log confirms them.
		return
	}
	for ; len(data) >= 8; data = data[8:] {
		rel, pos := binary.BigEndian.Uint32(data), binary.BigEndian.Uint32(data[4:])
		if rel == 0 && pos == 0 {
			l.reach(mark.IndexRoom)
			return
		}
		if l.corruptionOf(o).Contains(base + record.Offset(rel)) {
			continue // The entry has outlasted its batch.
		}
		if last, ok := ends[int64(pos)]; !ok || last != base+record.Offset(rel) {
			l.fail("R12", "%s: offset index %s does not match its segment: an entry maps file position %d to a "+
				"batch with last offset %d (in the segment: batch found at that position=%t, last offset %d)",
				o.name, path, pos, base+record.Offset(rel), ok, last)
		}
	}
}

// checkTimeIndex compares a time index with the batches of its segment. Each entry must name the last offset of a batch
// with its timestamp, and both values must increase. Zeros may follow the entries.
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
		if l.corruptionOf(o).Contains(base + record.Offset(rel)) {
			continue
		}
		if of, ok := times[base+record.Offset(rel)]; !ok || of != ts || ts <= lastTS || rel <= lastRel {
			l.fail("R12", "%s: time index %s has an entry that is out of order or does not match its segment: the "+
				"entry maps offset %d to timestamp %d (in the segment: batch found=%t, timestamp %d; previous entry: "+
				"timestamp %d, relative offset %d)",
				o.name, path, base+record.Offset(rel), ts, ok, of, lastTS, lastRel)
			return
		}
		lastTS, lastRel = ts, rel
	}
}

// checkReset verifies that recovery knows no batch from before a reset marker (oracle P4).
func (l *Logs) checkReset(r *Recovery, o *log, marker record.Offset) {
	for i := range r.Opened.Producers {
		if e := &r.Opened.Producers[i]; e.Count > 0 && e.Batches[0].LastOffset < marker {
			l.fail("P4", "%s: producer %d was recovered with a batch from before the reset marker at offset %d",
				o.name, e.ID, marker)
		}
	}
}

// checkProducers verifies that recovery knows the last batch of every producer that has batches in the log (oracle P4).
func (l *Logs) checkProducers(r *Recovery, o *log, last map[record.ProducerID]record.Batch) {
	known := map[record.ProducerID]bool{}
	for i := range r.Opened.Producers {
		e := &r.Opened.Producers[i]
		b, ok := last[e.ID]
		if known[e.ID] = true; !ok || e.Count == 0 || b.NextOffset() <= r.Opened.LogStart {
			continue // Its batches were deleted.
		}
		a := e.Batches[e.Count-1]
		if a.LastOffset > b.LastOffset() && e.Epoch >= b.ProducerEpoch && l.mayBeCompacted(o, e.Last()) {
			continue
		}
		if e.Epoch != b.ProducerEpoch || a.LastSequence != lastSequence(&b) || a.LastOffset != b.LastOffset() {
			l.fail("P4", "%s: producer %d was recovered with epoch %d and sequence %d at offset %d, but the log "+
				"has epoch %d and sequence %d at offset %d",
				o.name, e.ID, e.Epoch, a.LastSequence, a.LastOffset, b.ProducerEpoch, lastSequence(&b), b.LastOffset())
		}
	}
	lowest := record.NoOffset
	for id, b := range last { // any order: a minimum
		if at := b.LastOffset(); !known[id] && b.NextOffset() > r.Opened.LogStart &&
			!l.mayHaveExpired(o.id, id, at) && (lowest < 0 || at < lowest) {
			lowest = at
		}
	}
	if lowest >= 0 {
		l.fail("P4",
			"%s: recovery lost the state of producers that have batches in the log, such as the batch at offset %d",
			o.name, lowest)
	}
}

// lastSequence returns a batch's last sequence number, or NoSequence for the batches that coordinators write without
// one.
func lastSequence(b *record.Batch) int32 {
	if b.BaseSequence < 0 {
		return record.NoSequence
	}
	return b.LastSequence()
}

// hasCorruptTxnIndex reports whether a transaction index in a partition's directory has been corrupted.
func (d *Disk) hasCorruptTxnIndex(dir string) bool {
	for path := range d.Rotten { // any order: one match is enough
		if strings.HasPrefix(path, dir+"/") && strings.HasSuffix(path, ".txnindex") {
			return true
		}
	}
	return false
}

// HasCorruptFile reports whether any file in a directory has been corrupted.
func (d *Disk) HasCorruptFile(dir string) bool {
	for path := range d.Rotten { // any order: one match is enough
		if strings.HasPrefix(path, dir) {
			return true
		}
	}
	return false
}
