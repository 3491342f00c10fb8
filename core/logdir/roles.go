package logdir

import (
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// The history file of each directory stores the roles of its replicas (see evidence.Role and design record 77).

// RoleOf returns the latest role of a replica. After a move between directories, that role may still be stored in the
// old directory.
func (l *Dirs) RoleOf(dir stream.DirID, id stream.ID) (role evidence.Role, ok bool) {
	for i := range l.histories {
		r, has := l.histories[i].Roles[id]
		if has && (!ok || r.Epoch > role.Epoch || r.Epoch == role.Epoch && stream.DirID(i) == dir) {
			role, ok = r, true
		}
	}
	return role, ok
}

// ContradictsRole reports whether a log with the given end offset and last epoch is an outdated copy of the log that
// its role describes. A log that has matched its leader's log is truncated only after a later epoch is recorded on
// disk. Until then, a crash can shorten the log, but cannot replace its last records with records of an earlier epoch.
func (l *Dirs) ContradictsRole(dir stream.DirID, id stream.ID, end record.Offset, last record.Epoch) bool {
	role, ok := l.RoleOf(dir, id)
	return ok && l.TracksRoles(dir) && role.Matched == role.Epoch && end >= role.End && last < role.Tail
}

// SetRole changes the role of a replica. The next write of the directory's history includes it.
func (l *Dirs) SetRole(dir stream.DirID, id stream.ID, role evidence.Role) {
	if int(dir) >= len(l.histories) {
		return
	}
	h := &l.histories[dir]
	if h.Roles == nil {
		h.Roles = evidence.Roles{}
	}
	h.Roles[id] = role
}

// WantRoles schedules a write of a directory's history, and returns the version that will contain the current roles.
func (l *Dirs) WantRoles(dir stream.DirID) (version uint64) {
	if int(dir) >= len(l.histories) {
		return 0
	}
	l.histories[dir].rolesDue = true
	return l.histories[dir].version + 1
}

// StoreRoles starts the writes that WantRoles has scheduled. Each directory has at most one write in flight.
func (l *Dirs) StoreRoles() {
	for i := range l.histories {
		if h := &l.histories[i]; h.rolesDue && h.stored == h.version && !l.Dirs[i].Failed {
			l.storeHistory(stream.DirID(i))
		}
	}
}

// ForgetRole removes the role of a replica that has left this node.
func (l *Dirs) ForgetRole(id stream.ID) {
	for i := range l.histories {
		delete(l.histories[i].Roles, id)
	}
}

// TracksRoles reports whether a directory has recorded every role of its replicas.
func (l *Dirs) TracksRoles(dir stream.DirID) bool {
	return int(dir) < len(l.histories) && l.histories[dir].TracksRoles && !l.ranKafka
}

// SetRanKafka records whether the previous process on these directories was Apache Kafka, which leaves the roles in
// place without updating them.
func (l *Dirs) SetRanKafka(ran bool) { l.ranKafka = ran }

// TrackRoles marks the roles as complete. It is called when the role of every recovered replica covers all epochs in
// which the replica may have taken part. It removes the roles of partitions that are no longer assigned to this node.
func (l *Dirs) TrackRoles(assigned func(stream.ID) bool) {
	for i := range l.histories {
		h := &l.histories[i]
		h.TracksRoles = true
		for _, id := range h.Roles.Sorted() {
			if !assigned(id) {
				delete(h.Roles, id)
			}
		}
	}
}
