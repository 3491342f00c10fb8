package segment

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/internal/startup"
	"odradek/disk/vfs"
)

// restoredSegment receives the entries of one partition.
type restoredSegment struct {
	*startup.Step
	dir  *Dir
	file vfs.File
	size int64 // including bufs

	bufs     [][]byte // adjacent entries, which are written together
	pos, end int64    // of bufs

	mayHaveGap bool
	next       record.Offset // behind the last entry, if mayHaveGap is set
	unsynced   bool
}

// segmentWriter writes the entries of one journal.
type segmentWriter struct {
	dirs     []*Dir
	plan     *startup.Plan
	segments []restoredSegment // by step
	unsynced []*restoredSegment
	bytes    int64
}

// restoreSegments durably writes the entries that a plan restores, and returns their size.
func restoreSegments(dirs []*Dir, p *startup.Plan) (int64, error) {
	w := &segmentWriter{dirs: dirs, plan: p, segments: make([]restoredSegment, len(p.Steps))}
	err := p.EachPart(w.writePart)
	if err == nil {
		err = w.sync()
	}
	for _, s := range p.Steps {
		if floor := p.Floor(s); err == nil && floor > 0 {
			err = touchDurably(dirs[s.Copy.Dir].fs, s.Folder, journal.Floor(floor))
		}
	}
	if err == nil {
		w.noteDurableSegments()
	}
	for i := range w.segments {
		if file := w.segments[i].file; file != nil {
			_ = file.Close() // The file was synced, or an error is already being returned.
		}
	}
	return w.bytes, err
}

// noteDurableSegments records the synced segments that recovery does not have to reconcile again.
func (w *segmentWriter) noteDurableSegments() {
	for i := range w.segments {
		if s := &w.segments[i]; s.file != nil && w.plan.DurableEnd(*s.Step) > 0 {
			if s.dir.durableSegments == nil {
				s.dir.durableSegments = map[string]bool{}
			}
			s.dir.durableSegments[s.SegmentPath()] = true
		}
	}
}

func (w *segmentWriter) writePart(entries []journal.Entry) (err error) {
	for k := 0; k < len(entries) && err == nil; k++ {
		e := &entries[k]
		i, ok := w.plan.IndexOf(e)
		if !ok || w.plan.Steps[i].Action != startup.Restore {
			continue
		}
		if w.segments[i].file == nil {
			err = w.open(i, e.Pos)
		}
		if err == nil && w.segments[i].accepts(e) {
			err = w.add(&w.segments[i], e)
		}
	}
	for i := 0; i < len(w.segments) && err == nil; i++ {
		err = w.flush(&w.segments[i])
	}
	return err
}

func (w *segmentWriter) open(i int, pos int64) error {
	s := &w.segments[i]
	s.Step = &w.plan.Steps[i]
	s.dir, s.mayHaveGap = w.dirs[s.Copy.Dir], s.Copy.HasGap || w.plan.Journal.Damage != startup.Intact
	if s.Copy.Segment == startup.Missing {
		if err := touchDurably(s.dir.fs, s.Folder, formats.LogName(s.Base)); err != nil {
			return err
		}
	}
	file, err := s.dir.fs.Open(s.SegmentPath())
	if err != nil {
		return err
	}
	s.file = file
	s.size, err = file.Size()
	if err == nil {
		_, err = s.dir.reconcile(file, s.SegmentPath(), max(pos, w.plan.DurableEnd(*s.Step)))
	}
	if err != nil {
		return err
	}
	return w.markUnsynced(s)
}

// accepts reports whether an entry may be written. One that is not certain never replaces other data, because the log
// may have been truncated after the entry was written.
func (s *restoredSegment) accepts(e *journal.Entry) bool {
	if e.Trust == journal.Certain {
		return true
	}
	isDetached := e.Trust == journal.Salvaged && e.Pos != s.end && e.Pos != s.size
	if isDetached && (e.Pos < 0 || e.Pos > s.size) {
		return false
	}
	found := make([]byte, len(e.Bytes))
	n, _ := s.file.ReadAt(found, e.Pos)
	for i, b := range found[:n] {
		if b != 0 && b != e.Bytes[i] {
			return false
		}
	}
	// The file can be longer than its batches, because of preallocation or a lost write.
	return !isDetached || !bytes.Equal(found[:n], e.Bytes) && s.hasBatchesUpTo(e.Pos)
}

// hasBatchesUpTo reports whether the batch headers of the segment lead to a position. It may read most of the file.
func (s *restoredSegment) hasBatchesUpTo(end int64) bool {
	sc := batchscan.New(s.file, s.SegmentPath(), end, batchscan.ReaderChunk)
	for pos := int64(0); pos < end; {
		b, err := sc.Header(pos)
		if err != nil {
			return false
		}
		pos += int64(b.Size)
	}
	return true
}

func (w *segmentWriter) add(s *restoredSegment, e *journal.Entry) error {
	if e.Pos != s.end {
		if err := w.flush(s); err != nil {
			return err
		}
		s.pos = e.Pos
	}
	if e.Pos > s.size && s.mayHaveGap {
		s.dir.warn(Warning{Message: "acknowledged records are in neither the journal nor the segment",
			Path: s.SegmentPath(), Hint: fmt.Sprintf("the bytes from %d to %d are lost; the broker copies them from "+
				"another replica if there is one", s.size, e.Pos)})
	}
	for it := record.StoredBatches(e.Bytes); s.mayHaveGap && e.Trust != journal.Salvaged && it.Next(); {
		s.next = it.Batch.NextOffset()
	}
	s.bufs, s.end = append(s.bufs, e.Bytes), e.Pos+int64(len(e.Bytes))
	s.size = max(s.size, s.end)
	return nil
}

// flush writes the gathered entries. The floor file comes first, because the write hides a gap from the next replay.
func (w *segmentWriter) flush(s *restoredSegment) error {
	if len(s.bufs) == 0 {
		return nil
	}
	if s.next > 0 {
		if err := touchDurably(s.dir.fs, s.Folder, journal.Floor(s.next)); err != nil {
			return err
		}
	}
	n, err := s.file.WriteAt(s.bufs, s.pos)
	if err != nil || n != s.end-s.pos {
		return fmt.Errorf("%s: short write during write-ahead journal replay, %d of %d bytes written: %w",
			s.SegmentPath(), n, s.end-s.pos, cmp.Or(err, vfs.ErrIO))
	}
	s.bufs, s.pos, w.bytes = nil, s.end, w.bytes+n
	return w.markUnsynced(s)
}

// markUnsynced adds a file to the next sync, which it runs if Options.MaxUnsyncedFiles is reached.
func (w *segmentWriter) markUnsynced(s *restoredSegment) error {
	if !s.unsynced {
		s.unsynced, w.unsynced = true, append(w.unsynced, s)
	}
	if len(w.unsynced) == w.dirs[0].options.MaxUnsyncedFiles {
		return w.sync()
	}
	return nil
}

func (w *segmentWriter) sync() error {
	var files []vfs.File
	for _, s := range w.unsynced {
		s.unsynced, files = false, append(files, s.file)
	}
	w.unsynced = nil
	// This also works for files in other log directories, because each file knows its own file system.
	return errors.Join(vfs.SyncFiles(w.dirs[0].fs, files)...)
}
