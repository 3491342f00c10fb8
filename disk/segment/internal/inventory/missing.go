package inventory

import (
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// This file finds the segments that another process has removed. Each gets an empty file, so the log keeps its start
// and the segment's transaction index.

// evidence is the strength of a sign that a segment has existed.
type evidence int8

const (
	leftover    evidence = iota // a time index, or the label of an active segment
	offsetIndex                 // Every broker removes it after its segment.
	txnIndex                    // Only retention can leave it behind, or a merge into the preceding segment.
	labelled                    // The log durably withdraws such a statement before it removes a closed segment.
)

// trace is a sign of a segment.
type trace struct {
	base     record.Offset
	evidence evidence
}

// traces returns the signs of segments without a file.
func (c *checker) traces() (all []trace) {
	add := func(base record.Offset, e evidence) {
		if _, exists := c.Findings[base]; !exists {
			all = append(all, trace{base, e})
		}
	}
	for _, name := range c.Names {
		base, isIndex := IndexBase(name)
		label, isLabel := formats.ParseLabel(name)
		switch {
		case isLabel && label.Kind == formats.LabelActive:
			add(label.Base, leftover)
		case isLabel:
			add(label.Base, labelled)
		case isIndex && name == formats.IndexName(base):
			add(base, offsetIndex)
		case isIndex && name == formats.TxnIndexName(base):
			add(base, txnIndex)
		case isIndex:
			add(base, leftover)
		}
	}
	for i, base := range c.bases {
		// A cleanup by age leaves this label, because it is not older than its segment.
		if label := c.Findings[base].Label; label.Next > 0 && c.indexAt(label.Next) == i+1 {
			add(label.Next, labelled)
		}
	}
	return all
}

// findMissing plans an empty file for each segment whose trace is strong enough for its place in the log.
func (c *checker) findMissing() {
	active := record.NoOffset // the last missing segment behind those that exist
	for _, t := range c.traces() {
		_, isDecided := c.Findings[t.base]
		next := c.indexAt(t.base)
		isBehindLast := next == len(c.bases)
		switch {
		case isDecided:
		case isBehindLast && t.base < c.DurableEnd && c.Start < c.DurableEnd:
			active = max(active, t.base)
		case isBehindLast, c.bases[next] <= c.Start:
		case next == 0 && c.provesFirst(t), next > 0 && t.evidence >= txnIndex && c.endsBy(next-1, t.base):
			c.labelAsLost(t.base)
			c.repair(Create, t.base, formats.LogName(t.base))
		}
	}
	if active != record.NoOffset && !c.has(formats.NextName(active)) && c.endsBy(len(c.bases)-1, active) {
		// Once the log continues in a new segment, the next Check finds this one missing between two others.
		c.labelAsLost(active)
		c.repair(Create, active, formats.LogName(c.DurableEnd))
	}
}

// provesFirst reports whether a trace before the first segment is no leftover of retention. Apache Kafka keeps no
// labels, so the first offset index takes their place.
func (c *checker) provesFirst(t trace) bool {
	isFirstIndex := t.evidence == offsetIndex && len(c.Repairs) == 0
	indexesCount := c.DeletionsFinished && c.firsts == nil
	return t.evidence == labelled || isFirstIndex && indexesCount
}

// endsBy reports whether segment i ends at or before an offset. If it does not, files with that offset in their names
// are left from a truncation or a compaction.
func (c *checker) endsBy(i int, offset record.Offset) bool {
	if f := c.Findings[c.bases[i]]; f.State == Intact && f.Label.Next > 0 {
		return f.Label.Next <= offset
	}
	return c.Read(c.bases[i]).End <= offset
}

// labelAsLost gives a missing segment a label that an empty file does not satisfy, unless it has one.
func (c *checker) labelAsLost(base record.Offset) {
	label := newest(c.labels[base], 0)
	if !slices.ContainsFunc(c.labels[base], hasSize) {
		label.Kind, label.Base = formats.LabelLost, base
		c.repair(Rescan, base, "") // Nothing says which transactions it has aborted.
		c.repair(Create, base, label.Name())
	}
	c.Findings[base] = Finding{Missing, label}
}
