package compaction

import (
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// SnapshotMarkers finds the transaction markers that compaction must keep because a producer snapshot depends on them.
// Recovery and truncation load a snapshot and replay the log from there. If the snapshot has an open transaction whose
// marker was removed from the log, that transaction stays open and blocks the last stable offset.
type SnapshotMarkers struct {
	fs     vfs.FS
	folder string
	load   func(path string) ([]byte, error)

	offsets []record.Offset // snapshot offsets, ascending; listed when the first marker is about to be removed
	listed  bool
	// Producers with an open transaction, by snapshot; nil if the snapshot is invalid.
	open     map[record.Offset]map[record.ProducerID]bool
	previous map[record.ProducerID]record.Offset // the offset after each producer's latest marker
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
		// Keep the marker if the snapshot is invalid, because a later read may succeed.
		if err != nil || open == nil || open[b.ProducerID] {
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
