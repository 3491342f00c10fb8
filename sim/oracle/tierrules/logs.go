package tierrules

import (
	"math"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
)

// This file derives from a replica's segments what its topic's settings demand.

func (c *Checker) backsUp(p *partition) bool {
	return c.cfg.BacksUp(p.name) && !p.topic.Tiering.CopyDisabled
}

func (c *Checker) uploads(p *partition) bool {
	return c.backsUp(p) || p.topic.Tiering.On && !p.topic.Tiering.CopyDisabled
}

// rewriteMs is the interval at which objects that contain removed records are replaced.
func (c *Checker) rewriteMs() int64 {
	return max(c.cfg.BackupRetentionMs/4, min(8*c.cfg.BackupIntervalMs, 8000))
}

// surplus returns by how many bytes a pointer's objects exceed the local segments that they cover.
func (c *Checker) surplus(p *partition, pointer *tier.Pointer) int64 {
	bytes := pointer.Bytes
	for _, s := range c.process.Segments(p.id) {
		if s.Base < pointer.End {
			bytes -= int64(s.Size)
		}
	}
	return bytes
}

// noteCompaction records whether a compacted log has changed relative to its backup since the last full upload.
func (c *Checker) noteCompaction(p *partition) {
	l := &p.lead
	if up := &l.last[contract.TierUpload]; p.topic.Compacted && p.is.Leading &&
		(!up.All || up.Pointer.Sequence != p.pointer.Sequence) {
		l.compacted = l.compacted || c.surplus(p, &p.pointer) != l.surplus
	}
}

// backlog describes the segments that have offsets at or above the tier end.
type backlog struct {
	closed, all int64         // the bytes of the closed ones, and of all
	whole       int64         // the bytes of those that the store does not have in part
	firstEnd    record.Offset // the end of the first closed one, or 0
	active      record.Offset // the base offset of the active segment
}

func (c *Checker) backlog(p *partition) (b backlog) {
	segments, end := c.process.Segments(p.id), p.is.End
	for i := len(segments) - 1; i >= 0; i-- {
		s, closed := &segments[i], i+1 < len(segments)
		if b.active = max(b.active, s.Base); end > p.pointer.End {
			if b.all += int64(s.Size); closed {
				b.closed, b.firstEnd = b.closed+int64(s.Size), end
			}
		}
		if end = s.Base; s.Base >= p.pointer.End {
			b.whole += int64(s.Size)
		}
	}
	return b
}

// expired returns the end of the leading committed segments that exceed a time or size limit. Under local retention,
// a timestamp in the future does not keep a closed segment.
func (c *Checker) expired(p *partition, ms, bytes int64, local bool) record.Offset {
	segments, start, rest := c.process.Segments(p.id), p.is.LocalStart, p.is.Bytes
	for i, s := range segments {
		end, newest := p.is.End, s.MaxTimestamp
		if i+1 < len(segments) {
			end = segments[i+1].Base
		}
		if s.Touched > 0 && (newest < 0 || local && i+1 < len(segments) && s.Touched < newest) {
			newest = s.Touched
		}
		rest -= int64(s.Size)
		old := !c.expiryPaused && ms >= 0 && newest >= 0 && int64(c.wall-newest) > ms
		if end > p.is.Committed || !old && (bytes < 0 || rest < bytes) && end > p.is.LocalStart {
			break
		}
		start = max(start, end)
	}
	return start
}

// retention returns the time below which a partition's objects have expired, and by how many bytes it is too large.
func (c *Checker) retention(p *partition) (cutoff record.UnixMillis, excess int64) {
	cutoff = math.MinInt64
	if !p.pointer.Tiered || c.process.DeletionsPaused() {
		return cutoff, 0
	}
	if ms := p.topic.RetentionMs; !c.expiryPaused && ms >= 0 && ms < int64(c.wall) {
		cutoff = c.wall - record.UnixMillis(ms)
	}
	if p.topic.RetentionSize >= 0 {
		excess = max(p.pointer.Bytes+c.backlog(p).whole-p.topic.RetentionSize, 0)
	}
	return cutoff, excess
}

// expiresLocally reports whether a leader's segments prove that all stored records, and some local ones, have expired.
func (c *Checker) expiresLocally(p *partition) bool {
	ms := p.topic.RetentionMs
	if cutoff, _ := c.retention(p); !p.pointer.Empty() && max(p.pointer.MaxTimestamp, p.pointer.Oldest.Time) >= cutoff {
		ms = -1
	}
	start := c.expired(p, ms, p.topic.RetentionSize, false)
	return p.pointer.Tiered && p.topic.Tiering.On && !c.process.DeletionsPaused() && start >= p.pointer.End &&
		start > max(p.is.LocalStart, p.is.LogStart)
}

// checkLocalDeletion verifies that a leader deletes retained records only after it has found their objects. Oracle O8
// checks followers, which also follow their leader's log start.
func (c *Checker) checkLocalDeletion(op *contract.DiskOp) {
	p := c.partition(op.Stream)
	if p == nil || !p.was.Leading || !p.is.Leading || c.before.Restoring(p.id.Topic) != nil ||
		!p.pointer.Tiered || !c.before.TierPointer(p.id.Topic, p.id.Partition).Tiered {
		return
	}
	c.require(p.is.LocalStart <= max(p.was.LocalStart, p.pointer.LogStart, p.confirmed), p.id,
		"a replica deletes a segment only after it has found its object")
}
