package segment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/logdir"
	"odradek/core/stream"
	"odradek/disk/segment/internal/journal"
)

// The journal file is divided into slots of equal size. Each holds one part. Parts are numbered consecutively, and a
// new part takes an unused slot or that of the oldest part.

const (
	// journalParts is the number of parts that the journal uses in rotation, unless write-behind lets it grow.
	journalParts = journal.MinParts
	// maxJournalParts is the number of parts to which write-behind lets the journal grow.
	maxJournalParts = 16
	// maxFreeingSyncs is the number of logs that one Round syncs to free the journal. Appends to new segments and
	// large appends wait for that Round.
	maxFreeingSyncs = 16
	// freeingRoundsPerPart is the number of Rounds that are expected to finish while one part is written.
	freeingRoundsPerPart = 16
)

// oldestPart returns the number of the oldest part that has a slot.
func (j *journalWriter) oldestPart() uint64 { return j.part + 1 - uint64(len(j.slots)) }

// partStart returns the file position of the current part.
func (j *journalWriter) partStart() int64 { return j.slots[len(j.slots)-1] * j.size }

// liveLogs returns the logs whose oldest live entry is in the given part. An entry is live until the log's own file has
// been synced.
func (j *journalWriter) liveLogs(part uint64) []*Log {
	list := &j.live[part%maxJournalParts]
	*list = slices.DeleteFunc(*list, func(l *Log) bool {
		if l.since != part && l.listed == part {
			l.listed = 0
		}
		return l.since != part
	})
	return *list
}

// allLiveLogs returns the logs that have data that is durable only in the journal.
func (j *journalWriter) allLiveLogs() (logs []*Log) {
	for part := j.oldestPart(); part <= j.part; part++ {
		logs = append(logs, j.liveLogs(part)...)
	}
	return logs
}

// hasLiveEntries reports whether any log has data that is durable only in the journal.
func (j *journalWriter) hasLiveEntries() bool { return len(j.allLiveLogs()) > 0 }

// hasTooManyLiveLogs reports whether Options.MaxUnsyncedFiles is reached. It may still count logs that have been
// synced, until freeOldParts removes those from the lists.
func (d *Dir) hasTooManyLiveLogs() bool {
	n := 0
	for i := range d.journal.live {
		n += len(d.journal.live[i])
	}
	return d.options.MaxUnsyncedFiles > 0 && n >= d.options.MaxUnsyncedFiles
}

// blockingLogs returns the logs that must be synced before the next part can begin.
func (j *journalWriter) blockingLogs() []*Log {
	if len(j.slots) < j.partCount {
		return nil
	}
	return j.liveLogs(j.oldestPart())
}

// reserve reports whether a record fits. If the current part is full, it begins the next one, provided that this
// overwrites no live entries.
func (j *journalWriter) reserve(size int64) bool {
	if j.writePos+size <= j.size {
		return true
	}
	if len(j.blockingLogs()) > 0 {
		return false
	}
	if len(j.slots) < j.partCount {
		j.slots = append(j.slots, int64(len(j.slots)))
	} else {
		j.slots = append(j.slots[1:], j.slots[0])
	}
	j.part, j.writePos = j.part+1, 0
	return true
}

// makeJournalRoom syncs logs until a record fits. No Round may be in flight.
func (d *Dir) makeJournalRoom(size int64) error {
	for !d.journal.reserve(size) {
		if err := d.change(d.journal.blockingLogs()[0], (*fileWriter).seal); err != nil {
			return err
		}
	}
	return nil
}

// track records that the journal covers the log's active segment up to upTo.
func (j *journalWriter) track(l *Log, upTo int64) {
	if l.safe = upTo; l.since == 0 {
		j.setOldestEntry(l, j.part)
	}
}

func (j *journalWriter) setOldestEntry(l *Log, part uint64) {
	if l.since = part; l.listed != part {
		list := &j.live[part%maxJournalParts]
		l.listed, *list = part, append(*list, l)
	}
}

// retainsPart reports whether entries of the given part can still be read.
func (j *journalWriter) retainsPart(part uint64) bool {
	first := j.oldestPart()
	if j.writePos == 0 {
		first-- // The oldest part has not been overwritten yet.
	}
	return part != 0 && part >= first
}

// adjustPartCount lets the journal grow with the number of logs that depend on it, so that each of their syncs covers
// more data. It never shrinks, and does not grow if that could make disk space scarce.
func (d *Dir) adjustPartCount() {
	j := &d.journal
	if d.options.Tails == nil ||
		d.free.Load() < 2*(logdir.AmpleSpace+d.options.Tails.Limit()+maxJournalParts*j.size) {
		j.partCount = max(len(j.slots), journalParts)
		return
	}
	wanted := (int64(len(j.allLiveLogs()))*d.options.JournalPerLog + j.size - 1) / j.size
	j.partCount = max(j.partCount, int(min(wanted, maxJournalParts)))
}

// freeOldParts adds logs with live entries in the older half of the journal to the next Round. Their commits continue
// during that Round.
func (d *Dir) freeOldParts() {
	j := &d.journal
	young, room := uint64(j.partCount/2), d.options.Limits.Of(maxFreeingSyncs)
	if j.abandoned || d.hasTooManyLiveLogs() {
		young = 0
	} else if d.options.Tails != nil {
		room = min(room, j.freeingPace(young))
	}
	for part := j.oldestPart(); len(j.slots) > 0 && part+young <= j.part && room > 0; part++ {
		logs := j.liveLogs(part)
		for i := 0; i < len(logs) && room > 0; i++ {
			if l := logs[i]; l.use == logIdle {
				room--
				d.wantRound(l, roundRequired)
			}
		}
	}
}

// freeingPace returns how many logs a Round must sync so that each part is free before it is needed. Commits wait for
// the disk behind those syncs, so it is one wherever that suffices.
func (j *journalWriter) freeingPace(young uint64) (syncs int) {
	logs := 0
	for part := j.oldestPart(); part+young <= j.part; part++ {
		logs += len(j.liveLogs(part))
		rounds := max((j.partCount-1-int(j.part-part))*freeingRoundsPerPart, 1)
		syncs = max(syncs, (logs+rounds-1)/rounds)
	}
	return syncs
}

// dropAbandonedJournal removes a journal that takes no more records, once no log depends on it. The next commit then
// creates a new one.
func (d *Dir) dropAbandonedJournal(events []contract.Event) []contract.Event {
	if j := &d.journal; !j.abandoned || len(d.commits) > 0 || j.hasLiveEntries() {
		return events
	}
	if err := d.dropJournal(); err != nil {
		return d.fence(stream.ID{}, err, events)
	}
	return events
}
