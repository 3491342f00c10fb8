package group

import (
	"odradek/core/coordinator"
	"odradek/core/group/progress"
)

// groupDue handles all expired deadlines of a group, and sets its timer again.
func (s *Shard) groupDue(in *coordinator.In, g *group, out *coordinator.Out) {
	late := in.Mono - g.wakeAt
	g.wakeAt = 0
	if g.consumer != nil {
		s.consumerDue(in, g, late, out)
		return
	}
	if g.shareOrStreamsType() == shareType {
		s.shareDue(in, g, late, out)
		return
	}
	if g.shareOrStreamsType() == streamsType {
		s.streamsDue(in, g, late, out)
		return
	}
	if g.members == nil {
		return
	}
	g.members.extendAfterPause(in.Mono, late)
	if removed, client := s.expireMembers(in, g, out); removed {
		s.rebalance(in, g, causedBy(progress.SessionExpired, client, nil), out)
	}
	if ms := g.members; ms != nil && ms.joinDeadline != 0 && ms.joinDeadline <= in.Mono {
		s.joinDue(in, g, out)
	}
	if ms := g.members; ms != nil && ms.syncDeadline != 0 && ms.syncDeadline <= in.Mono {
		s.syncDue(in, g, out)
	}
	g.releaseIfEmpty()
	if g.members != nil {
		if at := g.members.nextDeadline(); at != 0 {
			s.scheduleTimer(g, at, out)
		}
	}
}

// extendAfterPause restarts the sessions if the timer is so late that the node must have been paused. The members'
// heartbeats may still be unread.
func (ms *membership) extendAfterPause(now, late int64) {
	grace := int64(0)
	for _, m := range ms.joinOrder {
		session := int64(m.sessionMs) * millisecond
		if late > session/2 {
			m.deadline = max(m.deadline, now+session)
			grace = max(grace, session)
		}
	}
	if grace == 0 {
		return
	}
	for id, o := range ms.pending { // any order: the entries are independent
		o.until = max(o.until, now+grace)
		ms.pending[id] = o
	}
	if ms.joinDeadline != 0 {
		ms.joinDeadline = max(ms.joinDeadline, now+grace)
	}
	if ms.syncDeadline != 0 {
		ms.syncDeadline = max(ms.syncDeadline, now+grace)
	}
}

// expireMembers removes the members and pending IDs whose sessions have expired. It reports whether a rebalance must
// start or advance, and returns the first removed member.
func (s *Shard) expireMembers(
	in *coordinator.In, g *group, out *coordinator.Out,
) (removed bool, first progress.Client) {
	ms := g.members
	for id, o := range ms.pending { // any order: the entries are independent
		if o.until <= in.Mono {
			delete(ms.pending, id)
			removed = ms.state == PreparingRebalance
		}
	}
	for i := len(ms.joinOrder) - 1; i >= 0; i-- {
		if m := ms.joinOrder[i]; m.deadline <= in.Mono && !m.sessionSuspended() {
			removed, first = true, m.client()
			g.explainRemoval(in, m.id, missedSession, m.sessionMs)
			g.removeMember(m, out)
		}
	}
	return removed, first
}

// sessionSuspended reports whether the member's session timeout is suspended because the member has a pending JoinGroup
// or SyncGroup request. This excludes new members, which receive their ID only with the response and may already have
// disconnected.
func (m *member) sessionSuspended() bool { return !m.isNew && (m.join.active || m.sync.active) }

// syncDue removes the members that joined but did not send SyncGroup in time.
func (s *Shard) syncDue(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	ms.syncDeadline = 0
	before, first := len(ms.joinOrder), progress.Client{}
	for i := before - 1; i >= 0; i-- {
		if m := ms.joinOrder[i]; !m.synced {
			first = m.client()
			g.explainRemoval(in, m.id, missedSync, m.rebalanceMs)
			g.removeMember(m, out)
		}
	}
	if len(ms.joinOrder) < before {
		s.rebalance(in, g, causedBy(progress.SyncMissed, first, nil), out)
	}
}

// nextDeadline returns the earliest deadline, or 0 if there is none.
func (ms *membership) nextDeadline() int64 {
	at := int64(0)
	sooner := func(t int64) {
		if t != 0 && (at == 0 || t < at) {
			at = t
		}
	}
	sooner(ms.joinDeadline)
	sooner(ms.syncDeadline)
	for _, o := range ms.pending { // any order: only the minimum is used
		sooner(o.until)
	}
	for _, m := range ms.joinOrder {
		if !m.sessionSuspended() {
			sooner(m.deadline)
		}
	}
	return at
}
