package group

import (
	"odradek/core/coordinator"
	"odradek/core/group/progress"
)

// groupDue looks for everything in a group whose time has come, and sets the group's timer again.
func (s *Shard) groupDue(in *coordinator.In, g *group, out *coordinator.Out) {
	late := in.Mono - g.wakeAt
	g.wakeAt = 0
	if g.consumer != nil {
		s.consumerDue(in, g, late, out)
		return
	}
	if g.elsewhere() == shareType {
		s.shareDue(in, g, late, out)
		return
	}
	if g.elsewhere() == streamsType {
		s.streamsDue(in, g, late, out)
		return
	}
	if g.members == nil {
		return
	}
	g.members.forgive(in.Mono, late)
	if gone, who := s.expireMembers(in, g, out); gone {
		s.rebalance(in, g, causedBy(progress.SessionExpired, who, nil), out)
	}
	if ms := g.members; ms != nil && ms.joinAt != 0 && ms.joinAt <= in.Mono {
		s.joinDue(in, g, out)
	}
	if ms := g.members; ms != nil && ms.syncAt != 0 && ms.syncAt <= in.Mono {
		s.syncDue(in, g, out)
	}
	g.tidy()
	if g.members != nil {
		if at := g.members.next(); at != 0 {
			s.wake(g, at, out)
		}
	}
}

// forgive gives everybody a whole session again if the timer is so late that the node must have
// been paused: the members' heartbeats may still be waiting to be read.
func (ms *membership) forgive(now, late int64) {
	grace := int64(0)
	for _, m := range ms.order {
		session := int64(m.sessionMs) * millisecond
		if late > session/2 {
			m.deadline = max(m.deadline, now+session)
			grace = max(grace, session)
		}
	}
	if grace == 0 {
		return
	}
	for id, o := range ms.pending { // any order: each is changed by itself
		o.until = max(o.until, now+grace)
		ms.pending[id] = o
	}
	if ms.joinAt != 0 {
		ms.joinAt = max(ms.joinAt, now+grace)
	}
	if ms.syncAt != 0 {
		ms.syncAt = max(ms.syncAt, now+grace)
	}
}

// expireMembers removes the members whose session is over, and ids that nobody came back with. It
// reports whether the rebalance has to begin or go on, and the first member that is gone.
func (s *Shard) expireMembers(in *coordinator.In, g *group, out *coordinator.Out) (gone bool, first progress.Client) {
	ms := g.members
	for id, o := range ms.pending { // any order: each is removed by itself
		if o.until <= in.Mono {
			delete(ms.pending, id)
			gone = ms.state == PreparingRebalance
		}
	}
	for i := len(ms.order) - 1; i >= 0; i-- {
		if m := ms.order[i]; m.deadline <= in.Mono && !m.satisfied() {
			gone, first = true, m.client()
			g.explainRemoval(in, m.id, missedSession, m.sessionMs)
			g.dismiss(m, out)
		}
	}
	return gone, first
}

// satisfied reports whether the session stands still because the member waits for the group. A new
// member is not waited for without end: its client may have given up, and only knows its id from
// the answer.
func (m *member) satisfied() bool { return !m.isNew && (m.join.on || m.sync.on) }

// syncDue removes the members that have joined and then not asked for their assignment.
func (s *Shard) syncDue(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	ms.syncAt = 0
	before, first := len(ms.order), progress.Client{}
	for i := before - 1; i >= 0; i-- {
		if m := ms.order[i]; !m.synced {
			first = m.client()
			g.explainRemoval(in, m.id, missedSync, m.rebalanceMs)
			g.dismiss(m, out)
		}
	}
	if len(ms.order) < before {
		s.rebalance(in, g, causedBy(progress.SyncMissed, first, nil), out)
	}
}

// next is the earliest time at which something may be due; 0 if nothing will.
func (ms *membership) next() int64 {
	at := int64(0)
	sooner := func(t int64) {
		if t != 0 && (at == 0 || t < at) {
			at = t
		}
	}
	sooner(ms.joinAt)
	sooner(ms.syncAt)
	for _, o := range ms.pending { // any order: the earliest counts
		sooner(o.until)
	}
	for _, m := range ms.order {
		if !m.satisfied() {
			sooner(m.deadline)
		}
	}
	return at
}
