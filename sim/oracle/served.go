package oracle

import (
	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// newsLate is how long a node may tell less of a durable partition than was acknowledged: longer
// than one that has just started needs to sync what it kept on a slow disk.
const newsLate = 20 * clock.Second

// served looks at what a Fetch is answered of a partition, without an error, and the bytes of each
// extent. It reports whether the partition is a client's.
func (l *Logs) served(id stream.ID, p *api.FetchResult, extents [][]byte, asked, now clock.Time) bool {
	o := l.log(id)
	if o.part == nil {
		return false
	}
	l.checkNews(o, p, asked, now)
	if len(extents) > 1 {
		l.reach(mark.ManyExtents)
	}
	if !l.damaged(o) && o.part.Doubts == 0 {
		l.checkServed(o, p, extents)
	}
	return true
}

// checkNews: of a durable topic, what was acknowledged is told sooner or later, to readers with and
// without sessions.
func (l *Logs) checkNews(o *log, p *api.FetchResult, asked, now clock.Time) {
	switch {
	case !o.topic.Durable || p.HighWatermark >= o.part.AckedEnd || !l.alone:
		o.behind = 0
	case o.behind == 0:
		o.behind = now
	case asked-o.behind > newsLate:
		l.stuck("L4", "%s: the high watermark in fetch responses has stayed at %d for %s, although the broker has "+
			"acknowledged all offsets below %d", o.name,
			p.HighWatermark, now-o.behind, o.part.AckedEnd)
	}
}

// servedNothing: an answer without any records is one only if there are none.
func (l *Logs) servedNothing(c Core, id stream.ID, offset record.Offset) {
	now, ok := c.Look(id)
	end := min(now.HighWatermark, now.Written)
	if o := l.log(id); ok && !now.Failed && now.Leading && !l.damaged(o) && offset >= now.LogStart && offset < end {
		l.stuck("L4", "%s: a fetch at offset %d returned no records, although records below offset %d are available",
			o.name, offset,
			end)
	}
}

// checkServed: what is served lies below the high watermark, follows upon one another, and is what
// was served before (R4).
func (l *Logs) checkServed(o *log, p *api.FetchResult, extents [][]byte) {
	l.forgetServed(o)
	if o.batches == nil {
		o.batches = map[record.Offset]uint32{}
	}
	next := record.NoOffset
	for _, x := range extents {
		it := record.Batches(x)
		for it.Next() {
			b := &it.Batch
			switch old, seen := o.batches[b.BaseOffset]; {
			case seen && old != b.CRC:
				l.broken("R4",
					"%s: the batch at offset %d changed between two fetches: its CRC was %08x and is now %08x", o.name,
					b.BaseOffset, old, b.CRC)
			case b.NextOffset() > p.HighWatermark:
				l.broken("R4",
					"%s: a fetch returned offsets up to %d, but must not return records beyond the high watermark, %d",
					o.name, b.LastOffset(), p.HighWatermark)
			case next != record.NoOffset && b.BaseOffset != next:
				l.broken("R4",
					"%s: a fetch should return consecutive offsets, but returned offset %d directly after offset %d",
					o.name, b.BaseOffset, next-1)
			}
			o.batches[b.BaseOffset] = b.CRC
			next = b.NextOffset()
		}
		if it.Err() != nil {
			l.broken("S2", "%s: a fetch returned data that is not a valid batch: %v", o.name, it.Err())
		}
	}
}
