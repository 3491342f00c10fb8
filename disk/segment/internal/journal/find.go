package journal

import (
	"cmp"
	"slices"

	"odradek/core/stream"
)

// maxSeqDistance is more than the number of records that fit into a journal.
const maxSeqDistance = 1 << 32

// Record is a valid record of the journal.
type Record struct {
	Seq  uint64
	Slot int
	At   int64 // position in its part

	size      int64
	fileSize  int64       // the journal had at least this size
	voids     []stream.ID // the logs whose earlier entries it voids
	padded    bool
	corrected bool // one of its bits is flipped on the disk
	detached  bool // an invalid record precedes it in its part

	partContinues bool // the next write cannot have reused a slot
}

// PartReader returns the contents of a slot, which are valid until its next call.
type PartReader func(slot int) ([]byte, error)

// FindRecords returns the records of a journal file that a replay may use, oldest first. corrupt is set if a record is
// missing for a reason other than an interrupted write.
func FindRecords(slots int, read PartReader, block int64, aligned bool) (_ []Record, corrupt bool, _ error) {
	parts, ends := make([][]Record, slots), make([]int64, slots)
	known := uint64(0) // a sequence number that no producer can have forged
	for i := range slots {
		part, err := read(i)
		if err != nil {
			return nil, false, err
		}
		parts[i], ends[i] = parseChain(part)
		if len(parts[i]) > 0 {
			known, aligned = parts[i][0].Seq, aligned || parts[i][0].padded
		} else if i == 0 && len(part) >= RecordHeader {
			known = seqOf(part) // for a journal whose only part begins with a corrupt record
		}
	}
	untrusted := 0
	for i := range slots {
		part, err := read(i)
		if err != nil {
			return nil, false, err
		}
		var skipped int
		parts[i], skipped = appendDetached(parts[i], part, ends[i], block, known, aligned)
		untrusted += skipped
		for k := range parts[i] {
			parts[i][k].Slot = i
		}
	}
	records := slices.Concat(withoutTornPart(withoutEarlyCommit(parts), slots)...)
	if len(records) == 0 {
		return nil, untrusted > 1, nil
	}
	lacksFirst := ends[0] == 0 && slots < MinParts // no slot has been reused yet
	lacksFirst = lacksFirst || records[0].detached && records[len(records)-1].partContinues
	return records, lacksFirst || records[len(records)-1].Seq-records[0].Seq >= uint64(len(records)), nil
}

// parseChain reads the records of a part until one is invalid or does not have the next sequence number. It returns the
// position behind them.
func parseChain(part []byte) (records []Record, end int64) {
	for {
		r := parseOrCorrect(part, end)
		if r.size == 0 || len(records) > 0 && r.Seq != records[len(records)-1].Seq+1 {
			return records, end
		}
		records, end = append(records, r), end+r.size
	}
}

// appendDetached appends the records that follow an invalid one in a part. It skips those that remain from an earlier
// use of the part's slot. The blocks may also contain producers' data, so it requires a sequence number close to a
// known one, and returns how many records it has rejected for that reason. Unless the records are known to be
// aligned, it accepts only padded ones, which prove that themselves.
func appendDetached(records []Record, part []byte, pos, block int64, known uint64, aligned bool) ([]Record, int) {
	untrusted := 0
	for pos = (pos + block - 1) / block * block; pos < int64(len(part)); {
		r := parseRecordAt(part, pos, nil)
		size := r.size
		switch {
		case size == 0 || size%block != 0 || !aligned && !r.padded:
			size = block
		case known == 0 || max(r.Seq, known)-min(r.Seq, known) > maxSeqDistance:
			untrusted, size = untrusted+1, block
		case len(records) == 0 || r.Seq > records[len(records)-1].Seq:
			r.detached = true
			records = append(records, r)
		}
		pos += size
	}
	return records, untrusted
}

// withoutEarlyCommit drops the newest record if its write has overtaken that of its predecessor, which then did not
// complete. Neither was acknowledged. It returns the parts that have records, oldest first.
func withoutEarlyCommit(parts [][]Record) [][]Record {
	isEmpty := func(part []Record) bool { return len(part) == 0 }
	if parts = slices.DeleteFunc(parts, isEmpty); len(parts) == 0 {
		return nil
	}
	lastSeq := func(part []Record) uint64 { return part[len(part)-1].Seq }
	slices.SortStableFunc(parts, func(a, b []Record) int { return cmp.Compare(lastSeq(a), lastSeq(b)) })
	newest := &parts[len(parts)-1]
	n, previous := len(*newest), uint64(0)
	if n > 1 {
		previous = (*newest)[n-2].Seq
	}
	if len(parts) > 1 {
		previous = max(previous, lastSeq(parts[len(parts)-2]))
	}
	if (*newest)[n-1].detached && (previous == 0 || previous+2 == lastSeq(*newest)) {
		*newest = (*newest)[:n-1]
	}
	parts = slices.DeleteFunc(parts, isEmpty)
	slices.SortStableFunc(parts, func(a, b []Record) int { return cmp.Compare(a[0].Seq, b[0].Seq) })
	return parts
}

// withoutTornPart drops the oldest part up to its last gap if its reuse may have started. The blocks of that write
// reach the disk in any order, so the part may keep an old entry and lose the later one that voids it. Its logs were
// synced before the reuse, so they do not need it. Corruption explains the gap instead if a slot has no records, if
// the next part lacks its first one, or if the newest part had space left.
func withoutTornPart(parts [][]Record, slots int) [][]Record {
	if len(parts) < max(slots, MinParts) || parts[1][0].detached {
		return parts
	}
	if newest := parts[len(parts)-1]; newest[len(newest)-1].partContinues {
		return parts
	}
	from := len(parts[0])
	for next := parts[1][0].Seq; from > 0 && parts[0][from-1].Seq+1 == next; next-- {
		from--
	}
	parts[0] = parts[0][from:]
	return parts
}
