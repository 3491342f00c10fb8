package segment

import (
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
)

// passedOver finds where the log goes on behind bad, the batch at pos, whose length leads to next at at: there, or before. A length that has rotted may end where
// a later batch begins, and passes over good ones.
func (r *recovery) passedOver(sc *batchscan.Scanner, pos, at int64, bad, next *record.Batch) (int64, *record.Batch,
	error) {
	// its CRC says so, or its count of offsets
	if _, err := sc.Batch(pos); err == nil || next.BaseOffset == bad.NextOffset() {
		return at, next, nil
	}
	small := batchscan.New(sc.File, sc.Path, at, batchscan.ReaderChunk)
	budget := int64(behindBytesMax)
	var earliest *record.Batch // with a good one behind it, or what is left of one
	earliestAt := at
	for from := pos + 1; ; {
		start, first, err := r.search(small, from, &budget)
		if first == nil || err != nil {
			return at, next, err
		}
		end, last, err := batchscan.Chain(small, start, first)
		if err != nil {
			return at, next, err
		}
		follows, err := batchscan.StartsAt(small, end, last)
		if err != nil {
			return at, next, err
		}
		if earliest == nil && (follows || end > start+int64(first.Size) || end == at) {
			earliest, earliestAt = first, start
		}
		// The contents of a record end before its batch does. Where the last of the batches passed over is damaged, too, the count of offsets says where they begin.
		if end == at && last <= next.BaseOffset || follows && first.BaseOffset == bad.NextOffset() && last < next.BaseOffset {
			return earliestAt, earliest, nil
		}
		from = end // from within the chain it is the same
	}
}
