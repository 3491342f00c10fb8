package workload

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// consumerGroup is a group as the scenario defines it. Its members subscribe to all topics of their client.
type consumerGroup struct {
	group   string
	opt     *scenario.ConsumerGroupOptions
	members []*subscriber
	next    int64 // gives each commit a unique offset and name

	stableAt Time // when the group was last seen stable
}

// subscriber is a group member that sends one request at a time. With the classic protocol it joins, assigns partitions
// as the leader and sends heartbeats, in random request versions. It sometimes leaves, crashes, hangs or exceeds its
// session timeout. An offsetCommitter commits its offsets.
type subscriber struct {
	pacing
	client         *Client
	line           *Line
	rng            prng.Source
	group          *consumerGroup
	opt            *scenario.SubscriberOptions
	name           string
	hasCoordinator bool
	fenced         bool // another member has taken over its instance ID
	groupWasFull   bool // the group was full
	staleRequests  int  // remaining requests that it sends to a former coordinator

	id         string
	generation int32 // -1 if it has none
	synced     bool
	hangs      bool // it sends heartbeats but never requests its assignment
	hung       bool // it has hung once after the faults, and will not again
	joinedAt   oracle.CoordinatorTerm
	// No one waits for its SyncGroup, because the generation was assigned before it joined, or it has sent one.
	joinedLate bool
	plan       []kmsg.SyncGroupRequestGroupAssignment // the assignment that it computed as leader
	owned      []proto.TopicPartition

	// These fields are for the consumer protocol.
	usesConsumerProtocol bool                    // it currently uses that protocol
	incarnations         int                     // number of processes so far
	pattern              string                  // subscription pattern, or "" to subscribe by name
	upToDate             bool                    // the coordinator has its current state
	target               *[]proto.TopicPartition // a received assignment that it has not applied yet
}

// addGroups adds the members of all groups to a client. Each uses its own connections.
func (c *Client) addGroups() {
	for i := range c.W.Opt.Groups.Teams {
		t := &consumerGroup{group: fmt.Sprintf("crew%d", i), opt: &c.W.Opt.Groups.Teams[i]}
		for k := range t.opt.Members {
			m := &subscriber{client: c, group: t, opt: &t.opt.Members[k], name: fmt.Sprintf("s%d.%d", i, k),
				rng: scenario.Source(c.W.Opt.Seed, scenario.ForTeams+16+scenario.Purpose(16*i+k)), generation: -1,
				usesConsumerProtocol: t.opt.NextGen}
			if !t.opt.Manual {
				m.line = c.add(m.name, m)
				m.line.Patient = 10 * Second // JoinGroup waits for the other members.
				t.members = append(t.members, m)
			}
			committer := &offsetCommitter{member: m,
				rng: scenario.Source(c.W.Opt.Seed, scenario.ForTeams+0x80+scenario.Purpose(16*i+k))}
			committer.line = c.add(m.name+"c", committer)
		}
	}
}

// heartbeatInterval is short enough for the member to learn of a rebalance while the others still wait.
func (m *subscriber) heartbeatInterval() Time { return min(m.opt.Session, m.opt.Rebalance) / 4 }

func (m *subscriber) Poll(now Time) kmsg.Request {
	w := m.client.W
	if m.waits(now) || !m.client.known || w.Phase > cluster.PhaseDrain || m.fenced {
		return nil
	}
	m.nextAt = now + m.heartbeatInterval()
	if m.hasCoordinator && m.staleRequests == 0 && w.elsewhere(m.line, m.group.group) {
		m.staleRequests = m.rng.IntN(8)
		return nil
	}
	m.staleRequests = max(m.staleRequests-1, 0)
	req := m.next(w.Phase == cluster.PhaseSafety)
	m.busy = req != nil
	return req
}

// coordinatorTerm identifies the coordinator that the member is connected to.
func (m *subscriber) coordinatorTerm() oracle.CoordinatorTerm {
	n := m.line.Ch.Node
	return m.client.W.Groups.CoordinatorTermOf(n.Self(), n.Life, m.group.group)
}

// mayHangUnnoticed reports whether a member has hung for long in a run that cannot set joinedLate, because only the
// reference model reports assigned generations. No coordinator waits for the SyncGroup of a member that joined late.
func (m *subscriber) mayHangUnnoticed() bool {
	w := m.client.W
	return w.Cfg.BlackBox && w.Now > w.Healed+stabilizeBound/2
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// next returns the member's next request. If erratic is true, the member may also pause, leave or crash.
func (m *subscriber) next(erratic bool) kmsg.Request {
	if m.hasCoordinator && m.usesConsumerProtocol {
		return m.nextHeartbeat(erratic)
	}
	switch {
	case !m.hasCoordinator:
		return &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: m.group.group}
	case m.generation < 0:
		return m.join()
	case m.hangs && (m.joinedAt != m.coordinatorTerm() || m.client.W.Groups.Converted(m.group.group, m.generation)):
		m.resetGeneration() // Neither a new coordinator nor a converted group knows that it never sent SyncGroup.
		return m.join()
	case m.hangs && !erratic && m.mayHangUnnoticed():
		m.resetGeneration()
		return m.join()
	case m.hangs:
		return m.heartbeat()
	case !m.synced && erratic && m.rng.IntN(m.opt.Restless) == 0:
		m.end() // Crash before receiving the assignment.
		return nil
	case !m.synced && !m.hung && !m.joinedLate && m.rng.IntN(m.opt.Restless/5) == 0:
		m.hangs, m.hung = true, !erratic // After the faults stop, it hangs at most once.
		return nil
	case !m.synced:
		return m.sync()
	case erratic && m.rng.IntN(m.opt.Restless) == 0:
		// It resumes late, possibly after its session has expired.
		m.nextAt = m.client.W.Now + Time(m.rng.N(uint64(3*m.opt.Session)))
		return nil
	case erratic && m.rng.IntN(m.opt.Restless) == 0:
		return m.leave()
	case erratic && m.rng.IntN(m.opt.Restless) == 0:
		m.end()
		return nil
	case erratic && m.rng.IntN(m.opt.Restless) == 0:
		m.resetGeneration() // Rejoin voluntarily.
		return m.join()
	}
	return m.heartbeat()
}

func (m *subscriber) heartbeat() kmsg.Request {
	req := kmsg.NewPtrHeartbeatRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 3, 4)))
	req.Group, req.Generation, req.MemberID, req.InstanceID = m.group.group, m.generation, m.id, m.instance()
	return req
}

func (m *subscriber) instance() *string {
	if m.opt.Instance == "" {
		return nil
	}
	return &m.opt.Instance
}

// pickProtocol chooses the protocol of the member's next process.
func (m *subscriber) pickProtocol() {
	if m.group.opt.Mixed && m.client.W.Phase == cluster.PhaseSafety {
		m.usesConsumerProtocol = m.rng.IntN(2) == 0
	}
}

// end simulates a crash. The next process has no state.
func (m *subscriber) end() {
	m.pickProtocol()
	m.id, m.owned = "", nil
	m.resetGeneration()
	m.nextAt = m.client.W.Now + Time(m.rng.N(uint64(2*m.opt.Session)))
}

func (m *subscriber) join() kmsg.Request {
	req := kmsg.NewPtrJoinGroupRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 5, 9)))
	req.Group, req.MemberID, req.InstanceID, req.ProtocolType = m.group.group, m.id, m.instance(), "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = int32(m.opt.Session/Millisecond), int32(m.opt.Rebalance/Millisecond)
	meta := kmsg.NewConsumerMemberMetadata()
	meta.Version, meta.Generation = 3, -1
	for i := range m.client.W.Opt.Topics {
		meta.Topics = append(meta.Topics, m.client.W.Opt.Topics[i].Name)
	}
	name := "range"
	if m.group.opt.Cooperative {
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
	req.Group, req.Generation, req.MemberID, req.InstanceID = m.group.group, m.generation, m.id, m.instance()
	req.GroupAssignment, m.joinedLate = m.plan, true
	return req
}

func (m *subscriber) leave() kmsg.Request {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.SetVersion(int16(scenario.Between(&m.rng, 3, 5)))
	req.Group = m.group.group
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: m.id, InstanceID: m.instance()}}
	m.id, m.owned = "", nil
	m.resetGeneration()
	return req
}

// resetGeneration forgets the generation, so that the member rejoins.
func (m *subscriber) resetGeneration() {
	m.generation, m.synced, m.hangs, m.plan = -1, false, false, nil
}

func (m *subscriber) Answered(req kmsg.Request, resp kmsg.Response) {
	m.busy = false
	switch a := resp.(type) {
	case *kmsg.FindCoordinatorResponse:
		m.hasCoordinator = errcode.Code(a.ErrorCode) == errcode.None
	case *kmsg.ConsumerGroupHeartbeatResponse:
		m.onConsumerHeartbeat(req.(*kmsg.ConsumerGroupHeartbeatRequest), a)
	case *kmsg.JoinGroupResponse:
		m.onJoined(a)
	case *kmsg.SyncGroupResponse:
		if m.handleError(errcode.Code(a.ErrorCode)); a.ErrorCode == 0 {
			m.applyAssignment(assignedIn(a.MemberAssignment))
		}
	case *kmsg.HeartbeatResponse:
		m.handleError(errcode.Code(a.ErrorCode))
	}
}

// assignedIn decodes the partitions in a member's assignment.
func assignedIn(assignment []byte) (list []proto.TopicPartition) {
	a := kmsg.NewConsumerMemberAssignment()
	if len(assignment) == 0 || a.ReadFrom(assignment) != nil {
		return nil
	}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			list = append(list, proto.TopicPartition{Topic: t.Topic, Partition: p})
		}
	}
	return list
}

// handleError reacts to an error as real clients do. Coordinator errors are transient. Any other error means that the
// member was removed or that a rebalance is in progress.
func (m *subscriber) handleError(code errcode.Code) {
	switch code {
	case errcode.None, errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable:
		return
	case errcode.NotCoordinator:
		m.staleRequests = 0
		return
	case fencedInstance: // One of the two members must go. After the faults stop, it does not return.
		m.fenced = m.client.W.Phase != cluster.PhaseSafety
		m.end()
		return
	case groupFull:
		m.groupWasFull = true
		m.end()
		return
	case unknownMember:
		m.id, m.owned = "", nil
	}
	m.resetGeneration()
	m.nextAt = m.client.W.Now
}

// These error codes are specific to group members.
const (
	unknownMember    = errcode.UnknownMemberID
	memberIDRequired = errcode.MemberIDRequired
	groupFull        = errcode.GroupMaxSizeReached
	fencedInstance   = errcode.FencedInstanceID
)

func (m *subscriber) onJoined(a *kmsg.JoinGroupResponse) {
	switch code := errcode.Code(a.ErrorCode); code {
	case errcode.None:
		m.id, m.generation, m.synced, m.plan, m.groupWasFull = a.MemberID, a.Generation, false, nil, false
		m.joinedLate = m.client.W.Groups.Assigned(m.group.group, a.Generation)
		m.joinedAt = m.coordinatorTerm()
		if a.LeaderID == a.MemberID && !a.SkipAssignment {
			m.plan = m.assign(a.Members)
		}
		m.nextAt = m.client.W.Now
	case memberIDRequired:
		m.id, m.nextAt = a.MemberID, m.client.W.Now
	default:
		m.handleError(code)
	}
}

// assign distributes the partitions round-robin. A cooperative member receives a partition only after its previous
// owner has revoked it.
func (m *subscriber) assign(members []kmsg.JoinGroupResponseMember) []kmsg.SyncGroupRequestGroupAssignment {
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
	for i, tp := range m.client.W.partitions() {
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

// applyAssignment adopts an assignment. A cooperative member that revokes a partition rejoins immediately.
func (m *subscriber) applyAssignment(list []proto.TopicPartition) {
	revokes := slices.ContainsFunc(m.owned, func(tp proto.TopicPartition) bool { return !slices.Contains(list, tp) })
	m.owned, m.synced = list, true
	if m.group.opt.Cooperative && revokes {
		m.resetGeneration()
		m.nextAt = m.client.W.Now
	}
}

func (m *subscriber) Lost() { m.busy, m.upToDate = false, false }

func (m *subscriber) Deadline(now Time) (Time, bool) { return m.nextAt, m.nextAt > now && !m.fenced }

// Unfinished requires that all live members that fit into the group are in one generation, and that each partition is
// assigned exactly once (oracle G5).
func (m *subscriber) Unfinished() string {
	t, w := m.group, m.client.W
	if t.members[0] != m {
		return "" // The first member reports for the whole group.
	}
	why := t.describeInstability()
	longest := scenario.ConsumerSession
	for _, o := range t.members {
		longest = max(longest, o.opt.Session+o.opt.Rebalance)
	}
	if why == "" {
		t.stableAt = w.Now
	}
	// A preferred leader election can move the coordinator of a stable group long after the faults.
	deadline := max(w.Healed+stabilizeBound, t.stableAt) + longest
	if why != "" && w.Phase == cluster.PhaseDrain && w.Now > deadline {
		w.Fail(cluster.Liveness, "G5", fmt.Sprintf(
			"a consumer group has not recovered %s after the faults stopped: %s; __consumer_offsets has\n%s",
			w.Now-w.Healed,
			why,
			w.StoredGroups()))
	}
	return why
}

// stabilizeBound is how long a group may take to stabilize, in addition to its members' timeouts.
const stabilizeBound = 30 * Second

func (t *consumerGroup) describeInstability() string {
	generation, taken := int32(-1), map[proto.TopicPartition]int{}
	for _, m := range t.members {
		switch {
		case m.fenced, m.groupWasFull:
			continue
		case !m.synced || m.target != nil || m.usesConsumerProtocol && !m.upToDate ||
			generation >= 0 && m.generation != generation:
			return fmt.Sprintf(
				"group %s has not finished rebalancing: member %s is in generation %d (assignment received=%t)",
				t.group, m.name, m.generation, m.synced)
		}
		generation = m.generation
		for _, tp := range m.owned {
			taken[tp]++
		}
	}
	for _, tp := range t.members[0].client.W.partitions() {
		if generation >= 0 && taken[tp] != 1 {
			return fmt.Sprintf("group %s has not finished rebalancing: in generation %d, %d members own %s-%d, "+
				"expected exactly one owner",
				t.group, generation, taken[tp], tp.Topic, tp.Partition)
		}
	}
	if generation < 0 && slices.ContainsFunc(t.members, func(m *subscriber) bool { return m.groupWasFull }) {
		return t.group + " has no members, but the coordinator rejects new members as if the group were full"
	}
	return ""
}

// partitions returns the partitions of all topics.
func (w *Driver) partitions() (list []proto.TopicPartition) {
	for i := range w.Opt.Topics {
		for p := range w.Opt.Topics[i].Partitions {
			list = append(list, proto.TopicPartition{Topic: w.Opt.Topics[i].Name, Partition: p})
		}
	}
	return list
}

// topicPartitions lists partitions of one topic, in the form that requests use.
type topicPartitions struct {
	Topic      string
	Partitions []int32
}

func byTopic(list []proto.TopicPartition) (out []topicPartitions) {
	for _, tp := range list {
		i := slices.IndexFunc(out, func(t topicPartitions) bool { return t.Topic == tp.Topic })
		if i < 0 {
			i, out = len(out), append(out, topicPartitions{Topic: tp.Topic})
		}
		out[i].Partitions = append(out[i].Partitions, tp.Partition)
	}
	return out
}
