package inventory

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// This file checks the segments whose files exist.

// checkSegment decides the state of segment i, and of the following ones that lie within its offsets. It returns the
// index of the first segment that remains undecided.
func (c *checker) checkSegment(i int) int {
	base, size := c.bases[i], int64(0)
	labels, isLast := c.labels[base], i == len(c.bases)-1
	if slices.ContainsFunc(labels, hasSize) {
		size = c.Size(base)
	}
	label := newest(labels, size)
	state := Intact
	switch {
	case isLast:
		state = Active
	case !hasSize(label), label.Kind == formats.LabelLost && size > label.Size: // An operator has put the file back.
		state = Unlabelled
	case label.Kind == formats.LabelLost:
		state = LostEnd
	case size != label.Size && c.isEarlierVersion(i, label, size):
		return c.checkEarlierVersions(i, label)
	case size < label.Size:
		state = Short
	}
	c.Findings[base] = Finding{state, label}
	if isLast {
		return i + 1
	}
	return c.dropCovered(i)
}

func hasSize(l formats.Label) bool {
	return l.Kind == formats.LabelClosed || l.Kind == formats.LabelLost
}

// newest returns the label that counts for a file of a size. Unless compaction orders the labels, that is the one which
// fits the file, or else the one which demands most.
func newest(labels []formats.Label, size int64) formats.Label {
	if len(labels) == 0 {
		return formats.Label{}
	}
	fit := func(l formats.Label) int {
		switch {
		case l.Kind == formats.LabelClosed && l.Size == size:
			return 2
		case hasSize(l):
			return 1
		}
		return 0
	}
	return slices.MaxFunc(labels, func(a, b formats.Label) int {
		return cmp.Or(cmp.Compare(a.Passes, b.Passes), cmp.Compare(fit(a), fit(b)), cmp.Compare(a.Size, b.Size))
	})
}

// isEarlierVersion reports whether a file that differs from its label has other batches, rather than fewer of them or
// garbage behind them.
func (c *checker) isEarlierVersion(i int, label formats.Label, size int64) bool {
	fitsAnother := slices.ContainsFunc(c.labels[label.Base], func(l formats.Label) bool {
		return l.Kind == formats.LabelClosed && l.Size == size
	})
	hasUnmergedSuccessor := c.bases[i+1] < label.Next
	if label.Passes > 0 && (fitsAnother || hasUnmergedSuccessor) {
		return true
	}
	return size > label.Size && c.Read(label.Base).Bytes > label.Size
}

// checkEarlierVersions decides whether the log can use the files that have taken the place of a labelled segment.
func (c *checker) checkEarlierVersions(from int, label formats.Label) (to int) {
	to = from + 1
	if label.Passes > 0 {
		to = min(max(to, c.indexAt(label.Next)), len(c.bases)-1)
	}
	var lostEnds []formats.Label
	for i := from; i < to; i++ {
		if base := c.bases[i]; c.Read(base).End < c.bases[i+1] {
			lostEnds = append(lostEnds, formats.Label{Kind: formats.LabelLost, Base: base, Size: c.Size(base)})
		}
	}
	// Without compaction, only a truncation gives the same offsets other batches. A label that names another successor
	// proves nothing, because a power loss can bring back the label of an interrupted roll.
	wasTruncated := label.Passes == 0 && label.Next == c.bases[to]
	// Complete files have their own tombstones and markers, but not those of later segments.
	mayRevive := label.Purged && len(lostEnds) > 0 || c.isPurgedAfter(label.Base)
	state := Older
	if wasTruncated || mayRevive {
		state = Foreign
	} else {
		c.repair(Rescan, label.Base, "")
		c.repair(Recompact, label.Base, "")
		for _, lost := range lostEnds {
			c.repair(Create, lost.Base, lost.Name())
		}
	}
	for _, base := range slices.Backward(c.bases[from:to]) { // The first one has the evidence for all.
		c.Findings[base] = Finding{State: state}
		if state == Foreign { // The next Check finds the first one missing.
			c.repair(SetAside, base, formats.LogName(base))
		}
		for _, other := range c.labels[base] {
			if other != label && !slices.Contains(lostEnds, other) {
				c.repair(Remove, base, other.Name())
			}
		}
	}
	if state == Older {
		c.repair(Remove, label.Base, label.Name())
	}
	return to
}

// isPurgedAfter reports whether compaction has removed a tombstone or a marker from a later segment.
func (c *checker) isPurgedAfter(base record.Offset) bool {
	return slices.ContainsFunc(c.Names, func(name string) bool {
		label, ok := formats.ParseLabel(name)
		return ok && label.Purged && label.Base > base
	})
}

// dropCovered takes the closed segments out of the log whose offsets segment i has. It returns the index of the first
// segment that stays.
func (c *checker) dropCovered(i int) int {
	end, state := c.covers(i)
	for i++; i < len(c.bases)-1 && c.bases[i] < end; i++ {
		base, action := c.bases[i], SetAside
		if state == Merged {
			action = Remove
		}
		c.Findings[base] = Finding{State: state}
		c.repair(action, base, formats.LogName(base))
	}
	return i
}

// covers returns the offset below which the successors of segment i are superfluous, and their state.
func (c *checker) covers(i int) (record.Offset, State) {
	base, next := c.bases[i], c.bases[i+1]
	label := c.Findings[base].Label
	knowsEnd := c.Findings[base].State == Intact && label.Next > 0
	if knowsEnd && label.Next <= next || !knowsEnd && !c.HasOverlap {
		return base, ""
	}
	found := c.Read(base)
	isWhole := found.Bytes == c.Size(base)
	switch {
	case knowsEnd && label.Passes > 0 && isWhole:
		return min(found.End, label.Next), Merged
	case knowsEnd && label.Passes > 0: // An operator may need them for the corrupt batches.
		return label.Next, Surplus
	case knowsEnd:
		return min(found.End, label.Next), Surplus
	case isWhole && c.confirmsOverlap(found, next):
		return found.End, Surplus
	}
	return base, ""
}

// confirmsOverlap reports whether batches at or after the offset next are there by right. No CRC covers a base offset,
// so a single such batch may be corrupt instead.
func (c *checker) confirmsOverlap(found Contents, next record.Offset) bool {
	_, endsAtSegment := slices.BinarySearch(c.bases, found.End)
	wouldFit := found.PreviousEnd+found.End-found.LastBase == next
	return found.PreviousEnd > next || endsAtSegment && !wouldFit
}
