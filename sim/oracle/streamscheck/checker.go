// Package streamscheck checks the invariants W1 to W3 of one streams group. It sees the committed records of
// __consumer_offsets, and the tasks that the members run. Start reading at Checker.Committed.
package streamscheck

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/record"
	"odradek/core/streams"
	"odradek/sim/oracle"
)

// Checker is the oracle for one streams group.
type Checker struct {
	run           oracle.Run
	group         string
	subtopologyOf map[string]string // the subtopology of each input topic

	log       []logRecord
	members   map[string]*storedMember
	removedAt map[string]int64 // the event that committed the last removal of a member
}

type logRecord struct {
	offset       record.Offset
	key, value   []byte
	firstOfBatch bool
}

// storedMember is the state of a member according to the log.
type storedMember struct {
	process string
	epoch   int32
	held    []streams.Task         // its tasks in any role
	owned   map[streams.Task]int32 // its active tasks, each with the epoch since which it has owned the task
}

// New returns a checker for a group.
func New(run oracle.Run, group string, readers map[string]string) *Checker {
	return &Checker{run: run, group: group, subtopologyOf: readers, members: map[string]*storedMember{},
		removedAt: map[string]int64{}}
}

func (c *Checker) fail(name, format string, args ...any) {
	c.run.Broken(name, "streams group "+c.group+": "+fmt.Sprintf(format, args...))
}

// Committed checks the next committed batch of a partition of __consumer_offsets.
func (c *Checker) Committed(b *record.Batch) {
	before := len(c.log)
	for it := b.Records(nil, nil); it.Next(); {
		if r := &it.Record; string(coordinator.Owner(r.Key)) == c.group {
			l := logRecord{b.BaseOffset + record.Offset(r.OffsetDelta), slices.Clone(r.Key), slices.Clone(r.Value),
				len(c.log) == before}
			if c.log = append(c.log, l); c.read(l) != nil {
				c.fail("W3", "cannot decode the record at offset %d", l.offset)
			}
		}
	}
	if len(c.log) > before {
		c.checkHolders(b.BaseOffset)
	}
}

func (c *Checker) read(l logRecord) error {
	recordType := binary.BigEndian.Uint16(l.key)
	if recordType <= 1 {
		return c.checkOffset(l)
	}
	if recordType != records.TypeStreamsMember && recordType != records.TypeStreamsAssignment {
		return nil
	}
	_, id, err := records.ParseKey(l.key)
	if l.value == nil || err != nil {
		delete(c.members, id)
		c.removedAt[id] = c.run.Event()
		return err
	}
	if c.members[id] == nil {
		c.members[id] = &storedMember{}
	}
	if recordType == records.TypeStreamsAssignment {
		return c.members[id].assign(l.value)
	}
	var r records.StreamsMember
	err = records.Decode(l.value, &r)
	c.members[id].process = r.ProcessID
	return err
}

// assign applies an assignment record. It derives the epoch since which the member owns each task from the earlier
// records, and ignores the stored epochs.
func (m *storedMember) assign(value []byte) error {
	var r records.StreamsAssignment
	err := records.Decode(value, &r)
	owned := map[streams.Task]int32{}
	for _, t := range slices.Concat(r.Assigned.Active, r.Revoking.Active) {
		if owned[t] = r.Epoch; m.owns(t) {
			owned[t] = min(m.owned[t], r.Epoch)
		}
	}
	m.epoch, m.owned, m.held = r.Epoch, owned, r.Held()
	return err
}

func (m *storedMember) owns(t streams.Task) bool {
	_, ok := m.owned[t]
	return ok
}

// checkHolders verifies that, in the stored state, no task is active on two members, and no two members of one process
// hold the same task (oracle W1).
func (c *Checker) checkHolders(at record.Offset) {
	var ids []string
	for id := range c.members { // any order: they are sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for i, a := range ids {
		for _, b := range ids[:i] {
			x, y := c.members[a], c.members[b]
			for _, t := range x.held {
				if x.owns(t) && y.owns(t) {
					c.fail("W1", "at offset %d, task %v is active at both %s and %s", at, t, a, b)
				} else if x.process == y.process && slices.Contains(y.held, t) {
					c.fail("W1", "at offset %d, %s and %s of process %s both hold task %v", at, a, b, x.process, t)
				}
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
	Running streams.Assignment
}

// Started is called when a member has changed its tasks. It verifies that no other member runs the same active task
// (oracle W1). A member that was removed from the group may keep running its tasks until it learns of the removal, and
// oracle W2 verifies that it cannot commit.
func (c *Checker) Started(r *Runner, all []*Runner) {
	excused := func(r *Runner) bool { return r.InDoubt || c.removedAt[r.ID] >= r.JoinedAt }
	for _, other := range all {
		i := slices.IndexFunc(r.Running.Active, other.Running.Active.Has)
		if other != r && i >= 0 && !excused(r) && !excused(other) {
			c.fail("W1", "%s starts task %v, which %s still runs", r.ID, r.Running.Active[i], other.ID)
		}
	}
}

// CommitMetadata is what a member attaches to an offset, so that the log shows who committed it.
func CommitMetadata(member string, epoch int32) string { return fmt.Sprint(member, " ", epoch) }

// checkOffset verifies that an offset is committed only by a member that may commit for its task, and is not deleted
// while the group has members (oracle W2).
func (c *Checker) checkOffset(l logRecord) error {
	var key kmsg.OffsetCommitKey
	var value kmsg.OffsetCommitValue
	if err := key.ReadFrom(l.key); err != nil || l.value == nil {
		if len(c.members) > 0 {
			c.fail("W2", "the offset of %s-%d was deleted while the group had members", key.Topic, key.Partition)
		}
		return err
	}
	if err := value.ReadFrom(l.value); err != nil || value.Metadata == "" {
		if len(c.members) > 0 {
			c.fail("W2", "a client that is no member committed %s-%d", key.Topic, key.Partition)
		}
		return err
	}
	var id string
	var epoch int32
	if _, err := fmt.Sscan(value.Metadata, &id, &epoch); err != nil {
		return err
	}
	if t := (streams.Task{Subtopology: c.subtopologyOf[key.Topic], Partition: key.Partition}); !c.mayCommit(id, epoch,
		t) {
		c.fail("W2", "at offset %d, %s committed for task %v with epoch %d, although it had lost the task", l.offset,
			id, t, epoch)
	}
	return nil
}

// mayCommit reports whether a member may commit for a task with the given epoch. The task's owner may commit. As in
// Kafka, any member with its current epoch may commit for a task that has no owner.
func (c *Checker) mayCommit(id string, epoch int32, t streams.Task) bool {
	m := c.members[id]
	if m == nil || epoch > m.epoch {
		return false
	}
	if m.owns(t) {
		return m.owned[t] <= epoch
	}
	for _, other := range c.members { // any order: one owner is enough
		if other.owns(t) {
			return false
		}
	}
	return epoch == m.epoch
}
