package segment

import (
	"errors"

	"odradek/disk/internal/mapped"
	"odradek/disk/vfs"
)

// With write-behind, the core's goroutine adds index entries, and must never wait for the file system. The index of an
// active segment is therefore mapped privately. Its entries reach the file like those on the heap, and also whenever
// the index needs another page.

// mapGrowing maps the index file of an active segment.
func (d *dirFiles) mapGrowing(f *indexFile, file vfs.File, size int64, entries *[]byte) error {
	mapper, ok := file.(vfs.PrivateMapper)
	if !ok || d.options.Tails == nil {
		return f.mapIn(file, size, entries)
	}
	m, err := mapper.MapPrivate(size)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return f.mapIn(file, size, entries)
	case errors.Is(err, vfs.ErrTooMany):
		return nil
	case err == nil:
		f.mapping, f.private, *entries = m, m, m.Bytes()[:len(*entries):size]
	}
	return err
}

// isShared reports whether the file gets each entry as it is added.
func (f *indexFile) isShared() bool { return f.mapping != nil && f.private == nil }

// touchClaimed takes the page faults of the entries that claim has made space for, because a fault may read the disk.
func (f *indexFile) touchClaimed(entries []byte) {
	for at := int64(len(entries)); f.private != nil && at < f.claimed; at += indexPage - at%indexPage {
		mapped.Append(entries[:at], 0)
	}
}

// releaseAll frees the private pages of an index that gets no more entries. The file must have all of them.
func (f *indexFile) releaseAll() {
	if f.private != nil && !f.removed {
		f.private.Release(int64(len(f.private.Bytes())))
	}
}
