package segment

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/compaction"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// copyBatch appends the retained part of a batch to the output file. last is true for the final batch of the segments
// that the file replaces.
func (c *Cleaning) copyBatch(b *record.Batch, last bool) error {
	out := c.out
	aborted, orphanMarker := c.txns.Read(b)
	startsEpoch := b.LeaderEpoch != c.epoch
	c.epoch = b.LeaderEpoch
	if a, ok := c.txns.Ended(); ok {
		out.aborted = append(out.aborted, a)
	}
	from := len(out.buf)
	c.keptTombstone = false
	horizon, hasHorizon := b.Horizon()
	isOrphan := orphanMarker && b.BaseOffset < c.end && !b.Resets()
	// A marker batch that was emptied does not end a transaction.
	orphanMarker = orphanMarker && (b.Count == 0 || !c.plan.Protects(b.BaseOffset))
	needed, err := c.markers.Keeps(b, orphanMarker && hasHorizon && horizon <= c.plan.Now)
	if err != nil {
		return err
	}
	var keptRecords int32
	switch {
	case aborted && b.BaseOffset < c.end:
	case !b.Control() && b.BaseOffset < c.end:
		out.buf, keptRecords, err = c.filtered(out.buf, b)
	case !orphanMarker || needed || b.BaseOffset >= c.end || b.Resets():
		out.buf, keptRecords = append(out.buf, b.Data...), b.Count
	case b.Count == 0, hasHorizon && horizon <= c.plan.Now:
	case hasHorizon:
		out.buf, keptRecords = append(out.buf, b.Data...), b.Count
	default:
		out.buf, err = b.Marked(out.buf, c.horizon())
		keptRecords = b.Count
	}
	if err != nil {
		return batchscan.Flaw(err.Error())
	}
	if len(out.buf) == from {
		switch {
		case c.isProducersLast(b):
			out.buf = b.Emptied(out.buf)
		case startsEpoch, last: // Omit the producer ID, because a transactional header would require a marker.
			gap := record.Gap(b.BaseOffset, b.NextOffset(), b.LeaderEpoch)
			out.buf = append(out.buf, gap.Data...)
		}
	}
	if b.Control() && keptRecords < b.Count {
		out.segment.compactions.Purged = true
	}
	c.result.Removed += int64(b.Count - keptRecords)
	if len(out.buf)-from != int(b.Size) || keptRecords != b.Count {
		out.changed = true
	}
	if len(out.buf) == from {
		return nil
	}
	kept, err := record.ParseStored(out.buf[from:])
	if err != nil {
		return err
	}
	out.changed = out.changed || kept.CRC != b.CRC
	if c.keptTombstone || isOrphan && !needed {
		c.noteTombstone(&kept)
	}
	out.segment.take(&kept, out.segment.limit)
	return nil
}

// noteTombstone records a kept batch that a later pass can shrink, if it is the first to expire.
func (c *Cleaning) noteTombstone(b *record.Batch) {
	horizon, hasHorizon := b.Horizon()
	first := &c.result.Tombstone
	if expires := hasHorizon && b.Count > 0; expires && (first.Horizon == 0 || horizon < first.Horizon) {
		*first = contract.Tombstone{Offset: b.LastOffset(), Horizon: horizon}
	}
}

// filtered appends the retained records of a data batch.
func (c *Cleaning) filtered(dst []byte, b *record.Batch) (_ []byte, keptRecords int32, err error) {
	raw, err := c.filter.Raw(b)
	if err == nil {
		err = c.hashKeys(b, raw)
	}
	if err != nil {
		return dst, 0, err
	}
	next := 0 // index into c.keyHashes
	return c.filter.AppendRaw(dst, b, raw, c.horizon(), func(r *record.KeyIter) bool {
		if r.Key == nil {
			c.result.Keyless++
			return true
		}
		next++
		return c.retains(b, r, &c.keyHashes[next-1])
	})
}

// horizon returns the delete horizon for tombstones and markers that this pass is the first to keep.
func (c *Cleaning) horizon() record.UnixMillis {
	if c.plan.RetentionMs >= math.MaxInt64-int64(c.plan.Now) {
		return math.MaxInt64
	}
	return c.plan.Now + record.UnixMillis(c.plan.RetentionMs)
}

// retains reports whether to keep a keyed record of a batch below the end of the map.
func (c *Cleaning) retains(b *record.Batch, r *record.KeyIter, k *compaction.KeySum) bool {
	if c.keys.Replaced(k) {
		return false
	}
	horizon, hasHorizon := b.Horizon()
	if r.HasValue || !hasHorizon || c.plan.Now < horizon || c.plan.Protects(b.LastOffset()) {
		c.keptTombstone = c.keptTombstone || !r.HasValue
		return true
	}
	c.out.segment.compactions.Purged = true
	return false
}

// isProducersLast reports whether b is the batch from which its producer's state must be recovered.
func (c *Cleaning) isProducersLast(b *record.Batch) bool {
	p, known := c.producers[b.ProducerID]
	switch {
	case !b.Idempotent() || !known:
		return false
	case p.Offset != record.NoOffset:
		return b.LastOffset() == p.Offset
	}
	return b.Control() && b.ProducerEpoch == p.Epoch
}

// beginFile creates the output file for the current segment and as many following ones as fit into one segment.
func (c *Cleaning) beginFile() error {
	first := &c.sources[c.sourceIndex]
	limits := &Options{IndexInterval: int64(c.plan.Index.Interval), IndexBytes: int64(c.plan.Index.Bytes)}
	if c.plan.Index == (stream.IndexLimits{}) {
		limits = &c.dir.options
	}
	out := &cleanedFile{from: c.sourceIndex, to: c.sourceIndex + 1, last: c.sourceIndex}
	size, entries := first.size, first.entries
	for out.to < len(c.sources) {
		s := &c.sources[out.to]
		size, entries = size+s.size, entries+s.entries
		if s.base >= c.end || size > int64(c.plan.Segment) || (entries+1)*timeEntry > limits.limit(timeEntry) || s.next-first.base > math.MaxInt32 {
			break
		}
		if s.size > 0 {
			out.last = out.to
		}
		out.to++
	}
	file, err := c.dir.createNew(c.folder + "/" + formats.LogName(first.base) + formats.CleanedSuffix)
	if err != nil {
		return err
	}
	out.segment = newSegment(first.base, file)
	out.segment.limit, out.segment.compactions.Passes = limits, 1
	c.out = out
	return nil
}

// write writes the buffered output to the file.
func (c *Cleaning) write() error {
	out := c.out
	n := int64(len(out.buf))
	if n == 0 {
		return nil
	}
	if err := writeWhole(out.segment.file, out.buf, int64(out.segment.size)-n); err != nil {
		return err
	}
	out.buf = out.buf[:0]
	out.unflushed += n
	c.result.Written += n
	return nil
}

// Flush starts writing the last Step's output to disk, and reports whether there was any. Syncing everything at the end
// instead would delay the syncs of other logs. The next Step reports any error.
func (c *Cleaning) Flush() bool {
	out := c.out
	if out == nil || out.unflushed == 0 {
		return false
	}
	n := out.unflushed
	out.unflushed = 0
	if f, ok := out.segment.file.(vfs.Flusher); ok {
		c.flushErr = f.Flush(int64(out.segment.size)-int64(len(out.buf))-n, n)
	}
	return true
}

// endFile makes the output file and its indexes durable. It discards a file that is identical to its only source.
func (c *Cleaning) endFile() error {
	out := c.out
	s := &out.segment
	if !out.changed && out.to == out.from+1 {
		c.out = nil
		return errors.Join(s.file.Close(), c.dir.fs.Remove(c.folder+"/"+formats.LogName(s.base)+formats.CleanedSuffix))
	}
	if err := errors.Join(c.write(), s.file.SyncData()); err != nil {
		return err
	}
	if err := s.checkInPlace(c.folder + "/" + formats.LogName(s.base) + formats.CleanedSuffix); err != nil {
		return err
	}
	s.index.addTime(s.maxTS, s.maxAt)
	s.index.files = &indexFiles{}
	for _, f := range []struct {
		file    *indexFile
		name    string
		entries *[]byte
	}{{&s.index.files.offsets, formats.IndexName(s.base), &s.index.offsets},
		{&s.index.files.times, formats.TimeIndexName(s.base), &s.index.times}} {
		if _, err := c.dir.settleFile(f.file, c.folder+"/"+f.name+formats.CleanedSuffix, f.entries, 0,
			true); err != nil {
			return err
		}
	}
	if len(out.aborted) > 0 {
		file, err := c.dir.createNew(c.folder + "/" + formats.TxnIndexName(s.base) + formats.CleanedSuffix)
		if err != nil {
			return err
		}
		s.txns.file, s.txns.limits = file, c.dir.options.Limits
		var dst []byte
		for i := range out.aborted {
			dst = formats.AppendTxn(dst, &out.aborted[i])
		}
		if err := errors.Join(writeWhole(file, dst, 0), file.SyncData()); err != nil {
			return err
		}
		s.txns.extend(dst)
	}
	s.limit = nil
	c.ready, c.out = out, nil
	return c.dir.fs.SyncDir(c.folder)
}

// abandon closes all open files. The Dir removes the leftover files when it receives a Swap that specifies no file.
func (c *Cleaning) abandon() {
	if c.file != nil {
		_ = c.file.Close()
	}
	for _, f := range []*cleanedFile{c.out, c.ready} {
		if f != nil {
			_ = f.close()
		}
	}
	c.file, c.out, c.ready, c.keys = nil, nil, nil, compaction.KeyMap{}
}

func (f *cleanedFile) close() error {
	return errors.Join(f.segment.file.Close(), f.segment.index.drop(), f.segment.txns.drop())
}

// End aborts the compaction for an external reason, such as a closing store or a replaced log.
func (c *Cleaning) End(why string) {
	if !c.result.Done && c.result.Err == errcode.None {
		c.result.Err, c.result.Why = errcode.KafkaStorageError, why
		c.abandon()
	}
}

// Keep takes ownership of the file that a Step has finished, until the core swaps it in or discards it. It appends the
// events for the core, with the compaction's event last.
func (d *Dir) Keep(job contract.JobID, c *Cleaning, events []contract.Event) []contract.Event {
	out := c.result
	if c.failed != nil {
		events = d.fence(c.id, c.failed, events)
	}
	if f := c.ready; f != nil {
		c.ready = nil
		if d.logs[c.id] == nil || d.fenced != nil || d.logs[c.id].files.folder != c.folder {
			_ = f.close()
			out.Err, out.Why = errcode.KafkaStorageError, fmt.Sprintf("%s: the log no longer exists", c.folder)
		} else {
			l := d.logs[c.id]
			l.cleaned = append(l.cleaned,
				replacementFile{segment: f.segment, last: c.sources[f.to-1].base, suffix: formats.CleanedSuffix})
			out.File, out.Done = f.segment.base, false
		}
	}
	return append(events, contract.Event{Kind: contract.EvCompacted, Stream: c.id, Job: job, Compacted: &out})
}

// replacementFile is a finished compacted or repaired segment that waits for its Swap.
type replacementFile struct {
	segment segment
	last    record.Offset // base of the last segment that it replaces
	suffix  string        // suffix of its file names
}

// closeUnswapped closes the compacted and repaired files that have not replaced their segments. The
// next start removes them, so errors do not matter.
func (d *Dir) closeUnswapped() {
	for i := range d.coming {
		_ = d.coming[i].file.close()
	}
	d.coming = nil
	for _, id := range d.Streams() {
		closeReplacements(d.logs[id].takeReplacements())
	}
}

// takeReplacements removes all files that wait for their Swap from the log, and returns them.
func (l *Log) takeReplacements() []replacementFile {
	files := l.cleaned
	if l.mended != nil {
		files = append(files, *l.mended)
	}
	l.cleaned, l.mended = nil, nil
	return files
}

// takeObsolete is takeReplacements for the files that an operation deletes. Close them before it runs.
func (l *Log) takeObsolete(op *contract.DiskOp) (files []replacementFile) {
	switch {
	case op.Kind == contract.DiskSwap && op.All:
		files, l.cleaned = l.cleaned, nil
	case deletesLog(op):
		files = l.takeReplacements()
	}
	return files
}

// closeReplacements ignores errors, because the files were never part of a log.
func closeReplacements(files []replacementFile) {
	for i := range files {
		_ = files[i].close()
	}
}
