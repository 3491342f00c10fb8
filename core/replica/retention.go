package replica

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/stream"
)

// maxSlackMs bounds the result of slackMs.
const maxSlackMs = 3_600_000

// StartRetention schedules the next retention check. It is first called when all logs are recovered.
func (l *Logs) StartRetention() { l.After(env.Key(env.TimerRetention, 0), l.Config.RetentionCheckMs) }

// RetentionDue queues all partitions for an incremental check.
func (l *Logs) RetentionDue() {
	l.retentionQueue = l.SortedReplicas()
	l.StartRetention()
}

// DeleteOldSegmentsSlice checks up to n partitions for expired segments.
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

// deleteOldSegments deletes the segments that have no record above the log start. A leader also proposes the log start
// that retention leaves.
func (l *Logs) deleteOldSegments(rep *Replica) {
	isBusy := rep.Cutting() || rep.Held || rep.Restoring
	if !rep.isOnline() || isBusy || l.DeletionsPaused() {
		return
	}
	if startsInTier := rep.Leading() && rep.StartInTier; !startsInTier && rep.HasDeletedSegment() {
		l.deleteLocally(rep, rep.Start)
	}
	if rep.Leading() {
		l.proposeRetention(rep)
	}
}

// proposeRetention proposes the bounds that a leader's retention check finds. If the log has merely grown, it does so
// once per slackMs. A copy of the log cannot tell when the records after the last proposal have arrived.
func (l *Logs) proposeRetention(rep *Replica) {
	before := l.nextBounds(rep)
	b := l.surveyed(rep, rep.withTombstones(before))
	if !rep.StartInTier {
		limit := min(rep.HighWatermark(), l.HoldLimit(rep))
		b.Start = max(b.Start, rep.ExpiredSinceArrival(rep.Retention, b, l.ExpiryTimeFor(rep.Retention.Ms), limit))
	}
	hasOnlyGrown := b.Start == before.Start && b.Tombstones == before.Tombstones && slices.Equal(b.Late, before.Late)
	if isRecent := rep.surveyedAtMs > 0 && l.NowMs()-rep.surveyedAtMs < rep.slackMs(); hasOnlyGrown && isRecent {
		b = before
	} else {
		rep.surveyedAtMs = l.NowMs()
	}
	l.propose(rep, b)
}

// Arrivals returns a leader's bounds with all late arrivals, including those that it has yet to propose.
func (l *Logs) Arrivals(rep *Replica) stream.Bounds { return l.surveyed(rep, l.nextBounds(rep)) }

func (l *Logs) surveyed(rep *Replica, b stream.Bounds) stream.Bounds {
	if !l.Committed.CommitsBounds() {
		return b
	}
	slack := rep.slackMs()
	if rep.readOnly { // the records of a mirror are as old as in its source
		slack = math.MaxInt64
	}
	return rep.Survey(b, slack, l.Now.Wall, l.latestArrival())
}

// latestArrival returns the time after which an arrival can only be from a wrong clock. A clock that has just changed
// may be the wrong one, and must not make any record older.
func (l *Logs) latestArrival() record.UnixMillis {
	if l.ExpiryPaused() || l.ClockJumps.IsRecent(l.NowMs()) {
		return math.MaxInt64
	}
	return l.Now.Wall
}

// slackMs is the precision with which the cluster knows when a partition's records have arrived.
func (r *Replica) slackMs() int64 {
	if r.Retention.Ms < 0 {
		return maxSlackMs
	}
	return min(r.Retention.Ms/stream.MaxLateArrivals, maxSlackMs)
}

// AdvanceStart moves the log start to an offset that the cluster has decided, and reports whether that is higher. It
// deletes the active segment only if retention has expired it, because Kafka Streams empties some logs twice a minute.
func (l *Logs) AdvanceStart(rep *Replica, start record.Offset) bool {
	if start <= rep.Start {
		return false
	}
	if start == rep.Ends.Log && rep.Expired(rep.Retention, l.ExpiryTimeFor(rep.Retention.Ms), start) == start {
		l.rollActive(rep)
	}
	l.deleteBelow(rep, start)
	l.storeStart(rep)
	if l.Fetchers.Copies(rep.ID) {
		l.Fetchers.Advance(rep.Position()) // the leader may wait for it
	}
	return true
}

// deleteLocally advances the start of the local log, and deletes all segments that have no record above it.
func (l *Logs) deleteLocally(rep *Replica, start record.Offset) {
	if start == rep.Ends.Log {
		l.rollActive(rep)
	}
	l.deleteBelow(rep, start)
}

// rollActive begins an empty segment with a snapshot of the log's state, so that all records can be deleted. The name
// of that file is then the only record of the log end offset.
func (l *Logs) rollActive(rep *Replica) {
	if segments := rep.Segments(); len(segments) > 0 && segments[len(segments)-1].Size > 0 {
		rep.Rest(l.Now.Wall, rep.Roll.Index)
		l.Roll(rep, rep.Ends.Log)
	}
}

func (l *Logs) deleteBelow(rep *Replica, start record.Offset) {
	gone := rep.Retain(start)
	l.StartMoved(rep)
	if gone {
		l.Note(contract.NoteSegmentsDeleted, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
			env.Number("logStart", rep.LogStart()), env.Number("localStart", start))
		l.DeleteFiles(rep, start)
	}
}

// storeStart writes the log start to the checkpoint file, which Apache Kafka and earlier releases read.
func (l *Logs) storeStart(rep *Replica) {
	if !rep.BeginsDurably(rep.Start) {
		l.CheckpointLogStart(rep.ID, rep.Start)
		l.WantLogStart(rep)
	}
}

// StartMoved must be called when a log start offset may have advanced.
func (l *Logs) StartMoved(rep *Replica) {
	rep.forgetLost()
	// The last stable offset follows the log start. The records in between are gone, so they must not wake a fetch.
	rep.readable.Stable = max(rep.readable.Stable, min(rep.LogStart(), rep.LastStable()))
	l.MarkSessions(rep.ID)
}
