package model

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp/syntax"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/image"
	"odradek/core/record"
)

// This file models consumer groups (KIP-848), including their members that use the classic protocol. The coordinator
// chooses the target assignment, and the model checks that it is valid.

func (g *storedGroup) static(instance *string) *modernMember {
	return firstWhere(g.members(), func(m *modernMember) bool {
		return instance != nil && m.InstanceID != nil && *m.InstanceID == *instance
	})
}

// full reports whether a group has no room for a member. A static member has the place of its instance ID.
func (g *storedGroup) full(id string, instance *string, maxSize int) bool {
	return g.member(id) == nil && g.static(instance) == nil && len(g.members()) >= maxSize
}

// sender returns the member that has sent a request. For a member that joins, it returns its predecessor, or nil.
func (g *storedGroup) sender(id string, instance *string, joins bool) (*modernMember, errcode.Code) {
	switch m, static := g.member(id), g.static(instance); {
	case joins:
		return cmp.Or(static, m), errcode.None
	case static != nil && static != m:
		return nil, errcode.FencedInstanceID
	case m == nil || instance != nil && static == nil:
		return nil, errcode.UnknownMemberID
	default:
		return m, errcode.None
	}
}

// fenced reports whether a heartbeat has a wrong epoch. A member that has missed a response may send its previous one,
// if it reports only partitions that it still has.
func (m *modernMember) fenced(epoch int32, reportsSubset bool) bool {
	return epoch != 0 && epoch != m.epoch && (epoch > m.epoch || epoch != m.previous || !reportsSubset)
}

// leave removes a member. With the epoch -2, a static member stays and keeps its partitions.
func (r *groupRequest) leave(id string, instance *string, epoch int32, resp kmsg.Response) {
	m, code := r.g.sender(id, instance, false)
	if r.reject(code) || r.cannotWrite() {
		return
	}
	was, before := *m, *r.g.modern[0]
	if r.c.sender = id; epoch == -1 {
		r.c.leaving = append(r.c.leaving, m)
	}
	r.c.apply(-1)
	r.c.require(epoch == -1 || m.epoch == -2 && slices.Equal(m.assigned, was.assigned), r.id,
		"static member %s has left, but has the assignment %+v", id, m.memberAssignment)
	r.c.require(epoch == -2 || len(r.g.modern) == 0 || r.g.modern[0].epoch > before.epoch, r.id,
		"member %s has left without a new group epoch", id)
	r.accept(resp)
}

// admit starts the changes of a member, and returns a copy of its state. A successor takes over from a static member.
func (r *groupRequest) admit(id string, m *modernMember, succeeds bool) modernMember {
	if r.c.sender, r.c.joined = id, r.g; m == nil {
		return modernMember{id: id}
	}
	was := *m
	if succeeds {
		was.id, was.epoch, was.previous, r.c.leaving = id, 0, 0, append(r.c.leaving, m)
	}
	return was
}

// stored applies the records of the step, and returns the member if its record has the expected value.
func (r *groupRequest) stored(id string, want records.Value, got func(*modernMember) records.Value) *modernMember {
	r.c.apply(-1)
	m := r.g.member(id)
	if !r.c.require(m != nil, r.id, "member %q was not stored after %s", id, lazyFormat{r.request}) {
		return nil
	}
	if !bytes.Equal(records.Encode(want), records.Encode(got(m))) {
		r.c.require(false, r.id, "member %s was stored as %s, expected %s", id, format(got(m)), format(want))
	}
	r.c.renew(r.g, m)
	return m
}

func memberMetadata(m *modernMember) records.Value { return &m.MemberMetadata }

func (r *groupRequest) consumerHeartbeat(q *kmsg.ConsumerGroupHeartbeatRequest) {
	c, g, id, joins := r.c, r.g, q.MemberID, q.MemberEpoch == 0
	_, badPattern := syntax.Parse(orBlank(q.SubscribedTopicRegex), syntax.Perl)
	if badPattern != nil {
		r.rejections = append(r.rejections, errcode.InvalidRegularExpression)
	}
	if r.rejectIf(g.kind() != consumerType && (!joins || len(g.modern) > 0), errcode.GroupIDNotFound) {
		return
	} else if q.MemberEpoch < 0 {
		r.leave(id, q.InstanceID, q.MemberEpoch, &kmsg.ConsumerGroupHeartbeatResponse{MemberID: &id,
			MemberEpoch: q.MemberEpoch})
		return
	} else if g.live.state != classicEmpty && (r.rejectIf(badPattern != nil, errcode.InvalidRegularExpression) ||
		!r.upgrade(id, q.InstanceID)) {
		return
	}
	var owned []groupPartition
	for _, t := range q.Topics {
		for _, number := range t.Partitions {
			owned = append(owned, groupPartition{string(t.TopicID[:]), number})
		}
	}
	m, code := g.sender(id, q.InstanceID, joins)
	succeeds := joins && g.static(q.InstanceID) != nil && (m.id != id || m.epoch == -2 || m.Classic != nil)
	if r.rejectIf(g.full(id, q.InstanceID, c.Config.Groups.ConsumerMaxSize), errcode.GroupMaxSizeReached) ||
		r.reject(code) ||
		r.rejectIf(succeeds && m.epoch != -2 && m.Classic == nil, errcode.UnreleasedInstanceID) ||
		r.rejectIf(!joins && m.fenced(q.MemberEpoch, q.Topics != nil && len(partitionsOutside(owned, m.assigned)) == 0),
			errcode.FencedMemberEpoch) || r.rejectIf(badPattern != nil, errcode.InvalidRegularExpression) {
		return
	}
	old := cmp.Or(m, &modernMember{}).MemberMetadata
	next := records.MemberMetadata{Subscriber: records.Subscriber{InstanceID: cmp.Or(q.InstanceID, old.InstanceID),
		RackID: cmp.Or(q.RackID, old.RackID), ClientID: r.from.ClientID, ClientHost: r.from.ClientHost(),
		Topics: old.Topics}, Regex: *cmp.Or(q.SubscribedTopicRegex, &old.Regex),
		RebalanceTimeoutMs: old.RebalanceTimeoutMs, Assignor: cmp.Or(q.ServerAssignor, old.Assignor)}
	if q.SubscribedTopicNames != nil {
		next.Topics = distinct(slices.Clone(q.SubscribedTopicNames))
	}
	if q.RebalanceTimeoutMillis != -1 {
		next.RebalanceTimeoutMs = q.RebalanceTimeoutMillis
	}
	if c.Refuses && (succeeds || !bytes.Equal(records.Encode(&next), records.Encode(&old))) && r.cannotWrite() {
		return
	}
	was := r.admit(cmp.Or(id, c.writtenMember()), m, succeeds)
	if m = r.advance(&was, m == nil, &next, owned, q.Topics != nil); m == nil {
		return
	}
	r.acceptHeartbeat(q, &was, m, owned)
}

// acceptHeartbeat requires the response to a heartbeat that has changed a member from was to m.
func (r *groupRequest) acceptHeartbeat(q *kmsg.ConsumerGroupHeartbeatRequest, was, m *modernMember,
	owned []groupPartition) {
	c := r.c
	a, resp := r.g.as(consumerType), &kmsg.ConsumerGroupHeartbeatResponse{MemberID: &m.id, MemberEpoch: m.epoch}
	if _, resp.HeartbeatIntervalMillis = c.Intervals(r.image, consumerType, r.id); m.state == memberUnreleased ||
		a.epoch > a.targetEpoch {
		resp.HeartbeatIntervalMillis = min(resp.HeartbeatIntervalMillis, 500) // a documented difference from Kafka
	}
	resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{}
	eachTopicOf(m.assigned, func(id record.UUID, numbers []int32) {
		if t, ok := r.image.TopicByID(id); !ok || r.permits(describe, onTopic, t.Name) {
			resp.Assignment.Topics = append(resp.Assignment.Topics,
				kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: id, Partitions: numbers})
		}
	})
	full := q.RebalanceTimeoutMillis != -1 && q.Topics != nil && (q.SubscribedTopicNames != nil ||
		q.SubscribedTopicRegex != nil)
	if confirmed := q.Topics != nil && slices.Equal(sortedPartitions(owned), m.assigned); !full &&
		slices.Equal(was.assigned, m.assigned) {
		r.choose = func(actual kmsg.Response) { // Odradek repeats an assignment that may have been lost
			if confirmed || actual.(*kmsg.ConsumerGroupHeartbeatResponse).Assignment == nil {
				resp.Assignment = nil
			}
		}
	}
	r.accept(resp)
}

// advance checks the records of a heartbeat: the member, the group epoch, the target and the member's assignment.
func (r *groupRequest) advance(was *modernMember, isNew bool, next *records.MemberMetadata, owned []groupPartition,
	reported bool) *modernMember {
	c, before := r.c, *cmp.Or(r.g.as(consumerType), &modernGroup{epoch: 1})
	assignor := before.assignor(c.Config.Groups.Assignors)
	size := len(before.members)
	m := r.stored(was.id, next, memberMetadata)
	if m == nil || c.Refuses {
		return m
	}
	a, resubscribed := r.g.as(consumerType), !slices.Equal(was.Topics, m.Topics) || was.Regex != m.Regex
	cause := isNew || len(a.members) < size || resubscribed || assignor != a.assignor(c.Config.Groups.Assignors)
	r.checkEpoch(a, &before, cause)
	r.checkTarget(a)
	if want := a.reconcile(r.image, m, was.memberAssignment, owned, reported); !m.equal(&want) {
		c.require(false, r.id, "member %s with the target %q went from %+v to %+v, expected %+v", m.id, m.target,
			was.memberAssignment, m.memberAssignment, want)
	}
	return m
}

// checkEpoch verifies that a heartbeat starts a group epoch exactly if it has a cause or the topics have changed.
func (r *groupRequest) checkEpoch(a, before *modernGroup, cause bool) {
	r.c.require(cause == (a.epoch > before.epoch) || a.hash != before.hash && !cause, r.id,
		"a request of member %s has changed the group epoch from %d to %d (a new epoch was due: %t)", r.c.sender,
		before.epoch, a.epoch, cause)
}

// reconcile returns the next assignment of a member. The member revokes partitions before it gets a new epoch, and gets
// a partition only when no other member holds it.
func (a *modernGroup) reconcile(img *image.Image, m *modernMember, was memberAssignment, owned []groupPartition,
	reported bool) memberAssignment {
	owns := func(list []groupPartition) bool {
		return len(list) > 0 && (!reported || len(partitionsOutside(list, owned)) < len(list))
	}
	subscribed := func(p groupPartition) bool {
		t, ok := img.TopicByID(record.UUID([]byte(p.of)))
		return ok && a.subscribes(m, t.Name)
	}
	if was.state == memberStable && was.epoch == a.targetEpoch ||
		was.state == memberUnrevoked && (!reported || owns(was.revoking)) {
		// Only a heartbeat that changes the subscription revokes partitions before the next target.
		kept := partitionsWhere(was.assigned, subscribed)
		if len(kept) == len(was.assigned) || m.equal(&was) {
			return was
		}
		if all := slices.Concat(was.revoking, partitionsOutside(was.assigned, kept)); owns(all) {
			return memberAssignment{was.epoch, was.epoch, memberUnrevoked, kept, sortedPartitions(all)}
		}
		return memberAssignment{was.epoch, was.epoch, was.state, kept, was.revoking}
	}
	target := partitionsWhere(m.target, subscribed)
	if lost := partitionsOutside(was.assigned, target); owns(lost) {
		return memberAssignment{was.epoch, was.epoch, memberUnrevoked, partitionsOutside(was.assigned, lost), lost}
	}
	free := partitionsWhere(target, func(p groupPartition) bool { return !a.heldByOther(m.id, p) })
	if len(free) < len(target) {
		return memberAssignment{a.targetEpoch, was.epoch, memberUnreleased, free, nil}
	}
	return memberAssignment{a.targetEpoch, was.epoch, memberStable, free, nil}
}

// assignor returns the assignor that most members prefer.
func (a *modernGroup) assignor(configured []string) string {
	votes := map[string]int{}
	for _, m := range a.members {
		votes[orBlank(m.Assignor)]++
	}
	return slices.MaxFunc(configured, func(x, y string) int { return votes[x] - votes[y] })
}

// checkTarget verifies that the target assignment gives each subscribed partition to one subscriber, and that no member
// could pass a partition to one that has two fewer. The range assignor balances each topic separately.
func (r *groupRequest) checkTarget(a *modernGroup) {
	c, targets, subscribed := r.c, 0, 0
	if a.epoch > a.targetEpoch {
		c.require(len(a.members) > c.Config.Groups.LargeAbove, r.id, "epoch %d has no target assignment", a.epoch)
		return
	}
	uniform := a.assignor(c.Config.Groups.Assignors) == "uniform"
	for t := range r.image.Topics() {
		count := func(m *modernMember) int {
			if uniform {
				return len(m.target)
			}
			return len(partitionsWhere(m.target, func(p groupPartition) bool { return p.of == string(t.ID[:]) }))
		}
		subscribers := slices.DeleteFunc(slices.Clone(a.members),
			func(m *modernMember) bool { return !a.subscribes(m, t.Name) })
		for i := 0; i < len(t.Partitions) && len(subscribers) > 0; i++ {
			p := groupPartition{string(t.ID[:]), int32(i)}
			owner := firstWhere(subscribers, func(m *modernMember) bool { return slices.Contains(m.target, p) })
			least := slices.MinFunc(subscribers, func(x, y *modernMember) int { return count(x) - count(y) })
			if subscribed++; owner == nil || count(owner) > count(least)+1 {
				c.promise(false, r.id, "the target of epoch %d gives %s-%d to no subscriber, or to one with two "+
					"partitions more than %s: %s", a.epoch, t.Name, i, least.id, a.describeTargets())
			}
		}
	}
	for _, m := range a.members {
		targets += len(m.target)
	}
	c.promise(targets == subscribed, r.id, "the target of epoch %d has %d partitions, but the members subscribe to %d",
		a.epoch, targets, subscribed)
}

func (a *modernGroup) describeTargets() (text string) {
	for _, m := range a.members {
		text += fmt.Sprintf("%s (assignor %q, topics %q, pattern %q) has", m.id, orBlank(m.Assignor), m.Topics, m.Regex)
		eachTopicOf(m.target, func(id record.UUID, numbers []int32) { text += fmt.Sprint(" ", id, numbers) })
		text += "; "
	}
	return text
}

// upgrade converts a classic group with members, and reports whether that is possible.
func (r *groupRequest) upgrade(joining string, instance *string) bool {
	l, cfg := r.g.live, &r.c.Config.Groups
	assigned, all, malformed := map[string][]groupPartition{}, []groupPartition{}, false
	for _, m := range l.members {
		var subscription kmsg.ConsumerMemberMetadata
		var assignment kmsg.ConsumerMemberAssignment
		malformed = malformed || subscription.ReadFrom(m.protocols[0].Metadata) != nil ||
			len(m.assignment) > 0 && (assignment.ReadFrom(m.assignment) != nil || len(assignment.UserData) > 0)
		for _, t := range assignment.Topics {
			assigned[m.id] = append(assigned[m.id], r.existing(t.Topic, t.Partitions)...)
		}
		assigned[m.id] = partitionsOutside(assigned[m.id], all) // the first of two owners keeps a partition
		all = append(all, assigned[m.id]...)
	}
	hasPlace := l.member(joining) != nil || l.static(instance) != nil
	if r.rejectIf(!cfg.Upgrade || l.protocolType != consumerType || len(l.members) > cfg.ConsumerMaxSize,
		errcode.GroupIDNotFound) ||
		r.rejectIf(len(l.members) == cfg.ConsumerMaxSize && !hasPlace, errcode.GroupMaxSizeReached) ||
		r.rejectIf(malformed, errcode.GroupIDNotFound) || r.cannotWrite() {
		return false
	}
	r.c.joined = r.g
	r.c.apply(1)
	for _, old := range l.members {
		old.interrupt(errcode.RebalanceInProgress)
		m := r.g.member(old.id)
		r.c.require(m != nil && m.Classic != nil && m.epoch == l.generation &&
			slices.Equal(m.assigned, sortedPartitions(assigned[old.id])), r.id,
			"member %s has not kept its generation and partitions in the upgrade", old.id)
		moving := partitionsOutside(r.reportedBy(old, l.protocol), all)
		all = append(all, moving...)
		r.c.require(m == nil || slices.Equal(m.revoking, sortedPartitions(moving)), r.id,
			"member %s still reads the unassigned partitions %q, but need not revoke them", old.id, moving)
	}
	return true
}

// reportedBy returns the partitions that a classic member owned when it last joined.
func (r *groupRequest) reportedBy(m *classicMember, protocol string) (owned []groupPartition) {
	var subscription kmsg.ConsumerMemberMetadata
	selected := slices.IndexFunc(m.protocols,
		func(p kmsg.JoinGroupRequestProtocol) bool { return p.Name == protocol })
	if subscription.ReadFrom(m.protocols[max(selected, 0)].Metadata) != nil {
		return nil
	}
	for _, t := range subscription.OwnedPartitions {
		owned = append(owned, r.existing(t.Topic, t.Partitions)...)
	}
	return owned
}

// existing returns those of the given partitions that exist.
func (r *groupRequest) existing(topic string, numbers []int32) (list []groupPartition) {
	for _, number := range numbers {
		if t, ok := r.image.Topic(topic); ok && int(number) < len(t.Partitions) {
			list = append(list, groupPartition{string(t.ID[:]), number})
		}
	}
	return list
}

// joinConsumers handles JoinGroup in a consumer group. The member epoch is the generation, and there is no leader.
func (r *groupRequest) joinConsumers(q *kmsg.JoinGroupRequest) {
	c, g, cfg := r.c, r.g, &r.c.Config.Groups
	common := slices.ContainsFunc(q.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		return !slices.ContainsFunc(g.members(), func(m *modernMember) bool {
			return m.Classic != nil && !slices.ContainsFunc(m.Classic.Protocols,
				func(other records.ClassicProtocol) bool { return other.Name == p.Name })
		})
	})
	if r.rejectIf(!cfg.Upgrade && !cfg.Downgrade, errcode.InconsistentGroupProtocol) ||
		r.rejectIf(g.full(q.MemberID, q.InstanceID, cfg.ConsumerMaxSize), errcode.GroupMaxSizeReached) ||
		r.rejectIf(q.ProtocolType != consumerType || !common, errcode.InconsistentGroupProtocol) {
		return
	}
	if q.MemberID == "" && q.InstanceID == nil && q.Version >= 4 {
		resp := &kmsg.JoinGroupResponse{ErrorCode: int16(errcode.MemberIDRequired), Generation: -1}
		r.choose = func(actual kmsg.Response) {
			resp.MemberID = cmp.Or(actual.(*kmsg.JoinGroupResponse).MemberID, "any ID")
		}
		r.acceptNow(resp)
		return
	}
	var subscription kmsg.ConsumerMemberMetadata
	m, code := g.sender(q.MemberID, q.InstanceID, q.MemberID == "" || q.InstanceID == nil)
	if r.reject(code) || r.rejectIf(subscription.ReadFrom(q.Protocols[0].Metadata) != nil,
		errcode.InconsistentGroupProtocol) || r.cannotWrite() {
		return
	}
	var joined classicMember
	joined.update(q)
	was := r.admit(cmp.Or(q.MemberID, c.writtenMember()), m, m != nil && q.MemberID == "")
	next := records.MemberMetadata{Subscriber: records.Subscriber{InstanceID: cmp.Or(q.InstanceID, was.InstanceID),
		RackID: cmp.Or(subscription.Rack, was.RackID), ClientID: r.from.ClientID, ClientHost: r.from.ClientHost(),
		Topics: distinct(subscription.Topics)}, RebalanceTimeoutMs: joined.rebalanceMs, Assignor: was.Assignor,
		Classic: &records.ClassicMember{SessionTimeoutMs: joined.sessionMs}}
	for _, p := range q.Protocols {
		next.Classic.Protocols = append(next.Classic.Protocols,
			records.ClassicProtocol{Name: p.Name, Metadata: p.Metadata})
	}
	resp := &kmsg.JoinGroupResponse{ProtocolType: new(consumerType), Protocol: &q.Protocols[0].Name, MemberID: was.id}
	var owned []groupPartition
	for _, t := range subscription.OwnedPartitions {
		owned = append(owned, r.existing(t.Topic, t.Partitions)...)
	}
	if cfg.Downgrade && len(g.members()) <= cfg.MaxSize && len(c.Coordinator.Membership(r.id).IDs) > 0 {
		c.apply(-1) // checkMembers verifies that only classic members remain
		resp.Generation, resp.Protocol = g.live.generation, new(g.live.protocol)
	} else if m = r.advance(&was, m == nil, &next, owned, true); m != nil {
		resp.Generation, m.revokeBy = m.epoch, c.after(m.RebalanceTimeoutMs)
	}
	r.accept(resp)
}

// classicSender returns the classic member of a consumer group that has sent a request, or rejects the request.
func (r *groupRequest) classicSender(id string, instance *string, generation int32) *modernMember {
	m, code := r.g.sender(id, instance, false)
	if r.reject(code) || r.rejectIf(m.Classic == nil, errcode.UnknownMemberID) ||
		r.rejectIf(m.epoch != generation, errcode.IllegalGeneration) {
		return nil
	}
	return m
}

func (r *groupRequest) syncConsumer(q *kmsg.SyncGroupRequest) {
	m := r.classicSender(q.MemberID, q.InstanceID, q.Generation)
	if m == nil ||
		r.rejectIf(syncConflicts(q, consumerType, m.Classic.Protocols[0].Name), errcode.InconsistentGroupProtocol) ||
		r.rejectIf(m.epoch < r.g.as(consumerType).targetEpoch && m.state != memberUnrevoked,
			errcode.RebalanceInProgress) {
		return
	}
	assignment := kmsg.ConsumerMemberAssignment{Version: min(int16(m.Classic.Protocols[0].Metadata[1]), 3)}
	eachTopicOf(m.assigned, func(id record.UUID, numbers []int32) {
		if t, ok := r.image.TopicByID(id); ok {
			assignment.Topics = append(assignment.Topics,
				kmsg.ConsumerMemberAssignmentTopic{Topic: t.Name, Partitions: numbers})
		}
	})
	m.revokeBy = 0
	r.c.renew(r.g, m)
	r.accept(&kmsg.SyncGroupResponse{ProtocolType: q.ProtocolType, Protocol: q.Protocol,
		MemberAssignment: assignment.AppendTo(nil)})
}

// heartbeatOfConsumer makes a classic member rejoin if its assignment can advance.
func (r *groupRequest) heartbeatOfConsumer(q *kmsg.HeartbeatRequest) {
	a, m := r.g.as(consumerType), r.classicSender(q.MemberID, q.InstanceID, q.Generation)
	if m == nil {
		return
	}
	r.c.renew(r.g, m)
	if r.c.apply(-1); !r.c.Refuses {
		r.checkTarget(a)
	}
	waits := slices.ContainsFunc(m.target, func(p groupPartition) bool { return a.heldByOther(m.id, p) })
	if r.rejectIf(m.epoch < a.targetEpoch || m.state == memberUnrevoked || m.state == memberUnreleased && !waits,
		errcode.RebalanceInProgress) {
		m.revokeBy = cmp.Or(m.revokeBy, r.c.after(m.RebalanceTimeoutMs))
	} else {
		r.acceptNow(&kmsg.HeartbeatResponse{})
	}
}

// leaveConsumers handles one entry of a LeaveGroup request.
func (r *groupRequest) leaveConsumers(e kmsg.LeaveGroupRequestMember) errcode.Code {
	if static := r.g.static(e.InstanceID); static != nil && e.MemberID == "" {
		e.MemberID = static.id
	}
	m, code := r.g.sender(e.MemberID, e.InstanceID, false)
	if code == errcode.None && r.c.Refuses {
		return errcode.CoordinatorNotAvailable
	} else if code == errcode.None {
		r.c.leaving = append(r.c.leaving, m)
	}
	return code
}
