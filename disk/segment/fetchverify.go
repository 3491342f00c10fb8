package segment

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
)

// LocateIntact is like Locate, but reads the batches and ends the result before the first corrupt one. If that is the
// first batch, it returns CORRUPT_MESSAGE, which makes the core repair the replica (design record 23).
func (v *View) LocateIntact(q contract.LocatePartition, budget int64, atLeastOneBatch bool,
	codec Decompressor) contract.LocatedPartition {
	found := v.Locate(q, budget, atLeastOneBatch, codec)
	for i, x := range found.Extents {
		s := v.segment(v.indexOf(x.Base))
		sc := batchscan.New(s.file, v.path(s), int64(s.size), record.HeaderSize)
		end, err := sc.IntactEnd(int64(x.Pos), int64(x.Pos)+int64(x.Len), s.next)
		if err == nil {
			continue
		}
		if x.Len = int32(stream.Pos(end) - x.Pos); x.Len > 0 {
			found.Extents = append(found.Extents[:i], x)
		} else if found.Extents = found.Extents[:i]; i == 0 {
			return failedLocate(locate(sc.Path, end, err))
		}
		break
	}
	return found
}
