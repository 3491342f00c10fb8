package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// While free space is scarce, a directory does without the space that only makes writes faster:
// the journal, zero-filled steps and preallocated blocks (decision 39).

// SetScarce stops or resumes the use of the journal and of zero-filled steps.
func (d *Dir) SetScarce(scarce bool) {
	if scarce && !d.scarce {
		d.journal.linger = 0
		for _, l := range d.logs { // any order: independent
			// A process that crashed may have preallocated blocks that this one does not know of.
			if s := l.last(); s != nil && stream.Room(int64(s.size)) > 0 {
				s.room = max(s.room, int64(s.size)+1)
			}
		}
	}
	d.scarce = scarce
}

// Reclaim frees that space. Call it repeatedly while space is scarce, and begin a group commit after each call: the
// journal can only be removed after a group commit has synced the logs that depend on it. busy reports the streams that
// may be written concurrently (see Ahead); these are skipped.
func (d *Dir) Reclaim(busy func(stream.ID) bool, events []contract.Event) []contract.Event {
	if !d.scarce || d.fenced != nil || d.closes {
		return events
	}
	for _, id := range d.Streams() {
		l := d.logs[id]
		if l.since != 0 {
			l.presses = true
			d.wantRound(l)
		}
		if l.placed > 0 || busy(id) || d.swapping(l) {
			continue
		}
		if err := l.trim(); err != nil {
			return d.fence(id, err, events)
		}
	}
	if err := d.dropIdleJournal(); err != nil {
		return d.fence(stream.ID{}, err, events)
	}
	return events
}

// dropIdleJournal removes the journal, unless a log or the group commit in flight still depends on it.
func (d *Dir) dropIdleJournal() error {
	j := &d.journal
	if j.file == nil || j.hasLiveEntries() || d.round != nil && d.round.journal != nil {
		return nil
	}
	err := d.EndJournal()
	j.reset()
	return err
}
