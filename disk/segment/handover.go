package segment

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// A copy takes over from its log so that a power loss at any moment leaves one folder that counts.
// Nothing is asked of the stream meanwhile.
//
//  1. The copy gets the rest, and is durable.
//  2. The log's folder is renamed to <…>.<32 hex>-moved, with the digits of the copy, and that is
//     synced: from here on a start goes on with the move (futures.go).
//  3. The copy gets the partition's name, and its line in the list of streams.
//
// The old folder goes later. Its journal has forgotten the log before: a start would write what it
// has of it into the new folder, over whatever a cut has put there.

// Handover is a DiskMove under way. Its steps are made beside the use of both directories.
type Handover struct {
	plan   contract.Move
	from   *Dir
	log    *Log // nobody changes it meanwhile
	view   View
	step   int
	out    contract.Moved
	events []contract.Event
}

// HandOver begins what a DiskMove asks for, when Write has called that done. Whoever runs the Dir
// keeps back what was asked of the stream behind it, until the last Step.
func (d *Dir) HandOver(op *contract.DiskOp) *Handover {
	h := &Handover{plan: *op.Move, from: d}
	if d.fenced == nil {
		h.log = d.logs[op.Stream]
		h.view, _ = d.View(op.Stream)
	}
	return h
}

// waitsToMove reports whether a round has still to do with a log, or must end before its journal
// is written to.
func (d *Dir) waitsToMove(l *Log) bool {
	if l.wanted || l.unsealed || d.swapping(l) {
		return true
	}
	covers := func(s roundStream) bool { return s.log == l }
	return d.round != nil && (l.entered != 0 || slices.ContainsFunc(d.round.streams, covers))
}

// Step makes the next step, and reports whether another one follows.
func (h *Handover) Step(u *Upkeep) bool {
	h.step++
	f := u.futures[h.plan.Name]
	switch {
	case h.step == 3:
		h.arrive(u, f)
		return false
	case h.log == nil || f == nil || h.from.failed.Load() || f.dir.failed.Load():
		h.events = u.tell(&h.out, &h.plan, errBeside)
	case h.step == 1:
		h.events = u.tell(&h.out, &h.plan, h.complete(u, f))
	default:
		if err := h.from.renameFolder(h.log.folder, copyName(&h.plan.Future, movedSuffix)); err != nil {
			h.out.Err, h.out.Why = errcode.KafkaStorageError, err.Error()
			h.events = u.giveUp(h.from.id, h.log.id, err)
		}
	}
	if h.out.Err != errcode.None && f != nil && len(f.segs) > 0 && f.segs[len(f.segs)-1].ended() {
		f.segs[len(f.segs)-1].source = nil // the log grows on
	}
	return h.out.Err == errcode.None
}

// End returns the stream, the directory that has it after the last Step, and what the core is told.
func (h *Handover) End() (stream.ID, stream.DirID, []contract.Event) {
	in := h.from.id
	if h.out.Swapped {
		in = h.plan.Dir
	}
	moved := contract.Event{Kind: contract.EvMoved, Stream: h.plan.Stream, Moved: &h.out}
	return moved.Stream, in, append(h.events, moved)
}

func (d *Dir) renameFolder(from, to string) error {
	if err := d.fs.Rename(from, to); err != nil {
		return err
	}
	return d.fs.SyncDir("")
}

// complete gives the copy all that it lacks, durably.
func (h *Handover) complete(u *Upkeep, f *future) error {
	l := h.log
	if _, err := f.dir.fs.List(l.folder); !errors.Is(err, vfs.ErrNotExist) {
		return fmt.Errorf("%w: %s already exists in the destination log directory", errLater, l.folder)
	}
	h.plan.Bytes = math.MaxInt64
	if err := f.follow(&h.view, h.from, &h.plan, &u.moveBuf, &h.out); err != nil {
		return err
	}
	paths, err := f.copyState(l, h.from)
	if err != nil {
		return err
	}
	names, err := h.from.fs.List(l.folder)
	if err != nil {
		return unread(l.folder, err)
	}
	if err := f.dir.markMade(f.folder, madeIn(names)); err != nil {
		return err
	}
	if n := len(f.segs); n > 0 {
		err = f.segs[n-1].end(l.last(), false, paths...)
	} else {
		err = f.dir.syncTogether(nil, paths)
	}
	if err != nil {
		return err
	}
	return f.dir.fs.SyncDir(f.folder)
}

// copyState gives the copy the snapshots and the epochs that a log has, and no others. It returns
// the files to be synced.
func (f *future) copyState(l *Log, from *Dir) ([]string, error) {
	names, err := f.dir.fs.List(f.folder)
	if err != nil {
		return nil, err
	}
	f.snapshots = slices.DeleteFunc(f.snapshots, func(at record.Offset) bool {
		i, is := slices.BinarySearchFunc(f.segs, at, func(r *rewritten, at record.Offset) int {
			return int(r.base - at)
		})
		return !is || !f.segs[i].ended() || !slices.Contains(l.snapshots, at)
	})
	for _, name := range names {
		if at, is := formats.ParseSnapshotName(name); is && !slices.Contains(f.snapshots, at) ||
			name == formats.EpochsFile {
			if err := f.dir.fs.Remove(f.folder + "/" + name); err != nil {
				return nil, err
			}
		}
	}
	have := f.snapshots
	lacks := slices.DeleteFunc(slices.Clone(l.snapshots), func(at record.Offset) bool {
		return slices.Contains(have, at)
	})
	paths, err := f.copySnapshots(from, l.folder, lacks...)
	if f.snapshots = have; err != nil || l.epochs == nil { // a handover that fails does not count these
		return paths, err
	}
	return append(paths, f.folder+"/"+formats.EpochsFile),
		f.writeSmall(formats.EpochsFile, formats.FormatEpochs(l.epochs))
}

// arrive makes the copy the log. There is no way back: where its directory fails, the log lies in
// one that has failed, and a start goes on with the move.
func (h *Handover) arrive(u *Upkeep, f *future) {
	old := h.log
	l := &Log{id: old.id, topic: old.topic, folder: old.folder, gen: old.gen, next: old.next, limits: old.limits,
		epochs: old.epochs, stateEnd: old.stateEnd, snapshots: old.snapshots, swaps: old.swaps}
	for i, r := range f.segs {
		r.number, r.next = old.segs[i].number, old.segs[i].next
		l.segs = append(l.segs, r.segment)
	}
	delete(u.futures, h.plan.Name)
	err := f.dir.renameFolder(f.folder, l.folder)
	if err == nil {
		err = f.dir.listNew(l)
	}
	u.host.With(f.dir.id, l.id, func(d *Dir) {
		d.put(l)
		if err != nil {
			h.events = d.fence(l.id, err, nil)
		}
	})
	u.host.With(h.from.id, l.id, func(d *Dir) {
		delete(d.folders, old.folder)
		d.forget(old)
	})
	h.out.Swapped, h.out.End = true, l.next
	if err != nil {
		h.out.Err, h.out.Why = errcode.KafkaStorageError, err.Error()
	}
}

// clear removes what a log has left that has moved.
func (d *Dir) clear(m *contract.Move) error {
	if d.failed.Load() {
		return nil
	}
	if err := d.strike(&Log{id: m.Stream, topic: m.Topic}); err != nil || m.Keeps {
		return err
	}
	return d.discard(&m.Future, movedSuffix)
}
