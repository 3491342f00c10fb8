package replica

import "odradek/core/stream"

// Share sets whether share groups read the replica, and so whether TakeShared reports it.
func (r *Replica) Share(shared bool) { r.shared = shared }

// SharedChanged records that a replica's role or readable end may have changed.
func (l *Logs) SharedChanged(rep *Replica) {
	if rep.shared {
		l.sharedChanges = append(l.sharedChanges, rep.ID)
	}
}

// TakeShared returns the shared replicas that have changed since the last call. The result is valid
// until the next change.
func (l *Logs) TakeShared() []stream.ID {
	changed := l.sharedChanges
	l.sharedChanges = l.sharedChanges[:0]
	return changed
}
