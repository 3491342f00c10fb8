package cluster

import (
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// trackedLog returns the log of a partition in the newest metadata. It is empty in a single-node cluster.
func (w *World) trackedLog(topic string, partition int32) *oracle.TrackedLog {
	if w.Newest != nil {
		if t, ok := w.Newest.Topic(topic); ok {
			return w.Tracker.Log(stream.ID{Topic: t.ID, Partition: partition}, topic)
		}
	}
	return &oracle.TrackedLog{}
}

// Overwritten reports, at the end of a run, whether a record that a leader appended at an offset may be lost. That is
// the case if leaders have appended the offset twice, or if the log now ends at or below it.
func (w *World) Overwritten(topic string, partition int32, offset record.Offset) bool {
	p := w.Ledger.OraclePartition(topic, partition)
	_, log, led := w.Leads(topic, partition)
	return p == nil || !led || offset >= log.LogEnd || len(w.trackedLog(topic, partition).AppendedAt(offset)) > 1
}
