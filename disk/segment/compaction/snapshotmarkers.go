package compaction

import (
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// SnapshotMarkers finds the transaction markers that compaction must keep for the sake of a producer snapshot.
// Recovery and truncation load a snapshot and replay the log from there. If the snapshot has an open transaction
// and the log has lost its marker, that transaction stays open and blocks the last stable offset.
type SnapshotMarkers struct {
	fs     vfs.FS
	folder string
	load   func(path string) ([]byte, error)

	offsets  []record.Offset // of the snapshots, ascending; listed when the first marker is about to be removed
	listed   bool
	open     map[record.Offset]map[record.ProducerID]bool // by snapshot; nil if it could not be parsed
	previous map[record.ProducerID]record.Offset          // the offset after each producer's latest marker
}

// NewSnapshotMarkers prepares one compaction pass over the log in a directory. load reads a snapshot file.
func NewSnapshotMarkers(fs vfs.FS, dir string, load func(path string) ([]byte, error)) SnapshotMarkers {
	return SnapshotMarkers{fs: fs, folder: dir, load: load, open: map[record.Offset]map[record.ProducerID]bool{},
		previous: map[record.ProducerID]record.Offset{}}
}

// Keeps reports whether a removable marker ends a transaction that is open in a snapshot. Call it for every batch
// of the log, in offset order.
func (s *SnapshotMarkers) Keeps(b *record.Batch, removable bool) (bool, error) {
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

func (s *SnapshotMarkers) list() error {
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
func (s *SnapshotMarkers) read(at record.Offset) (map[record.ProducerID]bool, error) {
	open, known := s.open[at]
	if known {
		return open, nil
	}
	text, err := s.load(s.folder + "/" + formats.SnapshotName(at))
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
