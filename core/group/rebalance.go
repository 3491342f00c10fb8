package group

import (
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
	"odradek/core/record"
)

// goOn ends the join phase if nobody is waited for any more.
func (s *Shard) goOn(in *coordinator.In, g *group, out *coordinator.Out) {
	if ms := g.members; !ms.first && ms.allJoined() {
		s.completeJoin(in, g, out)
	}
}

// rebalance has all members join, or goes on with it if they are at it already.
func (s *Shard) rebalance(in *coordinator.In, g *group, why progress.Cause, out *coordinator.Out) {
	ms := g.members
	if ms.state == PreparingRebalance {
		s.goOn(in, g, out)
		return
	}
	g.note(in, why)
	g.history.rebalances++
	for _, m := range ms.order {
		g.answerSync(m, rebalanceInProgress, out)
		if ms.state == CompletingRebalance {
			m.assignment = nil // what it had was of a generation that is over, and it gets nothing in this one
		}
	}
	ms.syncAt = 0
	ms.first = ms.state == Empty
	ms.enter(PreparingRebalance, in.Wall)
	if ms.first {
		// Members start at about the same time. Each rebalance stops them all, so the first one
		// waits for more to come.
		ms.extend, ms.delay = false, int64(s.config.InitialDelayMs)*millisecond
		ms.rest = max(ms.rebalanceTimeout()-ms.delay, 0)
		s.endJoinAt(g, in.Mono+ms.delay, out)
	} else if ms.allJoined() {
		s.completeJoin(in, g, out)
	} else {
		s.endJoinAt(g, in.Mono+ms.rebalanceTimeout(), out)
	}
}

func (s *Shard) endJoinAt(g *group, at int64, out *coordinator.Out) {
	g.members.joinAt = max(at, soon) // 0 means no deadline, and is a possible time under a fake clock
	s.wake(g, at, out)
}

func (ms *membership) enter(state State, now record.UnixMillis) { ms.state, ms.since = state, now }

// joinDue ends the join phase, or makes it longer: a first rebalance as long as members came, and
// no longer than they want to wait in all.
func (s *Shard) joinDue(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	if ms.first && ms.extend && ms.rest > 0 {
		delay := min(int64(s.config.InitialDelayMs)*millisecond, ms.rest)
		ms.extend, ms.rest, ms.delay = false, max(ms.rest-ms.delay, 0), delay
		s.endJoinAt(g, in.Mono+delay, out)
		return
	}
	s.completeJoin(in, g, out)
}

// completeJoin begins the next generation with who has joined, and with static members, whether
// they have or not.
func (s *Shard) completeJoin(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	ms.joinAt = 0
	for i := len(ms.order) - 1; i >= 0; i-- {
		if m := ms.order[i]; !m.join.on && m.instanceID == nil {
			g.explainRemoval(in, m.id, missedJoin, m.rebalanceMs)
			g.dismiss(m, out)
		}
	}
	if len(ms.order) == 0 {
		s.becomeEmpty(in, g, out)
		return
	}
	if !ms.leader.join.on && !ms.leadByJoined() {
		s.endJoinAt(g, in.Mono+max(ms.rebalanceTimeout(), retryMs*millisecond), out) // only static members, and none is back
		return
	}
	ms.generation++
	ms.protocol = ms.choose()
	ms.enter(CompletingRebalance, in.Wall)
	for _, m := range ms.order {
		m.isNew, m.synced = false, false
		if m.join.on {
			g.answerJoin(m, ms.joinAnswer(m, m.join.version), out)
		}
		s.renew(in, g, m, out)
	}
	ms.syncAt = in.Mono + ms.rebalanceTimeout()
	s.wake(g, ms.syncAt, out)
}

// leadByJoined makes the first member leader that has joined.
func (ms *membership) leadByJoined() bool {
	for _, m := range ms.order {
		if m.join.on {
			ms.leader = m
			return true
		}
	}
	return false
}

// becomeEmpty stores that nobody is left. If that cannot be written now, the group stays in its
// join phase for a while: who comes meanwhile is welcome.
func (s *Shard) becomeEmpty(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	empty := metadata{generation: ms.generation + 1, protocolType: ms.protocolType, since: in.Wall}
	if g.store(in, empty, out) != errcode.None {
		s.endJoinAt(g, in.Mono+retryMs*millisecond, out)
		return
	}
	ms.generation++
	ms.protocol = ""
	ms.enter(Empty, in.Wall)
	g.tidy()
}

// tidy frees what an empty group does not need.
func (g *group) tidy() {
	if g.members != nil && g.members.state == Empty && len(g.members.pending) == 0 {
		g.members = nil
	}
}

// store writes the group's metadata, or says why that is not possible now.
func (g *group) store(in *coordinator.In, d metadata, out *coordinator.Out) errcode.Code {
	pair := d.pair(g.id)
	code := in.Refusal(pair)
	if code == errcode.None {
		out.Write(coordinator.Write{Scope: g.scope, Producer: coordinator.NoProducer, Pairs: []coordinator.Pair{pair}})
		g.share()
	}
	return code
}

// stored is the present generation as it is to be stored.
func (ms *membership) stored() metadata {
	d := metadata{generation: ms.generation, protocolType: ms.protocolType, protocol: ms.protocol,
		leader: ms.leader.id, since: ms.since, members: make([]storedMember, len(ms.order))}
	for i, m := range ms.order {
		d.members[i] = storedMember{id: m.id, clientID: m.clientID, clientHost: m.clientHost, instanceID: m.instanceID,
			rebalanceMs: m.rebalanceMs, sessionMs: m.sessionMs, subscription: m.metadata(ms.protocol),
			assignment: m.assignment}
	}
	return d
}

// share has the members and what is stored of them point to the same memory. Both are in the order
// of joining.
func (g *group) share() {
	for i := range g.metadata.members {
		m, d := g.members.order[i], &g.metadata.members[i]
		d.id, d.clientID, d.clientHost, d.instanceID = m.id, m.clientID, m.clientHost, m.instanceID
		d.subscription, m.assignment = m.metadata(g.metadata.protocol), d.assignment
	}
}

// renew begins a whole session.
func (s *Shard) renew(in *coordinator.In, g *group, m *member, out *coordinator.Out) {
	m.deadline = in.Mono + int64(m.sessionMs)*millisecond
	s.wake(g, m.deadline, out)
}

// restore takes the members of the last stored generation for present. Who is not will let its
// session end.
func (s *Shard) restore(in *coordinator.In, g *group, out *coordinator.Out) {
	d := &g.metadata
	ms := g.gather()
	ms.state, ms.protocol = Stable, d.protocol
	for i := range d.members {
		o := &d.members[i]
		m := &member{id: o.id, clientID: o.clientID, clientHost: o.clientHost, instanceID: o.instanceID,
			rebalanceMs: o.rebalanceMs, sessionMs: o.sessionMs,
			protocols: []protocol{{d.protocol, o.subscription}}, assignment: o.assignment, synced: true}
		ms.add(m, d.protocolType)
		s.renew(in, g, m, out)
	}
	if leader := ms.byID[d.leader]; leader != nil {
		ms.leader = leader
	}
	g.note(in, progress.Cause{Kind: progress.Loaded})
	if len(ms.order) > s.config.MaxSize {
		s.rebalance(in, g, progress.Cause{Kind: progress.TooMany}, out)
	}
}
