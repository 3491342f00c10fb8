package metadata

import (
	"odradek/core/contract"
	"odradek/core/record"
)

// A transfer of a snapshot starts again if retention deletes the snapshot or the log behind it. On a slow link or with
// frequent snapshots, a node would then never catch up.

// snapshotHold is how long retention spares a snapshot after a part of it was sent, in nanoseconds. It covers the
// transfer of that part, and the time in which the receiver loads the snapshot.
const snapshotHold = 30_000_000_000

// holdSnapshot protects a snapshot whose transfer needs several requests.
func (l *Log) holdSnapshot(end record.Offset) {
	if l.snaps.held == nil {
		l.snaps.held = map[record.Offset]contract.Instant{}
	}
	l.snaps.held[end] = l.Now.Mono + snapshotHold
}

// releaseSnapshot reports whether retention may delete a snapshot, and forgets an expired hold.
func (l *Log) releaseSnapshot(end record.Offset) bool {
	if until, held := l.snaps.held[end]; held && l.Now.Mono < until {
		return false
	}
	delete(l.snaps.held, end)
	return true
}
