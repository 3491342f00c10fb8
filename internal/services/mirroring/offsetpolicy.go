package mirroring

import (
	"odradek/core/mirror"
	"odradek/core/record"
)

// offsetAction is what a round or a promotion does with one local committed offset.
type offsetAction uint8

const (
	keepEqual     offsetAction = iota // both clusters have the same offset
	keepDifferent                     // a client may depend on the local offset, so it stays and the status names it
	advanceOffset                     // raise or create the offset
	replaceOffset                     // lower the offset, or update its metadata or origin
	deleteOffset
)

// absentOffset stands for an offset that a group does not have.
var absentOffset = committedOffset{offset: record.NoOffset, epoch: record.NoEpoch}

// offsetFacts is the input of the policy for one group and partition.
type offsetFacts struct {
	source, local committedOffset
	// obsolete is set if the local offset cannot be the progress of a consumer in the current local log.
	obsolete bool
	// moved is set if clients have committed any offset of the group in this cluster.
	moved bool
}

// decide is the only policy for committed offsets. A copy follows the source in both directions, and is deleted with
// it. An offset that a client has committed here only moves forward.
func (f offsetFacts) decide() offsetAction {
	switch source, local := f.source, f.local; {
	case source.offset > local.offset:
		return advanceOffset
	case source.offset == local.offset && (source.metadata != local.metadata || local.origin == mirror.Inherited):
		return replaceOffset
	case source.offset == local.offset:
		return keepEqual
	case source == absentOffset && local.origin == mirror.Copied && !f.moved:
		return deleteOffset
	case source != absentOffset && (local.origin != mirror.Own || f.obsolete):
		return replaceOffset
	}
	return keepDifferent
}

// replacement returns the value to commit. An update of the metadata alone does not turn a client's offset into a copy.
func (f offsetFacts) replacement() committedOffset {
	c := f.source
	c.origin = mirror.Copied
	if c.offset == f.local.offset && f.local.origin == mirror.Own {
		c.origin = mirror.Own
	}
	return c
}

// wasTruncated reports whether a local offset refers to records that a rejoin has removed. A consumer without group
// membership can commit such an offset after the rejoin has lowered the group's offsets.
func (v *mirrorView) wasTruncated(p partition, local committedOffset) bool {
	t := v.topic(p.topic)
	if t == nil || local.epoch == record.NoEpoch {
		return false
	}
	_, truncated := mirror.MissedTruncation(t.Partition(p.index).Cuts, local.offset, local.epoch)
	return truncated
}

// offsetCopy describes one attempt to copy committed offsets.
type offsetCopy struct {
	view   *mirrorView
	source *cluster
	ends   map[partition]record.Offset // the partitions to copy, with the source's end offsets
	wanted groupOffsets                // the source's offsets, limited to ends
	// previous is wanted of the previous round. It identifies the copies that an earlier release has stored without an
	// origin.
	previous groupOffsets
	mode     copyMode
	// incomplete lists the topics that may lack records which were written before wanted was read.
	incomplete []string
}

// holds reports whether the offsets of a group may not advance.
func (x *offsetCopy) holds(group string) bool {
	if x.mode != heldCopy {
		return false
	}
	_, declared := x.view.Spec.Outputs(group)
	return !declared || x.incompleteOutput(group) != ""
}

// incompleteOutput returns an incomplete topic to which a group may write, or "". The Kafka protocol does not show
// which group has produced a record, so only a declaration rules a topic out.
func (x *offsetCopy) incompleteOutput(group string) string {
	outputs, declared := x.view.Spec.Outputs(group)
	for _, topic := range x.incomplete {
		if !declared || mirror.Matches(outputs, topic) {
			return topic
		}
	}
	return ""
}

type copyMode uint8

const (
	periodicCopy copyMode = iota
	heldCopy              // an offset may advance only if the declared outputs of its group are complete
	finalCopy             // the source is idle, and ends are the final log end offsets
)

// offsetPlan is the result of the policy for all groups. Each map is a set of groups.
type offsetPlan struct {
	changes              groupOffsets
	advancing, differing map[string]bool
}

func (x *offsetCopy) plan(local groupOffsets) offsetPlan {
	plan := offsetPlan{groupOffsets{}, map[string]bool{}, map[string]bool{}}
	all, moved := groupOffsets{}, map[string]bool{}
	local.each(func(group string, p partition, c committedOffset) {
		moved[group] = moved[group] || c.origin == mirror.Own
		if _, copies := x.ends[p]; copies {
			all.set(group, p, absentOffset)
		}
	})
	x.wanted.each(all.set)
	held := map[string]bool{}
	for group := range all { // any order: fills a map
		held[group] = x.holds(group)
	}
	all.each(func(group string, p partition, source committedOffset) {
		f := offsetFacts{source: source, local: local.get(group, p), moved: moved[group]}
		f.obsolete = x.view.wasTruncated(p, f.local) || f.local == x.previous.get(group, p) ||
			x.mode == finalCopy && f.local.offset > x.ends[p]
		switch f.decide() {
		case keepDifferent:
			plan.differing[group] = true
		case advanceOffset:
			plan.advancing[group] = true
			if !held[group] {
				plan.changes.set(group, p, f.replacement())
			}
		case replaceOffset, deleteOffset:
			if held[group] && source.offset == f.local.offset && source.metadata != f.local.metadata {
				plan.advancing[group] = true // some consumers store their progress in the metadata
				return
			}
			plan.changes.set(group, p, f.replacement())
		}
	})
	return plan
}
