package segment

import (
	"errors"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// rewritten is a segment that is written anew beside the one that is in use: in another directory,
// or to take its place. Its indexes are made from its batches.
type rewritten struct {
	segment
	dir    *Dir // its file system
	folder string
	suffix string // behind the names of its files

	// Of the segment that it is made from: with another file, or after a cut, that is another one.
	source     vfs.File
	sourceCuts uint32
}

// rewrite begins with an empty file.
func (d *Dir) rewrite(source *segment, folder, suffix string, x stream.IndexLimits) (*rewritten, error) {
	file, err := d.createNew(folder + "/" + formats.LogName(source.base) + suffix)
	if err != nil {
		return nil, err
	}
	r := &rewritten{segment: newSegment(source.base, file), dir: d, folder: folder, suffix: suffix,
		source: source.file, sourceCuts: source.cuts}
	switch {
	case source.limit != nil:
		r.limit = source.limit
	case x != stream.IndexLimits{}:
		r.limit = &Options{IndexInterval: int64(x.Interval), IndexBytes: int64(x.Bytes)}
	default:
		r.limit = &d.options
	}
	return r, nil
}

// isOf reports whether s still begins with what was copied of it.
func (r *rewritten) isOf(s *segment) bool { return s.file == r.source && s.cuts == r.sourceCuts }

func (r *rewritten) pathOf(name string) string { return r.folder + "/" + name + r.suffix }

// add appends batches that were checked. They go to the disk at once: a sync of all of them at the
// end would hold up those of others.
func (r *rewritten) add(batches []byte) error {
	at := int64(r.size)
	if err := writeWhole(r.file, batches, at); err != nil {
		return err
	}
	for it := record.StoredBatches(batches); it.Next(); {
		r.take(&it.Batch, r.limit)
	}
	if f, ok := r.file.(vfs.Flusher); ok {
		return f.Flush(at, int64(len(batches)))
	}
	return nil
}

// end writes the indexes, and makes them durable with the batches and the files at more, all at a
// time. Their names are not. sealed: nothing is appended to it any more.
func (r *rewritten) end(source *segment, sealed bool, more ...string) error {
	if r.limit = nil; sealed {
		r.index.addTime(r.maxTS, r.maxAt)
	}
	x := &r.index
	x.files = &indexFiles{}
	offsets, times := r.pathOf(formats.IndexName(r.base)), r.pathOf(formats.TimeIndexName(r.base))
	if _, err := r.dir.settleFile(&x.files.offsets, offsets, &x.offsets, 0, false); err != nil {
		return err
	}
	if _, err := r.dir.settleFile(&x.files.times, times, &x.times, 0, false); err != nil {
		return err
	}
	if source.txns.count == 0 {
		return r.dir.syncTogether([]vfs.File{r.file}, append(more, offsets, times))
	}
	if err := r.copyAborted(&source.txns); err != nil {
		return err
	}
	return r.dir.syncTogether([]vfs.File{r.file, r.txns.file}, append(more, offsets, times))
}

func (r *rewritten) copyAborted(from *txnIndex) (err error) {
	text := make([]byte, int(from.count)*formats.TxnEntry)
	if n, err := from.file.ReadAt(text, 0); n < len(text) {
		return unread(formats.TxnIndexName(r.base), err)
	}
	file, err := r.dir.createNew(r.pathOf(formats.TxnIndexName(r.base)))
	if err != nil {
		return err
	}
	r.txns = txnIndex{file: file, count: from.count}
	return writeWhole(file, text, 0)
}

// syncTogether makes open files durable, and those at paths.
func (d *Dir) syncTogether(files []vfs.File, paths []string) error {
	for _, path := range paths {
		file, err := d.fs.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		files = append(files, file)
	}
	return errors.Join(vfs.SyncFiles(d.fs, files)...)
}

func (r *rewritten) close() { _ = (&cleaned{segment: r.segment}).close() } // nothing was promised of it

// remove closes it, and removes what it has of files.
func (r *rewritten) remove() error {
	r.close()
	return r.dir.removeThese(r.pathOf(formats.LogName(r.base)), r.pathOf(formats.IndexName(r.base)),
		r.pathOf(formats.TimeIndexName(r.base)),
		r.pathOf(formats.TxnIndexName(r.base)))
}

// removeThese removes the files that are there.
func (d *Dir) removeThese(paths ...string) error {
	for _, path := range paths {
		if err := d.fs.Remove(path); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
	}
	return nil
}
