package tier

import (
	"cmp"
	"slices"
	"sort"

	"odradek/core/base/coder"
	"odradek/core/record"
)

// LostRange is a partition's range of offsets from From up to, but not including, To.
type LostRange struct {
	Partition int32
	From, To  record.Offset
}

// MergeLost returns the union of several lists, sorted by partition and offset. The resulting ranges are neither empty
// nor adjacent.
func MergeLost(lists ...[]LostRange) (merged []LostRange) {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b LostRange) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.From, b.From))
	})
	for _, l := range all {
		switch last := len(merged) - 1; {
		case l.From >= l.To:
		case last >= 0 && merged[last].Partition == l.Partition && l.From <= merged[last].To:
			merged[last].To = max(merged[last].To, l.To)
		default:
			merged = append(merged, l)
		}
	}
	return merged
}

// LostIn returns the part of Lost that belongs to a partition.
func (r *Restore) LostIn(partition int32) []LostRange {
	from := sort.Search(len(r.Lost), func(i int) bool { return r.Lost[i].Partition >= partition })
	to := sort.Search(len(r.Lost), func(i int) bool { return r.Lost[i].Partition > partition })
	return r.Lost[from:to]
}

// CodeLost reads or writes a list of ranges.
func CodeLost(c *coder.Coder, lost *[]LostRange) {
	const rangeBytes = 20
	coder.Array(c, lost, rangeBytes, func(c *coder.Coder, l *LostRange) {
		coder.Int32(c, &l.Partition)
		coder.Int64(c, &l.From)
		coder.Int64(c, &l.To)
		c.End()
	})
}
