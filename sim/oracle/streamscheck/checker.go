// Package streamscheck checks the invariants W1 and W3 of one streams group. It sees the committed records of
// __consumer_offsets, and the tasks that the members run. Package model checks the coordinator's decisions.
package streamscheck

import (
	"fmt"
	"slices"

	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// Checker is the oracle for one streams group.
type Checker struct {
	run   oracle.Run
	group string

	log       []logRecord
	removedAt map[string]int64 // the event that committed the last removal of a member
}

type logRecord struct {
	offset       record.Offset
	key, value   []byte
	firstOfBatch bool
}

// New returns a checker for a group.
func New(run oracle.Run, group string) *Checker {
	return &Checker{run: run, group: group, removedAt: map[string]int64{}}
}

func (c *Checker) fail(name, format string, args ...any) {
	c.run.Broken(name, "streams group "+c.group+": "+fmt.Sprintf(format, args...))
}

// Committed records a committed batch of a partition of __consumer_offsets, unless it is known already.
func (c *Checker) Committed(b *record.Batch) {
	before := len(c.log)
	if before > 0 && b.BaseOffset <= c.log[before-1].offset {
		return
	}
	for it := b.Records(nil, nil); it.Next(); {
		if r := &it.Record; string(coordinator.Owner(r.Key)) == c.group {
			c.log = append(c.log, logRecord{b.BaseOffset + record.Offset(r.OffsetDelta), slices.Clone(r.Key),
				slices.Clone(r.Value), len(c.log) == before})
			if _, id, _ := records.ParseKey(r.Key); r.Key[1] == records.TypeStreamsMember && r.Value == nil {
				c.removedAt[id] = c.run.Event()
			}
		}
	}
}

// Runner is a member's own view of its state.
type Runner struct {
	ID       string
	JoinedAt int64 // the event in which it sent its last heartbeat with epoch 0
	// InDoubt is set if one of its heartbeats got no response. That heartbeat can still arrive, and report that the
	// member does not run a task that it has started since.
	InDoubt bool
	Running streamsgroup.Assignment
}

// Started is called when a member has changed its tasks. It verifies that no other member runs the same active task
// (oracle W1). A member that was removed from the group may keep running its tasks until it learns of the removal, and
// the model verifies that it cannot commit.
func (c *Checker) Started(r *Runner, all []*Runner) {
	excused := func(r *Runner) bool { return r.InDoubt || c.removedAt[r.ID] >= r.JoinedAt }
	for _, other := range all {
		i := slices.IndexFunc(r.Running.Active, other.Running.Active.Has)
		if other != r && i >= 0 && !excused(r) && !excused(other) {
			c.fail("W1", "%s starts task %v, which %s still runs", r.ID, r.Running.Active[i], other.ID)
		}
	}
}
