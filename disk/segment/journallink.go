package segment

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// The journal's directory is named so that other brokers remove it, but cleanup jobs remove it too. So the journal has
// a second name that nobody else removes (decision 38). A recovery that finds only that name compares the journal with
// the logs. It never replays what the logs lack on its own, because another broker may have truncated them on purpose.
const (
	// journalLink is a hard link to journalFile, or an empty file where links are not supported.
	journalLink = "odradek-journal"
	// journalWitness is an empty file that exists together with journalLink. Earlier releases do not
	// know the link, but remove a file of this name when they start.
	journalWitness = formats.StreamsFile + formats.TmpSuffix
)

// ErrJournalRemoved is the error of a recovery that would lose the records of a removed journal.
var ErrJournalRemoved = errors.New("the write-ahead journal directory was removed after an unclean shutdown")

// link gives a new journal file its second name. The caller syncs the root.
func (j *journal) link(fs vfs.FS) error {
	linker, ok := fs.(vfs.Linker)
	if !ok {
		return nil
	}
	if err := fs.Remove(journalLink); err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	err := linker.Link(journalFile, journalLink)
	if errors.Is(err, errors.ErrUnsupported) && !errors.Is(err, vfs.ErrIO) {
		return nil
	}
	if j.marked, j.linked = true, err == nil; !j.linked {
		if err := touch(fs, journalLink); err != nil {
			return err
		}
	}
	return touch(fs, journalWitness)
}

// touch creates an empty file unless the name is taken.
func touch(fs vfs.FS, path string) error {
	file, err := fs.Create(path)
	if errors.Is(err, vfs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	return file.Close()
}

// removeJournal durably removes what exists of the journal. marked is false if it is known to have
// no second name.
func (d *Dir) removeJournal(marked bool) error {
	if marked {
		for _, name := range []string{journalWitness, journalLink} {
			if err := d.fs.Remove(name); err != nil && !errors.Is(err, vfs.ErrNotExist) {
				return err
			}
		}
	}
	if err := d.removeFolder(journalFolder); !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return d.fs.SyncDir("")
}

// warnIfJournalLost is called if journalWitness is still there after the replay: both names of the
// journal were removed then. The temporary file of the same name is not empty.
func (d *Dir) warnIfJournalLost() {
	if text, err := readSmall(d.fs, journalWitness, false); err == nil && len(text) == 0 {
		d.warn(Warning{Message: "the journal was removed while the node was down", Path: journalLink,
			Hint: "if the machine lost power or the disk failed, the last acknowledged records may be lost; " +
				"exclude odradek-journal* from cleanup jobs"})
	}
}

// orphanedEntries handles a journal of which only journalLink is left, given the names in the root.
// It returns the entries that are safe to replay, or ErrJournalRemoved.
func (d *Dir) orphanedEntries(names []string, logs *journalTargets) ([]journalEntry, error) {
	entries, err := d.readJournalAt(journalLink)
	if err != nil {
		return nil, err
	}
	lacking, overwritten, err := logs.compare(entries)
	if err != nil {
		return nil, err
	}
	otherBroker := overwritten || d.clean || slices.Contains(names, contract.CleanMark) ||
		!slices.Contains(names, journalWitness)
	w := Warning{Message: "the journal directory was removed while the node was down", Path: journalFolder}
	switch {
	case len(lacking) > 0 && !otherBroker:
		return nil, fmt.Errorf("%w, and the logs of %s lack acknowledged records that it held. The file %s still "+
			"has them. If no other broker has run on this log directory since, restore them: in the log directory, "+
			"run `mkdir -p %s && ln %s %s`. Otherwise, or to accept the loss, run `rm %s` there. Then start the "+
			"node again, and exclude %s from cleanup jobs", ErrJournalRemoved, someOf(lacking), journalLink,
			journalFolder, journalLink, journalFile, journalLink, journalFolder)
	case len(lacking) > 0:
		w.Hint = "another broker has run on this log directory, and the logs of " + someOf(lacking) + " differ " +
			"from the write-ahead journal; if that broker started after a power loss without odradek recover, the " +
			"last records of those logs are lost"
	case otherBroker:
		return nil, nil
	case len(entries) == 0:
		w.Hint = "no remaining hard link to the write-ahead journal contains records; if this file system does not " +
			"support hard links " +
			"and the machine lost power, the last acknowledged records may be lost"
	default:
		w.Hint = "no records are lost; exclude the journal directory from cleanup jobs, unless Apache Kafka removed " +
			"that directory"
		d.warn(w)
		return entries, nil // the logs may have them in the page cache only
	}
	d.warn(w)
	return nil, nil
}

// someOf lists the first few names, and counts the others.
func someOf(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more partitions", strings.Join(names[:shown], ", "), len(names)-shown)
}

// compare returns the partition directories whose logs lack bytes of the entries. overwritten is
// true if a log has a different, valid batch in their place, which no power loss can cause.
func (t *journalTargets) compare(entries []journalEntry) (lacking []string, overwritten bool, err error) {
	defer t.close()
	err = t.each(entries, func(e *journalEntry, file vfs.File, _ bool) error {
		size, err := file.Size()
		if err != nil {
			return err
		}
		found := make([]byte, min(max(size-e.pos, 0), int64(len(e.bytes))))
		if n, err := file.ReadAt(found, e.pos); n < len(found) {
			return err
		}
		at := 0
		for it := record.StoredBatches(e.bytes); it.Next(); at += int(it.Batch.Size) {
			end := at + int(it.Batch.Size)
			if end <= len(found) && bytes.Equal(found[at:end], e.bytes[at:end]) {
				continue
			}
			other, err := batchscan.New(file, e.path(), size, batchscan.ReaderChunk).Batch(e.pos + int64(at))
			// A torn write can change the offset and the epoch, which the CRC does not cover.
			overwritten = overwritten || err == nil && other.CRC != it.Batch.CRC
			lacking = append(lacking, e.folder)
			break
		}
		return nil
	})
	slices.Sort(lacking)
	return slices.Compact(lacking), overwritten, err
}
