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

// A file that a cleaner has written takes the place of the segments that it was made from, so that a power loss at any moment leaves either them or it. Of names that were not synced it may keep any:
//
//  1. <base>.log.cleaned and its indexes are durable.
//  2. They are renamed to .swap, and that is synced: from here on a start goes on with the swap. While one has its old name, a start drops them all.
//  3. The old segments are removed, and that is synced.
//  4. .swap goes from the names, and that is synced.
//
// The names are Kafka's, and so is what a start does: either opens what the other left half done. One file at a time, in rising order: a tombstone must not go while an older value of its key is in a segment
// that comes to its turn later.
//
// Each of these syncs may take as long as whatever else the disk has to do, so nobody who appends waits for them: a Swap goes its steps beside the use of the Dir. The old segments stay in the log until it has ended,
// and read as before, for their files are open. What would touch them, or their folder, waits (mustWait).

// coming is a file whose Swap was asked for.
type coming struct {
	log  *Log
	file cleaned
}

// Swap is a file on its way to its place.
type Swap struct {
	dir    *Dir // of which its file system is used, and whether it has failed
	log    *Log
	folder string
	file   cleaned
	old    []segment
	step   int
	ended  bool
	err    error
}

// errBeside ends a swap whose directory is about to be given up for what another sync has met.
var errBeside = errors.New("the log directory has failed")

// askSwap has the file for the segment at base take its place, behind those that were asked for before.
func (d *Dir) askSwap(l *Log, op *contract.DiskOp) error {
	at := slices.IndexFunc(l.cleaned, func(c cleaned) bool { return c.segment.base == op.Base })
	switch {
	case op.Mended && l.mended != nil:
		d.coming, l.mended = append(d.coming, coming{l, *l.mended}), nil
	case !op.Mended && at >= 0:
		d.coming = append(d.coming, coming{l, l.cleaned[at]})
		l.cleaned = slices.Delete(l.cleaned, at, at+1)
	default:
		return fmt.Errorf("%s: no replacement file was written for segment %d", l.folder, op.Base)
	}
	return nil
}

// Swapping reports whether a log has files on their way to their place.
func (d *Dir) Swapping(id stream.ID) bool { return d.swapping(d.logs[id]) }

func (d *Dir) swapping(l *Log) bool {
	return l != nil && (d.swap != nil && d.swap.log == l || slices.ContainsFunc(d.coming, func(c coming) bool { return c.log == l }))
}

// BeginSwap returns the next swap that is to be made, nil if there is none or it has to wait for the end of a round. One at a time: EndSwap first. Until the next call of this, what waits for the one that has ended goes on
// waiting, so that its event can be told before theirs.
func (d *Dir) BeginSwap() *Swap {
	if d.swap != nil && d.swap.ended {
		d.swap = nil
	}
	if d.fenced != nil || d.failed.Load() || d.swap != nil || len(d.coming) == 0 {
		return nil
	}
	l, file := d.coming[0].log, d.coming[0].file
	if l.unsealed || d.round.syncsIndexes(l) {
		return nil
	}
	d.coming = d.coming[1:]
	s := &Swap{dir: d, log: l, folder: l.folder, file: file}
	from, to := l.replacedBy(&s.file)
	s.old = slices.Clone(l.segs[from:to])
	for i := range s.old {
		l.forgetIndexes(&s.old[i]) // they go, and the new ones are durable
	}
	if from == to || to == len(l.segs) {
		s.err = fmt.Errorf("%s: the replacement file for segments %d to %d matches no closed segment", l.folder,
			file.segment.base, file.last)
	}
	d.swap = s
	return s
}

// replacedBy returns which segments a file was made from: those from one place up to another.
func (l *Log) replacedBy(c *cleaned) (from, to int) {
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

// Step makes the next step, and reports whether another one follows.
func (s *Swap) Step() bool {
	if s.err == nil {
		s.err = s.next()
	}
	// What a failed sync of the same folder should have covered, a later one that goes well does not.
	if s.err != nil {
		s.dir.failed.Store(true)
	} else if s.dir.failed.Load() {
		s.err = errBeside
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
	return s.dir.renameAll(s.folder, names, formats.SwapSuffix, "")
}

// EndSwap takes the file into its log when the last step is made, and appends Swapped to events; or IOFailed, if one has failed.
func (d *Dir) EndSwap(s *Swap, events []contract.Event) []contract.Event {
	s.ended = true
	if s.err != nil || d.fenced != nil {
		_ = s.file.close() // the directory is given up
		if s.err == nil || errors.Is(s.err, errBeside) {
			return events // who has met the failure tells
		}
		return d.fence(s.log.id, s.err, events)
	}
	l, file := s.log, &s.file.segment
	from, to := l.replacedBy(&s.file)
	l.swaps++
	file.number = l.swaps
	l.replaced = append(slices.Clone(l.replaced), l.segs[from:to]...) // views hold the old arrays
	l.segs = slices.Concat(l.segs[:from], []segment{*file}, l.segs[to:])
	d.opened = append(d.opened, FileChange{Stream: l.id, Base: file.base, Number: file.number, File: file.file})
	x := stream.Segment{Base: file.base, File: file.number, Size: file.size, MaxTimestamp: file.maxTS}
	return append(events, contract.Event{Kind: contract.EvSwapped, Stream: l.id, Generation: l.gen, Swapped: &contract.Swapped{Segment: x, Last: s.file.last}})
}

// ID names the stream.
func (s *Swap) ID() stream.ID { return s.log.id }

// renameAll changes the ends of names, and syncs that. The log comes last: while it has its old name, nothing has happened.
func (d *Dir) renameAll(folder string, names []string, from, to string) error {
	for _, name := range names {
		if err := d.fs.Rename(folder+"/"+name+from, folder+"/"+name+to); err != nil {
			return err
		}
	}
	return d.fs.SyncDir(folder)
}

// names are those of a file's segment, the log last.
func (c *cleaned) names() []string {
	base := c.segment.base
	names := []string{formats.IndexName(base), formats.TimeIndexName(base)}
	if c.segment.txns.file != nil {
		names = append(names, formats.TxnIndexName(base))
	}
	return append(names, formats.LogName(base))
}

func (c *cleaned) close() error {
	return errors.Join(c.segment.file.Close(), c.segment.index.drop(), c.segment.txns.drop())
}

// forgetReplaced gives up the files that were replaced, of the segments from one base to another. Of others that were replaced since the core may not have heard.
func (d *Dir) forgetReplaced(l *Log, from, to record.Offset) {
	var left []segment
	for i := range l.replaced {
		if s := &l.replaced[i]; s.base < from || s.base > to {
			left = append(left, *s)
			continue
		}
		d.retire(l, &l.replaced[i])
	}
	l.replaced = left
}

// dropCleaned removes what cleaners have left in a folder and nobody wants.
func (d *Dir) dropCleaned(l *Log) error {
	for i := range l.cleaned {
		_ = l.cleaned[i].close() // nothing was promised of it
	}
	l.cleaned = nil
	names, err := d.fs.List(l.folder)
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasSuffix(name, formats.CleanedSuffix) && !strings.HasSuffix(name, mendedSuffix) {
			if err := d.fs.Remove(l.folder + "/" + name); err != nil {
				return err
			}
		}
	}
	return nil
}

// finishSwaps ends what an interruption left of swaps, ours or Kafka's, before anything of the folder is read, and returns the names of its files then.
func (d *Dir) finishSwaps(folder string, names []string) ([]string, error) {
	if !slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, formats.SwapSuffix) }) {
		return names, nil
	}
	lowest := "~" // of the files that were not all renamed
	for _, name := range names {
		if strings.HasSuffix(name, formats.CleanedSuffix) {
			lowest = min(lowest, digitsOf(name))
		}
	}
	for _, name := range names {
		if strings.HasSuffix(name, formats.SwapSuffix) && digitsOf(name) >= lowest {
			if err := d.fs.Remove(folder + "/" + name); err != nil {
				return nil, err
			}
		}
	}
	names, err := d.fs.List(folder)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if base, ok := formats.ParseLog(strings.TrimSuffix(name, formats.SwapSuffix)); ok &&
			strings.HasSuffix(name, formats.SwapSuffix) {
			if err := d.finishSwap(folder, names, name, base); err != nil {
				return nil, err
			}
		}
	}
	// Indexes whose log has its name already.
	for _, name := range names {
		final, is := strings.CutSuffix(name, formats.SwapSuffix)
		if _, isLog := formats.ParseLog(final); is && !isLog {
			if err := d.fs.Rename(folder+"/"+name, folder+"/"+final); err != nil {
				return nil, err
			}
		}
	}
	if err := d.fs.SyncDir(folder); err != nil {
		return nil, err
	}
	return d.fs.List(folder)
}

// digitsOf are those that a segment's files begin with.
func digitsOf(name string) string {
	digits, _, _ := strings.Cut(name, ".")
	return digits
}

// finishSwap removes the segments that the file at base stands for, and gives it its name.
func (d *Dir) finishSwap(folder string, names []string, name string, base record.Offset) error {
	next, err := d.endOfLog(folder+"/"+name, base)
	if err != nil {
		return err
	}
	for _, other := range names {
		digits := digitsOf(other)
		if !slices.Contains([]string{formats.LogSuffix, formats.IndexSuffix, formats.TimeIndexSuffix,
			formats.TxnIndexSuffix}, strings.TrimPrefix(other, digits)) {
			continue
		}
		if at, ok := formats.ParseLog(digits + formats.LogSuffix); ok && (at == base || at > base && at < next) {
			if err := d.fs.Remove(folder + "/" + other); err != nil {
				return err
			}
		}
	}
	if err := d.fs.SyncDir(folder); err != nil {
		return err
	}
	if err := d.fs.Rename(folder+"/"+name, folder+"/"+formats.LogName(base)); err != nil {
		return err
	}
	return d.fs.SyncDir(folder)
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
		case errors.As(err, &f): // recovery judges it
			return base, nil
		case err != nil:
			return 0, err
		}
		base, pos = b.NextOffset(), pos+int64(b.Size)
	}
}
