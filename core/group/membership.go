package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// State is a classic group's, under Kafka's names.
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

// membership is who is in a group now, and how far the rebalance is. Nothing of it is stored; in
// Stable it says the same as the group's metadata.
type membership struct {
	state        State
	since        record.UnixMillis // when it got into the state
	generation   int32
	protocolType string
	protocol     string // the chosen one
	leader       *member
	order        []*member // in the order of joining
	byID         map[string]*member
	byInstance   map[string]*member
	support      map[string]int       // how many members know a protocol
	joining      int                  // members whose Join waits
	pending      map[string]pendingID // member ids given out and not used yet

	joinAt, syncAt int64 // when the phase ends; 0: it is not under way
	first          bool  // this rebalance began from Empty: members are waited for, however many have come
	extend         bool  // somebody came since joinAt was set
	delay, rest    int64 // the present wait of a first rebalance, and what may be added to it
}

type member struct {
	id, clientID, clientHost string
	instanceID               *string // nil: a dynamic member
	rebalanceMs, sessionMs   int32
	protocols                []protocol // preferred first
	assignment               []byte     // in Stable
	deadline                 int64      // of the session, which stands still while a Join or a Sync waits
	join, sync               waiting
	isNew                    bool // it has not heard its id yet
	synced                   bool // it has asked for its assignment in this generation
}

type protocol struct {
	name     string
	metadata []byte
}

// waiting is a request that is answered later.
type waiting struct {
	token   uint64
	version int16
	on      bool
}

// state is the group's, also when nobody is in it.
func (g *group) state() State {
	if g.elsewhere() == shareType && len(g.shared.members) > 0 || g.elsewhere() == streamsType && !g.streams.empty() {
		return Stable
	}
	if g.consumer != nil && len(g.consumer.order) > 0 {
		return Stable // what a classic group would be called
	}
	if g.members == nil {
		return Empty
	}
	return g.members.state
}

// gather returns the group's members, of which there may be none yet.
func (g *group) gather() *membership {
	if g.members == nil {
		g.members = &membership{since: g.metadata.since, generation: g.metadata.generation,
			protocolType: g.metadata.protocolType, byID: map[string]*member{}, support: map[string]int{}}
	}
	return g.members
}

// add takes a member in. The first one decides the protocol type, and leads.
func (ms *membership) add(m *member, protocolType string) {
	if len(ms.order) == 0 {
		ms.protocolType, ms.leader = protocolType, m
	}
	ms.order = append(ms.order, m)
	ms.byID[m.id] = m
	if m.instanceID != nil {
		if ms.byInstance == nil {
			ms.byInstance = map[string]*member{}
		}
		ms.byInstance[*m.instanceID] = m
	}
	ms.count(m, 1)
	delete(ms.pending, m.id)
}

// remove takes a member out, whose requests are answered already. If it led, the one that came
// first of the others does.
func (ms *membership) remove(m *member) {
	i := slices.Index(ms.order, m)
	ms.order = slices.Delete(ms.order, i, i+1)
	delete(ms.byID, m.id)
	if m.instanceID != nil {
		delete(ms.byInstance, *m.instanceID)
	}
	ms.count(m, -1)
	if ms.leader == m {
		ms.leader = nil
		if len(ms.order) > 0 {
			ms.leader = ms.order[0]
		}
	}
}

// rename gives the place of a static member, with all that it had, to the same instance under a new
// id.
func (ms *membership) rename(m *member, id string) {
	delete(ms.byID, m.id)
	m.id = id
	ms.byID[id] = m
}

func (ms *membership) count(m *member, by int) {
	for _, p := range m.protocols {
		if ms.support[p.name] += by; ms.support[p.name] == 0 {
			delete(ms.support, p.name)
		}
	}
}

// choose returns the protocol of the next generation: of those that all members know, each votes
// for the one that it prefers. If two have as many votes, the leader's order decides.
func (ms *membership) choose() string {
	votes := map[string]int{}
	for _, m := range ms.order {
		for _, p := range m.protocols {
			if ms.support[p.name] == len(ms.order) {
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

// rebalanceTimeout is the longest that a member wants to be waited for, in nanoseconds.
func (ms *membership) rebalanceTimeout() int64 {
	longest := int32(0)
	for _, m := range ms.order {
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

func (ms *membership) allJoined() bool { return ms.joining == len(ms.order) && len(ms.pending) == 0 }

func (m *member) metadata(name string) []byte {
	for _, p := range m.protocols {
		if p.name == name {
			return p.metadata
		}
	}
	return nil
}

// check finds out whether a member id and an instance id belong to one another and to the group.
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

func (g *group) answerSync(m *member, code errcode.Code, out *coordinator.Out) {
	if m.sync.on {
		reply(out, m.sync.token, g.scope, g.assignment(m, m.sync.version, code))
		m.sync = waiting{}
	}
}

// dismiss removes a member and answers what it waits for.
func (g *group) dismiss(m *member, out *coordinator.Out) {
	g.answerJoin(m, joinError(m.join.version, "", unknownMemberID), out)
	g.answerSync(m, unknownMemberID, out)
	g.members.remove(m)
}
