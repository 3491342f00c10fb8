package group

import (
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
	"odradek/core/record"
)

// maybeCompleteJoin ends the join phase if all members have joined.
func (s *Shard) maybeCompleteJoin(in *coordinator.In, g *group, out *coordinator.Out) {
	if ms := g.members; !ms.isInitialRebalance && ms.allJoined() {
		s.completeJoin(in, g, out)
	}
}

// rebalance starts a rebalance, or advances the one that is in progress.
func (s *Shard) rebalance(in *coordinator.In, g *group, why progress.Cause, out *coordinator.Out) {
	ms := g.members
	if ms.state == PreparingRebalance {
		s.maybeCompleteJoin(in, g, out)
		return
	}
	g.recordCause(in, why)
	g.history.rebalances++
	for _, m := range ms.joinOrder {
		if m.sync.active { // its session was suspended while it waited, and may have run out
			g.respondSync(m, rebalanceInProgress, out)
			s.renewSession(in, g, m, out)
		}
	}
	ms.syncDeadline = 0
	ms.isInitialRebalance = ms.state == Empty
	ms.enter(PreparingRebalance, in.Wall)
	if ms.isInitialRebalance {
		// Members usually start at about the same time, and each rebalance pauses all of them. The first rebalance
		// therefore waits for more members.
		ms.extendDelay, ms.delay = false, int64(s.config.InitialDelayMs)*millisecond
		ms.remainingDelay = max(ms.rebalanceTimeout()-ms.delay, 0)
		s.setJoinDeadline(g, in.Mono+ms.delay, out)
	} else if ms.allJoined() {
		s.completeJoin(in, g, out)
	} else {
		s.setJoinDeadline(g, in.Mono+ms.rebalanceTimeout(), out)
	}
}

func (s *Shard) setJoinDeadline(g *group, at int64, out *coordinator.Out) {
	g.members.joinDeadline = max(at, soon) // 0 means no deadline, but is a valid time on a fake clock
	s.scheduleTimer(g, at, out)
}

func (ms *membership) enter(state State, now record.UnixMillis) { ms.state, ms.since = state, now }

// joinDue handles the deadline of the join phase. An initial rebalance is extended while new members keep arriving, up
// to the rebalance timeout.
func (s *Shard) joinDue(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	if ms.isInitialRebalance && ms.extendDelay && ms.remainingDelay > 0 {
		delay := min(int64(s.config.InitialDelayMs)*millisecond, ms.remainingDelay)
		ms.extendDelay, ms.remainingDelay, ms.delay = false, max(ms.remainingDelay-ms.delay, 0), delay
		s.setJoinDeadline(g, in.Mono+delay, out)
		return
	}
	s.completeJoin(in, g, out)
}

// completeJoin starts the next generation. It includes the members that have joined and all static members.
func (s *Shard) completeJoin(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	ms.joinDeadline = 0
	for i := len(ms.joinOrder) - 1; i >= 0; i-- {
		if m := ms.joinOrder[i]; !m.join.active && m.instanceID == nil {
			g.explainRemoval(in, m.id, missedJoin, m.rebalanceMs)
			g.removeMember(m, out)
		}
	}
	if len(ms.joinOrder) == 0 {
		s.becomeEmpty(in, g, out)
		return
	}
	if !ms.leader.join.active && !ms.electJoinedLeader() {
		// Only static members remain, and none has rejoined.
		s.setJoinDeadline(g, in.Mono+max(ms.rebalanceTimeout(), retryMs*millisecond), out)
		return
	}
	ms.generation++
	ms.protocol = ms.selectProtocol()
	ms.enter(CompletingRebalance, in.Wall)
	for _, m := range ms.joinOrder {
		m.isNew, m.synced = false, false
		if m.join.active {
			g.respondJoin(m, ms.joinResponse(m, m.join.version), out)
		}
		s.renewSession(in, g, m, out)
	}
	ms.syncDeadline = in.Mono + ms.rebalanceTimeout()
	s.scheduleTimer(g, ms.syncDeadline, out)
}

// electJoinedLeader makes the first member that has joined the leader.
func (ms *membership) electJoinedLeader() bool {
	for _, m := range ms.joinOrder {
		if m.join.active {
			ms.leader = m
			return true
		}
	}
	return false
}

// becomeEmpty persists that the group has no members. If the write is not possible now, the group stays in the join
// phase and accepts new members until the retry.
func (s *Shard) becomeEmpty(in *coordinator.In, g *group, out *coordinator.Out) {
	ms := g.members
	empty := metadata{generation: ms.generation + 1, protocolType: ms.protocolType, since: in.Wall}
	if g.store(in, empty, out) != errcode.None {
		s.setJoinDeadline(g, in.Mono+retryMs*millisecond, out)
		return
	}
	ms.generation++
	ms.protocol = ""
	ms.enter(Empty, in.Wall)
	g.releaseIfEmpty()
}

// releaseIfEmpty frees the membership of an empty group.
func (g *group) releaseIfEmpty() {
	if g.members != nil && g.members.state == Empty && len(g.members.pending) == 0 {
		g.members = nil
	}
}

// store writes the group's metadata, or returns the reason why it cannot be written now.
func (g *group) store(in *coordinator.In, d metadata, out *coordinator.Out) errcode.Code {
	pair := d.pair(g.id)
	code := in.Refusal(pair)
	if code == errcode.None {
		out.Write(coordinator.Write{Scope: g.scope, Producer: coordinator.NoProducer, Pairs: []coordinator.Pair{pair}})
		g.deduplicateMemberData()
	}
	return code
}

// stored returns the metadata to persist for the current generation.
func (ms *membership) stored() metadata {
	d := metadata{generation: ms.generation, protocolType: ms.protocolType, protocol: ms.protocol,
		leader: ms.leader.id, since: ms.since, members: make([]storedMember, len(ms.joinOrder))}
	for i, m := range ms.joinOrder {
		d.members[i] = storedMember{id: m.id, clientID: m.clientID, clientHost: m.clientHost, instanceID: m.instanceID,
			rebalanceMs: m.rebalanceMs, sessionMs: m.sessionMs, subscription: m.metadata(ms.protocol),
			assignment: m.assignment}
	}
	return d
}

// deduplicateMemberData makes the live and the stored members share their strings and slices, to save memory. Both
// lists are in the order of joining.
func (g *group) deduplicateMemberData() {
	for i := range g.metadata.members {
		m, d := g.members.joinOrder[i], &g.metadata.members[i]
		d.id, d.clientID, d.clientHost, d.instanceID = m.id, m.clientID, m.clientHost, m.instanceID
		d.subscription, m.assignment = m.metadata(g.metadata.protocol), d.assignment
	}
}

// renewSession restarts a member's session timeout.
func (s *Shard) renewSession(in *coordinator.In, g *group, m *member, out *coordinator.Out) {
	m.deadline = in.Mono + int64(m.sessionMs)*millisecond
	s.scheduleTimer(g, m.deadline, out)
}

// restore recreates the members of the last stored generation. Members that are gone are removed when their sessions
// expire.
func (s *Shard) restore(in *coordinator.In, g *group, out *coordinator.Out) {
	d := &g.metadata
	ms := g.ensureMembers()
	ms.state, ms.protocol = Stable, d.protocol
	for i := range d.members {
		o := &d.members[i]
		m := &member{id: o.id, clientID: o.clientID, clientHost: o.clientHost, instanceID: o.instanceID,
			rebalanceMs: o.rebalanceMs, sessionMs: o.sessionMs,
			protocols: []protocol{{d.protocol, o.subscription}}, assignment: o.assignment, synced: true}
		ms.add(m, d.protocolType)
		s.renewSession(in, g, m, out)
	}
	if leader := ms.byID[d.leader]; leader != nil {
		ms.leader = leader
	}
	g.recordCause(in, progress.Cause{Kind: progress.Loaded})
	if len(ms.joinOrder) > s.config.MaxSize {
		s.rebalance(in, g, progress.Cause{Kind: progress.TooMany}, out)
	}
}
