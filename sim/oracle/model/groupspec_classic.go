package model

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/progress"
	"odradek/sim/mark"
)

// This file models the classic protocol. A rebalance is not stored, so the model reads the coordinator's choices from a
// ClassicObserver: new member IDs, the leader, the protocol, and the step in which a timer fires.

// ClassicObserver is a coordinator that shows the membership of its classic groups.
type ClassicObserver interface {
	Membership(group string) progress.Membership
}

type classicState int

const (
	classicEmpty classicState = iota
	classicPreparing
	classicCompleting
	classicStable
)

func (s classicState) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

type classicGroup struct {
	state                          classicState
	generation                     int32
	protocolType, protocol, leader string
	members, pending               []*classicMember // a pending member has only an ID and a deadline

	initialUntil      int64 // in the first rebalance, the limit up to which new members delay it; otherwise 0
	joinAfter, joinBy int64 // the earliest and the latest end of a join phase that waits for members
	syncBy            int64 // the deadline of SyncGroup requests, or 0
}

type classicMember struct {
	id, clientID, host     string
	instance               *string
	sessionMs, rebalanceMs int32
	protocols              []kmsg.JoinGroupRequestProtocol
	assignment             []byte
	expiresAt              int64
	synced                 bool
	join, sync             *groupRequest // its waiting requests
}

func (l *classicGroup) member(id string) *classicMember {
	return firstWhere(l.members, func(m *classicMember) bool { return m.id == id })
}

func (l *classicGroup) static(instance *string) *classicMember {
	return firstWhere(l.members, func(m *classicMember) bool {
		return instance != nil && m.instance != nil && *m.instance == *instance
	})
}

// sender returns the member that has sent a request. It checks the generation unless that is nil.
func (l *classicGroup) sender(id string, instance *string, generation *int32) (*classicMember, errcode.Code) {
	switch m, static := l.member(id), l.static(instance); {
	case static != nil && static != m:
		return nil, errcode.FencedInstanceID
	case m == nil || instance != nil && static == nil:
		return nil, errcode.UnknownMemberID
	case generation != nil && *generation != l.generation:
		return nil, errcode.IllegalGeneration
	default:
		return m, errcode.None
	}
}

func (m *classicMember) metadata(protocol string) []byte {
	for _, p := range m.protocols {
		if p.Name == protocol {
			return append([]byte{}, p.Metadata...)
		}
	}
	return nil
}

func (l *classicGroup) allSupport(p kmsg.JoinGroupRequestProtocol) bool {
	return !slices.ContainsFunc(l.members, func(m *classicMember) bool { return m.metadata(p.Name) == nil })
}

// elected reports whether no protocol has more votes. Each member votes for its first one that all support.
func (l *classicGroup) elected(protocol string) bool {
	votes, most := map[string]int{}, 1
	for _, m := range l.members {
		if i := slices.IndexFunc(m.protocols, l.allSupport); i >= 0 {
			votes[m.protocols[i].Name]++
			most = max(most, votes[m.protocols[i].Name])
		}
	}
	return votes[protocol] == most
}

func (l *classicGroup) joined() (n int) {
	for _, m := range l.members {
		if m.join != nil {
			n++
		}
	}
	return n
}

func (l *classicGroup) rebalanceMs() (longest int32) {
	for _, m := range l.members {
		longest = max(longest, m.rebalanceMs)
	}
	return longest
}

// interrupt fails the waiting requests of a member.
func (m *classicMember) interrupt(code errcode.Code) {
	m.join.reject(code)
	m.sync.reject(code)
	m.join, m.sync = nil, nil
}

// remove removes the members that meet a condition, and reports whether there were any.
func (l *classicGroup) remove(condition func(*classicMember) bool) (removed bool) {
	l.members = slices.DeleteFunc(slices.Clone(l.members), func(m *classicMember) bool {
		if !condition(m) {
			return false
		}
		removed = true
		m.interrupt(errcode.UnknownMemberID)
		return true
	})
	return removed
}

// removePending is remove for member IDs that were not used yet.
func (l *classicGroup) removePending(condition func(*classicMember) bool) bool {
	before := len(l.pending)
	l.pending = slices.DeleteFunc(l.pending, condition)
	return len(l.pending) < before
}

func (r *groupRequest) joinGroup(q *kmsg.JoinGroupRequest) {
	c, g, l, cfg := r.c, r.g, &r.g.live, &r.c.Config.Groups
	if g.kind() == consumerType && !g.empty() {
		r.joinConsumers(q)
		return
	}
	if r.rejectIf(g.kind() == shareType || len(g.members()) > 0, errcode.InconsistentGroupProtocol) ||
		r.rejectIf(g.kind() == "" && q.MemberID != "", errcode.UnknownMemberID) {
		return
	}
	m, named := l.member(q.MemberID), func(m *classicMember) bool { return m.id == q.MemberID }
	place := cmp.Or(m, l.static(q.InstanceID))
	full := place == nil && len(l.members) >= cfg.MaxSize
	if l.state == classicPreparing {
		full = (place == nil || place.join == nil) && l.joined() >= cfg.MaxSize
	}
	if r.rejectIf(full, errcode.GroupMaxSizeReached) {
		l.removePending(named)
		if l.remove(named); l.state == classicPreparing {
			c.rebalance(g)
		}
		return
	}
	code := errcode.None
	if q.MemberID != "" && (q.InstanceID != nil || !slices.ContainsFunc(l.pending, named)) {
		_, code = l.sender(q.MemberID, q.InstanceID, nil)
	}
	if r.rejectIf(q.ProtocolType == "" || !slices.ContainsFunc(q.Protocols, l.allSupport) ||
		l.state != classicEmpty && q.ProtocolType != l.protocolType, errcode.InconsistentGroupProtocol) ||
		r.reject(code) || g.classic == nil && r.cannotWrite() {
		return
	}
	if c.joined = g; g.classic == nil {
		c.stores = append(c.stores, g)
		c.apply(1)
	}
	switch {
	case m == nil:
		r.joinAsNew(q)
	case l.state == classicPreparing || l.state == classicStable && m.id == l.leader ||
		!slices.EqualFunc(m.protocols, q.Protocols, func(a, b kmsg.JoinGroupRequestProtocol) bool {
			return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
		}):
		r.awaitJoin(m, q)
	default: // the member has only missed the response
		m.expiresAt = c.after(m.sessionMs)
		r.acceptNow(l.joinResponse(m))
	}
}

// joinAsNew handles a JoinGroup request without a member ID, or with one that is not used yet.
func (r *groupRequest) joinAsNew(q *kmsg.JoinGroupRequest) {
	c, l, id := r.c, &r.g.live, q.MemberID
	seen := c.Coordinator.Membership(r.id)
	needsID := q.MemberID == "" && q.InstanceID == nil && q.Version >= 4
	if r.rejectIf(needsID && len(l.pending) >= c.Config.Limits.Of(maxUnusedMemberIDs),
		errcode.CoordinatorLoadInProgress) {
		return
	}
	if id == "" {
		for _, other := range seen.IDs {
			named := func(m *classicMember) bool { return m.id == other }
			if !slices.ContainsFunc(slices.Concat(l.members, l.pending), named) {
				id = other
			}
		}
		c.require(strings.HasPrefix(id, *cmp.Or(q.InstanceID, &r.from.ClientID)+"-"), r.id,
			"the new member ID %q does not start with the instance ID or the client ID", id)
	}
	if m := l.static(q.InstanceID); m != nil {
		r.replaceStatic(m, id, q, &seen)
		return
	}
	if needsID {
		l.pending = append(l.pending, &classicMember{id: id, expiresAt: c.after(q.SessionTimeoutMillis)})
		r.acceptNow(&kmsg.JoinGroupResponse{ErrorCode: int16(errcode.MemberIDRequired), Generation: -1, MemberID: id})
		return
	}
	l.removePending(func(m *classicMember) bool { return m.id == id })
	m := &classicMember{id: id, clientID: r.from.ClientID, host: r.from.ClientHost(), instance: q.InstanceID}
	if l.members = append(l.members, m); len(l.members) == 1 {
		l.protocolType, l.leader = q.ProtocolType, id
	}
	if delay := c.Config.Groups.InitialDelayMs; l.state == classicPreparing && l.initialUntil != 0 { // KIP-134
		l.joinAfter, l.joinBy = max(l.joinAfter, min(c.after(delay), l.initialUntil)), c.after(2*delay)
	}
	r.awaitJoin(m, q)
}

// replaceStatic gives a restarted static member a new ID. A stable group keeps its assignment (KIP-345, KIP-814).
func (r *groupRequest) replaceStatic(m *classicMember, id string, q *kmsg.JoinGroupRequest, seen *progress.Membership) {
	l, oldLeader := &r.g.live, r.g.live.leader
	// Odradek also rebalances if the previous process of a cooperative member may have had partitions to revoke.
	var subscription kmsg.ConsumerMemberMetadata
	cooperative := subscription.ReadFrom(m.metadata(l.protocol)) == nil && len(subscription.OwnedPartitions) > 0
	if m.interrupt(errcode.FencedInstanceID); l.leader == m.id {
		l.leader = id
	}
	m.id, m.expiresAt = id, r.c.after(q.SessionTimeoutMillis)
	m.update(q)
	tied := slices.ContainsFunc(q.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		return p.Name != l.protocol && l.elected(p.Name)
	})
	if l.state != classicStable || !l.elected(l.protocol) || r.c.Refuses ||
		(cooperative || tied) && (seen.State != l.state.String() || seen.Generation != l.generation) {
		r.awaitJoin(m, q)
		return
	}
	resp := l.joinResponse(m)
	if resp.SkipAssignment = id == l.leader; q.Version < 9 {
		resp.LeaderID, resp.Members = oldLeader, nil
	}
	r.c.stores = append(r.c.stores, r.g)
	r.accept(resp)
}

func (m *classicMember) update(q *kmsg.JoinGroupRequest) {
	m.protocols, m.sessionMs, m.rebalanceMs = nil, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis
	for _, p := range q.Protocols {
		m.protocols = append(m.protocols,
			kmsg.JoinGroupRequestProtocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
	}
	if q.Version == 0 {
		m.rebalanceMs = m.sessionMs
	}
}

// awaitJoin makes a request wait for the end of the join phase.
func (r *groupRequest) awaitJoin(m *classicMember, q *kmsg.JoinGroupRequest) {
	l := &r.g.live
	if l.joined() == 0 { // the join phase restarts for as long as no member has joined
		l.joinBy = max(l.joinBy, r.c.step.Now+r.c.longestMs)
	}
	m.update(q)
	m.join.reject(errcode.RebalanceInProgress)
	m.join = r
	r.c.rebalance(r.g)
}

func (l *classicGroup) joinResponse(m *classicMember) *kmsg.JoinGroupResponse {
	resp := &kmsg.JoinGroupResponse{Generation: l.generation, ProtocolType: new(l.protocolType),
		Protocol: new(l.protocol), LeaderID: l.leader, MemberID: m.id}
	for i := 0; m.id == l.leader && i < len(l.members); i++ {
		resp.Members = append(resp.Members, kmsg.JoinGroupResponseMember{MemberID: l.members[i].id,
			InstanceID: l.members[i].instance, ProtocolMetadata: l.members[i].metadata(l.protocol)})
	}
	return resp
}

// rebalance starts a join phase if there is none, and ends it if all members have joined.
func (c *groupCoordinator) rebalance(g *storedGroup) {
	l := &g.live
	if g.changedAt = c.step.Now; l.state != classicPreparing {
		for _, m := range l.members {
			if m.sync != nil {
				m.sync.reject(errcode.RebalanceInProgress)
				m.expiresAt = c.after(m.sessionMs)
			}
			m.sync = nil
		}
		l.initialUntil, l.joinAfter = 0, c.after(l.rebalanceMs())
		if l.state == classicEmpty {
			l.initialUntil, l.joinAfter = l.joinAfter, c.after(c.Config.Groups.InitialDelayMs)
		}
		l.state, l.joinBy, l.syncBy = classicPreparing, l.joinAfter, 0
	}
	if l.initialUntil == 0 && l.joined() == len(l.members) && len(l.pending) == 0 {
		c.completeJoin(g)
	}
}

// completeJoin starts the next generation, with the members that have joined and all static members.
func (c *groupCoordinator) completeJoin(g *storedGroup) {
	l := &g.live
	l.remove(func(m *classicMember) bool { return m.join == nil && m.instance == nil })
	if l.joinAfter = c.step.Now; len(l.members) == 0 && !c.Refuses {
		l.state, l.generation, l.protocol, l.leader = classicEmpty, l.generation+1, "", ""
		c.stores = append(c.stores, g)
	}
	if l.joined() == 0 {
		return
	}
	seen := c.Coordinator.Membership(g.id)
	old, leader := l.member(l.leader), l.member(seen.Leader)
	if seen.Generation > l.generation { // otherwise compareClassic reports the difference
		c.require(leader != nil && leader.join != nil && (old == nil || old.join == nil || old == leader), g.id,
			"member %q has become the leader in place of %q", seen.Leader, l.leader)
		c.require(l.elected(seen.Protocol), g.id, "protocol %q does not have the most votes", seen.Protocol)
	}
	l.state, l.generation, l.protocol, l.leader = classicCompleting, l.generation+1, seen.Protocol, seen.Leader
	for _, m := range l.members {
		if m.join != nil {
			m.join.acceptNow(l.joinResponse(m))
		}
		m.join, m.synced, m.expiresAt = nil, false, c.after(m.sessionMs)
	}
	if l.syncBy = c.after(l.rebalanceMs()); len(l.members) > 1 {
		c.Reach(mark.Shared)
	}
	if l.generation > 1 {
		c.Reach(mark.Rebalanced)
	}
}

// syncConflicts reports whether a SyncGroup request names another protocol.
func syncConflicts(q *kmsg.SyncGroupRequest, protocolType, protocol string) bool {
	return q.ProtocolType != nil && (*q.ProtocolType != protocolType || protocol != "" && *q.Protocol != protocol)
}

func (r *groupRequest) syncGroup(q *kmsg.SyncGroupRequest) {
	if r.g.kind() == consumerType {
		r.syncConsumer(q)
		return
	}
	c, l := r.c, &r.g.live
	m, code := l.sender(q.MemberID, q.InstanceID, &q.Generation)
	assigns := l.state == classicCompleting && q.MemberID == l.leader
	if r.reject(code) || r.rejectIf(syncConflicts(q, l.protocolType, l.protocol), errcode.InconsistentGroupProtocol) ||
		r.rejectIf(l.state == classicPreparing, errcode.RebalanceInProgress) || assigns && r.cannotWrite() {
		return
	}
	m.sync.reject(errcode.RebalanceInProgress)
	if m.sync, m.synced = r, true; assigns {
		l.state, c.stores = classicStable, append(c.stores, r.g)
		for _, other := range l.members {
			other.assignment = nil
			for _, a := range q.GroupAssignment {
				if a.MemberID == other.id {
					other.assignment = bytes.Clone(a.MemberAssignment)
				}
			}
		}
	}
	for _, other := range l.members {
		if l.state == classicStable && other.sync != nil {
			other.sync.accept(&kmsg.SyncGroupResponse{ProtocolType: new(l.protocolType), Protocol: new(l.protocol),
				MemberAssignment: other.assignment})
			other.sync, other.expiresAt = nil, c.after(other.sessionMs)
		}
	}
}

func (r *groupRequest) heartbeat(q *kmsg.HeartbeatRequest) {
	if r.g.kind() == consumerType {
		r.heartbeatOfConsumer(q)
	} else if m, code := r.g.live.sender(q.MemberID, q.InstanceID, &q.Generation); !r.reject(code) {
		m.expiresAt = r.c.after(m.sessionMs)
		if !r.rejectIf(r.g.live.state == classicPreparing, errcode.RebalanceInProgress) {
			r.acceptNow(&kmsg.HeartbeatResponse{})
		}
	}
}

func (r *groupRequest) leaveGroup(q *kmsg.LeaveGroupRequest) {
	l, resp, leaving, left := &r.g.live, &kmsg.LeaveGroupResponse{}, q.Members, false
	if q.Version < 3 {
		leaving = []kmsg.LeaveGroupRequestMember{{MemberID: q.MemberID}}
	}
	for _, e := range leaving {
		id, code := e.MemberID, errcode.None
		if static := l.static(e.InstanceID); static != nil && id == "" { // an administrator removes the member
			id = static.id
		}
		named := func(m *classicMember) bool { return m.id == id }
		if r.g.kind() == consumerType {
			code = r.leaveConsumers(e)
		} else if l.removePending(named) {
			left = true
		} else if _, code = l.sender(id, e.InstanceID, nil); code == errcode.None {
			left = l.remove(named)
		}
		if q.Version < 3 {
			resp.ErrorCode = int16(code)
		}
		resp.Members = append(resp.Members,
			kmsg.LeaveGroupResponseMember{MemberID: e.MemberID, InstanceID: e.InstanceID, ErrorCode: int16(code)})
	}
	if left && l.state != classicEmpty {
		r.c.rebalance(r.g)
	}
	r.accept(resp)
}

// classicTimers follows the timers that the coordinator has fired in this step, if their deadlines have passed.
func (c *groupCoordinator) classicTimers(g *storedGroup) {
	l, now := &g.live, c.step.Now
	if l.state == classicEmpty && len(l.pending) == 0 {
		return
	}
	seen := c.Coordinator.Membership(g.id)
	gone := func(m *classicMember) bool { return !slices.Contains(seen.IDs, m.id) }
	expired := func(m *classicMember) bool { return gone(m) && now >= m.expiresAt && m.join == nil && m.sync == nil }
	// If a session and the sync phase end in the same step, either timer may have fired first.
	left := func(m *classicMember) bool {
		return expired(m) || gone(m) && !m.synced && l.syncBy != 0 && now >= l.syncBy
	}
	if unused := l.removePending(expired); l.remove(left) || unused && l.state == classicPreparing {
		c.rebalance(g)
	}
	if l.state == classicPreparing && now >= l.joinAfter && (seen.Generation != l.generation ||
		seen.State != l.state.String() || slices.ContainsFunc(l.members, gone)) {
		c.completeJoin(g)
	}
	c.touched = append(c.touched, g)
}

// compareClassic compares the membership in the coordinator's memory with the model.
func (c *groupCoordinator) compareClassic(g *storedGroup) {
	l, seen := &g.live, c.Coordinator.Membership(g.id)
	var ids []string
	for _, m := range slices.Concat(l.members, l.pending) {
		ids = append(ids, m.id)
	}
	if seen.State != l.state.String() || seen.Generation != l.generation || !slices.Equal(distinct(ids), seen.IDs) {
		c.require(false, g.id, "the group is %s in generation %d with the members %q, expected %s in generation %d "+
			"with %q", seen.State, seen.Generation, seen.IDs, l.state, l.generation, ids)
	}
	if l.member(l.leader) == nil { // any member may succeed a leader that has left
		l.leader = seen.Leader
	}
}

// checkClassicRecord compares a new record of a classic group with the model. consumers has the previous members of a
// consumer group, which become classic members in a downgrade.
func (c *groupCoordinator) checkClassicRecord(g, was *storedGroup, consumers []modernMember) {
	if g.classic == nil || g.classic == was.classic {
		return
	}
	if len(consumers) > 0 {
		c.restore(g, consumers)
		return
	}
	l, i := &g.live, slices.Index(c.stores, g)
	want := kmsg.GroupMetadataValue{Version: 3, ProtocolType: l.protocolType, Generation: l.generation,
		CurrentStateTimestamp: c.step.Wall}
	for _, m := range l.members {
		want.Protocol, want.Leader, want.CurrentStateTimestamp = &l.protocol, &l.leader, g.classic.CurrentStateTimestamp
		want.Members = append(want.Members, kmsg.GroupMetadataValueMember{MemberID: m.id, InstanceID: m.instance,
			ClientID: m.clientID, ClientHost: m.host, RebalanceTimeoutMillis: m.rebalanceMs,
			SessionTimeoutMillis: m.sessionMs, Subscription: m.metadata(l.protocol), Assignment: m.assignment})
	}
	if i >= 0 && bytes.Equal(want.AppendTo(nil), g.classic.AppendTo(nil)) {
		c.stores = slices.Delete(c.stores, i, i+1)
	} else {
		c.require(false, g.id, "the coordinator stored %s, expected %s (due: %t)", format(g.classic),
			format(want), i >= 0)
	}
}

// restore continues with the stored generation, after a load or a downgrade.
func (c *groupCoordinator) restore(g *storedGroup, consumers []modernMember) {
	v, l := g.classic, &g.live
	*l = classicGroup{generation: v.Generation, protocolType: v.ProtocolType, protocol: orBlank(v.Protocol),
		leader: orBlank(v.Leader)}
	for _, stored := range v.Members {
		m := &classicMember{id: stored.MemberID, clientID: stored.ClientID, host: stored.ClientHost,
			instance: stored.InstanceID, sessionMs: stored.SessionTimeoutMillis, synced: true,
			rebalanceMs: stored.RebalanceTimeoutMillis, assignment: stored.Assignment,
			expiresAt: c.after(stored.SessionTimeoutMillis),
			protocols: []kmsg.JoinGroupRequestProtocol{{Name: l.protocol, Metadata: stored.Subscription}}}
		for _, old := range consumers {
			if old.id == m.id && old.Classic != nil {
				m.protocols = nil
				for _, p := range old.Classic.Protocols {
					m.protocols = append(m.protocols, kmsg.JoinGroupRequestProtocol{Name: p.Name, Metadata: p.Metadata})
				}
			}
		}
		l.state, l.members = classicStable, append(l.members, m)
	}
	// A downgraded group may rebalance, and lose the other members that were due for removal.
	seen := c.Coordinator.Membership(g.id)
	if len(l.members) > c.Config.Groups.MaxSize || g.downgraded && seen.State != l.state.String() {
		l.remove(func(m *classicMember) bool { return consumers != nil && !slices.Contains(seen.IDs, m.id) })
		c.rebalance(g)
	}
	c.touched = append(c.touched, g)
}
