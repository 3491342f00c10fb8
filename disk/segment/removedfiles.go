package segment

import (
	"errors"
	"fmt"

	"odradek/disk/vfs"
)

// A cleanup job may remove derived or empty files while the node runs (design record 38). The running log has their
// contents in memory, and the next start rebuilds those that are still missing, so their absence is no I/O error.

// onIndex calls do with an index file. It recreates a removed file, to which indexFile.write then writes all entries.
// A mapped index continues without a file instead, because its mapping belongs to the removed one.
func (d *dirFiles) onIndex(f *indexFile, path string, do func(vfs.File) error) error {
	err := d.onFile(path, do)
	if !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	if f.mapping != nil {
		f.removed = true
		return nil
	}
	file, err := d.fs.Create(path)
	if err != nil {
		return err
	}
	f.written = 0
	return errors.Join(do(file), file.Close())
}

// syncDerived syncs an index, a snapshot or the leader epochs, unless the file was removed. It returns vfs.ErrNotExist
// only if the directory is missing too.
func syncDerived(fs vfs.FS, path string) error {
	if err := syncPath(fs, path); !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return fs.SyncDir(folderOf(path))
}

// retryIfRemoved repeats the creation of a file under a temporary name, which is empty for a moment, and its rename.
func retryIfRemoved(createAndRename func() error) (err error) {
	for range 3 {
		if err = createAndRename(); !errors.Is(err, vfs.ErrNotExist) {
			break
		}
	}
	return err
}

// checkInPlace returns an error if the new file of a compaction, repair or move was removed while it was empty.
func (s *segment) checkInPlace(path string) error {
	if displaced(s.file, int64(s.size)) {
		return fmt.Errorf("%w: another process removed %s: %w", errRetryLater, path, vfs.ErrNotExist)
	}
	return nil
}
