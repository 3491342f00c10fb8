package segment

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/vfs"
)

// maxSeqDistance is more than the number of records that fit into a journal.
const maxSeqDistance = 1 << 32

// journalRecord is a valid record of the journal.
type journalRecord struct {
	seq   uint64
	slot  int
	at    int64       // position in its part
	voids []stream.ID // the logs whose earlier entries it voids
	// detached is set if an invalid record precedes it in its part.
	detached bool
}

// partReader returns the contents of a slot, which are valid until its next call.
type partReader func(slot int) ([]byte, error)

// journalContents provides the entries of a journal file. It has only one part in memory at a time, because the whole
// journal can be larger than the memory of a small container.
type journalContents struct {
	records []journalRecord // oldest first
	read    partReader
}

// readJournalAt finds the records of the journal at a path. aligned is set if each record begins at a block, so that
// the records behind a corrupt one can be found.
func (d *Dir) readJournalAt(path string, aligned bool) (journalContents, error) {
	var size int64
	if err := d.onFile(path, func(file vfs.File) (err error) { size, err = file.Size(); return err }); err != nil {
		return journalContents{}, err
	}
	j, read := &d.journal, d.partReader(path, size)
	records, corrupt, err := j.findRecords(int((size+j.size-1)/j.size), read, aligned)
	if corrupt {
		d.warn(Warning{Message: "the journal is corrupt", Path: path, Hint: "the broker replays the intact records, " +
			"but acknowledged records may be lost; check the disk and the kernel log"})
	}
	return journalContents{records, read}, err
}

func (d *Dir) partReader(path string, size int64) partReader {
	part, loaded := make([]byte, min(size, d.journal.size)), -1
	return func(slot int) ([]byte, error) {
		if slot == loaded {
			return part, nil
		}
		at := int64(slot) * d.journal.size
		part, loaded = part[:min(size-at, d.journal.size)], -1
		err := d.onFile(path, func(file vfs.File) error { _, err := file.ReadAt(part, at); return err })
		if err != nil {
			return nil, fmt.Errorf("cannot read the write-ahead journal %s: %w; the journal may hold the only copy "+
				"of the last acknowledged records", path, err)
		}
		loaded = slot
		return part, nil
	}
}

// eachPart visits the entries that have not been voided, oldest first. They are valid only during that call of visit.
func (c journalContents) eachPart(visit func([]journalEntry) error) error {
	void, afterGap := map[stream.ID]uint64{}, 0
	for i, r := range c.records {
		for _, id := range r.voids {
			void[id] = r.seq
		}
		if i > 0 && r.seq != c.records[i-1].seq+1 {
			afterGap = i
		}
	}
	var entries []journalEntry
	for i, r := range c.records {
		part, err := c.read(r.slot)
		if err != nil {
			return err
		}
		found, _ := parseRecordAt(part, r.at, func(e journalEntry) {
			if e.doubtful = i < afterGap; !e.void && e.seq >= void[e.id] {
				entries = append(entries, e)
			}
		})
		if found.seq != r.seq {
			return fmt.Errorf("the write-ahead journal has changed during its replay: %w", vfs.ErrIO)
		}
		if i+1 == len(c.records) || c.records[i+1].slot != r.slot {
			if err := visit(entries); err != nil {
				return err
			}
			entries = entries[:0]
		}
	}
	return nil
}

// findRecords returns the records of a journal file that a replay may use, oldest first. corrupt is set if a record is
// missing for a reason other than an interrupted write.
func (j *journal) findRecords(slots int, read partReader, aligned bool) (_ []journalRecord, corrupt bool, _ error) {
	parts, ends := make([][]journalRecord, slots), make([]int64, slots)
	known := uint64(0) // a sequence number that no producer can have forged
	for i := range slots {
		part, err := read(i)
		if err != nil {
			return nil, false, err
		}
		if parts[i], ends[i] = parseChain(part); len(parts[i]) > 0 {
			known = parts[i][0].seq
		} else if i == 0 && len(part) >= recordHeader {
			known = binary.BigEndian.Uint64(part[12:]) // for a journal whose only part begins with a corrupt record
		}
	}
	untrusted := 0
	for i := range slots {
		if aligned {
			part, err := read(i)
			if err != nil {
				return nil, false, err
			}
			var skipped int
			parts[i], skipped = j.appendDetached(parts[i], part, ends[i], known)
			untrusted += skipped
		}
		for k := range parts[i] {
			parts[i][k].slot = i
		}
	}
	records := slices.Concat(withoutTornPart(withoutEarlyCommit(parts), slots)...)
	if len(records) == 0 {
		return nil, untrusted > 1, nil
	}
	lacksFirst := ends[0] == 0 && slots < journalParts // no slot has been reused yet
	return records, lacksFirst || records[len(records)-1].seq-records[0].seq >= uint64(len(records)), nil
}

// parseChain reads the records of a part until one is invalid or does not have the next sequence number. It returns the
// position behind them.
func parseChain(part []byte) (records []journalRecord, end int64) {
	for {
		r, size := parseRecordAt(part, end, nil)
		if size == 0 || len(records) > 0 && r.seq != records[len(records)-1].seq+1 {
			return records, end
		}
		records, end = append(records, r), end+size
	}
}

// appendDetached appends the records that follow an invalid one in a part. It skips those that remain from an earlier
// use of the part's slot. The blocks may also contain producers' data, so it requires a sequence number close to a
// known one, and returns how many records it has rejected for that reason.
func (j *journal) appendDetached(records []journalRecord, part []byte, pos int64, known uint64) ([]journalRecord, int) {
	untrusted := 0
	for pos = (pos + j.block() - 1) / j.block() * j.block(); pos < int64(len(part)); {
		r, size := parseRecordAt(part, pos, nil)
		switch {
		case size == 0 || size%j.block() != 0:
			size = j.block()
		case known == 0 || max(r.seq, known)-min(r.seq, known) > maxSeqDistance:
			untrusted, size = untrusted+1, j.block()
		case len(records) == 0 || r.seq > records[len(records)-1].seq:
			r.detached = true
			records = append(records, r)
		}
		pos += size
	}
	return records, untrusted
}

// withoutEarlyCommit drops the newest record if its write has overtaken that of its predecessor, which then did not
// complete. Neither was acknowledged. It returns the parts that have records, oldest first.
func withoutEarlyCommit(parts [][]journalRecord) [][]journalRecord {
	isEmpty := func(part []journalRecord) bool { return len(part) == 0 }
	if parts = slices.DeleteFunc(parts, isEmpty); len(parts) == 0 {
		return nil
	}
	lastSeq := func(part []journalRecord) uint64 { return part[len(part)-1].seq }
	slices.SortStableFunc(parts, func(a, b []journalRecord) int { return cmp.Compare(lastSeq(a), lastSeq(b)) })
	newest := &parts[len(parts)-1]
	if n := len(*newest); (*newest)[n-1].detached && (n == 1 || (*newest)[n-2].seq+1 != lastSeq(*newest)) {
		*newest = (*newest)[:n-1]
	}
	parts = slices.DeleteFunc(parts, isEmpty)
	slices.SortStableFunc(parts, func(a, b []journalRecord) int { return cmp.Compare(a[0].seq, b[0].seq) })
	return parts
}

// withoutTornPart drops the oldest part if its reuse had started. The blocks of that write reach the disk in any order,
// so the part may keep an old entry and lose the later one that voids it. Such a part is recognized by a gap in the
// sequence numbers before the next part. Its logs were synced before the reuse, so they do not need it. If a slot
// has no records, or the next part lacks its first one, corruption explains the gap instead.
func withoutTornPart(parts [][]journalRecord, slots int) [][]journalRecord {
	if len(parts) >= max(slots, journalParts) && !parts[1][0].detached &&
		parts[0][0].seq+uint64(len(parts[0])) < parts[1][0].seq {
		return parts[1:]
	}
	return parts
}

// parseRecordAt parses the record at a position of a part. size is 0 if there is no valid one. visit may be nil.
func parseRecordAt(part []byte, at int64, visit func(journalEntry)) (r journalRecord, size int64) {
	data := part[at:]
	if len(data) < recordHeader || binary.BigEndian.Uint32(data) != journalMagic {
		return r, 0
	}
	size, r.seq = recordHeader+int64(binary.BigEndian.Uint32(data[8:])), binary.BigEndian.Uint64(data[12:])
	if size > int64(len(data)) ||
		crc32.Checksum(data[8:size], batchscan.Castagnoli) != binary.BigEndian.Uint32(data[4:]) {
		return journalRecord{}, 0
	}
	if r.at = at; !parseEntries(r.seq, data[recordHeader:size], func(e journalEntry) {
		if e.void {
			r.voids = append(r.voids, e.id)
		}
		if visit != nil {
			visit(e)
		}
	}) {
		return journalRecord{}, 0
	}
	return r, size
}

func parseEntries(seq uint64, b []byte, visit func(journalEntry)) (ok bool) {
	for len(b) > 0 {
		if len(b) < entryHeader {
			return false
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
			return false
		}
		e.folder, e.bytes = string(b[:name]), b[name:int64(name)+length]
		b = b[int64(name)+length:]
		visit(e)
	}
	return true
}
