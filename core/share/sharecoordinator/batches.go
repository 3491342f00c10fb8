package sharecoordinator

import "math"

// Batch is a range of offsets with the same delivery state and count.
type Batch struct {
	First, Last int64
	State       int8
	Count       int16
}

func (b Batch) valid() bool { return 0 <= b.First && b.First <= b.Last && b.Last < math.MaxInt64 }

// overrides reports whether b takes precedence over an overlapping batch. The result does not depend on the order of
// arrival, so a late or repeated write cannot undo a newer one.
func (b Batch) overrides(other Batch) bool {
	return b.Count > other.Count || b.Count == other.Count && b.State > other.State
}

// normalize sorts arbitrary batches, resolves their overlaps and drops the offsets below start.
func normalize(list []Batch, start int64) []Batch {
	for i, b := range list {
		if b.valid() && (i == 0 || list[i-1].Last < b.First) {
			continue
		}
		if len(list) == 1 {
			return nil
		}
		half := len(list) / 2
		return merge(normalize(list[:half], start), normalize(list[half:], start), start)
	}
	return merge(list, nil, start)
}

// merge combines two ascending lists without overlaps into a new one that begins at start or later.
func merge(a, b []Batch, start int64) (out []Batch) {
	for at := start; ; {
		a, b = dropBelow(a, at), dropBelow(b, at)
		if len(a) == 0 || len(b) > 0 && precedes(b[0], a[0], at) {
			a, b = b, a
		}
		if len(a) == 0 {
			return out
		}
		next := a[0]
		if next.First = max(next.First, at); len(b) > 0 {
			if b[0].First > next.First {
				next.Last = min(next.Last, b[0].First-1)
			} else {
				next.Last = min(next.Last, b[0].Last)
			}
		}
		if out == nil {
			out = make([]Batch, 0, len(a)+len(b))
		}
		out, at = appendBatch(out, next), next.Last+1
	}
}

func dropBelow(list []Batch, offset int64) []Batch {
	for len(list) > 0 && list[0].Last < offset {
		list = list[1:]
	}
	return list
}

// precedes reports whether x comes before y in the merged list, considering only offsets from at onward. If both start
// at the same offset, the batch that overrides the other comes first.
func precedes(x, y Batch, at int64) bool {
	xFirst, yFirst := max(x.First, at), max(y.First, at)
	return xFirst < yFirst || xFirst == yFirst && x.overrides(y)
}

// appendBatch appends a batch, or merges it into the last batch if that is adjacent and has the same state and count.
func appendBatch(list []Batch, b Batch) []Batch {
	if n := len(list) - 1; n >= 0 && list[n].Last+1 == b.First && list[n].State == b.State && list[n].Count == b.Count {
		list[n].Last = b.Last
		return list
	}
	return append(list, b)
}
