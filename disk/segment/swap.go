package segment

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
)

// A compacted file replaces its source segments in steps, so that a power loss at any point leaves either the sources
// or the new file. A power loss may keep any subset of the unsynced directory changes.
//
//	1. <base>.log.cleaned and its indexes are made durable.
//	2. They are renamed to .swap, and the directory is synced. From here on, recovery completes the swap. While any
//	   of them still has its old name, recovery discards them all.
//	3. The old segments are removed with their labels, and the directory is synced.
//	4. The new segment gets its label and loses the .swap suffix, and the directory is synced.
//
// The file names and the recovery are the same as Kafka's, so each can finish a swap that the other started. Files are
// swapped one at a time in offset order, because a tombstone must not disappear while an older value of its key is in a
// segment that has not been swapped yet.
//
// Each of these syncs can take as long as all other pending disk work, so only rolls wait for them: the steps of a
// Swap run concurrently with other use of the Dir. The old segments stay in the log until the swap ends, and remain
// readable because their files are open. Operations that would touch them or their directory wait (mustWait).

// pendingSwap is a file whose Swap has been requested.
type pendingSwap struct {
	log  *Log
	file replacementFile
}

// Swap is the replacement of segments by a new file, in progress.
type Swap struct {
	dir    *Dir // only its file system and its failed flag are used
	log    *Log
	folder string
	file   replacementFile
	old    []segment
	label  formats.Label // of the new file
	step   int
	ended  bool
	err    error
}

// errDirFailed ends a swap whose log directory is going offline because a concurrent sync failed.
var errDirFailed = errors.New("the log directory has failed")

// queueSwap queues the swap of the replacement file for the segment at op.Base.
func (d *Dir) queueSwap(l *Log, op *contract.DiskOp) error {
	at := slices.IndexFunc(l.cleaned, func(c replacementFile) bool { return c.segment.base == op.Base })
	switch {
	case op.Mended && l.mended != nil:
		d.coming, l.mended = append(d.coming, pendingSwap{l, *l.mended}), nil
	case !op.Mended && at >= 0:
		d.coming = append(d.coming, pendingSwap{l, l.cleaned[at]})
		l.cleaned = slices.Delete(l.cleaned, at, at+1)
	default:
		return fmt.Errorf("%s: no replacement file was written for segment %d", l.files.folder, op.Base)
	}
	return nil
}

// Swapping reports whether a log has a queued or running swap.
func (d *Dir) Swapping(id stream.ID) bool { return d.swapping(d.logs[id]) }

func (d *Dir) swapping(l *Log) bool {
	return l != nil && (d.swap != nil && d.swap.log == l ||
		slices.ContainsFunc(d.coming, func(c pendingSwap) bool { return c.log == l }))
}

// BeginSwap starts the next queued swap. It returns nil if there is none, or if the swap must wait for a group commit
// to end. Only one swap runs at a time, so call EndSwap first.
//
// Operations that wait for a swap keep waiting until the next call of BeginSwap, so that the swap's event is delivered
// before theirs.
func (d *Dir) BeginSwap() *Swap {
	if d.swap != nil && d.swap.ended {
		d.wake(d.swap.log.ID())
		d.swap = nil
	}
	if d.fenced != nil || d.failed.Load() || d.swap != nil || len(d.coming) == 0 {
		return nil
	}
	l, file := d.coming[0].log, d.coming[0].file
	if l.files.unsealed || l.syncsIndexes {
		return nil
	}
	d.coming = d.coming[1:]
	s := &Swap{dir: d, log: l, folder: l.files.folder, file: file}
	from, to := l.files.replacedBy(&s.file)
	s.old = slices.Clone(l.files.segs[from:to])
	for i := range s.old {
		l.files.forgetIndexes(&s.old[i]) // These indexes are about to be removed, and the new ones are durable.
	}
	if from == to || to == len(l.files.segs) {
		s.err = fmt.Errorf("%s: the replacement file for segments %d to %d matches no closed segment", l.files.folder,
			file.segment.base, file.last)
	} else {
		s.file.inherit(s.old)
		s.label = s.file.segment.closedLabel(l.files.segs[to].base)
	}
	d.swap = s
	return s
}

// inherit adds the compactions of the replaced segments to those that have produced the file.
func (c *replacementFile) inherit(old []segment) {
	all, earlier := &c.segment.compactions, int32(0)
	for i := range old {
		earlier, all.Purged = max(earlier, old[i].compactions.Passes), all.Purged || old[i].compactions.Purged
	}
	all.Passes += earlier
}

// replacedBy returns the range l.segs[from:to] of the segments that a file replaces.
func (l *logFiles) replacedBy(c *replacementFile) (from, to int) {
	for i := range l.segs {
		if l.segs[i].base < c.segment.base {
			from = i + 1
		}
		if l.segs[i].base <= c.last {
			to = i + 1
		}
	}
	return from, max(from, to)
}

// Step runs the next step and reports whether another follows.
func (s *Swap) Step() bool {
	if s.err == nil {
		s.err = s.next()
	}
	// After a failed sync of the directory, a later successful sync does not make the earlier changes durable.
	if s.err != nil {
		s.dir.failed.Store(true)
	} else if s.dir.failed.Load() {
		s.err = errDirFailed
	}
	s.step++
	return s.err == nil && s.step < 3
}

func (s *Swap) next() error {
	names := s.file.names()
	switch s.step {
	case 0:
		return s.dir.renameAll(s.folder, names, s.file.suffix, formats.SwapSuffix)
	case 1:
		for i := range s.old {
			if err := s.dir.removeSegment(s.folder, &s.old[i]); err != nil {
				return err
			}
		}
		return s.dir.fs.SyncDir(s.folder)
	}
	var err error
	file := &s.file.segment
	file.label, err = s.dir.replaceLabel(s.folder, "", s.label.Name())
	if err != nil {
		return err
	}
	return s.dir.renameAll(s.folder, names, formats.SwapSuffix, "")
}

// EndSwap installs the file in its log after the last step. It appends Swapped to events, or IOFailed if a step failed.
func (d *Dir) EndSwap(s *Swap, events []contract.Event) []contract.Event {
	s.ended = true
	if s.err != nil || d.fenced != nil {
		_ = s.file.close() // The log directory is going offline.
		if s.err == nil || errors.Is(s.err, errDirFailed) {
			return events // The operation that hit the failure reports it.
		}
		return d.fence(s.log.ID(), s.err, events)
	}
	l, file := s.log, &s.file.segment
	from, to := l.files.replacedBy(&s.file)
	l.swaps++
	file.number = l.swaps
	// Copy, because views still refer to the old arrays.
	l.files.replaced = append(slices.Clone(l.files.replaced), l.files.segs[from:to]...)
	l.files.segs = slices.Concat(l.files.segs[:from], []segment{*file}, l.files.segs[to:])
	d.opened = append(d.opened, FileChange{Stream: l.ID(), Base: file.base, Number: file.number, File: file.file})
	x := stream.Segment{Base: file.base, File: file.number, Size: file.size, MaxTimestamp: file.maxTS}
	return append(events, contract.Event{Kind: contract.EvSwapped, Stream: l.ID(), Generation: l.files.gen,
		Swapped: &contract.Swapped{Segment: x, Last: s.file.last}})
}

// ID identifies the log whose segments are being replaced.
func (s *Swap) ID() stream.ID { return s.log.ID() }

// renameAll changes the suffix of the files and syncs the directory. The .log file is renamed last, because the step
// has no effect on recovery while that file has its old name.
func (d *Dir) renameAll(dir string, names []string, from, to string) error {
	for i, name := range names {
		err := d.fs.Rename(dir+"/"+name+from, dir+"/"+name+to)
		if isIndex := i < len(names)-1; isIndex {
			err = unlessMissing(err) // The next start rebuilds an index that a cleanup job has removed.
		}
		if err != nil {
			return err
		}
	}
	return d.fs.SyncDir(dir)
}

// names returns the names of the segment's files, with the .log file last.
func (c *replacementFile) names() []string {
	return append(c.segment.indexNames(), formats.LogName(c.segment.base))
}

func (c *replacementFile) close() error {
	return errors.Join(c.segment.file.Close(), c.segment.index.drop(), c.segment.txns.drop())
}

// forgetReplaced releases the replaced segments with base offsets in [from, to]. It keeps the others, because the core
// may not have learned yet that they were replaced.
func (w *fileWriter) forgetReplaced(l *logFiles, from, to record.Offset) {
	var left []segment
	for i := range l.replaced {
		if s := &l.replaced[i]; s.base < from || s.base > to {
			left = append(left, *s)
			continue
		}
		w.retire(l, &l.replaced[i])
	}
	l.replaced = left
}

// dropCleaned removes the unused .cleaned files in a log's directory, which must be closed.
func (w *fileWriter) dropCleaned(l *logFiles) error {
	names, err := w.fs.List(l.folder)
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasSuffix(name, formats.CleanedSuffix) && !strings.HasSuffix(name, repairSuffix) {
			if err := w.removeIfExist(l.folder + "/" + name); err != nil {
				return err
			}
		}
	}
	return nil
}

// finishSwaps completes or discards swaps that Odradek or Kafka left unfinished. It runs before anything else in the
// directory is read, and returns the resulting file names.
func (d *Dir) finishSwaps(dir string, names []string) ([]string, error) {
	if !slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, formats.SwapSuffix) }) {
		return names, nil
	}
	lowest := "~" // lowest base offset whose files were not all renamed
	for _, name := range names {
		if strings.HasSuffix(name, formats.CleanedSuffix) {
			lowest = min(lowest, digitsOf(name))
		}
	}
	for _, name := range names {
		if strings.HasSuffix(name, formats.SwapSuffix) && digitsOf(name) >= lowest {
			if err := d.fs.Remove(dir + "/" + name); err != nil {
				return nil, err
			}
		}
	}
	names, err := d.fs.List(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if base, ok := formats.ParseLog(strings.TrimSuffix(name, formats.SwapSuffix)); ok &&
			strings.HasSuffix(name, formats.SwapSuffix) {
			if err := d.finishSwap(dir, names, name, base); err != nil {
				return nil, err
			}
		}
	}
	// Rename the indexes whose .log file already has its final name.
	for _, name := range names {
		final, is := strings.CutSuffix(name, formats.SwapSuffix)
		if _, isLog := formats.ParseLog(final); is && !isLog {
			if err := d.fs.Rename(dir+"/"+name, dir+"/"+final); err != nil {
				return nil, err
			}
		}
	}
	if err := d.fs.SyncDir(dir); err != nil {
		return nil, err
	}
	return d.fs.List(dir)
}

// digitsOf returns the base offset part of a segment file's name.
func digitsOf(name string) string {
	digits, _, _ := strings.Cut(name, ".")
	return digits
}

// finishSwap removes the segments that the .swap file at base replaces, and gives the file its final name.
func (d *Dir) finishSwap(dir string, names []string, name string, base record.Offset) error {
	next, err := d.endOfLog(dir+"/"+name, base)
	if err != nil {
		return err
	}
	isReplaced := func(at record.Offset) bool { return at == base || at > base && at < next }
	for _, other := range names {
		if label, ok := formats.ParseLabel(other); ok && isReplaced(label.Base) {
			if err := d.removeLabel(dir, other); err != nil {
				return err
			}
		}
		digits := digitsOf(other)
		if !slices.Contains([]string{formats.LogSuffix, formats.IndexSuffix, formats.TimeIndexSuffix,
			formats.TxnIndexSuffix}, strings.TrimPrefix(other, digits)) {
			continue
		}
		if at, ok := formats.ParseLog(digits + formats.LogSuffix); ok && isReplaced(at) {
			if err := d.fs.Remove(dir + "/" + other); err != nil {
				return err
			}
		}
	}
	if err := d.fs.SyncDir(dir); err != nil {
		return err
	}
	if err := d.fs.Rename(dir+"/"+name, dir+"/"+formats.LogName(base)); err != nil {
		return err
	}
	return d.fs.SyncDir(dir)
}

// endOfLog returns the offset that follows the last batch of a file.
func (d *Dir) endOfLog(path string, base record.Offset) (record.Offset, error) {
	file, err := d.fs.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return 0, err
	}
	sc := batchscan.New(file, path, size, batchscan.ReaderChunk)
	for pos := int64(0); ; {
		b, err := sc.Header(pos)
		var f batchscan.Flaw
		switch {
		case err == io.EOF:
			return base, nil
		case errors.As(err, &f): // Recovery handles the corruption later.
			return base, nil
		case err != nil:
			return 0, err
		}
		base, pos = b.NextOffset(), pos+int64(b.Size)
	}
}
