package segment

import (
	"errors"

	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
)

// The journal makes small appends to many logs durable with one write and one sync (design record 19). A group commit
// writes each log's new bytes to the journal. The logs' own files are synced later: at a checkpoint, at a roll, or when
// the journal needs to reuse its space. The journal is read only after a crash, when startup replays it into the logs
// before it recovers any of them. commit.go has its only writer.
//
// Invariants:
//   - Up to Log.safe, every byte of a log's active segment is covered by the file's last sync or is in the journal. A
//     file is therefore journaled only from that position, and without gaps.
//   - A part of the journal is overwritten only after every log with an entry in it has been synced.
//   - Before a log is truncated, its files are synced and an entry voids all its earlier entries. Entries apply only to
//     the active segment.

// journalMaxPerLog is the size above which syncing a log's own file costs no more than a journal entry.
const journalMaxPerLog = 128 << 10

// journalWriter is the state of the journal of one Dir. A commit that creates the file has exclusive use of the fields
// that describe it.
type journalWriter struct {
	file            vfs.File                // nil until a group commit first needs it
	seq             uint64                  // sequence number of the next record
	size            int64                   // size of one part
	second          vfs.File                // the same file for an overlapping commit, or nil
	isGuarded       bool                    // the guards of journalguard.go may exist
	abandoned       bool                    // it takes no more records, and awaits its removal
	part            uint64                  // number of the current part, which is never 0
	slots           []int64                 // slot of each part, oldest first
	partCount       int                     // number of slots that the journal may use
	writePos        int64                   // position of the next record within the part
	length          int64                   // file size
	growStep        int64                   // number of zero bytes by which the file grows
	linger          int                     // remaining group commits that use the journal even for few logs
	hasLinkFile     bool                    // journal.Link exists
	isHardLinked    bool                    // journal.Link is a hard link
	voids           int                     // number of void entries written
	isDirect        bool                    // the file uses direct I/O
	firstSeq        uint64                  // of this file
	ends            journal.Ends            // of the latest entries
	oldest, deleted partAge                 // see AgeJournal
	live            [maxJournalParts][]*Log // logs with live entries, by Log.since modulo maxJournalParts
}

// newJournal returns a journal without a file.
func newJournal(seq, part uint64, o *Options) journalWriter {
	return journalWriter{seq: seq, firstSeq: seq, part: part, size: o.JournalPart, growStep: o.FillStep,
		slots: []int64{0}, partCount: journalParts}
}

func (j *journalWriter) block() int64 { return journal.Block(j.size) }

// createFile durably creates the journal file.
func (j *journalWriter) createFile(fs vfs.FS) error {
	if err := fs.Mkdir(journal.Folder); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	file, err := fs.Create(journal.File)
	if errors.Is(err, vfs.ErrExist) { // An earlier attempt ran out of disk space.
		file, err = fs.Open(journal.File)
	}
	if err != nil {
		return err
	}
	if err := j.link(fs); err != nil {
		return errors.Join(err, file.Close())
	}
	if err := errors.Join(fs.SyncDir(journal.Folder), fs.SyncDir("")); err != nil {
		return errors.Join(err, file.Close())
	}
	if u, ok := file.(vfs.Uncacher); ok && j.size%vfs.Block == 0 && j.block() == vfs.Block {
		j.isDirect = u.Uncache() != nil
	}
	j.file = file
	return nil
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
	// After this sync, the files no longer depend on the journal.
	if err := d.change(l, (*fileWriter).seal); err != nil {
		return err
	}
	count, size := d.fitVoids([]*Log{l})
	if j.abandoned || count == 0 {
		return d.dropJournal()
	}
	if err := d.makeJournalRoom(size); err != nil {
		return err
	}
	if err := d.commitVoids([]*Log{l}); err != nil || !j.abandoned {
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
		err = d.endRun(marker)
	}
	return err
}

func (j *journalWriter) close() error {
	var errs []error
	for _, file := range []vfs.File{j.file, j.second} {
		if file != nil {
			errs = append(errs, file.Close())
		}
	}
	j.file, j.second = nil, nil
	return errors.Join(errs...)
}
