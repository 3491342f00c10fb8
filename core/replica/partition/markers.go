package partition

import "odradek/core/record"

// Compaction and uploads make the outcome of a transaction permanent, so its marker must not be lost afterwards. In a
// log with SyncsMarkers, a replica therefore acknowledges a marker only after fsync, even if it acknowledges other
// records as soon as they are written. The high watermark then passes a marker only when every in-sync replica has
// synced it.

// unsyncedMarkers is the offset range that may hold transaction markers that are not durable. All markers below first
// are durable, and there is no marker at or above end.
// Recovery does not report which transactions end below recovered, so they count as ended even if their markers are not
// committed.
type unsyncedMarkers struct{ first, end, recovered record.Offset }

// MarkerAppended records that the last batch of the log is a transaction marker.
func (p *Partition) MarkerAppended(base record.Offset) {
	if !p.hasUnsyncedMarker() {
		p.markers.first = base
	}
	p.markers.end = p.Ends.Log
}

// HasMarkers reports whether the log has a transaction marker of a producer whose state has not expired.
func (p *Partition) HasMarkers() bool { return p.markers.end > 0 }

func (p *Partition) hasUnsyncedMarker() bool { return p.Ends.Durable < p.markers.end }

// awaitsMarker reports whether an unsynced marker delays the acknowledgement of all records from its offset on until
// the next sync.
func (p *Partition) awaitsMarker() bool { return p.SyncsMarkers && p.hasUnsyncedMarker() }

// markedEnd returns the offset below which all records are written and all markers are durable.
func (p *Partition) markedEnd() record.Offset {
	if p.hasUnsyncedMarker() {
		return min(p.Written, max(p.Ends.Durable, p.markers.first))
	}
	return p.Written
}

// CommittedMarkersDurable reports whether every marker that the last stable offset depends on is committed, and synced
// on this replica. That may not hold after a restart, while it catches up, or just after SyncsMarkers was set.
func (p *Partition) CommittedMarkersDurable() bool {
	return p.markedEnd() >= p.ReadEnd() && p.ReadEnd() >= p.markers.recovered
}
