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

// A log moves to another directory by a copy of its files, which grows in a folder of its own there:
//
//	<topic>-<partition>.<32 hex>-future
//
// Each step looks at the log as it is then: what was cut, compacted or deleted goes from the copy,
// and what is new is read, checked and written at the same positions. So extents name the same bytes
// in both. Nobody believes what such a folder holds before a handover (handover.go).

const (
	futureSuffix = "-future"
	movedSuffix  = "-moved" // the folder from which the future of the same digits has taken over
)

// copyName is the name of a folder that belongs to a copy.
func copyName(f *contract.Future, suffix string) string {
	return fmt.Sprintf("%s.%x%s", formats.FolderName(f.Topic, f.Stream.Partition), f.Name[:], suffix)
}

// future is a copy under way.
type future struct {
	dir       *Dir // its file system
	folder    string
	segs      []*rewritten    // by base; all but the last are ended
	snapshots []record.Offset // that were copied with them
}

func (r *rewritten) ended() bool { return r.index.files != nil }

// damaged ends a step that has met a hole.
type damaged struct{ *hole }

func (d damaged) Error() string { return d.Why }

// move makes one step.
func (u *Upkeep) move(plan *contract.Move) (*contract.Moved, []contract.Event) {
	out := &contract.Moved{}
	switch plan.Step {
	case contract.MoveCopy:
		return out, u.tell(out, plan, u.copyOn(plan, out))
	case contract.MoveClear:
		if err := u.host.Dir(plan.From).clear(plan); err != nil {
			out.Err, out.Why = errcode.KafkaStorageError, err.Error()
			return out, u.giveUp(plan.From, plan.Stream, err)
		}
		return out, nil
	}
	u.forget(plan.Name)
	return out, u.tell(out, plan, u.host.Dir(plan.Dir).discard(&plan.Future, futureSuffix))
}

// tell enters an error that was met while the copy's directory was written to.
func (u *Upkeep) tell(out *contract.Moved, plan *contract.Move, err error) (events []contract.Event) {
	var d damaged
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

// forget closes the files of a copy.
func (u *Upkeep) forget(name record.UUID) {
	if f := u.futures[name]; f != nil {
		for _, r := range f.segs {
			r.close()
		}
	}
	delete(u.futures, name)
}

func (u *Upkeep) copyOn(plan *contract.Move, out *contract.Moved) error {
	d := u.host.Dir(plan.Dir)
	if d.failed.Load() {
		return errBeside
	}
	// Before the copy's folder is made: a start takes one without a log for the rest of a lost log.
	v, done, ok := u.host.View(plan.Stream)
	if !ok {
		return fmt.Errorf("%w: the log no longer exists", errLater)
	}
	defer done()
	f := u.futures[plan.Name]
	if f == nil {
		f = &future{dir: d, folder: copyName(&plan.Future, futureSuffix)}
		if err := f.make(plan.Stream.Topic); err != nil {
			return err
		}
		u.futures[plan.Name] = f
	}
	err := f.follow(&v, u.host.Dir(v.dir), plan, &u.moveBuf, out)
	for _, r := range f.segs {
		out.Size, out.End = out.Size+int64(r.size), r.next
	}
	if !out.Behind && err == nil {
		out.End = v.next
	}
	return err
}

// make makes the folder, durably. Of one that is there nothing stays but whose it is: nothing tells
// what has become of the log since.
func (f *future) make(topic record.UUID) error {
	fs := f.dir.fs
	if err := fs.Mkdir(f.folder); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	names, err := fs.List(f.folder)
	if err != nil {
		return err
	}
	for _, name := range names {
		if name != formats.MetadataFile {
			err = errors.Join(err, fs.Remove(f.folder+"/"+name))
		}
	}
	if err == nil && !slices.Contains(names, formats.MetadataFile) {
		err = f.dir.writeMetadata(f.folder+"/"+formats.MetadataFile, formats.PartitionMetadata(topic))
	}
	if err != nil {
		return err
	}
	return f.dir.finishCreate(f.folder)
}

// follow has the copy become what a view of a log in the directory from shows, by plan.Bytes.
func (f *future) follow(v *View, from *Dir, plan *contract.Move, buf *[]byte, out *contract.Moved) error {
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
		w := walk{s: s, path: v.path(s), pos: int64(r.size), next: r.next, buf: buf}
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

// copyFrom appends batches until so many bytes are copied.
func (r *rewritten) copyFrom(w *walk, most int64, copied *int64) error {
	for *copied < most && !w.ended() {
		batches, h, err := w.piece(most - *copied)
		switch {
		case err != nil:
			return unread(w.path, err)
		case h != nil:
			return damaged{h}
		}
		if err := r.add(batches); err != nil {
			return err
		}
		*copied += int64(len(batches))
	}
	return nil
}

// dropChanged leaves of the copy the segments with which the log begins now.
func (f *future) dropChanged(v *View) error {
	var kept []*rewritten
	var errs []error
	for _, r := range f.segs {
		if n := len(kept); n < v.count() && r.isOf(v.segment(n)) {
			kept = append(kept, r)
			continue
		}
		f.snapshots = slices.DeleteFunc(f.snapshots, func(at record.Offset) bool { return at == r.base })
		errs = append(errs, r.remove(), f.dir.removeThese(r.pathOf(formats.SnapshotName(r.base))))
	}
	f.segs = kept
	return errors.Join(errs...)
}

// seal ends a segment that does not grow any more, with the snapshot at its base.
func (f *future) seal(r *rewritten, s *segment, from *Dir, folder string) error {
	paths, err := f.copySnapshots(from, folder, s.base)
	if err == nil {
		err = r.end(s, true, paths...)
	}
	if err != nil {
		r.source = nil // the next step begins it anew
	}
	return err
}

// copySnapshots copies those that are there, and returns the files to be synced.
func (f *future) copySnapshots(from *Dir, folder string, offsets ...record.Offset) (paths []string, err error) {
	for _, at := range offsets {
		name := formats.SnapshotName(at)
		text, err := readSmall(from.fs, folder+"/"+name, false)
		if errors.Is(err, vfs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, unread(name, err)
		}
		if err := f.writeSmall(name, text); err != nil {
			return nil, err
		}
		f.snapshots, paths = append(f.snapshots, at), append(paths, f.folder+"/"+name)
	}
	return paths, nil
}

func (f *future) writeSmall(name string, text []byte) error {
	file, err := f.dir.createNew(f.folder + "/" + name)
	if err != nil {
		return err
	}
	return errors.Join(writeWhole(file, text, 0), file.Close())
}

// discard removes a folder of a copy, if it is there. Its name goes first: a part of it must not be
// taken for the whole.
func (d *Dir) discard(f *contract.Future, suffix string) error {
	if d.failed.Load() {
		return nil
	}
	doomed := copyName(f, formats.DeleteSuffix)
	err := d.fs.Rename(copyName(f, suffix), doomed)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = d.fs.SyncDir("")
	}
	if err != nil {
		return err
	}
	return d.removeFolder(doomed)
}
