package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
)

// StartRetention sets the first look for segments to delete. It begins with the broker, which is
// when all logs are known.
func (l *Logs) StartRetention() { l.After(env.Key(env.TimerRetention, 0), l.Config.RetentionCheckMs) }

// RetentionDue queues every partition; they are looked at in slices.
func (l *Logs) RetentionDue() {
	l.retentionQueue = l.SortedReplicas()
	l.StartRetention()
}

// DeleteOldSegmentsSlice looks at up to n partitions and deletes the segments that retention gives
// up.
func (l *Logs) DeleteOldSegmentsSlice(n int) {
	if len(l.retentionQueue) == 0 { // as in nearly every Step
		return
	}
	n = min(n, len(l.retentionQueue))
	for _, id := range l.retentionQueue[:n] {
		if rep, ok := l.Replicas[id]; ok {
			l.deleteOldSegments(rep)
			l.tellHanging(rep)
		}
	}
	if l.retentionQueue = l.retentionQueue[n:]; len(l.retentionQueue) == 0 {
		l.retentionQueue = nil
	}
}

// deleteOldSegments deletes a partition's expired segments. When the active one goes too, an empty
// segment at the log end takes its place first, with the state of all that was before: the file's
// name is all that then says where the log stands.
func (l *Logs) deleteOldSegments(rep *Replica) {
	if rep.Failed() != errcode.None || rep.Cutting() || rep.Held || rep.Restoring || rep.Leading() && rep.StartInTier {
		return
	}
	start, rest, ok := rep.Expires(l.Now.Wall)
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

// StartMoved carries on that a log start may have moved.
func (l *Logs) StartMoved(rep *Replica) {
	rep.forgetLost()
	l.MarkSessions(rep.ID)
}
