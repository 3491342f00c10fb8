package replica

import (
	"odradek/core/image"
	"odradek/core/record"
)

// Decided returns the offset below which the outcome of every transaction is final: its marker is durable on this
// replica and on all replicas that can become the leader. Compaction and uploads must stay below this offset. It is
// normally the last stable offset.
func (l *Logs) Decided(rep *Replica) record.Offset {
	if !rep.HasMarkers() {
		return rep.LastStable()
	}
	// Until the leader has confirmed a change of the topic's settings, other replicas may have unsynced markers.
	if p := l.CommittedPartition(rep); p == nil || l.awaitsConfirmation(p) || !rep.CommittedMarkersDurable() {
		return min(rep.Start, rep.ReadEnd())
	}
	return rep.LastStable()
}

// awaitsConfirmation reports whether the leader has yet to confirm that the replicas have synced their logs. A Kafka
// leader never does, and does not sync markers either.
func (l *Logs) awaitsConfirmation(p *image.Partition) bool {
	leader, known := l.Committed.Broker(p.Leader)
	return len(p.Unflushed) > 0 && (p.Leader == l.Self || !known || leader.Ours())
}
