package segment

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// A log moves to another log directory by copying its files into a separate directory there:
//
//	<topic>-<partition>.<32 hex>-future
//
// Each step compares the copy with the current log. It removes what has been truncated, compacted or deleted, and it
// reads, verifies and writes new batches at the same file positions. A byte range therefore refers to the same data in
// both. The contents of the directory are not trusted until the handover (handover.go).

const (
	futureSuffix = "-future"
	movedSuffix  = "-moved" // the old directory, once the future directory with the same ID has taken over
)

// copyName returns the name of one of a move's directories.
func copyName(f *contract.Future, suffix string) string {
	return fmt.Sprintf("%s.%x%s", formats.FolderName(f.Topic, f.Stream.Partition), f.Name[:], suffix)
}

// futureReplica is the copy of a log that is being moved to another log directory. Kafka calls it a future replica.
type futureReplica struct {
	dir        *Dir // used for its file system
	folder     string
	segs       []*segmentCopy   // sorted by base offset; all but the last are complete
	snapshots  []record.Offset  // producer snapshots copied with those segments
	removed    map[string]int64 // the sizes of the copied *.rescued and *.truncated files
	hasRemoved bool             // none of those files was left to copy. The handover looks again
}

func (r *segmentCopy) ended() bool { return r.index.files != nil }

// corruptionError is the error of a step that found a corrupt range.
type corruptionError struct{ *hole }

func (d corruptionError) Error() string { return d.Why }

// move runs one step of a move.
func (u *Upkeep) move(plan *contract.Move) (*contract.Moved, []contract.Event) {
	out := &contract.Moved{}
	switch plan.Step {
	case contract.MoveCopy:
		return out, u.reportMoveError(out, plan, u.copyStep(plan, out))
	case contract.MoveClear:
		if err := u.host.Dir(plan.From).clear(plan); err != nil {
			out.Err, out.Why = errcode.KafkaStorageError, err.Error()
			return out, u.takeOffline(plan.From, plan.Stream, err)
		}
		return out, nil
	}
	u.closeFuture(plan.Name)
	return out, u.reportMoveError(out, plan, u.host.Dir(plan.Dir).discard(&plan.Future, futureSuffix))
}

// reportMoveError records in out an error from a step that writes to the destination, and returns the resulting events.
func (u *Upkeep) reportMoveError(out *contract.Moved, plan *contract.Move, err error) (events []contract.Event) {
	var d corruptionError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &d):
		out.Err, out.Lost = errcode.CorruptMessage, d.lost()
	default:
		out.Err, events = u.failure(plan.Dir, plan.Stream, err)
	}
	out.Why = err.Error()
	return events
}

// closeFuture closes the files of a copy.
func (u *Upkeep) closeFuture(name record.UUID) {
	if f := u.futures[name]; f != nil {
		for _, r := range f.segs {
			r.close()
		}
	}
	delete(u.futures, name)
}

func (u *Upkeep) copyStep(plan *contract.Move, out *contract.Moved) error {
	d := u.host.Dir(plan.Dir)
	if d.failed.Load() {
		return errDirFailed
	}
	// Check for the log before creating the directory: recovery treats a copy without a log as the remains of a lost
	// log.
	v, done, ok := u.host.View(plan.Stream)
	if !ok {
		return fmt.Errorf("%w: the log no longer exists", errRetryLater)
	}
	defer done()
	f := u.futures[plan.Name]
	if f == nil {
		f = &futureReplica{dir: d, folder: copyName(&plan.Future, futureSuffix)}
		if err := f.createDir(plan.Stream.Topic); err != nil {
			return err
		}
		u.futures[plan.Name] = f
	}
	err := f.copyNewData(&v, u.host.Dir(v.dir), plan, &u.moveBuf, out)
	if err == nil && !out.Behind && !f.hasRemoved {
		err = f.copyRemovedAhead(u.host.Dir(v.dir), v.folder, plan, out)
	}
	for _, r := range f.segs {
		out.Size, out.End = out.Size+int64(r.size), r.next
	}
	if !out.Behind && err == nil {
		out.End = v.next
	}
	return err
}

// createDir durably creates the copy's directory. If it exists, everything except partition.metadata is removed,
// because the log may have changed in unknown ways since.
func (f *futureReplica) createDir(topic record.UUID) error {
	fs := f.dir.fs
	if err := fs.Mkdir(f.folder); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	names, err := fs.List(f.folder)
	if err != nil {
		return err
	}
	id, err := f.dir.streamIn(f.folder, 0)
	if err != nil {
		return err
	}
	isIdentified := id.Topic == topic // An earlier attempt may have written only a part of the file.
	for _, name := range names {
		if name != formats.MetadataFile || !isIdentified {
			err = errors.Join(err, fs.Remove(f.folder+"/"+name))
		}
	}
	if err == nil && !isIdentified {
		err = f.dir.writeMetadata(f.folder+"/"+formats.MetadataFile, formats.PartitionMetadata(topic))
	}
	if err != nil {
		return err
	}
	return f.dir.finishCreate(f.folder)
}

// copyNewData copies about plan.Bytes of the log that the copy still lacks. v is a view of the log, and from is its log
// directory.
func (f *futureReplica) copyNewData(v *View, from *Dir, plan *contract.Move, buf *[]byte, out *contract.Moved) error {
	out.Behind = true
	if err := f.dropChanged(v); err != nil {
		return err
	}
	for i := range v.count() {
		s := v.segment(i)
		if i < len(f.segs) && f.segs[i].ended() {
			continue
		}
		if out.Copied >= plan.Bytes {
			return nil
		}
		if i == len(f.segs) {
			r, err := f.dir.rewrite(s, f.folder, "", plan.Index)
			if err != nil {
				return err
			}
			f.segs = append(f.segs, r)
		}
		r := f.segs[i]
		w := segmentReader{s: s, path: v.path(s), pos: int64(r.size), next: r.next, buf: buf}
		if err := r.copyFrom(&w, plan.Bytes, &out.Copied); err != nil || !w.ended() {
			return err
		}
		if i < len(v.sealed) {
			if err := f.seal(r, s, from, v.folder); err != nil {
				return err
			}
		}
	}
	out.Behind = false
	return nil
}

// copyFrom appends batches until copied reaches limit or the segment ends.
func (r *segmentCopy) copyFrom(w *segmentReader, limit int64, copied *int64) error {
	for *copied < limit && !w.ended() {
		batches, h, err := w.nextBatches(limit - *copied)
		switch {
		case err != nil:
			return sourceReadError(w.path, err)
		case h != nil:
			return corruptionError{h}
		}
		if err := r.add(batches); err != nil {
			return err
		}
		*copied += int64(len(batches))
	}
	return nil
}

// dropChanged keeps only those segments of the copy that match the current start of the log.
func (f *futureReplica) dropChanged(v *View) error {
	var kept []*segmentCopy
	var errs []error
	for _, r := range f.segs {
		if n := len(kept); n < v.count() && r.isCopyOf(v.segment(n)) {
			kept = append(kept, r)
			continue
		}
		f.snapshots = slices.DeleteFunc(f.snapshots, func(at record.Offset) bool { return at == r.base })
		errs = append(errs, r.remove(), f.dir.removeIfExist(r.pathOf(formats.SnapshotName(r.base))))
	}
	f.segs = kept
	return errors.Join(errs...)
}

// seal completes the copy of a closed segment, and copies the producer snapshot at its base offset.
func (f *futureReplica) seal(r *segmentCopy, s *segment, from *Dir, dir string) error {
	paths, err := f.copySnapshots(from, dir, s.base)
	if err == nil {
		err = r.end(s, true, paths...)
	}
	if err != nil {
		r.source = nil // The next step copies the segment again.
	}
	return err
}

// copySnapshots copies the producer snapshots that exist at the offsets, and returns the files to sync.
func (f *futureReplica) copySnapshots(from *Dir, dir string, offsets ...record.Offset) (paths []string, err error) {
	for _, at := range offsets {
		name := formats.SnapshotName(at)
		text, err := readSmall(from.fs, dir+"/"+name, false)
		if errors.Is(err, vfs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, sourceReadError(name, err)
		}
		if err := f.writeSmall(name, text); err != nil {
			return nil, err
		}
		f.snapshots, paths = append(f.snapshots, at), append(paths, f.folder+"/"+name)
	}
	return paths, nil
}

func (f *futureReplica) writeSmall(name string, text []byte) error {
	file, err := f.dir.createNew(f.folder + "/" + name)
	if err != nil {
		return err
	}
	return errors.Join(writeWhole(file, text, 0), file.Close())
}

// discard removes one of a move's directories if it exists. It renames the directory first, so that a partly removed
// copy is never mistaken for a complete one.
func (d *Dir) discard(f *contract.Future, suffix string) error {
	if d.failed.Load() {
		return nil
	}
	deleteName := copyName(f, formats.DeleteSuffix)
	err := d.fs.Rename(copyName(f, suffix), deleteName)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = d.fs.SyncDir("")
	}
	if err != nil {
		return err
	}
	return d.removeFolder(deleteName)
}
