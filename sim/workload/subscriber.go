package workload

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// crew is a group as the world set it up. Its members are of one kind, and read all topics of their client.
type crew struct {
	group   string
	opt     *scenario.TeamOptions
	members []*subscriber
	next    int64 // each commit has an offset of its own, and a name
}

// subscriber is a member of a group by the classic protocol, one request after another. It does what members do, in any
// version: it joins, assigns as leader, beats, and now and then leaves, ends without a word, hangs, or is silent for longer
// than its session. What it commits, its courier brings.
type subscriber struct {
	c     *Client
	line  *Line
	rng   prng.Source
	crew  *crew
	opt   *scenario.SubscriberOptions
	name  string
	found bool
	busy  bool
	dead  bool // another one has its instance id
	full  bool // there was no room for it
	stays int  // how often it goes on at a node that coordinates no more
	again Time
	asked oracle.Asked

	id         string
	generation int32 // -1: it has none
	synced     bool
	hangs      bool // it beats, and never asks for its assignment
	hung       bool // and will not again
	joinedAt   oracle.Reign
	late       bool                                   // the generation was assigned before it joined: nobody waits for it to ask
	plan       []kmsg.SyncGroupRequestGroupAssignment // as leader
	owned      []proto.TopicPartition

	// Of the consumer protocol.
	nextGen bool                    // it speaks that
	lives   int                     // processes so far
	pattern string                  // by which it finds its topics; "": it names them
	told    bool                    // the coordinator has heard all that it says
	wants   *[]proto.TopicPartition // its assignment, where that is not what it has yet
}

// addCrews gives a client the members of all groups: each says what it has to on connections of its
// own.
func (c *Client) addCrews() {
	for i := range c.W.Opt.Groups.Teams {
		t := &crew{group: fmt.Sprintf("crew%d", i), opt: &c.W.Opt.Groups.Teams[i]}
		for k := range t.opt.Members {
			m := &subscriber{c: c, crew: t, opt: &t.opt.Members[k], name: fmt.Sprintf("s%d.%d", i, k),
				rng: scenario.Source(c.W.Opt.Seed, scenario.ForTeams+16+scenario.Purpose(16*i+k)), generation: -1,
				nextGen: t.opt.NextGen}
			if !t.opt.Manual {
				m.line = c.add(m.name, m)
				m.line.Patient = 10 * Second // a Join waits for the others
				t.members = append(t.members, m)
			}
			mail := &courier{m: m, rng: scenario.Source(c.W.Opt.Seed, scenario.ForTeams+0x80+scenario.Purpose(16*i+k))}
			mail.line = c.add(m.name+"c", mail)
		}
	}
}

// beat is how often it asks: often enough to hear of a rebalance while the others wait.
func (m *subscriber) beat() Time { return min(m.opt.Session, m.opt.Rebalance) / 4 }

func (m *subscriber) Poll(now Time) kmsg.Request {
	w := m.c.W
	if m.busy || now < m.again || !m.c.known || w.Phase > cluster.PhaseDrain || m.dead {
		return nil
	}
	m.again = now + m.beat()
	if m.found && m.stays == 0 && w.elsewhere(m.line, m.crew.group) {
		m.stays = m.rng.IntN(8)
		return nil
	}
	m.stays = max(m.stays-1, 0)
	req := m.next(w.Phase == cluster.PhaseSafety)
	if req != nil {
		m.busy, m.asked = true, w.askGroup(m.line.Ch.Node, m.crew.group)
	}
	return req
}

// reign is who coordinates its group, as far as it knows.
func (m *subscriber) reign() oracle.Reign {
	n := m.line.Ch.Node
	return m.c.W.Groups.ReignOf(n.Self(), n.Life, m.crew.group)
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// next is what it says next.
func (m *subscriber) next(restless bool) kmsg.Request {
	if m.found && m.nextGen {
		return m.heartbeats(restless)
	}
	switch {
	case !m.found:
		req := kmsg.NewPtrFindCoordinatorRequest()
		req.SetVersion(3)
		req.CoordinatorKey = m.crew.group
		return req
	case m.generation < 0:
		return m.join()
	case m.hangs && m.joinedAt != m.reign():
		m.outside() // who has the group now cannot know that it never asked
		return m.join()
	case m.hangs:
		return m.heartbeat()
	case !m.synced && restless && m.rng.IntN(m.opt.Restless) == 0:
		m.end() // before it has its assignment
		return nil
	case !m.synced && !m.hung && !m.late && m.rng.IntN(m.opt.Restless/5) == 0:
		m.hangs, m.hung = true, !restless // in the end once at most
		return nil
	case !m.synced:
		return m.sync()
	case restless && m.rng.IntN(m.opt.Restless) == 0:
		m.again = m.c.W.Now + Time(m.rng.N(uint64(3*m.opt.Session))) // it comes back late, perhaps too late
		return nil
	case restless && m.rng.IntN(m.opt.Restless) == 0:
		return m.leave()
	case restless && m.rng.IntN(m.opt.Restless) == 0:
		m.end()
		return nil
	case restless && m.rng.IntN(m.opt.Restless) == 0:
		m.outside() // it wants to be asked again
		return m.join()
	}
	return m.heartbeat()
}

func (m *subscriber) heartbeat() kmsg.Request {
	req := kmsg.NewPtrHeartbeatRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 3, 4)))
	req.Group, req.Generation, req.MemberID, req.InstanceID = m.crew.group, m.generation, m.id, m.instance()
	return req
}

func (m *subscriber) instance() *string {
	if m.opt.Instance == "" {
		return nil
	}
	return &m.opt.Instance
}

// begins draws the protocol of its next process.
func (m *subscriber) begins() {
	if m.crew.opt.Mixed && m.c.W.Phase == cluster.PhaseSafety {
		m.nextGen = m.rng.IntN(2) == 0
	}
}

// end is that its process ends: the next one knows nothing of it.
func (m *subscriber) end() {
	m.begins()
	m.id, m.owned = "", nil
	m.outside()
	m.again = m.c.W.Now + Time(m.rng.N(uint64(2*m.opt.Session)))
}

func (m *subscriber) join() kmsg.Request {
	req := kmsg.NewPtrJoinGroupRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 5, 9)))
	req.Group, req.MemberID, req.InstanceID, req.ProtocolType = m.crew.group, m.id, m.instance(), "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = int32(m.opt.Session/Millisecond), int32(m.opt.Rebalance/Millisecond)
	meta := kmsg.NewConsumerMemberMetadata()
	meta.Version, meta.Generation = 3, -1
	for i := range m.c.W.Opt.Topics {
		meta.Topics = append(meta.Topics, m.c.W.Opt.Topics[i].Name)
	}
	name := "range"
	if m.crew.opt.Cooperative {
		name = "cooperative-sticky"
		for _, t := range byTopic(m.owned) {
			meta.OwnedPartitions = append(meta.OwnedPartitions, kmsg.ConsumerMemberMetadataOwnedPartition(t))
		}
	} else {
		m.owned = nil
	}
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: name, Metadata: meta.AppendTo(nil)}}
	return req
}

func (m *subscriber) sync() kmsg.Request {
	req := kmsg.NewPtrSyncGroupRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 3, 4)))
	req.Group, req.Generation, req.MemberID, req.InstanceID = m.crew.group, m.generation, m.id, m.instance()
	req.GroupAssignment = m.plan
	return req
}

func (m *subscriber) leave() kmsg.Request {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 3, 5)))
	req.Group = m.crew.group
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: m.id, InstanceID: m.instance()}}
	m.id, m.owned = "", nil
	m.outside()
	return req
}

// outside forgets the generation: it joins again.
func (m *subscriber) outside() { m.generation, m.synced, m.hangs, m.plan = -1, false, false, nil }

func (m *subscriber) Answered(asked kmsg.Request, resp kmsg.Response) {
	m.busy = false
	w := m.c.W
	switch a := resp.(type) {
	case *kmsg.FindCoordinatorResponse:
		m.found = errcode.Code(a.ErrorCode) == errcode.None
	case *kmsg.ConsumerGroupHeartbeatResponse:
		m.told848(asked.(*kmsg.ConsumerGroupHeartbeatRequest), a)
	case *kmsg.JoinGroupResponse:
		m.joined(a)
	case *kmsg.SyncGroupResponse:
		if m.refused(errcode.Code(a.ErrorCode)); a.ErrorCode == 0 {
			q := asked.(*kmsg.SyncGroupRequest)
			w.Groups.CheckMember(&m.asked, q.MemberID, q.Generation, "a SyncGroup request")
			w.Groups.CheckAssigned(q.Group, q.MemberID, q.Generation, a.MemberAssignment)
			m.take(oracle.AssignedIn(a.MemberAssignment))
		}
	case *kmsg.HeartbeatResponse:
		if m.refused(errcode.Code(a.ErrorCode)); a.ErrorCode == 0 && m.synced {
			q := asked.(*kmsg.HeartbeatRequest)
			w.Groups.CheckMember(&m.asked, q.MemberID, q.Generation, "a Heartbeat request")
		}
	}
}

// refused goes on from an error as clients do: those of the coordinator pass, by others the member is none any more, or a
// rebalance is on.
func (m *subscriber) refused(code errcode.Code) {
	switch code {
	case errcode.None, errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable:
		return
	case errcode.NotCoordinator:
		m.stays = 0
		return
	case fencedInstance: // one of the two has to go; in the end it does not come back
		m.dead = m.c.W.Phase != cluster.PhaseSafety
		m.end()
		return
	case groupFull:
		m.full = true
		m.end()
		return
	case unknownMember:
		m.id, m.owned = "", nil
	}
	m.outside()
	m.again = m.c.W.Now
}

// Codes that only members hear.
const (
	unknownMember    = errcode.UnknownMemberID
	memberIDRequired = errcode.MemberIDRequired
	groupFull        = errcode.GroupMaxSizeReached
	fencedInstance   = errcode.FencedInstanceID
)

func (m *subscriber) joined(a *kmsg.JoinGroupResponse) {
	switch code := errcode.Code(a.ErrorCode); code {
	case errcode.None:
		m.id, m.generation, m.synced, m.plan, m.full = a.MemberID, a.Generation, false, nil, false
		m.late = m.c.W.Groups.Assigned(m.crew.group, a.Generation)
		m.joinedAt = m.reign()
		if a.LeaderID == a.MemberID && !a.SkipAssignment {
			m.plan = m.deal(a.Members)
		}
		m.again = m.c.W.Now
	case memberIDRequired:
		m.id, m.again = a.MemberID, m.c.W.Now
	default:
		m.refused(code)
	}
}

// deal assigns the partitions in turn. Cooperative members get what another one still has when that one has given it up.
func (m *subscriber) deal(members []kmsg.JoinGroupResponseMember) []kmsg.SyncGroupRequestGroupAssignment {
	owner := map[proto.TopicPartition]string{}
	for i := range members {
		meta := kmsg.NewConsumerMemberMetadata()
		if meta.ReadFrom(members[i].ProtocolMetadata) == nil {
			for _, t := range meta.OwnedPartitions {
				for _, p := range t.Partitions {
					owner[proto.TopicPartition{Topic: t.Topic, Partition: p}] = members[i].MemberID
				}
			}
		}
	}
	slices.SortFunc(members, func(a, b kmsg.JoinGroupResponseMember) int {
		return cmp.Or(cmp.Compare(orEmpty(a.InstanceID), orEmpty(b.InstanceID)), cmp.Compare(a.MemberID, b.MemberID))
	})
	parts := make([][]proto.TopicPartition, len(members))
	for i, tp := range m.c.W.partitions() {
		to := i % len(members)
		if has, owned := owner[tp]; !owned || has == members[to].MemberID {
			parts[to] = append(parts[to], tp)
		}
	}
	plan := make([]kmsg.SyncGroupRequestGroupAssignment, len(members))
	for i := range members {
		a := kmsg.NewConsumerMemberAssignment()
		for _, t := range byTopic(parts[i]) {
			a.Topics = append(a.Topics, kmsg.ConsumerMemberAssignmentTopic(t))
		}
		plan[i] = kmsg.SyncGroupRequestGroupAssignment{MemberID: members[i].MemberID, MemberAssignment: a.AppendTo(nil)}
	}
	return plan
}

// take goes on with what it was assigned. A cooperative member that gives something up joins again at once.
func (m *subscriber) take(list []proto.TopicPartition) {
	gone := slices.ContainsFunc(m.owned, func(tp proto.TopicPartition) bool { return !slices.Contains(list, tp) })
	m.owned, m.synced = list, true
	if m.crew.opt.Cooperative && gone {
		m.outside()
		m.again = m.c.W.Now
	}
}

func (m *subscriber) Lost() { m.busy, m.told = false, false }

func (m *subscriber) Deadline(now Time) (Time, bool) { return m.again, m.again > now && !m.dead }

// Unfinished: all members that live, and that there is room for, are of one generation, and their assignments have each
// partition once (G5).
func (m *subscriber) Unfinished() string {
	t, w := m.crew, m.c.W
	if t.members[0] != m {
		return "" // one tells of all
	}
	why := t.restless()
	longest := scenario.ConsumerSession
	for _, o := range t.members {
		longest = max(longest, o.opt.Session+o.opt.Rebalance)
	}
	if why != "" && w.Phase == cluster.PhaseDrain && w.Now > w.Healed+longest+restBound {
		w.Fail(cluster.Liveness, "G5", fmt.Sprintf(
			"a consumer group has not recovered %s after the faults stopped: %s; __consumer_offsets has\n%s",
			w.Now-w.Healed,
			why,
			w.Groups.Stored(t.group)))
	}
	return why
}

// restBound is how long a group may take, besides its members' own times, until it has come to rest.
const restBound = 30 * Second

func (t *crew) restless() string {
	generation, taken := int32(-1), map[proto.TopicPartition]int{}
	for _, m := range t.members {
		switch {
		case m.dead, m.full:
			continue
		case !m.synced || m.wants != nil || m.nextGen && !m.told || generation >= 0 && m.generation != generation:
			return fmt.Sprintf(
				"group %s has not finished rebalancing: member %s is in generation %d (assignment received=%t)",
				t.group, m.name, m.generation, m.synced)
		}
		generation = m.generation
		for _, tp := range m.owned {
			taken[tp]++
		}
	}
	for _, tp := range t.members[0].c.W.partitions() {
		if generation >= 0 && taken[tp] != 1 {
			return fmt.Sprintf("group %s has not finished rebalancing: in generation %d, %d members own %s-%d, "+
				"expected exactly one owner",
				t.group, generation, taken[tp], tp.Topic, tp.Partition)
		}
	}
	if generation < 0 && slices.ContainsFunc(t.members, func(m *subscriber) bool { return m.full }) {
		return t.group + " has no members, but the coordinator rejects new members as if the group were full"
	}
	return ""
}

// partitions are those of all topics.
func (w *Driver) partitions() (list []proto.TopicPartition) {
	for i := range w.Opt.Topics {
		for p := range w.Opt.Topics[i].Partitions {
			list = append(list, proto.TopicPartition{Topic: w.Opt.Topics[i].Name, Partition: p})
		}
	}
	return list
}

// ofTopic are partitions of one topic, as requests have them.
type ofTopic struct {
	Topic      string
	Partitions []int32
}

func byTopic(list []proto.TopicPartition) (out []ofTopic) {
	for _, tp := range list {
		i := slices.IndexFunc(out, func(t ofTopic) bool { return t.Topic == tp.Topic })
		if i < 0 {
			i, out = len(out), append(out, ofTopic{Topic: tp.Topic})
		}
		out[i].Partitions = append(out[i].Partitions, tp.Partition)
	}
	return out
}
