package group

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
)

const (
	maxShareMemberID = 36 // in characters
	// maxShareTopics limits the topics of a subscription, because each change of the group iterates over the topics of
	// all members.
	maxShareTopics = 10_000
	// shareWaitMs is the first heartbeat interval of a member that waits for the initialization of partitions.
	shareWaitMs = 50
)

func (s *Shard) shareHeartbeat(in *coordinator.In, r *coordinator.Request, q *kmsg.ShareGroupHeartbeatRequest,
	out *coordinator.Out) {
	resp := &kmsg.ShareGroupHeartbeatResponse{Version: q.Version}
	why := checkShareHeartbeat(q)
	var m *shareMember
	if why == nil {
		m, why = s.admitShareMember(in, q)
	}
	switch {
	case why != nil:
	case q.MemberEpoch == -1:
		if why = removeShareMembers(in, s.groups[q.GroupID], []*shareMember{m}, out); why == nil {
			resp.MemberID, resp.MemberEpoch = &m.id, -1
		}
	default:
		why = s.handleShareHeartbeat(in, r, m, resp, out)
	}
	resp.ErrorCode, resp.ErrorMessage = why.fields()
	reply(out, r.Token, coordinator.ScopeOf(q.GroupID), resp)
}

// fields returns the error code and message for a response. A nil receiver means success.
func (r *rejection) fields() (int16, *string) {
	if r == nil {
		return 0, nil
	}
	return int16(r.code), &r.why
}

func checkShareHeartbeat(q *kmsg.ShareGroupHeartbeatRequest) *rejection {
	blank := func(s string) bool { return strings.TrimSpace(s) == "" }
	switch {
	case blank(q.MemberID) || utf8.RuneCountInString(q.MemberID) > maxShareMemberID:
		return reject(errcode.InvalidRequest, "MemberId must have 1 to %d characters.", maxShareMemberID)
	case blank(q.GroupID):
		return reject(errcode.InvalidRequest, "GroupId can't be empty.")
	case q.RackID != nil && blank(*q.RackID):
		return reject(errcode.InvalidRequest, "RackId can't be empty.")
	case q.MemberEpoch == 0 && len(q.SubscribedTopicNames) == 0:
		return reject(errcode.InvalidRequest, "A member that joins must subscribe to at least one topic.")
	case len(q.SubscribedTopicNames) > maxShareTopics:
		return reject(errcode.InvalidRequest, "A member can subscribe to at most %d topics.", maxShareTopics)
	case q.MemberEpoch < -1:
		return reject(errcode.InvalidRequest, "MemberEpoch is invalid.")
	}
	return nil
}

// admitShareMember returns the sender of a heartbeat. A new member is not yet part of the group.
func (s *Shard) admitShareMember(in *coordinator.In, q *kmsg.ShareGroupHeartbeatRequest) (*shareMember, *rejection) {
	isJoining := q.MemberEpoch == 0
	if why := checkShareBrokers(in); why != nil && isJoining {
		return nil, why
	}
	if isJoining && s.groups[q.GroupID] == nil {
		return &shareMember{}, nil
	}
	g, why := s.findShare(q.GroupID)
	if why != nil {
		return nil, why
	}
	sg := g.share
	switch m := sg.member(q.MemberID); {
	case m != nil && q.MemberEpoch > 0 && q.MemberEpoch != m.epoch && q.MemberEpoch != m.previous:
		return nil, reject(fencedMemberEpoch, "The member sent epoch %d, but its epoch is %d. It must rejoin the "+
			"group.", q.MemberEpoch, m.epoch)
	case m != nil:
		return m, nil
	case len(sg.members) >= in.Config.Shares.MaxSize && q.MemberEpoch != -1:
		return nil, reject(groupMaxSizeReached, "The share group has reached group.share.max.size, which is %d.",
			in.Config.Shares.MaxSize)
	case !isJoining:
		return nil, reject(unknownMemberID, "Member %s is not a member of group %s.", q.MemberID, q.GroupID)
	case sg.operation != nil && sg.operation.client != nil:
		return nil, shareBusy()
	}
	return &shareMember{}, nil
}

// checkShareBrokers rejects the cluster's first use of share groups while a broker does not implement them.
func checkShareBrokers(in *coordinator.In) *rejection {
	if _, exists := in.Image.Topic(config.ShareStateTopic); exists {
		return nil
	}
	if why := config.TopicBlocked(in.Image, config.ShareStateTopic); why != "" {
		return reject(errcode.UnsupportedVersion, "%s", why)
	}
	return nil
}

// handleShareHeartbeat updates a member and advances its assignment. It renews the member's session even while the log
// rejects writes.
func (s *Shard) handleShareHeartbeat(in *coordinator.In, r *coordinator.Request, m *shareMember,
	resp *kmsg.ShareGroupHeartbeatResponse, out *coordinator.Out) *rejection {
	q := r.Body.(*kmsg.ShareGroupHeartbeatRequest)
	if why := s.storeShareMember(in, r, m, out); why != nil {
		return why
	}
	g := s.groups[q.GroupID]
	sg, settings := g.share, config.ShareGroupOf(in.Config, in.Image, g.id)
	m = sg.member(q.MemberID)
	// A member that sends its previous epoch has missed the response that contained its assignment.
	before, missed := m.assigned, q.MemberEpoch != m.epoch
	if in.Refused == errcode.None {
		s.rebalanceShare(in, g, settings.AssignMs, out)
		m.reconcile(in, g, out)
		s.initializeShare(in, g, out)
	}
	m.deadline = in.Mono + int64(settings.SessionMs)*millisecond
	s.scheduleTimer(g, m.deadline, out)
	resp.MemberID, resp.MemberEpoch = &m.id, m.epoch
	resp.HeartbeatIntervalMillis = sg.heartbeatInterval(in, settings.HeartbeatMs)
	if q.SubscribedTopicNames != nil || missed || !slices.Equal(before, m.assigned) {
		a := &kmsg.ShareGroupHeartbeatResponseAssignment{}
		for _, t := range byTopic(m.assigned) {
			a.TopicPartitions = append(a.TopicPartitions,
				kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{TopicID: t.id, Partitions: t.partitions})
		}
		resp.Assignment = a
	}
	return nil
}

// storeShareMember writes a member's metadata if it has changed. A new subscription starts a new group epoch.
func (s *Shard) storeShareMember(in *coordinator.In, r *coordinator.Request, m *shareMember,
	out *coordinator.Out) *rejection {
	q, next := r.Body.(*kmsg.ShareGroupHeartbeatRequest), m.ShareMember
	next.ClientID, next.ClientHost = r.ClientID, r.ClientHost()
	if q.RackID != nil {
		next.RackID = q.RackID
	}
	if q.SubscribedTopicNames != nil {
		next.Topics = sortedNames(q.SubscribedTopicNames)
	}
	sameTopics := slices.Equal(next.Topics, m.Topics)
	if sameTopics && next.ClientID == m.ClientID && next.ClientHost == m.ClientHost &&
		text(next.RackID) == text(m.RackID) {
		return nil
	}
	pairs := []coordinator.Pair{recordPair(records.TypeShareMember, &next, q.GroupID, q.MemberID)}
	if !sameTopics {
		epoch, members := int32(firstShareEpoch), []*shareMember{{ShareMember: next}}
		if g := s.groups[q.GroupID]; g != nil {
			epoch, members = g.share.epoch, append(members, g.share.membersExcept(m)...)
		}
		_, hash := subscribedShareTopics(in.Image, members)
		pairs = append(pairs, shareEpochPair(q.GroupID, epoch+1, hash))
	}
	return writeBatch(in, q.GroupID, out, pairs...)
}

func (sg *shareGroup) membersExcept(removed ...*shareMember) []*shareMember {
	return slices.DeleteFunc(slices.Clone(sg.members), func(m *shareMember) bool { return slices.Contains(removed, m) })
}

// reconcile moves a member directly to its target assignment, because share groups have no revocation. The target may
// predate a change of the member's subscription or the deletion of a topic, so reconcile omits the partitions of such
// topics.
func (m *shareMember) reconcile(in *coordinator.In, g *group, out *coordinator.Out) {
	next := records.ShareAssignment{Epoch: m.epoch, PreviousEpoch: m.previous}
	if m.epoch != g.share.targetEpoch {
		next.Epoch, next.PreviousEpoch = g.share.targetEpoch, m.epoch
	} else if g.share.epoch <= g.share.targetEpoch {
		return
	}
	assigned := slices.DeleteFunc(slices.Clone(m.target), func(p partitionID) bool {
		t, ok := in.Image.TopicByID(p.topic)
		return !ok || !containsTopic(m.Topics, t.Name)
	})
	if next.Epoch != m.epoch || !slices.Equal(assigned, m.assigned) {
		next.Assigned = storedTopics(assigned, nil)
		writeBatch(in, g.id, out, recordPair(records.TypeShareAssignment, &next, g.id, m.id))
	}
}

// heartbeatInterval returns the time until a member's next heartbeat, which is shorter while an assignment is imminent.
// The longer an initialization takes, the closer the interval gets to the usual one.
func (sg *shareGroup) heartbeatInterval(in *coordinator.In, usual int32) int32 {
	switch {
	case sg.waitingSince != 0:
		return int32(min(int64(usual), max(shareWaitMs, (in.Mono-sg.waitingSince)/millisecond/4)))
	case sg.epoch > sg.targetEpoch:
		return min(usual, shortHeartbeatMs)
	}
	return usual
}

// removeShareMembers writes one batch for each removed member. Each batch includes a new group epoch, so the state
// stays consistent if a failover loses the later batches.
func removeShareMembers(in *coordinator.In, g *group, removed []*shareMember, out *coordinator.Out) *rejection {
	sg := g.share
	_, hash := subscribedShareTopics(in.Image, sg.membersExcept(removed...))
	for _, m := range removed {
		pairs := append(shareMemberTombstones(g.id, m.id), shareEpochPair(g.id, sg.epoch+1, hash))
		if len(sg.members) == 1 {
			pairs = append(pairs, shareTargetEpochPair(g.id, sg.epoch+1))
			sg.waitingSince, sg.assignedAt = 0, 0
		}
		if why := writeBatch(in, g.id, out, pairs...); why != nil {
			return why
		}
		sg.unusedEpoch = sg.epoch
	}
	return nil
}

// shareDue removes the members whose sessions have expired. It starts a full session for members that were just
// loaded, and for all members if the timer is so late that the node must have been paused.
func (s *Shard) shareDue(in *coordinator.In, g *group, late int64, out *coordinator.Out) {
	if g.share.unreadable {
		return
	}
	sessionMs := config.ShareGroupOf(in.Config, in.Image, g.id).SessionMs
	var removed []*shareMember
	for _, m := range g.share.members {
		if session := int64(sessionMs) * millisecond; m.deadline == 0 || late > session/2 {
			m.deadline = in.Mono + session
		}
		if m.deadline > in.Mono {
			s.scheduleTimer(g, m.deadline, out)
		} else {
			removed = append(removed, m)
		}
	}
	if len(removed) > 0 && removeShareMembers(in, g, removed, out) != nil {
		s.scheduleTimer(g, in.Mono+retryMs*millisecond, out)
		return
	}
	for _, m := range removed {
		g.explainRemoval(in, m.id, missedSession, sessionMs)
	}
}
