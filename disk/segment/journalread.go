package segment

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/batchscan"
)

// maxSeqDistance is more than the number of records that fit into a journal.
const maxSeqDistance = 1 << 32

// journalRecord is a valid record of the journal.
type journalRecord struct {
	seq     uint64
	entries []journalEntry
	// detached is set if an invalid record precedes it in its part.
	detached bool
}

// readJournalAt returns the entries of the journal at a path, oldest first. aligned is set if each record begins at a
// block, so that the records behind a corrupt one can be found.
func (d *Dir) readJournalAt(path string, aligned bool) ([]journalEntry, error) {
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
		return nil, fmt.Errorf("cannot read the write-ahead journal %s: %w; the journal may hold the only copy of "+
			"the last acknowledged records", path, err)
	}
	records, corrupt := d.journal.parse(data, aligned)
	if corrupt {
		d.warn(Warning{Message: "the journal is corrupt", Path: path, Hint: "the broker replays the intact records, " +
			"but acknowledged records may be lost; check the disk and the kernel log"})
	}
	var entries []journalEntry
	for i, r := range records {
		if i > 0 && r.seq != records[i-1].seq+1 {
			for k := len(entries) - 1; k >= 0 && !entries[k].doubtful; k-- {
				entries[k].doubtful = true
			}
		}
		entries = append(entries, r.entries...)
	}
	return entries, nil
}

// parse returns the records of a journal file that a replay may use, oldest first. corrupt is set if a record is
// missing for a reason other than an interrupted write.
func (j *journal) parse(data []byte, aligned bool) (records []journalRecord, corrupt bool) {
	chunks := slices.Collect(slices.Chunk(data, int(j.size)))
	parts, ends := make([][]journalRecord, len(chunks)), make([]int64, len(chunks))
	known := uint64(0) // a sequence number that no producer can have forged
	if len(data) >= recordHeader {
		known = binary.BigEndian.Uint64(data[12:]) // for a journal whose only part begins with a corrupt record
	}
	for i, chunk := range chunks {
		if parts[i], ends[i] = parseChain(chunk); len(parts[i]) > 0 {
			known = parts[i][0].seq
		}
	}
	untrusted := 0
	for i := 0; aligned && i < len(chunks); i++ {
		var skipped int
		parts[i], skipped = j.appendDetached(parts[i], chunks[i], ends[i], known)
		untrusted += skipped
	}
	records = slices.Concat(withoutTornPart(withoutEarlyCommit(parts), len(chunks))...)
	if len(records) == 0 {
		return nil, untrusted > 1
	}
	lacksFirst := ends[0] == 0 && len(chunks) < journalParts // no slot has been reused yet
	return records, lacksFirst || records[len(records)-1].seq-records[0].seq >= uint64(len(records))
}

// parseChain reads the records of a part until one is invalid or does not have the next sequence number. It returns the
// position behind them.
func parseChain(part []byte) (records []journalRecord, end int64) {
	for {
		r, size := parseRecordAt(part[end:])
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
		r, size := parseRecordAt(part[pos:])
		switch {
		case size == 0 || size%j.block() != 0:
			size = j.block()
		case known == 0 || max(r.seq, known)-min(r.seq, known) > maxSeqDistance:
			untrusted, size = untrusted+1, j.block()
		case len(records) == 0 || r.seq > records[len(records)-1].seq:
			records = append(records, journalRecord{r.seq, r.entries, true})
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

// parseRecordAt parses the record at the beginning of data. size is 0 if there is no valid one.
func parseRecordAt(data []byte) (r journalRecord, size int64) {
	if len(data) < recordHeader || binary.BigEndian.Uint32(data) != journalMagic {
		return r, 0
	}
	size, r.seq = recordHeader+int64(binary.BigEndian.Uint32(data[8:])), binary.BigEndian.Uint64(data[12:])
	if size > int64(len(data)) ||
		crc32.Checksum(data[8:size], batchscan.Castagnoli) != binary.BigEndian.Uint32(data[4:]) {
		return r, 0
	}
	var ok bool
	if r.entries, ok = parseRecord(r.seq, data[recordHeader:size]); !ok {
		return r, 0
	}
	return r, size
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
