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

// A handover replaces a log with its copy in another log directory. It has three steps, so that a power loss at any
// point leaves exactly one authoritative directory. No operation runs on the log during the handover.
//
//   - Step 1: The rest of the log is copied and made durable.
//   - Step 2: The log's directory is renamed to <…>.<32 hex>-moved, with the ID of the copy, and the rename is synced.
//     From here on, recovery completes the move (futures.go).
//   - Step 3: The copy is renamed to the partition's name and added to StreamsFile. The old directory is removed
//     later.
//
// The log's entries in the old journal are invalidated beforehand. Otherwise recovery would replay them into the new
// directory, over data written after a truncation.

// Handover is a DiskMove in progress. Its steps run concurrently with other use of both log directories.
type Handover struct {
	plan   contract.Move
	from   *Dir
	log    *Log // not modified during the handover
	view   View
	step   int
	out    contract.Moved
	events []contract.Event
}

// HandOver starts the handover of a DiskMove that Write has reported as done. The caller must hold back later
// operations on the log until the last Step.
func (d *Dir) HandOver(op *contract.DiskOp) *Handover {
	h := &Handover{plan: *op.Move, from: d}
	if d.fenced == nil {
		h.log = d.logs[op.Stream]
		h.view, _ = d.View(op.Stream)
	}
	return h
}

// moveMustWait reports whether a move must wait for a group commit. That is the case if a group commit still involves
// the log, or must end before the log's journal entries can be invalidated.
func (d *Dir) moveMustWait(l *Log) bool {
	if l.durability.awaitsCommit() { // The move would otherwise begin one Round after another until the next commit.
		l.durability.leaveCommitQueue()
		d.due = slices.DeleteFunc(d.due, func(w *Log) bool { return w == l })
		d.wantSync(l)
	}
	if l.durability.isQueued() {
		d.wantRound(l, roundRequired) // Only the end of a Round resumes the operation.
	}
	if l.durability.isQueued() || l.files.unsealed || d.swapping(l) {
		return true
	}
	covers := func(s roundStream) bool { return s.log == l }
	return d.round != nil && (l.entered != 0 || d.journal.abandoned || slices.ContainsFunc(d.round.streams, covers))
}

// Step runs the next step and reports whether another follows.
func (h *Handover) Step(u *Upkeep) bool {
	h.step++
	f := u.futures[h.plan.Name]
	switch {
	case h.step == 3:
		h.promote(u, f)
		return false
	case h.log == nil || f == nil || h.from.failed.Load() || f.dir.failed.Load():
		h.events = u.reportMoveError(&h.out, &h.plan, errDirFailed)
	case h.step == 1:
		h.events = u.reportMoveError(&h.out, &h.plan, h.complete(u, f))
	default:
		if err := h.from.renameFolder(h.log.files.folder, copyName(&h.plan.Future, movedSuffix)); err != nil {
			h.out.Err, h.out.Why = errcode.KafkaStorageError, err.Error()
			h.events = u.takeOffline(h.from.id, h.log.ID(), err)
		}
	}
	if h.out.Err != errcode.None && f != nil && len(f.segs) > 0 && f.segs[len(f.segs)-1].ended() {
		f.segs[len(f.segs)-1].source = nil // The log continues to grow.
	}
	return h.out.Err == errcode.None
}

// End returns the log's ID, the log directory that holds it after the last Step, and the events for the core.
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

// complete copies everything that the copy still lacks and makes it durable.
func (h *Handover) complete(u *Upkeep, f *futureReplica) error {
	l := &h.log.files
	if _, err := f.dir.fs.List(l.folder); !errors.Is(err, vfs.ErrNotExist) {
		return fmt.Errorf("%w: %s already exists in the destination log directory", errRetryLater, l.folder)
	}
	h.plan.Bytes = math.MaxInt64
	if err := f.copyNewData(&h.view, h.from, &h.plan, &u.moveBuf, &h.out); err != nil {
		return err
	}
	paths, err := f.copyState(l, h.from)
	if err != nil {
		return err
	}
	names, err := h.from.fs.List(l.folder)
	if err != nil {
		return sourceReadError(l.folder, err)
	}
	if err := f.copyRemoved(h.from, l.folder, names, &h.plan, &h.out); err != nil {
		return err
	}
	if err := f.copyStartFile(l.id, names); err != nil {
		return err
	}
	if err := f.dir.markCreationEpoch(f.folder, creationEpoch(names)); err != nil {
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

// copyState gives the copy exactly the producer snapshots and leader epochs of the log. It returns the files to sync.
func (f *futureReplica) copyState(l *logFiles, from *Dir) ([]string, error) {
	names, err := f.dir.fs.List(f.folder)
	if err != nil {
		return nil, err
	}
	f.snapshots = slices.DeleteFunc(f.snapshots, func(at record.Offset) bool {
		i, is := slices.BinarySearchFunc(f.segs, at, func(r *segmentCopy, at record.Offset) int {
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
	// If the handover fails, these snapshots must be copied again.
	if f.snapshots = have; err != nil || l.epochs == nil {
		return paths, err
	}
	return append(paths, f.folder+"/"+formats.EpochsFile),
		f.writeSmall(formats.EpochsFile, formats.FormatEpochs(l.epochs))
}

// promote turns the copy into the log. This cannot be undone: if the destination fails now, the log is in a failed log
// directory, and the next startup completes the move.
func (h *Handover) promote(u *Upkeep, f *futureReplica) {
	old, moved := &h.log.files, &Log{swaps: h.log.swaps}
	l := &moved.files
	*l = logFiles{id: old.id, topic: old.topic, folder: old.folder, gen: old.gen, next: old.next, limits: old.limits,
		epochs: old.epochs, stateEnd: old.stateEnd, snapshots: old.snapshots, superseded: old.superseded}
	for i, r := range f.segs {
		r.number, r.next, r.compactions = old.segs[i].number, old.segs[i].next, old.segs[i].compactions
		l.segs = append(l.segs, r.segment)
	}
	delete(u.futures, h.plan.Name)
	err := f.dir.renameFolder(f.folder, l.folder)
	if err == nil {
		err = (&fileWriter{dirFiles: &f.dir.dirFiles}).labelAll(l)
	}
	if err == nil { // The recovery point moves with the log, and relies on the labels.
		err = f.dir.fs.SyncDir(l.folder)
	}
	if err == nil {
		err = f.dir.listNew(l)
	}
	u.host.With(f.dir.id, l.id, func(d *Dir) {
		d.put(moved)
		if err != nil {
			h.events = d.fence(l.id, err, nil)
		}
	})
	u.host.With(h.from.id, l.id, func(d *Dir) {
		delete(d.folders, old.folder)
		w := d.writerFor(h.log)
		w.release(old)
		d.takeOver(h.log, &w.changes)
	})
	h.out.Swapped, h.out.End = true, l.next
	if err != nil {
		h.out.Err, h.out.Why = errcode.KafkaStorageError, err.Error()
	}
}

// clear removes what a moved log has left in its old log directory.
func (d *Dir) clear(m *contract.Move) error {
	if d.failed.Load() {
		return nil
	}
	if err := d.strike(&logFiles{id: m.Stream, topic: m.Topic}); err != nil || m.Keeps {
		return err
	}
	return d.discard(&m.Future, movedSuffix)
}
