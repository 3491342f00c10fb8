package segment

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// A node may start while a partition directory is in none of its online log directories. The replay then copies that
// partition's entries to a file of saved records, before it removes the journal. The file is named after the run, so a
// later replay can apply it to exactly those directories that have the run's marker (journalmarker.go).
//
// The file is a sequence of journal records without padding. A gap in their sequence numbers ends the doubtful ones.

// savedPrefix replaces markerPrefix in the name of a run's saved records.
const savedPrefix = "odradek-saved-records-"

// savedReason explains the file to the operator.
const savedReason = "this file completes the partition directories that were missing after a crash, if they return: " +
	"delete it if they will not, or if the node has copied those partitions from other replicas"

// noEntries is the base offset of a placeholder: an entry that shows that its partition needs nothing from the journal.
const noEntries = -1

func savedName(marker string) string {
	return savedPrefix + strings.TrimSuffix(strings.TrimPrefix(marker, markerPrefix), markerSuffix)
}

// hasTopic reports whether the partition directory of an entry belongs to the entry's topic.
func (d *Dir) hasTopic(e *journalEntry) bool {
	text, _ := readSmall(d.fs, e.folder+"/"+formats.MetadataFile, false) // The parser rejects an unreadable file.
	topic, err := formats.ParsePartitionMetadata(text)
	return err == nil && topic == e.id.Topic
}

// saveEntries durably replaces a run's saved records with the entries for which keep is true, and the placeholders.
// There must be at least one.
func (d *Dir) saveEntries(marker string, c journalContents, keep func(*journalEntry) bool, idle []journalEntry) error {
	tmp := savedName(marker) + formats.TmpSuffix
	if err := d.fs.Remove(tmp); err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	file, err := d.fs.Create(tmp)
	if err != nil {
		return err
	}
	w := savedWriter{file: file}
	if err = c.eachPart(func(entries []journalEntry) error { return w.write(entries, keep) }); err == nil {
		err = w.write(idle, func(*journalEntry) bool { return true })
	}
	if err == nil {
		err = file.SyncData()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if err := d.fs.Rename(tmp, savedName(marker)); err != nil {
		return err
	}
	return d.fs.SyncDir("")
}

// savedWriter appends records to a file of saved records.
type savedWriter struct {
	file     vfs.File
	size     int64
	seq      uint64
	doubtful bool // of the last record
}

func (w *savedWriter) write(entries []journalEntry, keep func(*journalEntry) bool) error {
	for _, doubtful := range []bool{true, false} { // Doubtful entries precede the others.
		r := make([]byte, recordHeader)
		for _, e := range entries {
			if e.doubtful == doubtful && keep(&e) {
				r = append(appendEntryHeader(r, e.id, e.base, e.pos, uint32(len(e.bytes)), e.folder), e.bytes...)
			}
		}
		if len(r) == recordHeader {
			continue
		}
		if w.seq++; w.doubtful && !doubtful {
			w.seq++
		}
		finishRecord(r, w.seq)
		if err := writeWhole(w.file, r, w.size); err != nil {
			return err
		}
		w.size, w.doubtful = w.size+int64(len(r)), doubtful
	}
	return nil
}

// readSaved finds the records of a file of saved records. Each has its own slot. intact is false if any is corrupt.
func (d *Dir) readSaved(name string) (c journalContents, intact bool, err error) {
	bounds := []int64{0} // the record in slot i is between bounds[i] and bounds[i+1]
	c.read = func(slot int) ([]byte, error) {
		data := make([]byte, bounds[slot+1]-bounds[slot])
		return data, d.onFile(name, func(file vfs.File) error { _, err := file.ReadAt(data, bounds[slot]); return err })
	}
	err = d.onFile(name, func(file vfs.File) error {
		size, err := file.Size()
		header, at := make([]byte, recordHeader), int64(0)
		for err == nil && at+recordHeader <= size {
			if _, err = file.ReadAt(header, at); err == nil {
				at += recordHeader + int64(binary.BigEndian.Uint32(header[8:]))
				bounds = append(bounds, at)
			}
		}
		intact = at == size && size > 0
		return err
	})
	for slot := 0; slot+1 < len(bounds) && intact && err == nil; slot++ {
		var data []byte
		data, err = c.read(slot)
		r, size := parseRecordAt(data, 0, nil)
		r.slot, intact = slot, size > 0
		c.records = append(c.records, r)
	}
	return c, intact, err
}

// restoreSaved applies each file of saved records among names to the partition directories that have returned.
func (d *Dir) restoreSaved(names []string, others []*Dir) (bytes int64, err error) {
	for _, name := range names {
		run, is := strings.CutPrefix(name, savedPrefix)
		var n int64
		if is && strings.HasSuffix(name, formats.TmpSuffix) {
			err = d.fs.Remove(name)
		} else if is {
			n, err = d.restoreRun(markerPrefix+run+markerSuffix, others)
		}
		if bytes += n; err != nil && !errors.Is(err, vfs.ErrNotExist) { // The replay may have removed the file.
			return bytes, err
		}
	}
	return bytes, nil
}

func (d *Dir) restoreRun(marker string, others []*Dir) (bytes int64, err error) {
	name := savedName(marker)
	entries, intact, err := d.readSaved(name)
	if err == nil && !intact {
		d.warn(Warning{Message: "the saved records are corrupt", Path: name,
			Hint: "the broker cannot restore them; check the disk and the kernel log, and delete the file"})
	}
	if err != nil || !intact {
		return 0, err
	}
	logs := newJournalTargets(d, others)
	logs.runs, logs.restored = []string{marker}, map[string]*Dir{}
	if bytes, err = logs.apply(entries); err != nil || len(logs.restored) == 0 {
		return bytes, err
	}
	for _, in := range append([]*Dir{d}, others...) {
		var folders []string
		for folder, dir := range logs.restored { // any order: sorted below
			if dir == in {
				folders = append(folders, folder)
			}
		}
		slices.Sort(folders)
		if err := in.removeMarkers(marker, folders); err != nil {
			return bytes, err
		}
	}
	remains := func(folder string) bool { return logs.restored[folder] == nil }
	if slices.ContainsFunc(logs.absent, remains) {
		return bytes, d.saveEntries(marker, entries, func(e *journalEntry) bool { return remains(e.folder) }, nil)
	}
	return bytes, d.removeSaved(marker)
}

func (d *Dir) removeSaved(marker string) error {
	if err := d.fs.Remove(savedName(marker)); errors.Is(err, vfs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return d.fs.SyncDir("")
}
