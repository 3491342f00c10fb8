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

// The journal's directory has a name that makes other brokers delete it, but operators' cleanup jobs delete such
// directories too. The journal therefore has a hard link with a name that nothing else deletes (decision 38). If
// recovery finds only the link, it compares the journal with the logs. It never automatically replays data that the
// logs lack, because another broker may have truncated them intentionally.
const (
	// journalLink is a hard link to journalFile, or an empty file where links are not supported.
	journalLink = "odradek-journal"
	// journalSentinel is an empty file that is created together with journalLink. Earlier releases do not know the
	// link, but they remove a file with this name at startup. Its absence therefore shows that such a release has run.
	journalSentinel = formats.StreamsFile + formats.TmpSuffix
)

// ErrJournalRemoved is the error of a recovery that would lose the records of a removed journal.
var ErrJournalRemoved = errors.New("the write-ahead journal directory was removed after an unclean shutdown")

// link creates the hard link to a new journal file. The caller must sync the log directory.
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
	if j.hasLinkFile, j.isHardLinked = true, err == nil; !j.isHardLinked {
		if err := touch(fs, journalLink); err != nil {
			return err
		}
	}
	return touch(fs, journalSentinel)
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

// removeJournal durably removes all files of the journal, and then its guards. hasLink and isGuarded are false if the
// journal is known to have no link or no guards.
func (d *Dir) removeJournal(hasLink, isGuarded bool) error {
	if err := d.removeJournalFiles(hasLink); err != nil || !isGuarded {
		return err
	}
	return d.removeGuards()
}

func (d *Dir) removeJournalFiles(hasLink bool) error {
	if hasLink {
		for _, name := range []string{journalSentinel, journalLink} {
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

// warnIfJournalLost is called if journalSentinel still exists after the replay, which means that both the journal and
// its link were removed. It ignores a non-empty file, which is StreamsFile's temporary file of the same name.
func (d *Dir) warnIfJournalLost() {
	if text, err := readSmall(d.fs, journalSentinel, false); err == nil && len(text) == 0 {
		d.warn(Warning{Message: "the journal was removed while the node was down", Path: journalLink,
			Hint: "the last acknowledged records may be lost; " +
				"exclude odradek-journal* from cleanup jobs"})
	}
}

// orphanedEntries handles a journal of which only journalLink remains. names lists the log directory. It returns the
// entries that are safe to replay, or ErrJournalRemoved.
func (d *Dir) orphanedEntries(names []string, logs *journalTargets) (none journalContents, _ error) {
	entries, err := d.readJournalAt(journalLink, logs.guarded)
	if err != nil {
		return none, err
	}
	incomplete, overwritten, err := logs.compare(entries)
	if err != nil {
		return none, err
	}
	otherBroker := overwritten || d.clean || slices.Contains(names, contract.CleanMark) ||
		!logs.guarded && !slices.Contains(names, journalSentinel) // a cleanup job can remove the sentinel too
	w := Warning{Message: "the journal directory was removed while the node was down", Path: journalFolder}
	switch {
	case len(incomplete) > 0 && !otherBroker:
		return none, fmt.Errorf("%w, and the logs of %s lack acknowledged records that it held. The file %s still "+
			"has them. If no other broker has run on this log directory since, restore them: in the log directory, "+
			"run `mkdir -p %s && ln %s %s`. Otherwise, or to accept the loss, run `rm %s` there. Then start the "+
			"node again, and exclude %s from cleanup jobs", ErrJournalRemoved, abbreviateList(incomplete), journalLink,
			journalFolder, journalLink, journalFile, journalLink, journalFolder)
	case len(incomplete) > 0:
		w.Hint = "another broker has run on this log directory, and the logs of " + abbreviateList(incomplete) +
			" differ " +
			"from the write-ahead journal; if that broker started after a power loss without odradek recover, the " +
			"last records of those logs are lost"
	case otherBroker:
		return none, nil
	case len(entries.records) == 0:
		w.Hint = "no remaining hard link to the write-ahead journal contains records; if this file system does not " +
			"support hard links, the last acknowledged records may be lost"
	default:
		w.Hint = "no records are lost; exclude the journal directory from cleanup jobs, unless Apache Kafka removed " +
			"that directory"
		d.warn(w)
		return entries, nil // the logs may have them in the page cache only
	}
	d.warn(w)
	return none, nil
}

// abbreviateList lists the first few names, followed by the number of remaining ones.
func abbreviateList(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more partitions", strings.Join(names[:shown], ", "), len(names)-shown)
}

// compare returns the partition directories whose logs lack data that the entries contain. overwritten is true if a log
// has a different valid batch at that position, which a power loss cannot cause.
func (t *journalTargets) compare(c journalContents) (incomplete []string, overwritten bool, err error) {
	defer t.close()
	visit := func(e *journalEntry, file vfs.File, _ bool) error {
		lacks, differs, err := e.compare(file)
		if overwritten = overwritten || differs; lacks {
			incomplete = append(incomplete, e.folder)
		}
		return err
	}
	err = c.eachPart(func(entries []journalEntry) error {
		err := t.each(entries, visit)
		slices.Sort(incomplete)
		incomplete = slices.Compact(incomplete)
		return err
	})
	return incomplete, overwritten, err
}

// compare reports whether a file lacks one of the entry's batches, and whether it has another valid batch in its place.
func (e *journalEntry) compare(file vfs.File) (lacks, overwritten bool, err error) {
	size, err := file.Size()
	if err != nil {
		return false, false, err
	}
	found := make([]byte, min(max(size-e.pos, 0), int64(len(e.bytes))))
	if n, err := file.ReadAt(found, e.pos); n < len(found) {
		return false, false, err
	}
	at := 0
	for it := record.StoredBatches(e.bytes); it.Next(); at += int(it.Batch.Size) {
		end := at + int(it.Batch.Size)
		if end <= len(found) && bytes.Equal(found[at:end], e.bytes[at:end]) {
			continue
		}
		other, err := batchscan.New(file, e.path(), size, batchscan.ReaderChunk).Batch(e.pos + int64(at))
		// A torn write can change the offset and the epoch, which the CRC does not cover.
		return true, err == nil && other.CRC != it.Batch.CRC, nil
	}
	return false, false, nil
}
