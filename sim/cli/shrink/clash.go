package shrink

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/linearizability"
)

// A finding contradicts what clients were told. The operations that clash are found by the records and offsets that it names.

var (
	recordName = regexp.MustCompile(`\bc([0-9]+)-([0-9]{6})\b`)
	anOffset   = regexp.MustCompile(`\boffset ([0-9]+)\b`)
	aPlace     = regexp.MustCompile(`\b(?:offset|at) ([0-9]+)\b`)

	// What Porcupine and the oracle of watermarks say.
	misplaced = regexp.MustCompile(`operation ([a-z]+) ([0-9]+)\b.* \(time ([0-9]+) to [0-9]+\) cannot follow`)
	toldEnd   = regexp.MustCompile(`(?:visible up to|already acknowledged or returned was) ([0-9]+)\b`)
)

// valueOf is the number of a record in a history; it undoes names.
func valueOf(client, number string) uint64 {
	c, _ := strconv.ParseUint(client, 10, 32) // digits, as the expression says
	n, _ := strconv.ParseUint(number, 10, 32)
	return (c+1)<<32 | n
}

// clash marks the operations that contradict one another, as far as the finding names them.
func (t *Story) clash() {
	if t.Part == "" {
		return
	}
	ops := make([]*Op, len(t.Ops))
	for i := range t.Ops {
		ops[i] = &t.Ops[i]
	}
	slices.SortStableFunc(ops, func(a, b *Op) int { return cmp.Compare(a.To, b.To) })
	finding := Named(t.Result.Found)
	found := byNames(ops, finding)
	if end := toldEnd.FindStringSubmatch(finding); end != nil {
		found = byOrder(ops, finding, numbers([][]string{end})[0])
	}
	for _, op := range found {
		if op != nil {
			op.Clash = true
		}
	}
}

// numbers are the first groups of matches, which are digits.
func numbers(matches [][]string) (out []int64) {
	for _, m := range matches {
		n, _ := strconv.ParseInt(m[1], 10, 64)
		out = append(out, n)
	}
	return out
}

// byNames finds them by the records and offsets that the finding names.
func byNames(ops []*Op, finding string) []*Op {
	var records []uint64
	for _, m := range recordName.FindAllStringSubmatch(finding, -1) {
		records = append(records, valueOf(m[1], m[2]))
	}
	offsets := numbers(anOffset.FindAllStringSubmatch(finding, -1))
	switch {
	case len(records) > 0:
		offsets = numbers(aPlace.FindAllStringSubmatch(finding, -1))
		first := says(ops, records[0], offsets)
		if len(records) > 1 {
			return []*Op{first, says(ops, records[1], offsets)}
		}
		return []*Op{first, denies(ops, first, records[0])}
	case len(offsets) > 0:
		return missing(ops, offsets[0], strings.Contains(finding, "acknowledged"))
	}
	return nil
}

// byOrder finds the operation that has no place in any order, and who was told first that the log goes up to end.
func byOrder(ops []*Op, finding string, end int64) []*Op {
	var last *Op
	if m := misplaced.FindStringSubmatch(finding); m != nil {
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

// place is where an operation says that a record is.
func (o *Op) place(record uint64) (offset int64, ok bool) {
	i := slices.Index(o.Values, record)
	switch {
	case i < 0 || o.Open || o.Op == linearizability.Produce && (o.Outcome != linearizability.OK || o.Offset == linearizability.NoOffset):
		return 0, false
	case o.Op == linearizability.Produce:
		return o.Offset + int64(i), true
	}
	return o.Offsets[i], true
}

// holds is what an operation says of an offset: a record, or that there is none. false: it says nothing.
func (o *Op) holds(offset int64) (record uint64, some, ok bool) {
	switch o.Op {
	case linearizability.Produce:
		if i := offset - o.Offset; !o.Open && o.Outcome == linearizability.OK && o.Offset != linearizability.NoOffset && i >= 0 && i < int64(len(o.Values)) {
			return o.Values[i], true, true
		}
	case linearizability.Poll, linearizability.Final:
		if i := slices.Index(o.Offsets, offset); i >= 0 {
			return o.Values[i], true, true
		}
		// What is read last of all is everything: behind it there is nothing.
		return 0, false, offset >= o.Offset && (offset < o.Next || o.Op == linearizability.Final)
	}
	return 0, false, false
}

// says finds who first said that a record is at one of the offsets; else that it is anywhere; else who sent it.
func says(ops []*Op, record uint64, offsets []int64) *Op {
	for _, is := range []func(*Op) bool{
		func(o *Op) bool {
			at, ok := o.place(record)
			return ok && slices.Contains(offsets, at)
		},
		func(o *Op) bool {
			_, ok := o.place(record)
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

// denies finds who said last that a record is not where another operation has it: that something else is there, or nothing, or that it is elsewhere, or was refused.
func denies(ops []*Op, first *Op, record uint64) *Op {
	if first == nil {
		return nil
	}
	at, placed := first.place(record)
	for _, o := range slices.Backward(ops) {
		if o == first {
			continue
		}
		other, elsewhere := o.place(record)
		there, some, known := o.holds(at)
		refused := o.Op == linearizability.Produce && o.Outcome == linearizability.Fail && slices.Contains(o.Values, record)
		if placed && (elsewhere && other != at || known && (!some || there != record) || refused) {
			return o
		}
	}
	return nil
}

// missing finds who read over an offset and got nothing, and who had a record there; of what was acknowledged and is not on the disk, the acknowledgement alone.
func missing(ops []*Op, offset int64, acknowledged bool) []*Op {
	var had, nothing *Op
	for _, o := range ops {
		switch _, some, known := o.holds(offset); {
		case known && some:
			had = o
		case known:
			nothing = o
		}
	}
	if had == nil || nothing == nil && !acknowledged {
		return nil
	}
	return []*Op{had, nothing}
}
