package mirroring

import "odradek/core/record"

// WaitLimit limits a wait for a mirror. A field that is 0 sets no limit.
type WaitLimit struct {
	Total int64
	Stall int64 // the time in which the mirror copies nothing of a backlog
}

// backlogAge is how long records must have waited for their copy to count as progress. Otherwise, a busy topic that has
// caught up would extend a wait for something else forever.
const backlogAge = 10 * second

// backlog is the range of a partition that was missing at a time, without the part that has been copied since.
type backlog struct {
	span
	since int64
}

// copyProgress tracks when a mirror last reduced the backlog of any partition.
type copyProgress struct {
	at       int64
	backlogs map[partition]backlog
}

func newCopyProgress(now int64) *copyProgress {
	return &copyProgress{at: now, backlogs: map[partition]backlog{}}
}

// observe compares a view with the earlier ones. v may be nil.
func (c *copyProgress) observe(now int64, v *mirrorView) {
	if v == nil {
		return
	}
	for p, log := range v.logs { // any order: each partition has its own entry
		b := c.backlogs[p]
		if b.start < min(b.end, log.HighWatermark) && now-b.since >= backlogAge {
			c.at = now
		}
		b.start = log.HighWatermark
		if b.start >= b.end {
			b.end, b.since = v.sourceEnd(p), now
		}
		c.backlogs[p] = b
	}
}

func (v *mirrorView) sourceEnd(p partition) record.Offset {
	if ends := v.topic(p.topic).SourceEnds; int(p.index) < len(ends) {
		return ends[p.index]
	}
	return record.NoOffset
}

// pollCopy is like poll, for a wait that depends on copying. Each attempt passes its view to the copyProgress.
func (s *Session) pollCopy(limit WaitLimit, attempt func(*copyProgress) (waitsFor string, err error)) error {
	progress := newCopyProgress(s.now.Mono)
	return s.poll(limit.Total, func() (string, error) {
		waitsFor, err := attempt(progress)
		if isTemporary(err) {
			waitsFor, err = err.Error(), nil
		}
		if err == nil && waitsFor != "" && limit.Stall > 0 && s.now.Mono-progress.at >= limit.Stall {
			return "", errorf(Unmet, "timed out: %s", waitsFor)
		}
		return waitsFor, err
	})
}
