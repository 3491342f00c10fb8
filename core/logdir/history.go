package logdir

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// history is the evidence.History of one directory, with the state of its file.
type history struct {
	evidence.History
	missed  bool   // the directory was not in use during the previous incarnation
	version uint64 // of the latest Store
	stored  uint64 // the latest version that is on the disk; 0: the file lacks this incarnation

	rolesDue bool // a role has changed that a replica needs on the disk

	lastEpochs map[stream.ID]record.Epoch // LastEpochs at the start
	superseded []evidence.LastEpoch       // those that the log does not reach
}

// BootHistories adds this incarnation to the history of each directory. metadataEnd is where the
// node's metadata log ends. It returns how far the histories know that log to be committed.
func (l *Dirs) BootHistories(dirs []contract.Dir, metadataEnd record.Offset) (committed record.Offset) {
	for i := range dirs {
		h := evidence.ParseHistory(dirs[i].History)
		l.histories = append(l.histories, history{History: h})
		committed = max(committed, h.MetadataEnd)
	}
	previous := l.histories[contract.MetadataDir].Last()
	anyClean := slices.ContainsFunc(dirs, func(d contract.Dir) bool { return d.Clean })
	for i := range l.histories {
		h := &l.histories[i]
		h.missed = len(h.Incarnations) > 0 && h.Last() != previous
		h.TracksRoles = h.TracksRoles && !h.missed
		switch {
		case committed > metadataEnd || h.missed || anyClean && !dirs[i].Clean:
			h.Doubt(0) // the metadata log does not show how old this directory is
		case dirs[i].Clean:
		case stream.DirID(i) == contract.MetadataDir || len(h.Incarnations) == 0:
			h.Doubt(metadataEnd)
		default:
			h.Doubt(h.MetadataEnd) // it may be an earlier snapshot than the metadata directory
		}
		h.Add(l.Incarnation)
		h.takeLastEpochs(&dirs[i])
	}
	return committed
}

// StoreHistories writes the history of each working directory.
func (l *Dirs) StoreHistories() {
	for i := range l.histories {
		if !l.Dirs[i].Failed {
			l.storeHistory(stream.DirID(i))
		}
	}
}

func (l *Dirs) storeHistory(dir stream.DirID) {
	h := &l.histories[dir]
	h.version++
	h.rolesDue = false
	l.Effects.Stores = append(l.Effects.Stores, contract.Store{
		Slot: contract.Slot{Dir: dir, Name: evidence.HistoryFile}, Version: h.version, Bytes: h.Append(nil)})
}

// AdvanceHistories records in each directory without a metadata log that it was in use at metadataEnd, which must be
// committed and durable. It returns false if a directory is still writing its history: call it again later.
func (l *Dirs) AdvanceHistories(metadataEnd record.Offset) (done bool) {
	done = true
	for i := range l.histories {
		switch h, dir := &l.histories[i], stream.DirID(i); {
		case dir == contract.MetadataDir || l.Dirs[i].Failed || h.MetadataEnd >= metadataEnd:
		case h.stored < h.version:
			done = false
		default:
			h.MetadataEnd = metadataEnd
			l.storeHistory(dir)
		}
	}
	return done
}

// HistoryStored is called when the history of a directory is on the disk.
func (l *Dirs) HistoryStored(dir stream.DirID, version uint64) { l.histories[dir].stored = version }

// HistoriesStored reports whether each working directory has this incarnation on the disk. The node
// must not register earlier.
func (l *Dirs) HistoriesStored() bool {
	for i := range l.histories {
		if l.histories[i].stored == 0 && !l.Dirs[i].Failed {
			return false
		}
	}
	return true
}

// Histories returns the histories of the directories that the broker registers.
func (l *Dirs) Histories() (dirs []evidence.Directory) {
	for i := range l.histories {
		if !l.Dirs[i].Failed && !l.MetadataOnly(stream.DirID(i)) {
			dirs = append(dirs, evidence.Directory{ID: l.Dirs[i].ID, Incarnations: l.histories[i].Incarnations})
		}
	}
	return dirs
}

// MetadataHistory returns the history of the metadata directory.
func (l *Dirs) MetadataHistory() evidence.Directory {
	return evidence.Directory{ID: l.Dirs[contract.MetadataDir].ID,
		Incarnations: l.histories[contract.MetadataDir].Incarnations}
}

// RanAs reports whether an incarnation has used the metadata directory.
func (l *Dirs) RanAs(incarnation record.UUID) bool {
	return len(l.histories) > 0 && slices.Contains(l.histories[contract.MetadataDir].Incarnations, incarnation)
}

// Missed reports whether a directory comes back after an incarnation that ran without it.
func (l *Dirs) Missed(dir stream.DirID) bool { return l.histories[dir].missed }

// Unverified reports whether the replicas of a directory may be older than the cluster believes.
// They are at least as recent as the metadata offset since.
func (l *Dirs) Unverified(dir stream.DirID) (since record.Offset, unverified bool) {
	if int(dir) >= len(l.histories) {
		return 0, false
	}
	return l.histories[dir].Since, l.histories[dir].Unverified
}

// AnyUnverified reports whether a directory is Unverified.
func (l *Dirs) AnyUnverified() bool {
	return slices.ContainsFunc(l.histories, func(h history) bool { return h.Unverified })
}

// UpdateHistories records that this incarnation is registered, and whether all replicas are verified.
// metadataEnd must be committed and durable.
func (l *Dirs) UpdateHistories(metadataEnd record.Offset, verified bool) {
	for i := range l.histories {
		h := &l.histories[i]
		h.Registered(metadataEnd)
		h.Unverified = h.Unverified && !verified
		if verified && !h.Stopped {
			h.LastEpochs, h.lastEpochs = h.superseded, nil // a crash before the repair must not hide these
		}
	}
	l.StoreHistories()
}

// DoubtAll marks all directories as unverified and of unknown age.
func (l *Dirs) DoubtAll() {
	for i := range l.histories {
		l.histories[i].Doubt(0)
	}
}
