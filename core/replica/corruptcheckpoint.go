package replica

import (
	"odradek/core/env"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
)

// A node that finds corruption lowers the recovery point, so that the next recovery finds it too. That point may be the
// only proof that later records were durable. Without it, recovery could take a corrupt batch in the active segment for
// a torn tail, and truncate all records after it. Recovery never truncates a closed segment, so the node first rolls
// the log, and lowers the point only after a Checkpoint has made the roll durable (design record 4).

// hasUncheckpointedCorruption reports whether the next recovery could skip or truncate a known corrupt range.
func (l *Logs) hasUncheckpointedCorruption(rep *Replica) bool {
	return len(rep.Lost) > 0 && rep.isOnline() && !rep.Cutting() &&
		(rep.limitToIntact(rep.Point) < rep.Point || rep.activeBase() < rep.lostEnd())
}

// CheckpointCorruption requests a Checkpoint of a corrupt log without waiting for the next pass. During a shutdown, the
// closing pass does that.
func (l *Logs) CheckpointCorruption(rep *Replica) {
	if l.Stop == env.Serving && !rep.checkpointing && l.hasUncheckpointedCorruption(rep) &&
		l.logdir.Dirs[rep.Dir].Visit(rep.ID) {
		l.passesPending = true
	}
}

// closeAffectedSegment rolls a corrupt log if its active segment has corrupt records, or records below the recovery
// point.
func (l *Logs) closeAffectedSegment(rep *Replica) {
	if rep.activeBase() < max(rep.Point, rep.lostEnd()) {
		rep.Rest(l.Now.Wall, rep.Roll.Index)
		l.Roll(rep, rep.Ends.Log)
	}
}

// lowerPointToCorruption lowers the recovery point after a Checkpoint, if all records below it are in closed segments.
func (l *Logs) lowerPointToCorruption(rep *Replica) {
	if l.hasUncheckpointedCorruption(rep) && rep.Point <= rep.closedBelow {
		rep.Point = rep.limitToIntact(rep.Point)
		l.logdir.Files.Want(rep.Dir, checkpoint.RecoveryPoints)
	}
}

// activeBase returns the base offset of the active segment, or the log end offset if there is no segment.
func (r *Replica) activeBase() record.Offset {
	if segments := r.Segments(); len(segments) > 0 {
		return segments[len(segments)-1].Base
	}
	return r.Ends.Log
}

// lostEnd returns the end of the last lost range within the log. The replica must have one.
func (r *Replica) lostEnd() record.Offset { return min(r.Lost[len(r.Lost)-1].To, r.Ends.Log) }
