// Package inventory compares the segment files of a partition directory with their labels, and plans the repairs that
// must precede recovery (design record 115). It does no I/O. Start reading at Check.
//
// The repairs leave a directory in which no two segments overlap, no segment is missing, and each segment that has lost
// its end has a label that says so. Recovery and repair then handle all losses in the same way.
package inventory

import (
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// Directory is what a start knows of a partition directory.
type Directory struct {
	Names      []string      // sorted
	Start      record.Offset // the checkpointed log start offset
	DurableEnd record.Offset // the checkpoints prove that the log has reached this offset

	// DeletionsFinished is true if no deletion of a segment can have been interrupted.
	DeletionsFinished bool
	// HasOverlap is true if a batch extends into the next segment. Check then reads the segments whose labels do not
	// say where they end.
	HasOverlap bool

	// Size returns the size of a segment's file.
	Size func(base record.Offset) int64
	// Read reads a whole segment, so Check calls it only where the names and sizes contradict each other.
	Read func(base record.Offset) Contents
}

// Contents describes the batches of a segment up to the first one that is corrupt.
type Contents struct {
	Bytes       int64
	End         record.Offset // the offset that follows the last batch, or the segment's base offset
	LastBase    record.Offset // the base offset of the last batch
	PreviousEnd record.Offset // End without the last batch
}

// State is what Check has found out about a segment.
type State string

// The states in which a segment stays as it is.
const (
	Active     State = "active"     // it is the last one, so the size in a label does not count
	Unlabelled State = "unlabelled" // no label has its size
	Intact     State = "intact"     // it has the size in its label
	Short      State = "short"      // it has fewer bytes than when it was closed
	LostEnd    State = "lost end"   // an earlier start has found that its end is lost
)

// The states that need a repair.
const (
	Missing State = "missing" // other files prove that it has existed
	Merged  State = "merged"  // compaction has merged it into an earlier segment, which is intact
	Surplus State = "surplus" // an earlier segment has its offsets, for another or an unknown reason
	Older   State = "older"   // it dates from before a compaction, but revives only superseded values
	Foreign State = "foreign" // it is an older file that may revive deleted keys, or aborted or truncated records
)

// Finding is the state of one segment.
type Finding struct {
	State State
	Label formats.Label // the label that counts, if the segment has any
}

// LosesGap reports whether a gap behind the segment is a loss even in a compacted log.
func (f Finding) LosesGap() bool { return f.State == Short || f.State == LostEnd }

// Action is a kind of repair.
type Action string

// The actions.
const (
	Create    Action = "create"    // create an empty file
	Remove    Action = "remove"    // remove a file
	SetAside  Action = "set aside" // keep a segment under a name that no broker opens
	Rescan    Action = "rescan"    // make recovery rebuild the indexes and the transactions from Base on
	Recompact Action = "recompact" // make compaction read the keys from Base on again
)

// Repair is one change of the directory.
type Repair struct {
	Action Action
	Base   record.Offset // of the segment that needs it
	Name   string        // of the file, if the action concerns one
}

// Plan is the result of Check.
type Plan struct {
	Findings map[record.Offset]Finding // by base offset
	// Repairs must each be durable before the next one begins. A later Check then continues an interrupted plan.
	Repairs []Repair
}

// Check returns the findings and repairs for a directory. Check it again after the repairs, until none remain.
func Check(d Directory) Plan {
	c := checker{Directory: d, Plan: Plan{Findings: map[record.Offset]Finding{}},
		labels: map[record.Offset][]formats.Label{}}
	for _, name := range d.Names {
		if base, ok := formats.ParseLog(name); ok {
			c.bases = append(c.bases, base)
		} else if label, ok := formats.ParseLabel(name); ok && label.Kind == formats.LabelFirst {
			c.firsts = append(c.firsts, label.Base)
		} else if ok {
			c.labels[label.Base] = append(c.labels[label.Base], label)
		}
	}
	for i := 0; i < len(c.bases); {
		i = c.checkSegment(i)
	}
	if len(c.Repairs) == 0 && len(c.bases) > 0 {
		c.findMissing()
	}
	return c.Plan
}

// checker is the state of one Check.
type checker struct {
	Directory
	Plan
	bases  []record.Offset                   // of the segment files, in ascending order
	labels map[record.Offset][]formats.Label // A copy over another one can leave several for one segment.
	firsts []record.Offset                   // the segments that a label names as the first one
}

func (c *checker) repair(action Action, base record.Offset, name string) {
	c.Repairs = append(c.Repairs, Repair{action, base, name})
}

// indexAt returns the index of the first segment that begins at or after an offset.
func (c *checker) indexAt(offset record.Offset) int {
	i, _ := slices.BinarySearch(c.bases, offset)
	return i
}

func (c *checker) has(name string) bool {
	_, exists := slices.BinarySearch(c.Names, name)
	return exists
}

// IndexBase returns the base offset in the name of an offset, time or transaction index.
func IndexBase(name string) (record.Offset, bool) {
	digits, _, _ := strings.Cut(name, ".")
	switch name[len(digits):] {
	case formats.IndexSuffix, formats.TimeIndexSuffix, formats.TxnIndexSuffix:
		return formats.ParseLog(digits + formats.LogSuffix)
	}
	return 0, false
}
