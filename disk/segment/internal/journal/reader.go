package journal

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/stream"
	"odradek/disk/internal/badblock"
	"odradek/disk/vfs"
)

var errChanged = fmt.Errorf("the write-ahead journal has changed during its replay: %w", vfs.ErrIO)

// Contents provides the entries of a journal file. It has only one part in memory at a time, because the whole journal
// can be larger than the memory of a small container. The zero value has no entries.
type Contents struct {
	Records []Record // oldest first
	Corrupt bool     // a record is missing, and an interrupted write cannot explain that

	fs     vfs.FS
	path   string
	bounds []int64 // slot i is between bounds[i] and bounds[i+1]
}

// Read finds the records of a journal. aligned is set if each record is known to begin at a block.
func Read(fs vfs.FS, path string, partSize int64, aligned bool) (Contents, error) {
	c, size, err := divide(fs, path, func(vfs.File, int64) int64 { return partSize })
	if err != nil {
		return Contents{}, err
	}
	c.Records, c.Corrupt, err = FindRecords(len(c.bounds)-1, c.partReader(), Block(partSize), aligned)
	c.Corrupt = c.Corrupt || slices.ContainsFunc(c.Records, func(r Record) bool { return r.fileSize > size })
	return c, err
}

// ReadSaved is like Read for the file Run.Saved. Each of its records has its own slot.
func ReadSaved(fs vfs.FS, path string, partSize int64) (Contents, error) {
	c, size, err := divide(fs, path, func(file vfs.File, at int64) int64 {
		header := make([]byte, RecordHeader)
		_, _ = file.ReadAt(header, at) // The slot is read again below.
		return min(sizeOf(header), partSize)
	})
	if err != nil {
		return Contents{}, err
	}
	c.Corrupt = size == 0
	for slot, read := 0, c.partReader(); slot < len(c.bounds)-1; slot++ {
		data, err := read(slot)
		if err != nil {
			return Contents{}, err
		}
		r := parseOrCorrect(data, 0)
		if r.size == 0 {
			return Contents{Corrupt: true}, nil
		}
		r.Slot = slot
		c.Records = append(c.Records, r)
	}
	return c, nil
}

// divide finds the slots of a file.
func divide(fs vfs.FS, path string, slotSize func(vfs.File, int64) int64) (Contents, int64, error) {
	c := Contents{fs: fs, path: path, bounds: []int64{0}}
	file, err := fs.Open(path)
	if err != nil {
		return c, 0, err
	}
	size, err := file.Size()
	for at := int64(0); err == nil && at < size; c.bounds = append(c.bounds, at) {
		at = min(at+slotSize(file, at), size)
	}
	return c, size, errors.Join(err, file.Close())
}

func (c *Contents) partReader() PartReader {
	var part []byte
	loaded := -1
	return func(slot int) ([]byte, error) {
		if slot == loaded {
			return part, nil
		}
		size := int(c.bounds[slot+1] - c.bounds[slot])
		if size > cap(part) {
			part = make([]byte, max(size, int(c.bounds[1])))
		}
		part, loaded = part[:size], -1
		file, err := c.fs.Open(c.path)
		if err == nil {
			_, err = badblock.Filled(file).ReadAt(part, c.bounds[slot])
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			return nil, fmt.Errorf("cannot read the write-ahead journal %s: %w; the journal may hold the only copy "+
				"of the last acknowledged records", c.path, err)
		}
		loaded = slot
		return part, nil
	}
}

// Corrected reports whether the reader has corrected a flipped bit.
func (c *Contents) Corrected() bool {
	return slices.ContainsFunc(c.Records, func(r Record) bool { return r.corrected })
}

// EachPart visits the entries that have not been voided, oldest first. They are valid only during that call of visit.
func (c *Contents) EachPart(visit func([]Entry) error) error {
	void, afterGap := map[stream.ID]uint64{}, uint64(0)
	for i, r := range c.Records {
		for _, id := range r.voids {
			void[id] = r.Seq
		}
		if i > 0 && r.Seq != c.Records[i-1].Seq+1 {
			afterGap = r.Seq
		}
	}
	var entries []Entry
	add := func(e Entry) {
		if e.Seq < afterGap {
			e.Trust = max(e.Trust, Doubtful)
		}
		if e.Seq >= void[e.ID] {
			entries = append(entries, e)
		}
	}
	read := c.partReader()
	for i, r := range c.Records {
		for _, slot := range c.slotsBefore(i) {
			part, err := read(slot)
			if err == nil {
				salvage(part, r.Seq-1, add)
				err = visit(entries)
				entries = entries[:0]
			}
			if err != nil {
				return err
			}
		}
		part, err := read(r.Slot)
		if err == nil {
			err = c.visitRecord(i, part, add)
		}
		if err == nil && (i+1 == len(c.Records) || c.Records[i+1].Slot != r.Slot) {
			err = visit(entries)
			entries = entries[:0]
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// slotsBefore returns the slots in which the missing predecessor of record i may be the only record.
func (c *Contents) slotsBefore(i int) (slots []int) {
	r := &c.Records[i]
	hasPredecessor := i > 0 && c.Records[i-1].Seq+1 == r.Seq
	if !c.Corrupt || r.At > 0 || hasPredecessor {
		return nil
	}
	for slot := range len(c.bounds) - 1 {
		if !slices.ContainsFunc(c.Records, func(r Record) bool { return r.Slot == slot }) {
			slots = append(slots, slot)
		}
	}
	return slots
}

// visitRecord visits the entries of record i, and those of a corrupt neighbor in its part.
func (c *Contents) visitRecord(i int, part []byte, visit func(Entry)) error {
	r := &c.Records[i]
	if c.Corrupt && (i == 0 || c.Records[i-1].Slot != r.Slot) {
		salvage(part[:r.At], r.Seq-1, visit)
	}
	if r.corrected {
		parseOrCorrect(part, r.At)
	}
	if parseRecordAt(part, r.At, visit).Seq != r.Seq {
		return errChanged
	}
	if i+1 < len(c.Records) && c.Records[i+1].Seq != r.Seq+1 {
		salvage(part[r.At+r.size:], r.Seq+1, visit)
	}
	return nil
}
