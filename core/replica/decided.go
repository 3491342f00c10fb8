package replica

import "odradek/core/record"

// Decided returns the offset below which every transaction has a marker that is durable on this replica and on all
// replicas that may lead. Compaction and uploads must stay below it. It is normally the last stable offset.
func (l *Logs) Decided(rep *Replica) record.Offset {
	if !rep.HasMarkers() {
		return rep.LastStable()
	}
	// Until the leader has confirmed a change of the topic's settings, other replicas may have unsynced markers.
	if p := l.CommittedPartition(rep); p == nil || len(p.Unflushed) > 0 || !rep.CommittedMarkersDurable() {
		return min(rep.Start, rep.ReadEnd())
	}
	return rep.LastStable()
}
