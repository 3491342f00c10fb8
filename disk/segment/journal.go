package segment

import (
	"bytes"
	"errors"
	"slices"

	"odradek/core/limit"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// The journal makes small appends to many logs durable with one write and one sync (design record 19). A group commit
// writes each log's new bytes to the journal. The logs' own files are synced later: at a checkpoint, at a roll, or when
// the journal needs to reuse its space. The journal is read only after a power loss, when startup replays it into the
// logs before it recovers any of them.
//
//	append → <base>.log (page cache) ─ BeginSync ─ Write: appended bytes → journal ─ journal sync → Durable
//	                                 … sync of the .log file: its journal entries become obsolete
//
// The journal is stored in a directory whose name marks it as deleted. Apache Kafka and earlier releases therefore
// remove it first when they start on the log directory, so a stale journal is never replayed into logs that they have
// changed.
//
// Invariants:
//   - Up to Log.safe, every byte of a log's active segment is covered by the file's last sync or is in the journal. A
//     file is therefore journaled only from that position, and without gaps.
//   - A part of the journal is overwritten only after every log with an entry in it has been synced.
//   - Before a log is truncated, its files are synced and an entry voids all its earlier entries. Entries apply only to
//     the active segment.
const (
	journalFolder = "odradek-journal-0.ffffffffffffffffffffffffffffffff" + formats.DeleteSuffix
	journalFile   = journalFolder + "/journal" + formats.DeletedSuffix
)

// These constants limit a group commit that uses the journal.
const (
	journalMaxPerLog = 128 << 10 // maximum per log; above it, syncing the log's own file costs no more
	journalMaxBuffer = 4 << 20   // largest buffer that is reused
)

// journalLinger is the number of group commits that keep using the journal after one that covered many logs, even if
// they cover few. Those logs' files have no preallocated zeros, and still hold unsynced data from earlier commits.
const journalLinger = 16

// journalParts is the number of parts that the journal uses in rotation. A log's file is synced once in the time that
// it takes to fill all parts but one.
const journalParts = 4

// Each group commit writes one record: a header, followed by an entry for each log.
//
//	record: magic 4 | CRC-32C of the rest 4 | length of the entries 4 | sequence number 8 | entries
//	entry:  topic ID 16 | partition 4 | segment base offset 8 | position 8 | length 4 |
//	        length of the directory name 2 | directory name | data
const (
	journalMagic = 0x6f646a31 // odj1
	recordHeader = 20
	entryHeader  = 42
	voidLength   = 1<<32 - 1 // as an entry's length: voids all earlier entries of the log
)

// journal is the journal of one Dir. A group commit in flight has exclusive use of it.
type journal struct {
	file vfs.File // nil until a group commit first needs it
	seq  uint64   // sequence number of the next record
	size int64    // size of one part
	// The current part. Parts are numbered from 1, and each is stored in the slot given by its number modulo
	// journalParts.
	part           uint64
	writePos       int64                // position of the next record within the part
	lastRecordSize int64                // size of the last record
	partialBlock   []byte               // contents of the last block, up to writePos
	length         int64                // file size
	growStep       int64                // number of zero bytes by which the file grows
	linger         int                  // remaining group commits that use the journal even for few logs
	hasLinkFile    bool                 // journalLink exists
	isHardLinked   bool                 // journalLink is a hard link
	voids          int                  // number of void entries written
	buf            []byte               // buffer of the last write, unless it was large
	aligned        func(int) []byte     // allocates buffers if the file uses direct I/O
	live           [journalParts][]*Log // logs with live entries, by the slot of their Log.since
}

// journalSlice is the range of one log that a group commit writes to the journal.
type journalSlice struct {
	log        *Log
	id         stream.ID
	folder     string
	file       vfs.File
	base       record.Offset
	from, to   int64
	copied     *bytes.Buffer // the data, or nil if it must be read from the file
	unreadable bool
}

func (p *journalSlice) size() int64 { return entryHeader + int64(len(p.folder)) + p.to - p.from }

// nextJournalSlice returns the range that the next group commit would journal for the log. It returns false if the log
// needs a sync of its own files, for example for new directory entries or for a file other than the active segment.
func (l *Log) nextJournalSlice() (part journalSlice, can bool) {
	s := l.last()
	if s == nil || l.id == stream.Metadata || l.names || l.checkpoint || l.unsealed || l.missing || l.presses ||
		len(l.dirty) != 1 || l.dirty[0] != s.file || l.safeIn != s.file || int64(s.size)-l.safe > journalMaxPerLog {
		return part, false
	}
	return journalSlice{log: l, id: l.id, folder: l.folder, file: s.file, base: s.base, from: l.safe,
		to: int64(s.size)}, true
}

// requestSyncs schedules syncs of the logs that have live entries in the next part, so that the part is free when the
// current one is full. An entry is live until the log's own file has been synced.
func (d *Dir) requestSyncs() {
	j := &d.journal
	left := j.liveLogs(j.part + 1)
	if len(left) == 0 || j.writePos < j.size/4 {
		return
	}
	rounds := max((j.size-j.writePos)/max(2*j.lastRecordSize, 1), 1)
	for _, l := range left[:min(1+len(left)/int(rounds), len(left))] {
		l.presses = true
		d.wantRound(l)
	}
}

// liveLogs returns the logs whose oldest live entry is in the slot of the given part. No live entry is older than the
// oldest part, so that slot holds no other live entries.
func (j *journal) liveLogs(part uint64) []*Log {
	place := part % journalParts
	j.live[place] = slices.DeleteFunc(j.live[place], func(l *Log) bool { return l.since == 0 || l.since%journalParts != place })
	return j.live[place]
}

// reserve reports whether a record fits. If the current part is full, it advances to the next one, provided that it has
// no live entries.
func (j *journal) reserve(size int64) bool {
	if j.writePos+size <= j.size {
		return true
	}
	if next := j.part + 1; len(j.liveLogs(next)) == 0 {
		j.part, j.writePos, j.partialBlock = next, 0, j.partialBlock[:0]
		return true
	}
	return false
}

// inUse reports whether small appends currently go to the journal.
func (j *journal) inUse() bool { return j.linger > 0 }

// journalRound returns the journal write for the next group commit, or nil if the group commit should sync the logs
// directly.
func (d *Dir) journalRound() *journalWrite {
	if d.options.JournalPart < 0 || d.closes || d.scarce {
		return nil
	}
	logs, size := 0, int64(recordHeader)
	for _, l := range d.want {
		if part, can := l.nextJournalSlice(); can {
			logs++
			size += part.size()
		}
	}
	if d.journal.linger = max(d.journal.linger-1, 0); logs >= d.options.JournalLeast {
		d.journal.linger = journalLinger
	}
	if logs == 0 || !d.journal.inUse() || size > d.journal.size ||
		d.options.Limits.Chooses(limit.SkipJournal, size+int64(d.journal.linger)) {
		return nil
	}
	room := size
	if d.options.Limits.Chooses(limit.NextJournalPart, d.journal.writePos) {
		room = d.journal.size
	}
	if !d.journal.reserve(room) {
		return nil
	}
	w := &journalWrite{journal: &d.journal, fs: d.fs, size: size, parts: make([]journalSlice, 0, logs)}
	for _, l := range d.want {
		if part, can := l.nextJournalSlice(); can {
			part.copied = l.takeCopy(part.to - part.from)
			w.parts = append(w.parts, part)
		}
	}
	return w
}

// markDurable updates the journal's state after the record has become durable.
func (w *journalWrite) markDurable() {
	j := w.journal
	for i := range w.parts { // This includes skipped logs, which at worst costs one extra void entry.
		w.parts[i].log.entered = j.part
	}
	j.writePos += w.size
	j.partialBlock = append(j.partialBlock[:0], w.partialBlock...)
	j.lastRecordSize = w.size
	j.seq++
}

// track records that the journal covers the log's active segment up to upTo.
func (j *journal) track(l *Log, upTo int64) {
	l.safe = upTo
	if l.since != 0 {
		return
	}
	l.since = j.part
	if place := j.part % journalParts; !slices.Contains(j.live[place], l) {
		j.live[place] = append(j.live[place], l)
	}
}

// retainsPart reports whether entries of the given part can still be read.
func (j *journal) retainsPart(part uint64) bool {
	first := j.part - journalParts + 1
	if j.writePos == 0 {
		first-- // The oldest part has not been overwritten yet.
	}
	return part != 0 && part >= first
}

// voidEntries invalidates a log's journal entries before the log is truncated, so that a replay cannot restore the
// truncated data. It must not be called while a group commit is in flight.
func (d *Dir) voidEntries(l *Log) error {
	l.safeIn = nil
	j := &d.journal
	if !j.retainsPart(l.entered) {
		return nil
	}
	if err := d.seal(l); err != nil { // After this sync, the files no longer depend on the journal.
		return err
	}
	w := &journalWrite{journal: j, fs: d.fs, size: recordHeader + entryHeader + int64(len(l.folder)), voids: true,
		parts: []journalSlice{{log: l, id: l.id, folder: l.folder}}}
	for !j.reserve(w.size) {
		if err := d.seal(j.liveLogs(j.part + 1)[0]); err != nil {
			return err
		}
	}
	if err := errors.Join(w.write(), j.file.SyncData()); err != nil {
		return err
	}
	w.markDurable()
	j.voids++
	return nil
}

// hasLiveEntries reports whether any log has data that is durable only in the journal.
func (j *journal) hasLiveEntries() bool {
	for part := range uint64(journalParts) {
		if len(j.liveLogs(part)) > 0 {
			return true
		}
	}
	return false
}

// EndJournal closes the journal and removes it, unless some log's data is durable only there. Call it before
// CloseIndexes, after which the Dir removes no files.
func (d *Dir) EndJournal() error {
	j := &d.journal
	if j.file == nil {
		return nil
	}
	err := j.file.Close()
	if j.file = nil; err != nil || d.fenced != nil || j.hasLiveEntries() {
		return err
	}
	return d.removeJournal(j.hasLinkFile)
}
