package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// When free disk space is low, a log directory stops using the space that only makes writes faster: the journal,
// zero-filled regions and preallocated blocks (decision 39).

// SetScarce sets whether free disk space is low. While it is, the Dir uses neither the journal nor zero-filling.
func (d *Dir) SetScarce(scarce bool) {
	if scarce && !d.scarce {
		d.journal.linger = 0
		for _, l := range d.logs { // any order: independent
			if l.use != logDetached { // Otherwise the end of its task does this.
				l.files.assumePreallocated()
			}
		}
	}
	d.scarce = scarce
}

// assumePreallocated makes the next Reclaim trim the active segment. A previous process that crashed may have
// preallocated blocks that this process has not recorded.
func (l *logFiles) assumePreallocated() {
	if s := l.last(); s != nil && stream.Room(int64(s.size)) > 0 {
		s.room = max(s.room, int64(s.size)+1)
	}
}

// Reclaim frees the journal and the preallocated space. Call it repeatedly while disk space is low, and begin a group
// commit after each call, because the journal can be removed only after a group commit has synced the logs that depend
// on it. Reclaim skips the logs for which busy returns true, which may be written concurrently (see Ahead).
func (d *Dir) Reclaim(busy func(stream.ID) bool, events []contract.Event) []contract.Event {
	if !d.scarce || d.fenced != nil || d.closes {
		return events
	}
	for _, id := range d.Streams() {
		l := d.logs[id]
		if l.since != 0 {
			d.wantRound(l, roundRequired)
		}
		if l.files.placed > 0 || busy(id) || d.HasBacklog(id) || d.swapping(l) {
			continue
		}
		if err := l.files.trim(); err != nil {
			return d.fence(id, err, events)
		}
	}
	if err := d.dropIdleJournal(); err != nil {
		return d.fence(stream.ID{}, err, events)
	}
	return events
}

// dropIdleJournal removes the journal, unless a log or a commit in flight still depends on it. The markers stay.
func (d *Dir) dropIdleJournal() error {
	if j := &d.journal; len(d.commits) > 0 || j.file == nil || j.hasLiveEntries() {
		return nil
	}
	return d.dropJournal()
}
