package segment

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// journalEntry is an entry read from the journal at startup.
type journalEntry struct {
	seq    uint64
	id     stream.ID
	folder string
	base   record.Offset
	pos    int64
	bytes  []byte
	void   bool
}

// Replay writes the journal's data back into the logs, removes the journal, and returns the number of bytes written.
// Unless there was a power loss, the files already have that data and do not change. Call Replay before reading
// anything else in the log directory. Repeated calls are safe.
//
// others are the node's log directories, to which partitions may have been moved in the meantime.
func (d *Dir) Replay(others []*Dir) (bytes int64, err error) {
	names, err := d.fs.List("")
	d.clearErrors(names)
	marked := slices.Contains(names, journalLink)
	if err != nil || !marked && !slices.Contains(names, journalFolder) {
		return 0, err
	}
	entries, readErr := d.readJournalAt(journalFile)
	if readErr != nil && !errors.Is(readErr, vfs.ErrNotExist) {
		return 0, readErr
	}
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return 0, err
	}
	logs := &journalTargets{dir: d, others: others}
	logs.listed, _, _, _ = formats.ParseStreamMap(text) // A corrupt list fails the startup later.
	if readErr != nil && marked {
		if entries, err = d.orphanedEntries(names, logs); err != nil {
			return 0, err
		}
	}
	if bytes, err = logs.apply(entries); err != nil {
		return bytes, err
	}
	return bytes, d.removeJournal(marked || slices.Contains(names, journalSentinel))
}

// readJournalAt returns the entries of the journal at a path, oldest first.
func (d *Dir) readJournalAt(path string) ([]journalEntry, error) {
	file, err := d.fs.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	if _, err := file.ReadAt(data, 0); err != nil && size > 0 {
		return nil,
			fmt.Errorf("cannot read the write-ahead journal %s: %w; the journal may hold the only copy of the last "+
				"acknowledged records",
				path, err)
	}
	var parts [][]journalEntry
	for part := range slices.Chunk(data, int(d.journal.size)) {
		if entries := parsePart(part); len(entries) > 0 {
			parts = append(parts, entries)
		}
	}
	slices.SortStableFunc(parts, func(a, b []journalEntry) int { return cmp.Compare(a[0].seq, b[0].seq) })
	return slices.Concat(withoutTornPart(parts)...), nil
}

// withoutTornPart drops the oldest part if its reuse had started. The blocks of that write reach the disk in any order,
// so the part may keep an old entry and lose the later one that voids it. Such a part is recognized by a gap in the
// sequence numbers before the next part. Its logs were synced before the reuse, so they do not need it.
func withoutTornPart(parts [][]journalEntry) [][]journalEntry {
	if len(parts) == journalParts && parts[0][len(parts[0])-1].seq+1 < parts[1][0].seq {
		return parts[1:]
	}
	return parts
}

// parsePart reads the records of a part until one is invalid or does not have the next sequence number.
func parsePart(data []byte) (entries []journalEntry) {
	for next := uint64(0); len(data) >= recordHeader; {
		length, seq := int64(binary.BigEndian.Uint32(data[8:])), binary.BigEndian.Uint64(data[12:])
		if binary.BigEndian.Uint32(data) != journalMagic || length > int64(len(data)-recordHeader) || next != 0 && seq != next ||
			crc32.Checksum(data[8:recordHeader+length], batchscan.Castagnoli) != binary.BigEndian.Uint32(data[4:]) {
			break
		}
		found, ok := parseRecord(seq, data[recordHeader:recordHeader+length])
		if !ok {
			break
		}
		entries = append(entries, found...)
		next, data = seq+1, data[recordHeader+length:]
	}
	return entries
}

func parseRecord(seq uint64, b []byte) (entries []journalEntry, ok bool) {
	for len(b) > 0 {
		if len(b) < entryHeader {
			return nil, false
		}
		e := journalEntry{seq: seq, base: record.Offset(binary.BigEndian.Uint64(b[20:])),
			pos: int64(binary.BigEndian.Uint64(b[28:]))}
		copy(e.id.Topic[:], b)
		e.id.Partition = int32(binary.BigEndian.Uint32(b[16:]))
		length, name := int64(binary.BigEndian.Uint32(b[36:])), int(binary.BigEndian.Uint16(b[40:]))
		if e.void = length == voidLength; e.void {
			length = 0
		}
		if b = b[entryHeader:]; int64(len(b)) < int64(name)+length || e.pos < 0 {
			return nil, false
		}
		e.folder, e.bytes = string(b[:name]), b[name:int64(name)+length]
		b = b[int64(name)+length:]
		entries = append(entries, e)
	}
	return entries, true
}

func (e *journalEntry) path() string { return e.folder + "/" + formats.LogName(e.base) }

// journalTargets finds the segment files that the entries of a journal belong to.
type journalTargets struct {
	dir    *Dir
	others []*Dir
	listed map[stream.ID]string
	open   []vfs.File
}

// each visits the entries that have not been voided, each with its open file. first is true for the first entry of each
// file.
func (t *journalTargets) each(
	entries []journalEntry, visit func(e *journalEntry, file vfs.File, first bool) error,
) error {
	void := map[stream.ID]uint64{}
	for _, e := range entries {
		if e.void {
			void[e.id] = e.seq
		}
	}
	type target struct {
		id   stream.ID // a recreated topic has the same paths as the deleted one
		path string
	}
	files := map[target]vfs.File{} // nil if the file no longer exists
	for _, e := range entries {
		if e.void || e.seq < void[e.id] {
			continue
		}
		file, known := files[target{e.id, e.path()}]
		if !known {
			var err error
			if file, err = t.find(&e); err != nil {
				return err
			}
			files[target{e.id, e.path()}] = file
		}
		if file == nil {
			continue
		}
		if err := visit(&e, file, !known); err != nil {
			return err
		}
	}
	return nil
}

// find opens an entry's file in whichever log directory has it. It returns nil if none does.
func (t *journalTargets) find(e *journalEntry) (vfs.File, error) {
	topic, is := t.listed[e.id]
	for _, in := range append([]*Dir{t.dir}, t.others...) {
		file, err := in.openJournaled(e, e.path(), in == t.dir && is &&
			formats.FolderName(topic, e.id.Partition) == e.folder)
		if file != nil {
			t.open = append(t.open, file)
		}
		if file != nil || err != nil {
			return file, err
		}
	}
	return nil, nil
}

func (t *journalTargets) close() {
	for _, file := range t.open {
		_ = file.Close() // The file was synced or only read, or an error is already being returned.
	}
	t.open = nil
}

// apply writes the valid entries to their segment files and syncs those files.
func (t *journalTargets) apply(entries []journalEntry) (bytes int64, err error) {
	defer t.close()
	err = t.each(entries, func(e *journalEntry, file vfs.File, first bool) error {
		if first {
			if _, err := t.dir.reconcile(file, e.path(), e.pos); err != nil {
				return err
			}
		}
		if n, err := file.WriteAt([][]byte{e.bytes}, e.pos); err != nil || n != int64(len(e.bytes)) {
			return fmt.Errorf("%s: short write during write-ahead journal replay, %d of %d bytes written: %w",
				e.path(), n,
				len(e.bytes), errors.Join(err, vfs.ErrIO))
		}
		bytes += int64(len(e.bytes))
		return nil
	})
	if err != nil {
		return bytes, err
	}
	// This also works for files in other log directories, because each file knows its own file system.
	return bytes, errors.Join(vfs.SyncFiles(t.dir.fs, t.open)...)
}

// openJournaled opens the segment file of an entry. It returns nil if the file no longer exists or its directory
// belongs to another topic. Either StreamsFile or partition.metadata is enough to identify the topic, because that
// file may be corrupt and restored later.
//
// It also returns nil for any segment but the last. Such a segment was synced when the log rolled, and may have been
// replaced since.
func (d *Dir) openJournaled(e *journalEntry, path string, listed bool) (vfs.File, error) {
	if !listed {
		text, err := readSmall(d.fs, e.folder+"/"+formats.MetadataFile, false)
		if errors.Is(err, vfs.ErrNotExist) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		if topic, err := formats.ParsePartitionMetadata(text); err != nil || topic != e.id.Topic {
			return nil, nil
		}
	}
	names, err := d.fs.List(e.folder)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || slices.ContainsFunc(names,
		func(name string) bool { base, is := formats.ParseLog(name); return is && base > e.base }) {
		return nil, err
	}
	file, err := d.fs.Open(path)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, nil
	}
	return file, err
}
