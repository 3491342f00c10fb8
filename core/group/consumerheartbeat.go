package group

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// Members of a consumer group send only heartbeats. A heartbeat joins or leaves the group and reports the subscription
// and the owned partitions. Its response carries the assignment.

// rejection is an error code with a message, which clients log.
type rejection struct {
	code errcode.Code
	why  string
}

func reject(code errcode.Code, format string, args ...any) *rejection {
	return &rejection{code, fmt.Sprintf(format, args...)}
}

func (s *Shard) consumerHeartbeat(in *coordinator.In, r *coordinator.Request, q *kmsg.ConsumerGroupHeartbeatRequest,
	out *coordinator.Out) {
	resp := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	resp.Version = q.Version
	why := s.validateHeartbeat(in, q)
	if why == nil {
		if q.MemberEpoch < 0 {
			why = s.leaveConsumer(in, q, resp, out)
		} else {
			why = s.handleHeartbeat(in, r, q, resp, out)
		}
	}
	if why != nil {
		resp.ErrorCode, resp.ErrorMessage = int16(why.code), &why.why
	}
	reply(out, r.Token, coordinator.ScopeOf(q.Group), resp)
}

// validateHeartbeat performs the checks that do not depend on the state of the group.
func (s *Shard) validateHeartbeat(in *coordinator.In, q *kmsg.ConsumerGroupHeartbeatRequest) *rejection {
	invalid := func(why string) *rejection { return reject(errcode.InvalidRequest, "%s", why) }
	switch {
	case s.config.ClassicOnly:
		return reject(errcode.UnsupportedVersion,
			"The consumer group protocol is not enabled: group.coordinator.rebalance.protocols does not name it.")
	case in.Image.Feature(image.GroupVersion) == 0:
		return reject(errcode.UnsupportedVersion, "The consumer group protocol is not enabled: the level of %s is 0.",
			image.GroupVersion)
	case q.MemberID == "" && (q.Version >= 1 || q.MemberEpoch > 0 || q.MemberEpoch == -1):
		return invalid("MemberId can't be empty.")
	case q.Group == "":
		return invalid("GroupId can't be empty.")
	case q.InstanceID != nil && *q.InstanceID == "":
		return invalid("InstanceId can't be empty.")
	case q.RackID != nil && *q.RackID == "":
		return invalid("RackId can't be empty.")
	case q.MemberEpoch == epochStaticLeave && q.InstanceID == nil:
		return invalid("InstanceId can't be null.")
	case q.MemberEpoch < epochStaticLeave:
		return invalid("MemberEpoch is invalid.")
	case q.MemberEpoch == 0 && q.RebalanceTimeoutMillis == -1:
		return invalid("RebalanceTimeoutMs must be provided in first request.")
	case q.MemberEpoch == 0 && (q.Topics == nil || len(q.Topics) > 0):
		return invalid("TopicPartitions must be empty when (re-)joining.")
	case q.MemberEpoch == 0 && q.SubscribedTopicNames == nil && q.SubscribedTopicRegex == nil:
		return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
	case q.ServerAssignor != nil && !slices.Contains(s.config.Assignors, *q.ServerAssignor):
		return reject(unsupportedAssignor, "ServerAssignor %s is not supported. Supported assignors: %s.",
			*q.ServerAssignor,
			strings.Join(s.config.Assignors, ", "))
	}
	return nil
}

// handleHeartbeat updates the member's metadata, computes a new target assignment if one is due, and advances the
// member's reconciliation.
func (s *Shard) handleHeartbeat(in *coordinator.In, r *coordinator.Request, q *kmsg.ConsumerGroupHeartbeatRequest,
	resp *kmsg.ConsumerGroupHeartbeatResponse, out *coordinator.Out) *rejection {
	if q.MemberID == "" {
		var id record.UUID
		in.Random.Bytes(id[:])
		q.MemberID = id.String()
	}
	m, why := s.admitConsumer(in, q, out)
	if why != nil {
		return why
	}
	next, changed := s.applyHeartbeatFields(r, q, m)
	if changed && next.pattern != m.pattern {
		if why := checkPattern(next.pattern); why != nil {
			return why
		}
	}
	if changed || m.replaces != nil {
		if why := s.storeMember(in, q.Group, m, next, out); why != nil {
			return why
		}
	}
	g := s.groups[q.Group]
	cg := g.consumer
	now := cg.member(q.MemberID)
	subscribes := !slices.Equal(next.topics, m.topics) || next.pattern != m.pattern
	now.setSubject(&r.Subject)
	before := now.assigned.partitions
	if in.Refused == errcode.None {
		s.checkTopicChanges(in, g, out)
		s.updateTargetAssignment(in, g, out)
		cg.reconcile(in, g, now, q, subscribes, out)
	}
	now.deadline = in.Mono + int64(s.sessionTimeoutMs(in, g))*millisecond
	s.scheduleMemberTimer(in, g, now, out)
	resp.MemberID, resp.MemberEpoch, resp.HeartbeatIntervalMillis = &now.id, now.epoch, s.heartbeatInterval(in, g, now)
	isFullRequest := q.RebalanceTimeoutMillis != -1 &&
		(q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil) && q.Topics != nil
	assignmentChanged := !slices.Equal(before, now.assigned.partitions)
	if resend := now.needsResend(in.Mono, assignmentChanged, q); q.MemberEpoch == 0 || isFullRequest ||
		assignmentChanged || resend {
		resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{Topics: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{}}
		for _, t := range byTopic(now.assigned.partitions) {
			resp.Assignment.Topics = append(resp.Assignment.Topics,
				kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: t.id, Partitions: t.partitions})
		}
	}
	return nil
}

// assignmentConfirmed is the value of consumerMember.assignmentSentAt after the member has confirmed its assignment.
const assignmentConfirmed = -1

// needsResend reports whether to send the member its assignment again. Kafka sends an assignment only once, but that
// response can be lost. For example, the coordinator may process a delayed heartbeat from a connection that the client
// has abandoned. The assigned partitions would then never be consumed. The coordinator therefore repeats the assignment
// until the member confirms it, at most once per shortHeartbeatMs. A new coordinator also repeats the assignment once.
func (m *consumerMember) needsResend(now int64, assignmentChanged bool, q *kmsg.ConsumerGroupHeartbeatRequest) bool {
	sentAt := m.assignmentSentAt
	switch {
	case q.Topics != nil && slices.Equal(reportedPartitions(q.Topics), m.assigned.partitions):
		m.assignmentSentAt = assignmentConfirmed
	case assignmentChanged:
		m.assignmentSentAt = now
	case sentAt == 0:
		m.assignmentSentAt = assignmentConfirmed
		return true
	case sentAt != assignmentConfirmed && now >= sentAt+shortHeartbeatMs*millisecond:
		m.assignmentSentAt = now
		return true
	}
	return false
}

// shortHeartbeatMs is the heartbeat interval of a member that is waiting for partitions.
const shortHeartbeatMs = 500

// heartbeatInterval returns the time until the member's next heartbeat, in milliseconds. A member that is waiting for
// partitions gets a shorter interval, but the whole group sends at most two such heartbeats per millisecond.
func (s *Shard) heartbeatInterval(in *coordinator.In, g *group, m *consumerMember) int32 {
	usual := config.OfGroup(in.Image, g.id, config.GroupHeartbeat, s.config.ConsumerBeatMs)
	if cg := g.consumer; m.state == memberUnreleased || cg.epoch > cg.targetEpoch {
		return min(usual, max(shortHeartbeatMs, int32(len(cg.members)/2)))
	}
	return usual
}

// sessionTimeoutMs returns the session timeout of the group's members.
func (s *Shard) sessionTimeoutMs(in *coordinator.In, g *group) int32 {
	return config.OfGroup(in.Image, g.id, config.GroupSession, s.config.ConsumerSessionMs)
}

// scheduleMemberTimer makes the group's timer fire no later than the member's next deadline.
func (s *Shard) scheduleMemberTimer(in *coordinator.In, g *group, m *consumerMember, out *coordinator.Out) {
	s.scheduleTimer(g, m.deadline, out)
	if m.revokeDeadline != 0 {
		s.scheduleTimer(g, m.revokeDeadline, out)
	}
	if m.pattern == "" {
		return
	}
	at := in.Mono + soon // groupDue would mistake a timer in the past for a pause, and restart all sessions
	if p := g.consumer.pattern(m.pattern); p != nil {
		at = max(at, p.due)
	}
	s.scheduleTimer(g, at, out)
}

// admittedMember is the state of a member before a heartbeat is applied. For a new member, isNew is true and only the
// ID is set.
type admittedMember struct {
	consumerMember
	isNew    bool
	replaces *consumerMember // the static member whose instance ID and partitions this member takes over
}

// admitConsumer finds the member that sent a heartbeat, or checks that a new member may join.
func (s *Shard) admitConsumer(
	in *coordinator.In, q *kmsg.ConsumerGroupHeartbeatRequest, out *coordinator.Out,
) (c *admittedMember, why *rejection) {
	isJoining := q.MemberEpoch == 0
	g := s.groups[q.Group]
	if g.shareOrStreamsType() != "" {
		return nil, g.notConsumerGroupError()
	}
	if isJoining && g != nil && g.consumer == nil && g.state() != Empty {
		if q.SubscribedTopicRegex != nil { // a rejected request must not upgrade the group
			if why := checkPattern(*q.SubscribedTopicRegex); why != nil {
				return nil, why
			}
		}
		if why := s.upgrade(in, g, q, out); why != nil {
			return nil, why
		}
		g = s.groups[q.Group]
	}
	if g == nil || g.consumer == nil {
		if !isJoining {
			return nil, reject(groupIDNotFound, "Group %s is not a consumer group.", q.Group)
		}
		return &admittedMember{consumerMember: newConsumerMember(q), isNew: true}, nil
	}
	cg := g.consumer
	m := cg.member(q.MemberID)
	if !s.hasPlace(cg, q.MemberID, q.InstanceID) {
		return nil, s.groupFullError()
	}
	if q.InstanceID != nil {
		return cg.admitStaticMember(q, isJoining)
	}
	switch {
	case m == nil && !isJoining:
		return nil, reject(unknownMemberID, "Member %s is not a member of group %s.", q.MemberID, q.Group)
	case m == nil:
		return &admittedMember{consumerMember: newConsumerMember(q), isNew: true}, nil
	}
	return &admittedMember{consumerMember: *m}, m.checkEpoch(q)
}

// hasPlace reports whether group.consumer.max.size admits a member. A restarted static member has a new member ID, but
// takes the place of its predecessor.
func (s *Shard) hasPlace(cg *consumerGroup, memberID string, instanceID *string) bool {
	return len(cg.members) < s.config.ConsumerMaxSize || cg.member(memberID) != nil ||
		instanceID != nil && cg.byInstance[*instanceID] != nil
}

func (s *Shard) groupFullError() *rejection {
	return reject(groupMaxSizeReached, "The consumer group has reached its maximum capacity of %d members.",
		s.config.ConsumerMaxSize)
}

func newConsumerMember(q *kmsg.ConsumerGroupHeartbeatRequest) consumerMember {
	return consumerMember{id: strings.Clone(q.MemberID), rebalanceMs: -1}
}

// admitStaticMember is admitConsumer for static members. A joining member replaces the previous owner of the instance
// ID if that member has left temporarily or uses the classic protocol.
func (cg *consumerGroup) admitStaticMember(
	q *kmsg.ConsumerGroupHeartbeatRequest, isJoining bool,
) (*admittedMember, *rejection) {
	existing := cg.byInstance[*q.InstanceID]
	isActive := existing != nil && existing.epoch != epochStaticLeave && existing.classic == nil
	switch {
	case existing == nil && isJoining && cg.member(q.MemberID) != nil: // a member takes a new instance ID
		return &admittedMember{consumerMember: *cg.member(q.MemberID)}, nil
	case existing == nil && isJoining:
		return &admittedMember{consumerMember: newConsumerMember(q), isNew: true}, nil
	case existing == nil:
		return nil, reject(unknownMemberID, "Instance id %s is unknown.", *q.InstanceID)
	case !isJoining && existing.id != q.MemberID:
		return nil, reject(fencedInstanceID, "Static member %s with instance id %s was fenced by member %s.",
			q.MemberID, *q.InstanceID, existing.id)
	case !isJoining:
		return &admittedMember{consumerMember: *existing}, existing.checkEpoch(q)
	case isActive && existing.id == q.MemberID: // it has missed the response to its join, or was fenced
		return &admittedMember{consumerMember: *existing}, nil
	case isActive:
		return nil, reject(unreleasedInstanceID, "Static member %s with instance id %s cannot join the group "+
			"because the instance id is owned by %s member.",
			q.MemberID, *q.InstanceID, existing.id)
	}
	c := &admittedMember{consumerMember: *existing, replaces: existing}
	c.id, c.epoch, c.previousEpoch = strings.Clone(q.MemberID), 0, 0
	return c, nil
}

// checkEpoch fences a member with the wrong epoch. A member that missed its last epoch bump may continue if it owns
// only partitions that are still assigned to it.
func (m *consumerMember) checkEpoch(q *kmsg.ConsumerGroupHeartbeatRequest) *rejection {
	const abandon = "The member must abandon all its partitions and rejoin."
	switch {
	case q.MemberEpoch == 0 || q.MemberEpoch == m.epoch:
		return nil
	case q.MemberEpoch > m.epoch:
		return reject(fencedMemberEpoch, "The consumer group member has a greater member epoch (%d) "+
			"than the one known by the group coordinator (%d). %s",
			q.MemberEpoch, m.epoch, abandon)
	case q.MemberEpoch == m.previousEpoch && q.Topics != nil:
		if _, unassigned := splitPartitions(reportedPartitions(q.Topics), m.assigned.partitions); len(unassigned) == 0 {
			return nil
		}
	}
	return reject(fencedMemberEpoch, "The consumer group member has a smaller member epoch (%d) "+
		"than the one known by the group coordinator (%d). %s",
		q.MemberEpoch, m.epoch, abandon)
}

func reportedPartitions(topics []kmsg.ConsumerGroupHeartbeatRequestTopic) (list []partitionID) {
	for i := range topics {
		for _, p := range topics[i].Partitions {
			list = append(list, partitionID{topics[i].TopicID, p})
		}
	}
	return sortedPartitions(list)
}

// applyHeartbeatFields returns a copy of the member with the heartbeat's fields applied. Fields that the heartbeat
// omits are unchanged.
func (s *Shard) applyHeartbeatFields(
	r *coordinator.Request, q *kmsg.ConsumerGroupHeartbeatRequest, c *admittedMember,
) (next consumerMember, changed bool) {
	next = c.consumerMember
	update := func(to **string, value *string) {
		if value != nil && (*to == nil || **to != *value) {
			clone := strings.Clone(*value)
			*to, changed = &clone, true
		}
	}
	update(&next.instanceID, q.InstanceID)
	update(&next.rack, q.RackID)
	update(&next.assignor, q.ServerAssignor)
	if q.RebalanceTimeoutMillis != -1 && q.RebalanceTimeoutMillis != next.rebalanceMs {
		next.rebalanceMs, changed = q.RebalanceTimeoutMillis, true
	}
	if names := slices.Clone(q.SubscribedTopicNames); q.SubscribedTopicNames != nil {
		slices.Sort(names)
		if names = slices.Compact(names); !slices.Equal(names, next.topics) {
			for i := range names {
				names[i] = strings.Clone(names[i])
			}
			next.topics, changed = names, true
		}
	}
	if q.SubscribedTopicRegex != nil && *q.SubscribedTopicRegex != next.pattern {
		next.pattern, changed = strings.Clone(*q.SubscribedTopicRegex), true
	}
	if host := r.ClientHost(); r.ClientID != next.clientID || host != next.clientHost {
		next.clientID, next.clientHost, changed = strings.Clone(r.ClientID), host, true
	}
	if next.classic != nil {
		next.classic, changed = nil, true
	}
	return next, changed || c.isNew
}

// firstEpoch is the epoch of a group without members. As in Kafka, the first member raises it to 2.
const firstEpoch = 1

// storeMember writes the changes of a member as one batch. The batch also creates the group if it is new, and bumps the
// group epoch if a new assignment is needed.
func (s *Shard) storeMember(
	in *coordinator.In, id string, previous *admittedMember, next consumerMember, out *coordinator.Out,
) *rejection {
	g := s.groups[id]
	var pairs []coordinator.Pair
	cg := &consumerGroup{epoch: firstEpoch}
	if g != nil && g.consumer != nil {
		cg = g.consumer
	} else if g != nil && g.metadata.exists {
		pairs = append(pairs, coordinator.Pair{Key: groupKey(id)}) // an empty classic group changes its protocol
	}
	if old := previous.replaces; old != nil {
		pairs = append(pairs, memberTombstones(id, old.id)...)
	}
	pairs = append(pairs, next.pair(id))
	if previous.replaces != nil {
		pairs = append(pairs, targetPair(id, next.id, next.target), currentPair(id, next.id, &next.currentAssignment))
	}
	if next.pattern != previous.pattern && len(cg.patterns) > 0 {
		used := cg.usedPatterns([]*consumerMember{previous.replaces, cg.member(next.id)})
		used[next.pattern] = true
		pairs = append(pairs, cg.unusedPatterns(id, used)...)
	}
	// A member that takes over another member's instance ID gives up its own partitions, which need a new owner.
	merges := previous.replaces != nil && previous.replaces.id != next.id && cg.member(next.id) != nil
	if !slices.Equal(next.topics, previous.topics) || next.pattern != previous.pattern || previous.isNew || merges ||
		s.changesAssignor(cg, previous, &next) {
		pairs = append(pairs, cg.epochPair(id, cg.epoch+1, cg.hash))
	}
	if code := in.Refusal(pairs...); code != errcode.None {
		return reject(code, "The coordinator cannot store the member at the moment.")
	}
	out.Write(coordinator.Write{Scope: coordinator.ScopeOf(id), Producer: coordinator.NoProducer, Pairs: pairs})
	if g = s.groups[id]; g.members != nil {
		g.members = nil // drops the unused member IDs of the classic protocol
	}
	return nil
}

// checkTopicChanges bumps the group epoch if the subscribed topics have changed since the last check.
func (s *Shard) checkTopicChanges(in *coordinator.In, g *group, out *coordinator.Out) {
	cg := g.consumer
	// Deleted topics count, or they would hide new ones.
	if topicsCreated := in.Image.TopicCount() + s.deleted; cg.topicsCreated != topicsCreated {
		cg.topicsCreated = topicsCreated
		cg.scheduleRefresh(in.Mono)
	}
	if cg.hashCheckedAt == in.Image.Offset() && cg.epoch == cg.targetEpoch {
		return
	}
	cg.hashCheckedAt = in.Image.Offset()
	hash := cg.topicsHash(in.Image)
	if hash == cg.hash {
		return
	}
	epoch := cg.epoch
	if epoch == cg.targetEpoch {
		epoch++
	}
	cg.write(g, out, cg.epochPair(g.id, epoch, hash))
}

func (cg *consumerGroup) write(g *group, out *coordinator.Out, pairs ...coordinator.Pair) {
	out.Write(coordinator.Write{Scope: g.scope, Producer: coordinator.NoProducer, Pairs: pairs})
}

// topicsHash hashes the IDs and partition counts of the subscribed topics.
func (cg *consumerGroup) topicsHash(img *image.Image) int64 {
	h := xxhash.New()
	for _, name := range cg.subscribed() {
		t, ok := img.Topic(name)
		if !ok {
			continue
		}
		_, _ = h.Write(t.ID[:]) // never fails
		_, _ = h.Write(binary.BigEndian.AppendUint32(nil, uint32(len(t.Partitions))))
	}
	return int64(h.Sum64())
}

// subscribed returns the sorted names of all subscribed topics.
func (cg *consumerGroup) subscribed() (names []string) {
	for name := range cg.lists.topics { // any order: sorted below
		names = append(names, name)
	}
	used := cg.usedPatterns(nil)
	for _, p := range cg.patterns {
		if used[p.expression] {
			names = append(names, p.topics...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// updateTargetAssignment computes a new target assignment if the group epoch has increased. In a large group, it does
// so at most once per assignment interval, because an assignment for each joining member would be too expensive.
func (s *Shard) updateTargetAssignment(in *coordinator.In, g *group, out *coordinator.Out) {
	cg, assignMs := g.consumer, s.config.ConsumerAssignMs
	if in.Config != nil { // prefer the dynamic value
		assignMs = in.Config.Groups.ConsumerAssignMs
	}
	if cg.epoch <= cg.targetEpoch || len(cg.members) > s.config.LargeAbove && cg.assignedAt != 0 &&
		in.Mono < cg.assignedAt+int64(config.OfGroup(in.Image, g.id, config.GroupAssigns, assignMs))*millisecond {
		return
	}
	cg.assignedAt = in.Mono
	readers, topics := cg.assignorInput(in.Image)
	runAssignor(s.assignor(cg), readers, topics)
	var pairs []coordinator.Pair
	for i, m := range cg.members {
		if !slices.Equal(readers[i].newTarget, m.target) {
			pairs = append(pairs, targetPair(g.id, m.id, readers[i].newTarget))
		}
	}
	// The epoch is written last. If a failover loses part of these records, the next coordinator computes the
	// assignment again.
	writeInParts(in, g.scope, append(pairs, targetEpochPair(g.id, cg.epoch)), out)
}

// assignorInput returns the members and their subscribed topics as input for an assignor.
func (cg *consumerGroup) assignorInput(img *image.Image) (readers []*assignorMember, topics []assignorTopic) {
	place := map[string]int{}
	for _, name := range cg.subscribed() {
		if t, ok := img.Topic(name); ok {
			topics = append(topics, assignorTopic{id: t.ID, partitions: int32(len(t.Partitions))})
		}
	}
	slices.SortFunc(topics, func(a, b assignorTopic) int { return strings.Compare(string(a.id[:]), string(b.id[:])) })
	for i := range topics {
		if t, ok := img.TopicByID(topics[i].id); ok {
			place[t.Name] = i
		}
	}
	type subscriptionKey struct {
		list    *topicList
		pattern string
	}
	resolved := map[subscriptionKey][]int{}
	for _, m := range cg.members {
		key := subscriptionKey{m.list, m.pattern}
		indexes, known := resolved[key]
		if !known {
			for _, name := range cg.topicsOfMember(m) {
				if i, ok := place[name]; ok {
					indexes = append(indexes, i)
				}
			}
			slices.Sort(indexes)
			resolved[key] = indexes
		}
		for _, i := range indexes {
			topics[i].subscribers++
		}
		readers = append(readers,
			&assignorMember{id: m.id, instance: text(m.instanceID), topics: indexes, previousTarget: m.target})
	}
	return readers, topics
}

// topicsOfMember returns the names of the topics to which a member subscribes, by name or by pattern.
func (cg *consumerGroup) topicsOfMember(m *consumerMember) []string {
	p := cg.pattern(m.pattern)
	if p == nil || len(p.topics) == 0 {
		return m.topics
	}
	names := slices.Concat(m.topics, p.topics)
	slices.Sort(names)
	return slices.Compact(names)
}

// assignor returns the assignor that most members request. The configured order breaks ties.
func (s *Shard) assignor(cg *consumerGroup) string { return s.preferredAssignor(cg.members) }

// changesAssignor reports whether the update of a member changes the group's assignor.
func (s *Shard) changesAssignor(cg *consumerGroup, previous *admittedMember, next *consumerMember) bool {
	if text(next.assignor) == text(previous.assignor) {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(cg.members), func(m *consumerMember) bool {
		return m.id == next.id || m == previous.replaces
	})
	return s.preferredAssignor(append(others, next)) != s.assignor(cg)
}

func (s *Shard) preferredAssignor(members []*consumerMember) string {
	best, most := s.config.Assignors[0], 0
	for _, name := range s.config.Assignors {
		n := 0
		for _, m := range members {
			if text(m.assignor) == name {
				n++
			}
		}
		if n > most {
			best, most = name, n
		}
	}
	return best
}

// reconcile advances a member by one step toward its target assignment.
func (cg *consumerGroup) reconcile(in *coordinator.In, g *group, m *consumerMember, q *kmsg.ConsumerGroupHeartbeatRequest,
	changed bool, out *coordinator.Out) {
	if !changed && m.state == memberStable && m.epoch == cg.targetEpoch {
		return
	}
	names := cg.topicsOfMember(m)
	r := reconciliation{member: m, owners: cg.owners, targetEpoch: cg.targetEpoch, target: m.target,
		subscriptionChanged: changed,
		reportsOwned:        q.Topics != nil, owned: reportedPartitions(q.Topics),
		subscribed: func(id record.UUID) bool {
			t, ok := in.Image.TopicByID(id)
			_, subscribes := slices.BinarySearch(names, nameOf(t, ok))
			return ok && subscribes
		}}
	next := r.next()
	if next.equal(&m.currentAssignment) {
		return
	}
	next.inheritEpochs(&m.currentAssignment)
	cg.write(g, out, currentPair(g.id, m.id, &next))
	if m.revokeDeadline = 0; m.state == memberUnrevoked {
		m.revokeDeadline = in.Mono + int64(m.rebalanceMs)*millisecond
	}
}

func nameOf(t *image.Topic, ok bool) string {
	if !ok {
		return ""
	}
	return t.Name
}

func (c *currentAssignment) equal(o *currentAssignment) bool {
	return c.epoch == o.epoch && c.previousEpoch == o.previousEpoch && c.state == o.state &&
		slices.Equal(c.assigned.partitions, o.assigned.partitions) &&
		slices.Equal(c.revoking.partitions, o.revoking.partitions)
}

// topicPartitions lists the partitions of one topic.
type topicPartitions struct {
	id         record.UUID
	partitions []int32
}

func byTopic(list []partitionID) (out []topicPartitions) {
	for _, p := range list {
		if n := len(out); n == 0 || out[n-1].id != p.topic {
			out = append(out, topicPartitions{id: p.topic})
		}
		t := &out[len(out)-1]
		t.partitions = append(t.partitions, p.partition)
	}
	return out
}

// ownedPartitionsHeartbeat converts the owned partitions of a classic subscription to a consumer-protocol heartbeat. An
// eager consumer has already revoked all of its partitions.
func ownedPartitionsHeartbeat(
	in *coordinator.In, subscription *kmsg.ConsumerMemberMetadata,
) *kmsg.ConsumerGroupHeartbeatRequest {
	q := &kmsg.ConsumerGroupHeartbeatRequest{Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
	for _, t := range subscription.OwnedPartitions {
		if there, ok := in.Image.Topic(t.Topic); ok {
			q.Topics = append(q.Topics,
				kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: there.ID, Partitions: t.Partitions})
		}
	}
	return q
}
