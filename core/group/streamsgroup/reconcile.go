package streamsgroup

import "slices"

// MemberState is a member's progress toward its target assignment. The values are those of the stored records.
type MemberState int8

// These are the states of a member.
const (
	Stable     MemberState = 1
	Unrevoked  MemberState = 2 // the member must revoke tasks first
	Unreleased MemberState = 3 // the member waits for tasks that other members still hold
)

// Current is a member's current assignment and its progress toward the target assignment.
type Current struct {
	Epoch, PreviousEpoch int32
	State                MemberState
	Assigned             Assignment
	Revoking             Assignment // the member holds these tasks until it reports that it has revoked them
	// Since holds, for each active task in Assigned or Revoking, the member epoch in which it was assigned.
	Since map[Task]int32
}

// Reconciled reports whether the member has reached the target of an epoch.
func (c *Current) Reconciled(targetEpoch int32) bool {
	return c.State == Stable && c.Epoch == targetEpoch
}

// Held returns the tasks that the member may be running in any role.
func (c *Current) Held() Tasks { return Union(c.Assigned.All(), c.Revoking.All()) }

// RunsActive reports whether the member may be running a task as an active task.
func (c *Current) RunsActive(t Task) bool {
	return c.Assigned.Active.Has(t) || c.Revoking.Active.Has(t)
}

// OwnedIn reports whether the member has owned a task without interruption since an epoch.
func (c *Current) OwnedIn(epoch int32, t Task) bool { return c.RunsActive(t) && c.Since[t] <= epoch }

// Step is the input of one reconciliation.
type Step struct {
	TargetEpoch int32
	Target      Assignment
	// Reported holds the tasks that the member's heartbeat lists as running, or nil if the heartbeat omits the tasks.
	Reported *Assignment
	// ActiveElsewhere reports whether another member runs a task as an active task.
	ActiveElsewhere func(Task) bool
	// InProcess reports whether another member of the same process holds a task in any role.
	InProcess func(Task) bool
}

// Next moves a member toward its target, and reports whether anything changed. A member revokes tasks before it gets
// new ones, and gets a task only when no other member holds it in a conflicting role. If a task changes between active
// and standby on the same member, the member does not close it, so the task keeps its in-memory state.
func (c *Current) Next(s *Step) (next Current, changed bool) {
	if c.Reconciled(s.TargetEpoch) || c.State == Unrevoked && s.stillRuns(c.Revoking) {
		return *c, false
	}
	next = Current{Epoch: c.Epoch, PreviousEpoch: c.Epoch, State: Unrevoked}
	kept, lost := &next.Assigned, &next.Revoking
	kept.Active, lost.Active = c.Assigned.Active.Split(s.Target.Active.Has)
	kept.Warmup, lost.Warmup = c.Assigned.Warmup.Split(s.Target.Warmup.Has)
	kept.Standby, lost.Standby = c.Assigned.Standby.Split(func(t Task) bool {
		return s.Target.Standby.Has(t) || s.Target.Active.Has(t)
	})
	demoted, _ := lost.Active.Split(s.Target.Standby.Has)
	kept.Standby = Union(kept.Standby, demoted)
	if lost.Empty() || !s.stillRuns(*lost) {
		next.assignFreeTasks(s)
	} else if c.State == Unrevoked {
		next.Epoch++ // with the old epoch, the member could still commit for the tasks that it has just released
	}
	next.Since = map[Task]int32{}
	for _, t := range slices.Concat(kept.Active, lost.Active) {
		if next.Since[t] = next.Epoch; c.Assigned.Active.Has(t) {
			next.Since[t] = c.Since[t]
		}
	}
	return next, next.Epoch != c.Epoch || next.State != c.State || !kept.Equal(c.Assigned) || !lost.Equal(c.Revoking)
}

func (s *Step) stillRuns(tasks Assignment) bool {
	return s.Reported == nil || s.Reported.Overlaps(tasks)
}

// assignFreeTasks moves the member to the target epoch, and assigns it the target tasks that no other member blocks.
func (c *Current) assignFreeTasks(s *Step) {
	a := &c.Assigned
	blockedActive, active := s.Target.Active.Minus(a.Active).Split(func(t Task) bool {
		return s.ActiveElsewhere(t) || s.InProcess(t)
	})
	blockedStandby, standby := s.Target.Standby.Minus(a.Standby).Split(s.InProcess)
	a.Active, a.Standby = Union(a.Active, active), Union(a.Standby.Minus(active), standby)
	c.Epoch, c.State, c.Revoking = s.TargetEpoch, Stable, Assignment{}
	if len(blockedActive)+len(blockedStandby) > 0 {
		c.State = Unreleased
	}
}
