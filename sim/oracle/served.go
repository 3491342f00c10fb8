package oracle

import (
	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// watermarkLagLimit is how long a node may return a high watermark below the acknowledged offsets of a partition with
// fsync. It exceeds the time that a restarted node needs to sync its recovered data on a slow disk.
const watermarkLagLimit = 20 * clock.Second

// served checks the successful Fetch result of one partition, given the bytes of each of its file ranges. It reports
// whether the partition belongs to a client topic.
func (l *Logs) served(id stream.ID, p *api.FetchResult, extents [][]byte, asked, now clock.Time) bool {
	o := l.log(id)
	if o.part == nil {
		return false
	}
	l.checkWatermarkLag(o, p, asked, now)
	if len(extents) > 1 {
		l.reach(mark.ManyExtents)
	}
	if !l.damaged(o) && o.part.Doubts == 0 {
		l.checkServed(o, p, extents)
	}
	return true
}

// checkWatermarkLag verifies that acknowledged records of a topic with fsync eventually become visible, with or without
// fetch sessions.
func (l *Logs) checkWatermarkLag(o *log, p *api.FetchResult, asked, now clock.Time) {
	switch {
	case !o.topic.Durable || p.HighWatermark >= o.part.AckedEnd || !l.singleNode:
		o.laggingSince = 0
	case o.laggingSince == 0:
		o.laggingSince = now
	case asked-o.laggingSince > watermarkLagLimit:
		l.failStuck("L4", "%s: the high watermark in fetch responses has stayed at %d for %s, although the broker has "+
			"acknowledged all offsets below %d", o.name,
			p.HighWatermark, now-o.laggingSince, o.part.AckedEnd)
	}
}

// checkEmptyFetch verifies that a fetch returns no records only if there are none.
func (l *Logs) checkEmptyFetch(c Core, id stream.ID, offset record.Offset) {
	now, ok := c.Look(id)
	end := min(now.HighWatermark, now.Written)
	if o := l.log(id); ok && !now.Failed && now.Leading && !l.damaged(o) && offset >= now.LogStart && offset < end {
		l.failStuck("L4",
			"%s: a fetch at offset %d returned no records, although records below offset %d are available",
			o.name, offset,
			end)
	}
}

// checkServed verifies that the served batches are below the high watermark, consecutive, and equal to what was served
// before (oracle R4).
func (l *Logs) checkServed(o *log, p *api.FetchResult, extents [][]byte) {
	l.forgetServed(o)
	if o.servedCRCs == nil {
		o.servedCRCs = map[record.Offset]uint32{}
	}
	next := record.NoOffset
	for _, x := range extents {
		it := record.Batches(x)
		for it.Next() {
			b := &it.Batch
			switch old, seen := o.servedCRCs[b.BaseOffset]; {
			case seen && old != b.CRC:
				l.fail("R4",
					"%s: the batch at offset %d changed between two fetches: its CRC was %08x and is now %08x", o.name,
					b.BaseOffset, old, b.CRC)
			case b.NextOffset() > p.HighWatermark:
				l.fail("R4",
					"%s: a fetch returned offsets up to %d, but must not return records beyond the high watermark, %d",
					o.name, b.LastOffset(), p.HighWatermark)
			case next != record.NoOffset && b.BaseOffset != next:
				l.fail("R4",
					"%s: a fetch should return consecutive offsets, but returned offset %d directly after offset %d",
					o.name, b.BaseOffset, next-1)
			}
			o.servedCRCs[b.BaseOffset] = b.CRC
			next = b.NextOffset()
		}
		if it.Err() != nil {
			l.fail("S2", "%s: a fetch returned data that is not a valid batch: %v", o.name, it.Err())
		}
	}
}
