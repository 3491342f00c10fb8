package segment

import (
	"math"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
)

// A log that is being copied again may reach offsets that its leader has lost. This file reads them from the segments
// that were kept when the log was emptied (design record 23).

// salvagePlace is where the last read of a kept segment has ended, so that the next one need not search the file.
type salvagePlace struct {
	id   stream.ID
	name string
	pos  int64
	next record.Offset
}

// keptSegmentBase returns the base offset in the name of a superseded or a corrupt segment.
func keptSegmentBase(name string) (record.Offset, bool) {
	if log, isAside := strings.CutSuffix(name, asideSuffix); isAside {
		return formats.ParseLog(log)
	}
	if _, ok := formats.ParseSuperseded(name); !ok {
		return 0, false
	}
	digits, _, _ := strings.Cut(name, "-")
	return formats.ParseLog(digits + formats.LogSuffix)
}

// salvage returns about limit bytes of consecutive intact batches that continue a log at an offset. It returns nothing
// if no kept segment has them or a read fails, and the core then asks again later.
func (u *Upkeep) salvage(v *View, from record.Offset, limit int64) []byte {
	names, err := u.host.Dir(v.dir).fs.List(v.folder)
	if err != nil {
		return nil
	}
	// Kept segments overlap if the log was emptied more than once. The last one that begins early enough nearly always
	// has the offset.
	for _, name := range slices.Backward(names) {
		if base, ok := keptSegmentBase(name); ok && base <= from {
			if batches := u.salvageFile(v, names, name, base, from, limit); len(batches) > 0 {
				return batches
			}
		}
	}
	return nil
}

func (u *Upkeep) salvageFile(v *View, names []string, name string, base, from record.Offset,
	limit int64) (batches []byte) {
	end, isSuperseded := formats.ParseSuperseded(name)
	if !isSuperseded {
		end = base + math.MaxInt32
	}
	if end <= from {
		return nil
	}
	file, err := u.host.Dir(v.dir).fs.Open(v.folder + "/" + name)
	if err != nil {
		return nil
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return nil
	}
	w := segmentReader{s: &segment{base: base, next: end, file: file, size: stream.Pos(size)}, path: name, next: base,
		buf: &u.repairBuf}
	if last := u.salvaged; last.id == v.id && last.name == name && last.next == from {
		w.pos, w.next = last.pos, last.next
	}
	for int64(len(batches)) < limit && !w.ended() {
		next := w.next
		read, h, err := w.nextBatches(limit)
		if err != nil || h != nil && h.To > from {
			break
		}
		if h != nil {
			w.skip(h)
		}
		for it := record.StoredBatches(read); it.Next(); next = it.Batch.NextOffset() {
			// The name of a corrupt segment does not bound its offsets, and no CRC covers them.
			endsWithLeap := !isSuperseded && it.Batch.BaseOffset > next && it.Batch.NextOffset() == w.next
			if endsWithLeap && !isFollowed(&w, names) {
				u.salvaged = salvagePlace{}
				return batches
			}
			if it.Batch.NextOffset() > from {
				batches = append(batches, it.Batch.Data...)
			}
		}
	}
	u.salvaged = salvagePlace{}
	if len(batches) > 0 {
		u.salvaged = salvagePlace{v.id, name, w.pos, w.next}
	}
	return batches
}

// isFollowed reports whether the data after the position of a reader confirms its offset. That is the next batch
// header, or else the name of the next kept segment. Any later segment could match a corrupt offset by chance.
func isFollowed(w *segmentReader, names []string) bool {
	if b, err := batchscan.New(w.s.file, w.path, int64(w.s.size), record.HeaderSize).Header(w.pos); err == nil {
		return b.BaseOffset >= w.next
	}
	for _, name := range names { // sorted
		if base, ok := keptSegmentBase(name); ok && base > w.s.base {
			return base == w.next
		}
	}
	return false
}
