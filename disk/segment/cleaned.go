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

// copyBatch appends what stays of a batch to the file that is written. last: nothing follows in what the file replaces.
func (c *Cleaning) copyBatch(b *record.Batch, last bool) error {
	out := c.out
	aborted, idle := c.txns.Read(b)
	begins := b.LeaderEpoch != c.epoch
	c.epoch = b.LeaderEpoch
	if a, ok := c.txns.Ended(); ok {
		out.aborted = append(out.aborted, a)
	}
	from := len(out.text)
	horizon, has := b.Horizon()
	idle = idle && (b.Count == 0 || !c.plan.Protects(b.BaseOffset)) // a header alone ends no transaction
	needed, err := c.markers.Keeps(b, idle && has && horizon <= c.plan.Now)
	if err != nil {
		return err
	}
	var left int32
	switch {
	case aborted && b.BaseOffset < c.end:
	case !b.Control() && b.BaseOffset < c.end:
		out.text, left, err = c.filtered(out.text, b)
	case !idle || needed || b.BaseOffset >= c.end:
		out.text, left = append(out.text, b.Data...), b.Count
	case b.Count == 0, has && horizon <= c.plan.Now:
	case has:
		out.text, left = append(out.text, b.Data...), b.Count
	default:
		out.text, err = b.Marked(out.text, c.horizon())
		left = b.Count
	}
	if err != nil {
		return batchscan.Flaw(err.Error())
	}
	if len(out.text) == from {
		switch {
		case c.lastOf(b):
			out.text = b.Emptied(out.text)
		case begins, last: // without its producer: a header of a transaction would want its marker
			gap := record.Gap(b.BaseOffset, b.NextOffset(), b.LeaderEpoch)
			out.text = append(out.text, gap.Data...)
		}
	}
	c.result.Removed += int64(b.Count - left)
	if len(out.text)-from != int(b.Size) || left != b.Count {
		out.changed = true
	}
	if len(out.text) == from {
		return nil
	}
	kept, err := record.ParseStored(out.text[from:])
	if err != nil {
		return err
	}
	out.changed = out.changed || kept.CRC != b.CRC
	out.segment.take(&kept, out.segment.limit)
	return nil
}

// filtered appends what stays of a batch with records.
func (c *Cleaning) filtered(text []byte, b *record.Batch) (_ []byte, left int32, err error) {
	raw, err := c.filter.Raw(b)
	if err == nil {
		err = c.sum(b, raw)
	}
	if err != nil {
		return text, 0, err
	}
	next := 0 // in the sums
	return c.filter.AppendRaw(text, b, raw, c.horizon(), func(r *record.KeyIter) bool {
		if r.Key == nil {
			c.result.Keyless++
			return true
		}
		next++
		return c.stays(b, r, &c.sums[next-1])
	})
}

// horizon is when tombstones and markers go that are kept for the first time now.
func (c *Cleaning) horizon() record.UnixMillis {
	if c.plan.RetentionMs >= math.MaxInt64-int64(c.plan.Now) {
		return math.MaxInt64
	}
	return c.plan.Now + record.UnixMillis(c.plan.RetentionMs)
}

// stays decides about one record with a key, of a batch below the end of the map.
func (c *Cleaning) stays(b *record.Batch, r *record.KeyIter, k *compaction.KeySum) bool {
	if c.keys.Replaced(k) {
		return false
	}
	horizon, has := b.Horizon()
	return r.HasValue || !has || c.plan.Now < horizon || c.plan.Protects(b.LastOffset())
}

// lastOf reports whether a batch is all that tells of its producer.
func (c *Cleaning) lastOf(b *record.Batch) bool {
	p, known := c.producers[b.ProducerID]
	switch {
	case !b.Idempotent() || !known:
		return false
	case p.Offset != record.NoOffset:
		return b.LastOffset() == p.Offset
	}
	return b.Control() && b.ProducerEpoch == p.Epoch
}

// beginFile begins the file for as many segments, from the one that is due, as go into one.
func (c *Cleaning) beginFile() error {
	first := &c.sources[c.at]
	limits := &Options{IndexInterval: int64(c.plan.Index.Interval), IndexBytes: int64(c.plan.Index.Bytes)}
	if c.plan.Index == (stream.IndexLimits{}) {
		limits = &c.dir.options
	}
	out := &cleanedFile{from: c.at, to: c.at + 1, last: c.at}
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
	out.segment.limit = limits
	c.out = out
	return nil
}

// write writes what is gathered.
func (c *Cleaning) write() error {
	out := c.out
	n := int64(len(out.text))
	if n == 0 {
		return nil
	}
	if err := writeWhole(out.segment.file, out.text, int64(out.segment.size)-n); err != nil {
		return err
	}
	out.text = out.text[:0]
	out.unflushed += n
	c.result.Written += n
	return nil
}

// Flush has what the last Step wrote go to the disk, and reports whether there was anything: a sync of all of it at the end would hold up those of others. The next Step tells of an error.
func (c *Cleaning) Flush() bool {
	out := c.out
	if out == nil || out.unflushed == 0 {
		return false
	}
	n := out.unflushed
	out.unflushed = 0
	if f, ok := out.segment.file.(vfs.Flusher); ok {
		c.unwritten = f.Flush(int64(out.segment.size)-int64(len(out.text))-n, n)
	}
	return true
}

// endFile makes the file durable, with its indexes. One that would change nothing is dropped.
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
		s.txns.file = file
		var text []byte
		for i := range out.aborted {
			text = formats.AppendTxn(text, &out.aborted[i])
		}
		if err := errors.Join(writeWhole(file, text, 0), file.SyncData()); err != nil {
			return err
		}
		s.txns.count = int32(len(out.aborted))
	}
	s.limit = nil
	c.ready, c.out = out, nil
	return c.dir.fs.SyncDir(c.folder)
}

// abandon closes what is open. Files that are left Dir removes with the Swap of none.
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

// End gives a compaction up from outside: the store closes, or the log is another one by now.
func (c *Cleaning) End(why string) {
	if !c.result.Done && c.result.Err == errcode.None {
		c.result.Err, c.result.Why = errcode.KafkaStorageError, why
		c.abandon()
	}
}

// Keep takes over the file that a Step has finished, until the core has it swapped in or dropped, and appends what the core is to be told: of the compaction last.
func (d *Dir) Keep(job contract.JobID, c *Cleaning, events []contract.Event) []contract.Event {
	out := c.result
	if c.failed != nil {
		events = d.fence(c.id, c.failed, events)
	}
	if f := c.ready; f != nil {
		c.ready = nil
		if d.logs[c.id] == nil || d.fenced != nil || d.logs[c.id].folder != c.folder {
			_ = f.close()
			out.Err, out.Why = errcode.KafkaStorageError, fmt.Sprintf("%s: the log no longer exists", c.folder)
		} else {
			l := d.logs[c.id]
			l.cleaned = append(l.cleaned,
				cleaned{segment: f.segment, last: c.sources[f.to-1].base, suffix: formats.CleanedSuffix})
			out.File, out.Done = f.segment.base, false
		}
	}
	return append(events, contract.Event{Kind: contract.EvCompacted, Stream: c.id, Job: job, Compacted: &out})
}

// cleaned is a file that waits for its Swap.
type cleaned struct {
	segment segment
	last    record.Offset // base of the last segment that it replaces
	suffix  string        // behind the names of its files
}

// closeUnswapped closes the compacted and repaired files that have not replaced their segments. The
// next start removes them, so errors do not matter.
func (d *Dir) closeUnswapped() {
	for i := range d.coming {
		_ = d.coming[i].file.close()
	}
	d.coming = nil
	for _, id := range d.Streams() {
		l := d.logs[id]
		for i := range l.cleaned {
			_ = l.cleaned[i].close()
		}
		if l.mended != nil {
			_ = l.mended.close()
		}
		l.cleaned, l.mended = nil, nil
	}
}
