package segment

import (
	"errors"

	"odradek/core/contract"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
)

// Cleanup jobs remove directories that are named like the journal's, so the journal has a hard link (design record 38).

// link creates the hard link to a new journal file. The caller must sync the log directory.
func (j *journalWriter) link(fs vfs.FS) error {
	linker, ok := fs.(vfs.Linker)
	if !ok {
		return nil
	}
	if err := fs.Remove(journal.Link); err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	err := linker.Link(journal.File, journal.Link)
	if errors.Is(err, errors.ErrUnsupported) && !errors.Is(err, vfs.ErrIO) {
		return nil
	}
	if j.hasLinkFile, j.isHardLinked = true, err == nil; !j.isHardLinked {
		if err := touch(fs, journal.Link); err != nil {
			return err
		}
	}
	return touch(fs, journal.Sentinel)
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
	if isGuarded {
		err := d.WriteSlot(contract.Store{Slot: contract.Slot{Name: journal.Witness}, Remove: true})
		if err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
	}
	if err := d.removeJournalFiles(hasLink); err != nil || !isGuarded {
		return err
	}
	return d.removeGuards()
}

func (d *Dir) removeJournalFiles(hasLink bool) error {
	if hasLink {
		for _, name := range []string{journal.Sentinel, journal.Link} {
			if err := d.fs.Remove(name); err != nil && !errors.Is(err, vfs.ErrNotExist) {
				return err
			}
		}
	}
	if err := d.removeFolder(journal.Folder); !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return d.fs.SyncDir("")
}

// warnIfJournalLost is called if neither the journal nor its link exists. journal.Sentinel then shows that both were
// removed. It ignores a non-empty file, which is StreamsFile's temporary file of the same name.
func (d *Dir) warnIfJournalLost() {
	if text, err := readSmall(d.fs, journal.Sentinel, false); err == nil && len(text) == 0 {
		d.warn(journalRemovedWarning())
	}
}
