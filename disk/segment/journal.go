package segment

import (
	"bytes"
	"errors"

	"odradek/core/limit"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// The journal makes small appends to many logs durable with one write and one sync (design record 19). A group commit
// writes each log's new bytes to the journal. The logs' own files are synced later: at a checkpoint, at a roll, or when
// the journal needs to reuse its space. The journal is read only after a crash, when startup replays it into the logs
// before it recovers any of them. commit.go describes its use with write-behind. Without that, it works as follows:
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
	file           vfs.File                // nil until a group commit first needs it
	seq            uint64                  // sequence number of the next record
	size           int64                   // size of one part
	second         vfs.File                // the same file for an overlapping commit, or nil
	isGuarded      bool                    // the guards of journalguard.go may exist
	abandoned      bool                    // a commit could not write its record
	part           uint64                  // number of the current part, which is never 0
	slots          []int64                 // slot of each part, oldest first
	partCount      int                     // number of slots that the journal may use
	writePos       int64                   // position of the next record within the part
	lastRecordSize int64                   // size of the last record
	partialBlock   []byte                  // contents of the last block, up to writePos
	length         int64                   // file size
	growStep       int64                   // number of zero bytes by which the file grows
	linger         int                     // remaining group commits that use the journal even for few logs
	hasLinkFile    bool                    // journalLink exists
	isHardLinked   bool                    // journalLink is a hard link
	voids          int                     // number of void entries written
	buf            []byte                  // buffer of the last write, unless it was large
	aligned        func(int) []byte        // allocates buffers if the file uses direct I/O
	live           [maxJournalParts][]*Log // logs with live entries, by Log.since modulo maxJournalParts
}

// newJournal returns a journal without a file.
func newJournal(seq, part uint64, o *Options) journal {
	return journal{seq: seq, part: part, size: o.JournalPart, growStep: o.FillStep, slots: []int64{0},
		partCount: journalParts}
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
// current one is full.
func (d *Dir) requestSyncs() {
	j := &d.journal
	left := j.blockingLogs()
	if len(left) == 0 || j.writePos < j.size/4 {
		return
	}
	rounds := max((j.size-j.writePos)/max(2*j.lastRecordSize, 1), 1)
	for _, l := range left[:min(1+len(left)/int(rounds), len(left))] {
		l.presses = true
		d.wantRound(l)
	}
}

// inUse reports whether small appends currently go to the journal.
func (j *journal) inUse() bool { return j.linger > 0 }

// journalRound returns the journal write for the next group commit, or nil if the group commit should sync the logs
// directly.
func (d *Dir) journalRound() *journalWrite {
	if d.options.JournalPart < 0 || d.options.Tails != nil || d.closes || d.scarce || d.tasks.journalLost {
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

// voidEntries invalidates a log's journal entries before the log is truncated, so that a replay cannot restore the
// truncated data. It must not be called while a group commit is in flight.
func (d *Dir) voidEntries(l *Log) error {
	l.safeIn = nil
	j := &d.journal
	// The commit that abandoned the journal may have failed to overwrite a part that is no longer retained.
	if !j.retainsPart(l.entered) && !j.abandoned {
		return nil
	}
	if err := d.seal(l); err != nil { // After this sync, the files no longer depend on the journal.
		return err
	}
	count, size := d.fitVoids([]*Log{l})
	if j.abandoned || count == 0 {
		return d.dropJournal()
	}
	if err := d.makeJournalRoom(size); err != nil {
		return err
	}
	if err := d.writeVoidRecord([]*Log{l}, size); err != nil || !j.abandoned {
		return err
	}
	return d.dropJournal()
}

// EndJournal closes the journal and removes it, unless some log's data is durable only there. Call it before
// CloseIndexes, after which the Dir removes no files.
func (d *Dir) EndJournal() error {
	j := &d.journal
	exists, guarded, marker := j.file != nil || j.isGuarded, j.isGuarded, d.marker
	err := j.close()
	if err != nil || d.fenced != nil || j.hasLiveEntries() {
		return err
	}
	if j.isGuarded, d.marker = false, ""; exists {
		err = d.removeJournal(j.hasLinkFile, guarded)
	}
	if err == nil && marker != "" {
		err = d.endRun(marker, nil)
	}
	return err
}

func (j *journal) close() error {
	var errs []error
	for _, file := range []vfs.File{j.file, j.second} {
		if file != nil {
			errs = append(errs, file.Close())
		}
	}
	j.file, j.second = nil, nil
	return errors.Join(errs...)
}
