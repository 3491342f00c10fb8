package segment

import (
	"errors"
	"fmt"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// segmentCopy is a new copy of a segment that is still in use. It is written to another log directory, or to replace
// the original. Its indexes are rebuilt from its batches.
type segmentCopy struct {
	segment
	dir    *Dir // used for its file system
	folder string
	suffix string // suffix of its file names

	// source and sourceTruncations identify the original. If its file is replaced or truncated, the copy no longer
	// matches it.
	source            vfs.File
	sourceTruncations uint32
}

// rewrite starts a copy of source with an empty file.
func (d *Dir) rewrite(source *segment, dir, suffix string, x stream.IndexLimits) (*segmentCopy, error) {
	file, err := d.createNew(dir + "/" + formats.LogName(source.base) + suffix)
	if err != nil {
		return nil, err
	}
	r := &segmentCopy{segment: newSegment(source.base, file), dir: d, folder: dir, suffix: suffix,
		source: source.file, sourceTruncations: source.cuts}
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

// isCopyOf reports whether s still starts with the data that was copied from it.
func (r *segmentCopy) isCopyOf(s *segment) bool {
	return s.file == r.source && s.cuts == r.sourceTruncations
}

func (r *segmentCopy) pathOf(name string) string { return r.folder + "/" + name + r.suffix }

// add appends verified batches and starts writing them to disk. Syncing everything at the end instead would delay the
// syncs of other logs.
func (r *segmentCopy) add(batches []byte) error {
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

// end writes the indexes and syncs them together with the batches and the files named in more. It does not sync the
// directory. sealed means that nothing more will be appended.
func (r *segmentCopy) end(source *segment, sealed bool, more ...string) error {
	if err := r.checkInPlace(r.pathOf(formats.LogName(r.base))); err != nil {
		return err
	}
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

func (r *segmentCopy) copyAborted(from *txnIndex) error {
	text, err := from.read(0, int(from.count))
	if errors.Is(err, vfs.ErrTooMany) {
		return sourceReadError(formats.TxnIndexName(r.base), err)
	}
	if err != nil {
		return fmt.Errorf("%s/%s: %w", r.folder, formats.TxnIndexName(r.base), err)
	}
	file, err := r.dir.createNew(r.pathOf(formats.TxnIndexName(r.base)))
	if err != nil {
		return err
	}
	r.txns = txnIndex{file: file, limits: r.dir.options.Limits}
	r.txns.extend(text)
	return writeWhole(file, text, 0)
}

// syncTogether syncs the open files and the files at paths in one batch.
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

// The copy was never reported as durable.
func (r *segmentCopy) close() { _ = (&replacementFile{segment: r.segment}).close() }

// remove closes the copy and removes its files.
func (r *segmentCopy) remove() error {
	r.close()
	return r.dir.removeIfExist(r.pathOf(formats.LogName(r.base)), r.pathOf(formats.IndexName(r.base)),
		r.pathOf(formats.TimeIndexName(r.base)),
		r.pathOf(formats.TxnIndexName(r.base)))
}

// removeIfExist removes the files, and ignores those that do not exist.
func (d *dirFiles) removeIfExist(paths ...string) error {
	for _, path := range paths {
		if err := d.fs.Remove(path); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
	}
	return nil
}
