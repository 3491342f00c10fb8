package segment

import (
	"slices"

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
		if kept, ok := formats.ParseKept(name); ok && kept.Base <= from && from < kept.End {
			if batches := u.salvageFile(v, names, name, kept, from, limit); len(batches) > 0 {
				return batches
			}
		}
	}
	return nil
}

func (u *Upkeep) salvageFile(v *View, names []string, name string, kept formats.Kept, from record.Offset,
	limit int64) (batches []byte) {
	file, err := u.host.Dir(v.dir).fs.Open(v.folder + "/" + name)
	if err != nil {
		return nil
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return nil
	}
	w := segmentReader{s: &segment{base: kept.Base, next: kept.End, file: file, size: stream.Pos(size)}, path: name,
		next: kept.Base, buf: &u.repairBuf}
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
			// The name of a corrupt segment may end after its offsets, and no CRC covers them.
			endsWithLeap := kept.IsCorrupt && it.Batch.BaseOffset > next && it.Batch.NextOffset() == w.next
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
		if kept, ok := formats.ParseKept(name); ok && kept.Base > w.s.base {
			return kept.Base == w.next
		}
	}
	return false
}
