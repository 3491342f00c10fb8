package segment

import (
	"bytes"
	"errors"

	"odradek/core/record"
	"odradek/disk/internal/badblock"
	"odradek/disk/internal/mapped"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// placeIndex gives a segment that grows new, empty files. Its entries are on the heap.
func (d *dirFiles) placeIndex(folder string, s *segment, o *Options) error {
	s.index.files, s.limit = &indexFiles{grows: true}, o
	return d.createIndexFiles(folder, s.base)
}

// createIndexFiles makes them. It touches nothing of the Dir.
func (d *dirFiles) createIndexFiles(folder string, base record.Offset) error {
	for _, name := range []string{formats.IndexName(base), formats.TimeIndexName(base)} {
		file, err := d.createNew(folder + "/" + name)
		if err == nil {
			err = file.Close()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// growIndex has a segment grow that did not: a log's last, at the first append after a start. Its files have the entries. Readers may be in the old mappings.
func (w *fileWriter) growIndex(l *logFiles, s *segment) error {
	x := &s.index
	was := *x.files
	if maps := x.release(); len(maps) > 0 {
		w.changes.gone = append(w.changes.gone, FileChange{Stream: l.id, Base: s.base, File: s.file, Maps: maps})
	}
	x.files, s.limit = &indexFiles{grows: true}, w.limitsOf(l)
	err := w.regrow(&x.files.offsets, &was.offsets, l.folder+"/"+formats.IndexName(s.base), &x.offsets,
		s.limit.room(x.offsets, offsetEntry))
	if err == nil {
		err = w.regrow(&x.files.times, &was.times, l.folder+"/"+formats.TimeIndexName(s.base), &x.times,
			s.limit.room(x.times, timeEntry))
	}
	return err
}

// regrow maps a file anew that was mapped, with room behind its entries. Where it cannot be, they go on on the heap.
func (d *dirFiles) regrow(f, was *indexFile, path string, entries *[]byte, room int64) error {
	if f.written = len(*entries); was.private != nil {
		f.written = was.written
	}
	if was.mapping == nil {
		return nil
	}
	ok, err := d.mapFrom(f, path, entries, room)
	if !ok {
		*entries = mapped.Clone(*entries) // the old mapping goes
		f.most = 2 * len(*entries)
	}
	return err
}

// mapFrom moves the entries of a segment that grows from the heap into their file, with room behind them, if they can be mapped.
func (d *dirFiles) mapFrom(f *indexFile, path string, entries *[]byte, room int64) (ok bool, err error) {
	err = d.onIndex(f, path, func(file vfs.File) error {
		if err := f.write(file, *entries); err != nil {
			return err
		}
		if err := file.Truncate(room); err != nil {
			return err
		}
		if err := d.mapGrowing(f, file, room, entries); err != nil || f.mapping != nil {
			return err
		}
		return file.Truncate(int64(f.written))
	})
	if err != nil || f.mapping == nil {
		return false, err
	}
	f.claimed = min((int64(f.written)+indexPage-1)/indexPage*indexPage, room) // the page that the last entry lies in has its place
	f.touchClaimed(*entries)
	return true, nil
}

// write gives a file the entries on the heap that it does not have.
func (f *indexFile) write(file vfs.File, entries []byte) error {
	if f.written == len(entries) {
		return nil
	}
	err := writeWhole(file, entries[f.written:], int64(f.written))
	if err == nil {
		f.written = len(entries)
	}
	if err == nil && f.private != nil {
		f.private.Release(int64(f.written))
	}
	return err
}

// writeIndex gives a segment's files what is on the heap.
func (d *dirFiles) writeIndex(folder string, s *segment) error {
	x := &s.index
	if f := &x.files.offsets; !f.isShared() && f.written < len(x.offsets) {
		if err := d.onIndex(f, folder+"/"+formats.IndexName(s.base),
			func(file vfs.File) error { return f.write(file, x.offsets) }); err != nil {
			return err
		}
	}
	f := &x.files.times
	if f.isShared() || f.written == len(x.times) {
		return nil
	}
	return d.onIndex(f, folder+"/"+formats.TimeIndexName(s.base),
		func(file vfs.File) error { return f.write(file, x.times) })
}

// settleIndex maps the index files of a segment that recovery has read, and makes them hold what it found. Of each, the first keptOffsets and keptTimes bytes
// were taken from the file and are left alone; what was behind them goes. With durable, what had to be changed is synced: the recovery point says that it is.
func (d *dirFiles) settleIndex(folder string, s *segment, keptOffsets, keptTimes int, durable bool) error {
	x := &s.index
	x.files = &indexFiles{}
	changed, err := d.settleFile(&x.files.offsets, folder+"/"+formats.IndexName(s.base), &x.offsets, keptOffsets,
		durable)
	var more bool
	if err == nil {
		more, err = d.settleFile(&x.files.times, folder+"/"+formats.TimeIndexName(s.base), &x.times, keptTimes, durable)
	}
	if err == nil && durable && (changed || more) {
		err = d.fs.SyncDir(folder)
	}
	if err != nil {
		err = errors.Join(err, x.drop())
	}
	return err
}

// replaceTimeIndex atomically replaces the time index of a closed segment, unless the file has the rebuilt entries.
// Below the recovery point, recovery takes the segment's largest timestamp from the last entry. It cannot always tell
// a partly written file from a complete one, and retention would then delete the segment early.
func (d *dirFiles) replaceTimeIndex(folder string, s *segment) error {
	path, current := folder+"/"+formats.TimeIndexName(s.base), false
	err := d.onFile(path, func(file vfs.File) (err error) {
		_, current, err = holds(file, s.index.times, 0)
		return err
	})
	if err == nil && !current {
		err = d.fs.Remove(path) // so that a full disk has space for the new file
	}
	if current || err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	if err := d.replaceFile(path, s.index.times, true); err != nil {
		return err
	}
	return d.fs.SyncDir(folder)
}

// renewFinal keeps the final entry that a clean stop has given a segment without others, and brings it
// up to date in its place. To cut the file to nothing would give its block back: that was most of the
// start of a node with many small partitions.
func (d *dirFiles) renewFinal(folder string, s *segment) error {
	err := d.onFile(folder+"/"+formats.TimeIndexName(s.base), func(file vfs.File) error {
		if size, err := file.Size(); err != nil || size < timeEntry {
			return err
		}
		s.index.addTime(s.maxTS, s.maxAt)
		if _, same, err := holds(file, s.index.times, 0); err != nil || same {
			return err
		}
		return writeWhole(file, s.index.times, 0)
	})
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	return err
}

// heapIndex is the size in bytes up to which entries stay on the heap: a mapping takes a page anyway, and a process may have only so many.
const heapIndex = 4096

func (d *dirFiles) settleFile(f *indexFile, path string, entries *[]byte, kept int,
	durable bool) (changed bool, err error) {
	file, err := d.fs.Open(path)
	if errors.Is(err, vfs.ErrNotExist) {
		changed = true
		file, err = d.fs.Create(path)
	}
	if err != nil {
		return changed, err
	}
	size, same, err := holds(file, *entries, kept)
	switch {
	case err != nil || same && size == int64(len(*entries)):
	case same: // as after the end of a process, with room behind: written anew, a file that was cut to nothing would go to the disk when it is closed
		changed = true
		err = file.Truncate(int64(len(*entries)))
	default:
		changed = true
		if err = file.Truncate(int64(kept)); err == nil && len(*entries) > kept {
			err = writeWhole(file, (*entries)[kept:], int64(kept))
		}
	}
	if err == nil && changed && durable {
		err = file.SyncData()
	}
	f.written = len(*entries)
	if err == nil && f.written > heapIndex {
		err = f.mapIn(file, int64(f.written), entries)
	}
	return changed, errors.Join(err, file.Close())
}

// holds reports a file's size, and whether it begins with these entries, of which the first kept bytes are known to be there.
func holds(file vfs.File, entries []byte, kept int) (size int64, same bool, err error) {
	if size, err = file.Size(); err != nil || size < int64(len(entries)) {
		return size, false, err
	}
	if kept == len(entries) {
		return size, true, nil
	}
	have := make([]byte, len(entries)-kept)
	_, err = badblock.Filled(file).ReadAt(have, int64(kept))
	return size, bytes.Equal(have, entries[kept:]), err
}

// mapIn maps size bytes and lets entries lie in them. If the process may have no more mappings they stay on the heap.
func (f *indexFile) mapIn(file vfs.File, size int64, entries *[]byte) error {
	if size == 0 {
		return nil
	}
	m, err := file.Map(size)
	if errors.Is(err, vfs.ErrTooMany) {
		return nil
	}
	if err != nil {
		return err
	}
	f.mapping = m
	*entries = m.Bytes()[:len(*entries):size]
	return nil
}

// createNew makes an empty file, in place of one of that name: a mapping of that one stays what it is.
func (d *dirFiles) createNew(path string) (vfs.File, error) {
	file, err := d.fs.Create(path)
	if errors.Is(err, vfs.ErrExist) {
		if err := d.removeIfExist(path); err != nil {
			return nil, err
		}
		return d.fs.Create(path)
	}
	return file, err
}

// removeSegment removes the files of a segment, the log first: indexes without one are nobody's, and recovery removes them. Nothing is synced.
func (d *dirFiles) removeSegment(folder string, s *segment) error {
	if err := unlessMissing(d.fs.Remove(folder + "/" + formats.LogName(s.base))); err != nil {
		return err
	}
	return d.removeIndexes(folder, s)
}

// unlessMissing ignores that a segment's file does not exist when the segment leaves its log. Another process may have
// removed the file, which must neither fail its repair nor take the log directory offline.
func unlessMissing(err error) error {
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	return err
}

func (d *dirFiles) removeIndexes(folder string, s *segment) error {
	names := s.indexNames()
	if s.label != "" {
		names = append(names, s.label)
	}
	for _, name := range names {
		if err := d.fs.Remove(folder + "/" + name); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// CloseIndexes ends the use of all indexes: those that grew get their final entry and are cut to what they hold, and all are unmapped, so no View may be
// used any more. For a clean stop; the Dir writes nothing afterwards.
func (d *Dir) CloseIndexes() error {
	var errs []error
	d.closeUnswapped()
	for _, id := range d.Streams() {
		l := d.logs[id]
		for i := range l.files.segs {
			s := &l.files.segs[i]
			if d.fenced == nil {
				// Recovery rebuilds what this leaves unfinished.
				_ = d.change(l, func(w *fileWriter, files *logFiles) error { return w.closeIndex(files, s) })
			}
			errs = append(errs, s.index.drop(), s.txns.drop())
		}
	}
	for i := range d.gone {
		for _, m := range d.gone[i].Maps {
			errs = append(errs, m.Unmap())
		}
		d.gone[i].Maps = nil
	}
	if d.fenced == nil {
		d.fenced = errClosed
	}
	return errors.Join(errs...)
}

var errClosed = errors.New("log directory is closed")
