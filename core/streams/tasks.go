// Package streams holds the decisions of streams groups (KIP-1071): which topics and tasks a topology has, which
// member runs each task, and the steps by which a member reaches its target. Package group stores the results.
package streams

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Task is the work of one subtopology on one partition of its input topics.
type Task struct {
	Subtopology string
	Partition   int32
}

// Compare orders tasks by subtopology, then by partition.
func (t Task) Compare(other Task) int {
	return cmp.Or(strings.Compare(t.Subtopology, other.Subtopology), cmp.Compare(t.Partition, other.Partition))
}

// Tasks is a sorted set. Its methods never modify their receiver or their arguments.
type Tasks []Task

// Sorted turns a list into a set, in place.
func Sorted(list []Task) Tasks {
	slices.SortFunc(list, Task.Compare)
	return slices.Compact(list)
}

// TasksOf converts the protocol's form of a set.
func TasksOf(ids []kmsg.TaskIDs) Tasks {
	var list []Task
	for _, id := range ids {
		for _, p := range id.Partitions {
			list = append(list, Task{id.SubtopologyID, p})
		}
	}
	return Sorted(list)
}

// IDs returns the protocol's form of the set. It is never nil, because null means "unchanged" there.
func (s Tasks) IDs() []kmsg.TaskIDs {
	ids := []kmsg.TaskIDs{}
	for _, t := range s {
		if len(ids) == 0 || ids[len(ids)-1].SubtopologyID != t.Subtopology {
			ids = append(ids, kmsg.TaskIDs{SubtopologyID: t.Subtopology})
		}
		last := &ids[len(ids)-1]
		last.Partitions = append(last.Partitions, t.Partition)
	}
	return ids
}

// Has reports whether a task is in the set.
func (s Tasks) Has(t Task) bool {
	_, found := slices.BinarySearchFunc(s, t, Task.Compare)
	return found
}

// Split separates the tasks that satisfy a condition from the others.
func (s Tasks) Split(holds func(Task) bool) (yes, no Tasks) {
	for _, t := range s {
		if holds(t) {
			yes = append(yes, t)
		} else {
			no = append(no, t)
		}
	}
	return yes, no
}

// Minus returns the tasks that are not in another set.
func (s Tasks) Minus(other Tasks) Tasks {
	_, rest := s.Split(other.Has)
	return rest
}

// Union returns the tasks that are in any of the sets.
func Union(sets ...Tasks) Tasks { return Sorted(slices.Concat(sets...)) }

// Assignment is the tasks of a member by role. No assignor produces warm-up tasks, but the protocol and the stored
// records have the role.
type Assignment struct{ Active, Standby, Warmup Tasks }

// Equal reports whether both assignments have the same tasks in the same roles.
func (a Assignment) Equal(b Assignment) bool {
	return slices.Equal(a.Active, b.Active) && slices.Equal(a.Standby, b.Standby) && slices.Equal(a.Warmup, b.Warmup)
}

// Empty reports whether there is no task in any role.
func (a Assignment) Empty() bool { return len(a.Active)+len(a.Standby)+len(a.Warmup) == 0 }

// All returns the tasks of all roles.
func (a Assignment) All() Tasks { return Union(a.Active, a.Standby, a.Warmup) }

// Within reports whether b has each task of a in the same role.
func (a Assignment) Within(b Assignment) bool {
	return Assignment{a.Active.Minus(b.Active), a.Standby.Minus(b.Standby), a.Warmup.Minus(b.Warmup)}.Empty()
}

// Overlaps reports whether both assignments have a task in the same role.
func (a Assignment) Overlaps(b Assignment) bool {
	return slices.ContainsFunc(a.Active, b.Active.Has) || slices.ContainsFunc(a.Standby, b.Standby.Has) ||
		slices.ContainsFunc(a.Warmup, b.Warmup.Has)
}

// Offset is how far a member has restored the state of a task: the sum of its changelog offsets.
type Offset struct {
	Task
	Sum int64
}
