// Package streamsgroup implements the assignment logic of streams groups (KIP-1071). It derives the topics and tasks of
// a topology, assigns the tasks to members, and reconciles each member with its target assignment. Package group stores
// the results.
//
// See design record 68.
package streamsgroup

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

// TasksOf converts the task IDs of a request or response to a set.
func TasksOf(ids []kmsg.TaskIDs) Tasks {
	var list []Task
	for _, id := range ids {
		for _, p := range id.Partitions {
			list = append(list, Task{id.SubtopologyID, p})
		}
	}
	return Sorted(list)
}

// IDs converts the set to the task IDs of a request or response. The result is never nil, because the protocol uses
// null to mean "unchanged".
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
func (s Tasks) Split(condition func(Task) bool) (yes, no Tasks) {
	for _, t := range s {
		if condition(t) {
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

// Assignment holds the tasks of a member by role. No assignor produces warm-up tasks, but the protocol and the stored
// records include that role.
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

// Offset measures how much of a task's state a member has restored, as the sum of the task's changelog offsets.
type Offset struct {
	Task
	Sum int64
}
