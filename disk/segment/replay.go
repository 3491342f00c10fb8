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

// replayed is an entry of the journal that a start has found.
type replayed struct {
	seq    uint64
	id     stream.ID
	folder string
	base   record.Offset
	pos    int64
	bytes  []byte
	void   bool
}

// Replay writes into the logs what a power loss has left in the journal alone, and removes it. Where nobody lost power the files have all of it, and it changes nothing. Before anything else of the
// directory is read; it may be called again. It returns how many bytes it has written. Folders may have been moved to others of the node's directories since.
func (d *Dir) Replay(others []*Dir) (bytes int64, err error) {
	names, err := d.fs.List("")
	d.clearErrors(names)
	marked := slices.Contains(names, journalLink)
	if err != nil || !marked && !slices.Contains(names, journalFolder) {
		return 0, err
	}
	entries, unread := d.readJournalAt(journalFile)
	if unread != nil && !errors.Is(unread, vfs.ErrNotExist) {
		return 0, unread
	}
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return 0, err
	}
	logs := &journalTargets{dir: d, others: others}
	logs.listed, _, _, _ = formats.ParseStreamMap(text) // one that is damaged stops the start later
	if unread != nil && marked {
		if entries, err = d.orphanedEntries(names, logs); err != nil {
			return 0, err
		}
	}
	if bytes, err = logs.apply(entries); err != nil {
		return bytes, err
	}
	return bytes, d.removeJournal(marked || slices.Contains(names, journalWitness))
}

// readJournalAt returns the entries of the journal at a path, oldest first.
func (d *Dir) readJournalAt(path string) ([]replayed, error) {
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
	var parts [][]replayed
	for part := range slices.Chunk(data, int(d.journal.size)) {
		if entries := parsePart(part); len(entries) > 0 {
			parts = append(parts, entries)
		}
	}
	slices.SortStableFunc(parts, func(a, b []replayed) int { return cmp.Compare(a[0].seq, b[0].seq) })
	return slices.Concat(withoutTornPart(parts)...), nil
}

// withoutTornPart drops the oldest part if its reuse had begun. The blocks of that write reach the
// disk in any order, so the part may keep an old entry and lose the later one that voids it. Such a
// part ends before the next one begins. Its logs were synced before the reuse, and do not need it.
func withoutTornPart(parts [][]replayed) [][]replayed {
	if len(parts) == journalParts && parts[0][len(parts[0])-1].seq+1 < parts[1][0].seq {
		return parts[1:]
	}
	return parts
}

// parsePart reads the records from the beginning of a part on, up to the first that was not written after the one before it.
func parsePart(data []byte) (entries []replayed) {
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

func parseRecord(seq uint64, b []byte) (entries []replayed, ok bool) {
	for len(b) > 0 {
		if len(b) < entryHeader {
			return nil, false
		}
		e := replayed{seq: seq, base: record.Offset(binary.BigEndian.Uint64(b[20:])), pos: int64(binary.BigEndian.Uint64(b[28:]))}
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

func (e *replayed) path() string { return e.folder + "/" + formats.LogName(e.base) }

// journalTargets finds the segment files that the entries of a journal belong to.
type journalTargets struct {
	dir    *Dir
	others []*Dir
	listed map[stream.ID]string
	open   []vfs.File
}

// each visits the entries that count, each with its open file. first is true once for each file.
func (t *journalTargets) each(entries []replayed, visit func(e *replayed, file vfs.File, first bool) error) error {
	void := map[stream.ID]uint64{}
	for _, e := range entries {
		if e.void {
			void[e.id] = e.seq
		}
	}
	type target struct {
		id   stream.ID // a deleted topic and its successor have the same paths
		path string
	}
	files := map[target]vfs.File{} // nil: not there any more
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

// find opens the file of an entry in whichever directory has it; nil if none has.
func (t *journalTargets) find(e *replayed) (vfs.File, error) {
	topic, is := t.listed[e.id]
	for _, in := range append([]*Dir{t.dir}, t.others...) {
		file, err := in.journalled(e, e.path(), in == t.dir && is &&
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
		_ = file.Close() // it was synced or only read, or an error is returned already
	}
	t.open = nil
}

// apply writes the entries that count into the files that they were read from, and syncs those.
func (t *journalTargets) apply(entries []replayed) (bytes int64, err error) {
	defer t.close()
	err = t.each(entries, func(e *replayed, file vfs.File, first bool) error {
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
	// Also those of another directory: a file knows where it lies.
	return bytes, errors.Join(vfs.SyncFiles(t.dir.fs, t.open)...)
}

// journalled opens the file that an entry is of; nil if it is gone, or its folder another topic's. That is so if neither the list of streams nor the folder's own file says whose it is: the file
// may be damaged, and be restored later. What is before a log's last segment was synced when that began, and may have been replaced since.
func (d *Dir) journalled(e *replayed, path string, listed bool) (vfs.File, error) {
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
