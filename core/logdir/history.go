package logdir

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// history is the evidence.History of one directory, with the write state of its file.
type history struct {
	evidence.History
	missed  bool   // the directory was not in use during the previous incarnation
	version uint64 // the version of the latest write
	stored  uint64 // the latest durable version, or 0 if the file lacks this incarnation

	rolesDue bool // a changed role must be written to disk

	nextEndAt contract.Instant // the earliest time at which RecordMetadataEnd writes the file again

	lastEpochs map[stream.ID]record.Epoch // the LastEpochs that were read at startup
	superseded []evidence.LastEpoch       // the entries whose log now ends in an earlier epoch
}

// BootHistories adds this incarnation to the history of each directory. metadataEnd is the end offset of the node's
// metadata log. The result is the highest committed metadata offset that any history records.
func (l *Dirs) BootHistories(dirs []contract.Dir, metadataEnd record.Offset) (committed record.Offset) {
	for i := range dirs {
		h := evidence.ParseHistory(dirs[i].History)
		l.histories = append(l.histories, history{History: h})
		committed = max(committed, h.MetadataEnd)
	}
	if l.Clock.Compared {
		l.ResumeClock(l.histories[contract.MetadataDir].Clock)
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
		h.loadLastEpochs(&dirs[i])
	}
	return committed
}

// StoreHistories writes the history of each online directory.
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
	if dir == contract.MetadataDir && l.Clock.Compared {
		h.Clock = l.ClockJumps.Save(l.NowMs())
	}
	l.BeginWait(dir, historyLog(dir), record.Offset(h.version), demotion.Synced)
	l.Effects.Stores = append(l.Effects.Stores, contract.Store{
		Slot: contract.Slot{Dir: dir, Name: evidence.HistoryFile}, Version: h.version, Bytes: h.Append(nil)})
}

// AdvanceHistories records that each directory other than the metadata directory was in use at the offset metadataEnd,
// which must be committed and durable. It returns false if a directory is still writing its history, in which case the
// caller must retry later.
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

// pausePerRole spaces the writes of RecordMetadataEnd by the size of the file, in nanoseconds.
const pausePerRole = 50_000

// RecordMetadataEnd stores in the metadata directory how far its log is committed and durable. Without that record, a
// voter could not tell a log that has lost its newest batches from one that a crash has interrupted, and would help to
// elect a leader that lacks them. The caller must repeat the call, because it may have to skip the write.
func (l *Dirs) RecordMetadataEnd(end record.Offset) {
	h := &l.histories[contract.MetadataDir]
	if h.MetadataEnd < end && h.stored == h.version && l.Now.Mono >= h.nextEndAt {
		h.MetadataEnd, h.nextEndAt = end, l.Now.Mono+contract.Instant(len(h.Roles))*pausePerRole
		l.storeHistory(contract.MetadataDir)
	}
}

// HistoryStored is called when the history of a directory is on the disk.
func (l *Dirs) HistoryStored(dir stream.DirID, version uint64) {
	l.histories[dir].stored = version
	l.CompleteWait(historyLog(dir), record.Offset(version), demotion.Synced)
}

// HistoriesStored reports whether this incarnation is durably recorded in each online directory. The node must not
// register before that.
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

// LossAccepted reports whether the operator has chosen this node's metadata log with --accept-data-loss.
func (l *Dirs) LossAccepted() bool { return l.histories[contract.MetadataDir].LossAccepted }

// SetLossAccepted changes that choice. The next write of the metadata directory's history stores it.
func (l *Dirs) SetLossAccepted(accepted bool) {
	l.histories[contract.MetadataDir].LossAccepted = accepted
}

// RanAs reports whether an incarnation has used the metadata directory.
func (l *Dirs) RanAs(incarnation record.UUID) bool {
	return len(l.histories) > 0 && slices.Contains(l.histories[contract.MetadataDir].Incarnations, incarnation)
}

// CaughtUpWith returns the incarnation that SetCaughtUpWith has last stored.
func (l *Dirs) CaughtUpWith() record.UUID { return l.histories[contract.MetadataDir].CaughtUpWith }

// SetCaughtUpWith stores that the metadata log has regained the records of an incarnation that ran on a lost disk.
func (l *Dirs) SetCaughtUpWith(incarnation record.UUID) {
	l.histories[contract.MetadataDir].CaughtUpWith = incarnation
	l.storeHistory(contract.MetadataDir)
}

// Missed reports whether the previous process of this node ran without the directory.
func (l *Dirs) Missed(dir stream.DirID) bool { return l.histories[dir].missed }

// Unverified reports whether the replicas of a directory may be older than the cluster's metadata indicates. They are
// at least as recent as the returned metadata offset.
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
			// Keep these entries in case the node crashes before the repair.
			h.LastEpochs, h.lastEpochs = h.superseded, nil
		}
	}
	l.StoreHistories()
}

// MarkAllUnverified marks all directories as unverified and of unknown age.
func (l *Dirs) MarkAllUnverified() {
	for i := range l.histories {
		l.histories[i].Doubt(0)
	}
}
