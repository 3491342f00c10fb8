package shrink

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"odradek/linearizability"
)

// A finding contradicts results that clients received. These patterns extract the records and offsets that a finding
// names, in order to identify the conflicting operations.

var (
	recordName      = lazyPattern(`\bc([0-9]+)-([0-9]{6})\b`)
	offsetPattern   = lazyPattern(`\boffset ([0-9]+)\b`)
	positionPattern = lazyPattern(`\b(?:offset|at) ([0-9]+)\b`)

	// These patterns match the findings of Porcupine and of the watermark oracle.
	unorderedOpPattern = lazyPattern(`operation ([a-z]+) ([0-9]+)\b.* \(time ([0-9]+) to [0-9]+\) cannot follow`)
	observedEndPattern = lazyPattern(`(?:visible up to|already acknowledged or returned was) ([0-9]+)\b`)
)

// valueOf converts the two parts of a record's display name back to its value in the history.
func valueOf(client, number string) uint64 {
	c, _ := strconv.ParseUint(client, 10, 32) // The pattern guarantees digits.
	n, _ := strconv.ParseUint(number, 10, 32)
	return (c+1)<<32 | n
}

// markConflicts marks the operations that contradict each other, as far as the finding identifies them.
func (t *Story) markConflicts() {
	if t.Part == "" {
		return
	}
	ops := make([]*Op, len(t.Ops))
	for i := range t.Ops {
		ops[i] = &t.Ops[i]
	}
	slices.SortStableFunc(ops, func(a, b *Op) int { return cmp.Compare(a.To, b.To) })
	finding := Named(t.Result.Found)
	found := conflictsByName(ops, finding)
	if end := observedEndPattern().FindStringSubmatch(finding); end != nil {
		found = conflictsByOrder(ops, finding, numbers([][]string{end})[0])
	}
	for _, op := range found {
		if op != nil {
			op.Clash = true
		}
	}
}

// numbers parses the first capture group of each match as an integer.
func numbers(matches [][]string) (out []int64) {
	for _, m := range matches {
		n, _ := strconv.ParseInt(m[1], 10, 64)
		out = append(out, n)
	}
	return out
}

// conflictsByName finds the conflicting operations from the records and offsets that the finding names.
func conflictsByName(ops []*Op, finding string) []*Op {
	var records []uint64
	for _, m := range recordName().FindAllStringSubmatch(finding, -1) {
		records = append(records, valueOf(m[1], m[2]))
	}
	offsets := numbers(offsetPattern().FindAllStringSubmatch(finding, -1))
	switch {
	case len(records) > 0:
		offsets = numbers(positionPattern().FindAllStringSubmatch(finding, -1))
		first := firstObserver(ops, records[0], offsets)
		if len(records) > 1 {
			return []*Op{first, firstObserver(ops, records[1], offsets)}
		}
		return []*Op{first, lastContradiction(ops, first, records[0])}
	case len(offsets) > 0:
		return conflictsForMissingRecord(ops, offsets[0], strings.Contains(finding, "acknowledged"))
	}
	return nil
}

// conflictsByOrder finds the operation that fits into no valid order, and the first operation that observed the log end
// offset end.
func conflictsByOrder(ops []*Op, finding string, end int64) []*Op {
	var last *Op
	if m := unorderedOpPattern().FindStringSubmatch(finding); m != nil {
		at := numbers([][]string{m[1:], m[2:]})
		i := slices.IndexFunc(ops, func(o *Op) bool {
			return string(o.Op) == m[1] && o.Offset == at[0] && o.Call <= at[1] && at[1] <= o.Return
		})
		if i < 0 || ops[i].Op != linearizability.Latest {
			return nil
		}
		last = ops[i]
	}
	for _, o := range ops {
		to := o.Next
		switch o.Op {
		case linearizability.Latest:
			to = o.Offset
		case linearizability.Produce:
			to = o.Offset + int64(len(o.Values))
		}
		if to == end && !o.Open && o.Outcome != linearizability.Fail {
			return []*Op{o, last}
		}
	}
	return []*Op{last}
}

// offsetOf returns the offset at which the operation observed a record.
func (o *Op) offsetOf(record uint64) (offset int64, ok bool) {
	i := slices.Index(o.Values, record)
	switch {
	case i < 0 || o.Open || o.Op == linearizability.Produce && (o.Outcome != linearizability.OK || o.Offset == linearizability.NoOffset):
		return 0, false
	case o.Op == linearizability.Produce:
		return o.Offset + int64(i), true
	}
	return o.Offsets[i], true
}

// recordAt returns what the operation observed at an offset. It observed a record if present is true, and a gap
// otherwise. ok is false if the operation did not cover the offset.
func (o *Op) recordAt(offset int64) (record uint64, present, ok bool) {
	switch o.Op {
	case linearizability.Produce:
		if i := offset - o.Offset; !o.Open && o.Outcome == linearizability.OK && o.Offset != linearizability.NoOffset && i >= 0 && i < int64(len(o.Values)) {
			return o.Values[i], true, true
		}
	case linearizability.Poll, linearizability.Final:
		if i := slices.Index(o.Offsets, offset); i >= 0 {
			return o.Values[i], true, true
		}
		// The final read covers the whole log, so no record exists after it.
		return 0, false, offset >= o.Offset && (offset < o.Next || o.Op == linearizability.Final)
	}
	return 0, false, false
}

// firstObserver returns the first operation that observed the record at one of the offsets. Failing that, it returns
// the first that observed it anywhere, and then the one that produced it.
func firstObserver(ops []*Op, record uint64, offsets []int64) *Op {
	for _, is := range []func(*Op) bool{
		func(o *Op) bool {
			at, ok := o.offsetOf(record)
			return ok && slices.Contains(offsets, at)
		},
		func(o *Op) bool {
			_, ok := o.offsetOf(record)
			return ok
		},
		func(o *Op) bool { return slices.Contains(o.Values, record) },
	} {
		if i := slices.IndexFunc(ops, is); i >= 0 {
			return ops[i]
		}
	}
	return nil
}

// lastContradiction returns the last operation that contradicts the record's offset in first. That operation saw
// another record or a gap at the offset, saw the record elsewhere, or failed to produce it.
func lastContradiction(ops []*Op, first *Op, record uint64) *Op {
	if first == nil {
		return nil
	}
	at, placed := first.offsetOf(record)
	for _, o := range slices.Backward(ops) {
		if o == first {
			continue
		}
		other, elsewhere := o.offsetOf(record)
		exists, present, known := o.recordAt(at)
		rejected := o.Op == linearizability.Produce && o.Outcome == linearizability.Fail &&
			slices.Contains(o.Values, record)
		if placed && (elsewhere && other != at || known && (!present || exists != record) || rejected) {
			return o
		}
	}
	return nil
}

// conflictsForMissingRecord returns an operation that observed a record at the offset, and one that read past the
// offset without finding it. For an acknowledged record that is not on disk, there may be only the acknowledgement.
func conflictsForMissingRecord(ops []*Op, offset int64, acknowledged bool) []*Op {
	var sawRecord, sawGap *Op
	for _, o := range ops {
		switch _, present, known := o.recordAt(offset); {
		case known && present:
			sawRecord = o
		case known:
			sawGap = o
		}
	}
	if sawRecord == nil || sawGap == nil && !acknowledged {
		return nil
	}
	return []*Op{sawRecord, sawGap}
}
