package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// State is the state of a classic group. The names are Kafka's.
type State uint8

// The states of a group; a group that does not exist is Dead.
const (
	Empty State = iota
	PreparingRebalance
	CompletingRebalance
	Stable
	Dead
)

var stateNames = [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"}

func (s State) String() string { return stateNames[s] }

// membership holds the current members of a classic group and the progress of its rebalance. It is not persisted. In
// the state Stable, it matches the group's stored metadata.
type membership struct {
	state           State
	since           record.UnixMillis // when the group entered the state
	generation      int32
	protocolType    string
	protocol        string // the selected protocol
	leader          *member
	joinOrder       []*member // in the order of joining
	byID            map[string]*member
	byInstance      map[string]*member
	protocolSupport map[string]int       // the number of members that support each protocol
	joining         int                  // the number of members with a pending JoinGroup
	pending         map[string]pendingID // member IDs that were issued but not used yet

	joinDeadline, syncDeadline int64 // the deadline of each phase, or 0 outside that phase
	isInitialRebalance         bool  // the rebalance began in Empty, so the initial delay applies
	extendDelay                bool  // a member has joined since joinDeadline was set
	delay, remainingDelay      int64 // the current initial delay, and the time by which it may still be extended
}

type member struct {
	id, clientID, clientHost string
	instanceID               *string // nil for a dynamic member
	rebalanceMs, sessionMs   int32
	protocols                []protocol // in order of preference
	assignment               []byte     // valid in Stable
	deadline                 int64      // the session deadline, suspended while a join or sync is pending
	join, sync               pendingRequest
	isNew                    bool // the client has not received its member ID yet
	synced                   bool // it has sent SyncGroup in this generation
}

type protocol struct {
	name     string
	metadata []byte
}

// pendingRequest is a request whose response is pending. The field active is false if there is no such request.
type pendingRequest struct {
	token   uint64
	version int16
	active  bool
}

// state returns the state of the group, which may have no members.
func (g *group) state() State {
	if g.shareOrStreamsType() == shareType && len(g.share.members) > 0 ||
		g.shareOrStreamsType() == streamsType && !g.streams.empty() {
		return Stable
	}
	if g.consumer != nil && len(g.consumer.members) > 0 {
		return Stable // the equivalent state of a classic group
	}
	if g.members == nil {
		return Empty
	}
	return g.members.state
}

// ensureMembers returns the group's membership, and creates an empty one if necessary.
func (g *group) ensureMembers() *membership {
	if g.members == nil {
		g.members = &membership{since: g.metadata.since, generation: g.metadata.generation,
			protocolType: g.metadata.protocolType, byID: map[string]*member{}, protocolSupport: map[string]int{}}
	}
	return g.members
}

// add adds a member. The first member sets the protocol type and becomes the leader.
func (ms *membership) add(m *member, protocolType string) {
	if len(ms.joinOrder) == 0 {
		ms.protocolType, ms.leader = protocolType, m
	}
	ms.joinOrder = append(ms.joinOrder, m)
	ms.byID[m.id] = m
	if m.instanceID != nil {
		if ms.byInstance == nil {
			ms.byInstance = map[string]*member{}
		}
		ms.byInstance[*m.instanceID] = m
	}
	ms.countProtocols(m, 1)
	delete(ms.pending, m.id)
}

// remove removes a member that has no pending requests. If it was the leader, the oldest remaining member takes over.
func (ms *membership) remove(m *member) {
	i := slices.Index(ms.joinOrder, m)
	ms.joinOrder = slices.Delete(ms.joinOrder, i, i+1)
	delete(ms.byID, m.id)
	if m.instanceID != nil {
		delete(ms.byInstance, *m.instanceID)
	}
	ms.countProtocols(m, -1)
	if ms.leader == m {
		ms.leader = nil
		if len(ms.joinOrder) > 0 {
			ms.leader = ms.joinOrder[0]
		}
	}
}

// rename gives a static member a new member ID and keeps the rest of its state.
func (ms *membership) rename(m *member, id string) {
	delete(ms.byID, m.id)
	m.id = id
	ms.byID[id] = m
}

func (ms *membership) countProtocols(m *member, by int) {
	for _, p := range m.protocols {
		if ms.protocolSupport[p.name] += by; ms.protocolSupport[p.name] == 0 {
			delete(ms.protocolSupport, p.name)
		}
	}
}

// selectProtocol selects the protocol of the next generation. Each member votes for its preferred protocol among those
// that all members support. The leader's preference breaks ties.
func (ms *membership) selectProtocol() string {
	votes := map[string]int{}
	for _, m := range ms.joinOrder {
		for _, p := range m.protocols {
			if ms.protocolSupport[p.name] == len(ms.joinOrder) {
				votes[p.name]++
				break
			}
		}
	}
	best := ""
	for _, p := range ms.leader.protocols {
		if votes[p.name] > votes[best] {
			best = p.name
		}
	}
	return best
}

// rebalanceTimeout returns the longest rebalance timeout of all members, in nanoseconds.
func (ms *membership) rebalanceTimeout() int64 {
	longest := int32(0)
	for _, m := range ms.joinOrder {
		longest = max(longest, m.rebalanceMs)
	}
	return int64(longest) * millisecond
}

func (ms *membership) isPending(memberID string) bool {
	if ms == nil {
		return false
	}
	_, ok := ms.pending[memberID]
	return ok
}

func (ms *membership) allJoined() bool {
	return ms.joining == len(ms.joinOrder) && len(ms.pending) == 0
}

func (m *member) metadata(name string) []byte {
	for _, p := range m.protocols {
		if p.name == name {
			return p.metadata
		}
	}
	return nil
}

// check returns the member with the given ID, and verifies that it owns the instance ID.
func (ms *membership) check(memberID string, instanceID *string) (*member, errcode.Code) {
	if ms == nil {
		return nil, unknownMemberID
	}
	if instanceID != nil {
		m := ms.byInstance[*instanceID]
		if m == nil {
			return nil, unknownMemberID
		}
		if m.id != memberID {
			return nil, fencedInstanceID
		}
	}
	if m := ms.byID[memberID]; m != nil {
		return m, errcode.None
	}
	return nil, unknownMemberID
}

func (g *group) respondSync(m *member, code errcode.Code, out *coordinator.Out) {
	if m.sync.active {
		reply(out, m.sync.token, g.scope, g.assignment(m, m.sync.version, code))
		m.sync = pendingRequest{}
	}
}

// removeMember removes a member and fails its pending requests.
func (g *group) removeMember(m *member, out *coordinator.Out) {
	g.respondJoin(m, joinError(m.join.version, "", unknownMemberID), out)
	g.respondSync(m, unknownMemberID, out)
	g.members.remove(m)
}
