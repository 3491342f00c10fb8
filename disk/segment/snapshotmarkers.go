package segment

import (
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// snapshotMarkers finds the transaction markers that compaction must keep for the sake of a producer snapshot.
// Recovery and truncation load a snapshot and replay the log from there. If the snapshot has an open transaction
// and the log has lost its marker, that transaction stays open and blocks the last stable offset.
type snapshotMarkers struct {
	fs     vfs.FS
	folder string

	offsets  []record.Offset // of the snapshots, ascending; listed when the first marker is about to be removed
	listed   bool
	open     map[record.Offset]map[record.ProducerID]bool // by snapshot; nil if it could not be parsed
	previous map[record.ProducerID]record.Offset          // the offset after each producer's latest marker
}

func newSnapshotMarkers(fs vfs.FS, folder string) snapshotMarkers {
	return snapshotMarkers{fs: fs, folder: folder, open: map[record.Offset]map[record.ProducerID]bool{},
		previous: map[record.ProducerID]record.Offset{}}
}

// keeps reports whether a removable marker ends a transaction that is open in a snapshot. Call it for every batch
// of the log, in offset order.
func (s *snapshotMarkers) keeps(b *record.Batch, removable bool) (bool, error) {
	if !b.Control() || b.Count == 0 {
		return false, nil
	}
	from := s.previous[b.ProducerID]
	s.previous[b.ProducerID] = b.NextOffset()
	if !removable {
		return false, nil
	}
	if err := s.list(); err != nil {
		return false, err
	}
	first, _ := slices.BinarySearch(s.offsets, from)
	for _, at := range s.offsets[first:] {
		if at > b.BaseOffset {
			break
		}
		open, err := s.read(at)
		if err != nil || open == nil || open[b.ProducerID] { // a later read of an invalid snapshot may succeed
			return true, err
		}
	}
	return false, nil
}

func (s *snapshotMarkers) list() error {
	if s.listed {
		return nil
	}
	names, err := s.fs.List(s.folder)
	for _, name := range names { // sorted
		if at, ok := formats.ParseSnapshotName(name); ok {
			s.offsets = append(s.offsets, at)
		}
	}
	s.listed = err == nil
	return err
}

// read returns the producers that have an open transaction in a snapshot.
func (s *snapshotMarkers) read(at record.Offset) (map[record.ProducerID]bool, error) {
	open, known := s.open[at]
	if known {
		return open, nil
	}
	text, err := readSmall(s.fs, s.folder+"/"+formats.SnapshotName(at), false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return nil, err
	}
	if entries, invalid := formats.ParseSnapshot(text); err != nil || invalid == nil {
		open = map[record.ProducerID]bool{}
		for _, e := range entries {
			if e.Open {
				open[e.ID] = true
			}
		}
	}
	s.open[at] = open
	return open, nil
}
