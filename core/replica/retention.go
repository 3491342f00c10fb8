package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
)

// StartRetention schedules the next retention check. It is first called when all logs are recovered.
func (l *Logs) StartRetention() { l.After(env.Key(env.TimerRetention, 0), l.Config.RetentionCheckMs) }

// RetentionDue queues all partitions for an incremental check.
func (l *Logs) RetentionDue() {
	l.retentionQueue = l.SortedReplicas()
	l.StartRetention()
}

// DeleteOldSegmentsSlice checks up to n partitions and deletes their expired segments.
func (l *Logs) DeleteOldSegmentsSlice(n int) {
	if len(l.retentionQueue) == 0 { // the common case
		return
	}
	n = min(n, len(l.retentionQueue))
	for _, id := range l.retentionQueue[:n] {
		if rep, ok := l.Replicas[id]; ok {
			l.deleteOldSegments(rep)
			l.reportHanging(rep)
		}
	}
	if l.retentionQueue = l.retentionQueue[n:]; len(l.retentionQueue) == 0 {
		l.retentionQueue = nil
	}
}

// deleteOldSegments deletes a partition's expired segments. If the active segment has expired too, it first rolls an
// empty segment with a snapshot of the log's state. The name of that file is then the only record of the log end
// offset.
func (l *Logs) deleteOldSegments(rep *Replica) {
	if rep.Failed() != errcode.None || rep.Cutting() || rep.Held || rep.Restoring || rep.Leading() && rep.StartInTier ||
		l.DeletionsPaused() {
		return
	}
	start, rest, ok := rep.ExpiresBelow(l.HoldLimit(rep), l.ExpiryTimeFor(rep.Retention.Ms))
	if !ok {
		return
	}
	if rest {
		rep.Rest(l.Now.Wall, rep.Roll.Index)
		l.Roll(rep, rep.Ends.Log)
	}
	gone := rep.Retain(start)
	l.StartMoved(rep)
	if gone {
		l.Note(contract.NoteSegmentsDeleted, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
			env.Number("logStart", rep.Start))
		l.DeleteFiles(rep, rep.Start)
	}
}

// StartMoved must be called when a log start offset may have advanced.
func (l *Logs) StartMoved(rep *Replica) {
	rep.forgetLost()
	// The last stable offset follows the log start. The records in between are gone, so they must not wake a fetch.
	rep.readable.Stable = max(rep.readable.Stable, min(rep.LogStart(), rep.LastStable()))
	l.MarkSessions(rep.ID)
}
