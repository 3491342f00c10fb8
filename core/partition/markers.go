package partition

import "odradek/core/record"

// Compaction and uploads make the outcome of a transaction permanent, so its marker must not be lost afterwards. In a
// log with SyncsMarkers, a replica therefore counts a marker only when it is durable, even if other records count when
// they are written. The high watermark then passes a marker only when every in-sync replica has synced it.

// markers are the offsets that may hold transaction markers which are not durable. All markers below first are
// durable, and none lies at or above end.
type markers struct{ first, end record.Offset }

// MarkerAppended records that the last batch of the log is a transaction marker.
func (p *Partition) MarkerAppended(base record.Offset) {
	if !p.hasUnsyncedMarker() {
		p.markers.first = base
	}
	p.markers.end = p.Ends.Log
}

// HasMarkers reports whether the log has a transaction marker of a producer that it still remembers.
func (p *Partition) HasMarkers() bool { return p.markers.end > 0 }

func (p *Partition) hasUnsyncedMarker() bool { return p.Ends.Durable < p.markers.end }

// awaitsMarker reports whether a marker keeps the records from its offset on from counting until the next sync.
func (p *Partition) awaitsMarker() bool { return p.SyncsMarkers && p.hasUnsyncedMarker() }

// markedEnd returns the offset below which all records are written and all markers are durable.
func (p *Partition) markedEnd() record.Offset {
	if p.hasUnsyncedMarker() {
		return min(p.Written, max(p.Ends.Durable, p.markers.first))
	}
	return p.Written
}

// CommittedMarkersDurable reports whether this replica has synced every marker that consumers can read. It may not
// have done so after a restart, while it catches up, or just after SyncsMarkers was set.
func (p *Partition) CommittedMarkersDurable() bool { return p.markedEnd() >= p.ReadEnd() }
