package segment

import (
	"bytes"
	"errors"
	"strconv"

	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
)

// With write-behind, the journal can have the only copy of acknowledged records even after a mere process crash. While
// it exists, the log directory is therefore guarded against the brokers that would not replay it (design record 89):
//
//   - Apache Kafka does not start if a log directory contains a directory that is not named like a partition.
//   - Earlier releases do not start if StreamsFile has a version that they do not know.
//
// Both guards are durable before the journal is created, and are removed after it.

// JournalGuard is the directory that keeps Apache Kafka from starting. Kafka's error message shows its name.
const JournalGuard = journal.Guard

// JournalPath is the journal file, relative to its log directory.
const JournalPath = journal.File

// JournalLink is the journal's second name in the log directory, and MarkerPrefix begins the name of each marker.
const (
	JournalLink  = journal.Link
	MarkerPrefix = journal.MarkerPrefix
)

const (
	guardReadme = JournalGuard + "/README"
	guardText   = "Odradek's write-ahead journal may have acknowledged records that the partition logs lack. This\n" +
		"directory keeps Apache Kafka from starting and losing them. Do not delete it. Odradek removes it at a\n" +
		"graceful shutdown. After a crash, start Odradek again, or run: odradek recover LOG_DIR...\n"
)

// createJournal creates the journal file, after the guards of write-behind. It needs no exclusive access to the Dir.
func (d *Dir) createJournal() error {
	j := &d.journal
	if d.options.Tails == nil {
		return j.createFile(d.fs)
	}
	j.isGuarded = true
	if err := d.fs.Mkdir(JournalGuard); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	if file, err := d.fs.Create(guardReadme); err == nil {
		if err := errors.Join(writeWhole(file, []byte(guardText), 0), file.SyncData(), file.Close()); err != nil {
			return err
		}
	} else if !errors.Is(err, vfs.ErrExist) {
		return err
	}
	if err := errors.Join(d.fs.SyncDir(""), d.setStreamsVersion(formats.GuardedVersion)); err != nil {
		return notRetriable(err)
	}
	if err := j.createFile(d.fs); err != nil {
		return err
	}
	return j.openSecond(d.fs, d.options.OverlapCommits)
}

// notRetriable hides the kind of an error, because a sync that has failed for lack of space must not be repeated.
func notRetriable(err error) error { return errors.Join(errors.New(err.Error()), vfs.ErrIO) }

// openSecond opens the journal again, for a commit that overlaps another one. Linux reports a writeback error once for
// each open file, so two writes through the same one could hide each other's failure. Other systems give no such
// guarantee, and buffered writes gain nothing from the overlap, so it requires direct I/O.
func (j *journalWriter) openSecond(fs vfs.FS, always bool) error {
	if !j.isDirect && !always {
		return nil
	}
	file, err := fs.Open(journal.File)
	if err != nil {
		return err
	}
	if u, ok := file.(vfs.Uncacher); !always && (!ok || u.Uncache() == nil) {
		return file.Close()
	}
	j.second = file
	return nil
}

// setStreamsVersion durably overwrites the version in StreamsFile, which is a single digit.
func (d *Dir) setStreamsVersion(version int) error {
	l := d.list
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.failed == nil {
		l.failed = d.onList(func(file vfs.File) error {
			if err := writeWhole(file, []byte(strconv.Itoa(version)), int64(len(formats.StreamsHeader))); err != nil {
				return err
			}
			return file.SyncData()
		})
	}
	return l.failed
}

// removeGuards durably removes the guards that exist. The journal must have been removed.
func (d *Dir) removeGuards() error {
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	// An earlier process may have changed the version back only in the page cache, so write it in either case.
	if journal.HasGuardedVersion(text) || bytes.HasPrefix(text, []byte(formats.StreamsHeader+"1\n")) {
		if err := d.setStreamsVersion(formats.FormatVersion); err != nil {
			return err
		}
	}
	if err := d.removeFolder(JournalGuard); !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return nil
}

// guardRemoved reports whether another process has removed JournalGuard.
func (d *Dir) guardRemoved() bool {
	if !d.journal.isGuarded {
		return false
	}
	_, err := d.fs.List(JournalGuard)
	return errors.Is(err, vfs.ErrNotExist)
}

// touchWitness durably creates journal.Witness if it can.
func touchWitness(fs vfs.FS) error {
	err := touch(fs, journal.Witness)
	if err == nil {
		err = fs.SyncDir(JournalGuard)
	}
	if errors.Is(err, vfs.ErrNoSpace) || errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	return err
}
