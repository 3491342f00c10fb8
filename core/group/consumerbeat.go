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

// A member of a consumer group only sends heartbeats: with them it joins, leaves, says what it reads
// and has, and is told what it is to have.

// refusal is an error with its reason, which clients log.
type refusal struct {
	code errcode.Code
	why  string
}

func refuse(code errcode.Code, format string, args ...any) *refusal {
	return &refusal{code, fmt.Sprintf(format, args...)}
}

func (s *Shard) consumerHeartbeat(in *coordinator.In, r *coordinator.Request, q *kmsg.ConsumerGroupHeartbeatRequest,
	out *coordinator.Out) {
	resp := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	resp.Version = q.Version
	why := s.checkForm(in, q)
	if why == nil {
		if q.MemberEpoch < 0 {
			why = s.leaveConsumer(in, q, resp, out)
		} else {
			why = s.beatConsumer(in, r, q, resp, out)
		}
	}
	if why != nil {
		resp.ErrorCode, resp.ErrorMessage = int16(why.code), &why.why
	}
	reply(out, r.Token, coordinator.ScopeOf(q.Group), resp)
}

// checkForm finds what no group could make sense of.
func (s *Shard) checkForm(in *coordinator.In, q *kmsg.ConsumerGroupHeartbeatRequest) *refusal {
	invalid := func(why string) *refusal { return refuse(errcode.InvalidRequest, "%s", why) }
	switch {
	case s.config.ClassicOnly:
		return refuse(errcode.UnsupportedVersion,
			"The consumer group protocol is not enabled: group.coordinator.rebalance.protocols does not name it.")
	case in.Image.Feature(image.GroupVersion) == 0:
		return refuse(errcode.UnsupportedVersion, "The consumer group protocol is not enabled: the level of %s is 0.", image.GroupVersion)
	case q.MemberID == "" && (q.Version >= 1 || q.MemberEpoch > 0 || q.MemberEpoch == -1):
		return invalid("MemberId can't be empty.")
	case q.Group == "":
		return invalid("GroupId can't be empty.")
	case q.InstanceID != nil && *q.InstanceID == "":
		return invalid("InstanceId can't be empty.")
	case q.RackID != nil && *q.RackID == "":
		return invalid("RackId can't be empty.")
	case q.MemberEpoch == epochAway && q.InstanceID == nil:
		return invalid("InstanceId can't be null.")
	case q.MemberEpoch < epochAway:
		return invalid("MemberEpoch is invalid.")
	case q.MemberEpoch == 0 && q.RebalanceTimeoutMillis == -1:
		return invalid("RebalanceTimeoutMs must be provided in first request.")
	case q.MemberEpoch == 0 && (q.Topics == nil || len(q.Topics) > 0):
		return invalid("TopicPartitions must be empty when (re-)joining.")
	case q.MemberEpoch == 0 && q.SubscribedTopicNames == nil && q.SubscribedTopicRegex == nil:
		return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
	case q.ServerAssignor != nil && !slices.Contains(s.config.Assignors, *q.ServerAssignor):
		return refuse(unsupportedAssignor, "ServerAssignor %s is not supported. Supported assignors: %s.", *q.ServerAssignor,
			strings.Join(s.config.Assignors, ", "))
	}
	return nil
}

// beatConsumer takes a member's heartbeat: it changes what the member says of itself, has the
// partitions assigned anew if that is due, and brings the member a step further.
func (s *Shard) beatConsumer(in *coordinator.In, r *coordinator.Request, q *kmsg.ConsumerGroupHeartbeatRequest,
	resp *kmsg.ConsumerGroupHeartbeatResponse, out *coordinator.Out) *refusal {
	if q.MemberID == "" {
		var id record.UUID
		in.Random.Bytes(id[:])
		q.MemberID = id.String()
	}
	m, why := s.admitConsumer(in, q, out)
	if why != nil {
		return why
	}
	next, changed := s.described(r, q, m)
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
	reads := !slices.Equal(next.topics, m.topics) || next.pattern != m.pattern
	now.hear(&r.Subject)
	before := now.assigned.places
	if in.Refused == errcode.None {
		s.refresh(in, g, out)
		s.retarget(in, g, out)
		cg.reconcile(in, g, now, q, reads, out)
	}
	now.deadline = in.Mono + int64(s.sessionOf(in, g))*millisecond
	s.wakeFor(g, now, out)
	resp.MemberID, resp.MemberEpoch, resp.HeartbeatIntervalMillis = &now.id, now.epoch, s.nextBeat(in, g, now)
	full := q.RebalanceTimeoutMillis != -1 && (q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil) && q.Topics != nil
	moved := !slices.Equal(before, now.assigned.places)
	if again := now.unheard(in.Mono, moved, q); q.MemberEpoch == 0 || full || moved || again {
		resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{Topics: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{}}
		for _, t := range byTopic(now.assigned.places) {
			resp.Assignment.Topics = append(resp.Assignment.Topics,
				kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: t.id, Partitions: t.partitions})
		}
	}
	return nil
}

// toldAt of a member that has said since that it has what it was told.
const heardAll = -1

// unheard reports whether the member is to be told again what it has. Kafka tells that once. But who hears it may be nobody: a heartbeat that was held up on a connection that the member has given up is
// taken like any other, and the partitions that it brings would be read by no one. So they are named until the member says that it has them, not more often than members are heard that wait; and once more
// by each coordinator that takes the group over.
func (m *consumerMember) unheard(now int64, moved bool, q *kmsg.ConsumerGroupHeartbeatRequest) bool {
	told := m.toldAt
	switch {
	case q.Topics != nil && slices.Equal(placesOf(q.Topics), m.assigned.places):
		m.toldAt = heardAll
	case moved:
		m.toldAt = now
	case told == 0:
		m.toldAt = heardAll
		return true
	case told != heardAll && now >= told+soonMs*millisecond:
		m.toldAt = now
		return true
	}
	return false
}

// soonMs is after how long a member is heard again that waits for partitions.
const soonMs = 500

// nextBeat is after how many milliseconds a member is to be heard again. One that waits for partitions need not wait for a whole interval more, but all of a group together send at most two heartbeats
// a millisecond for it.
func (s *Shard) nextBeat(in *coordinator.In, g *group, m *consumerMember) int32 {
	usual := config.OfGroup(in.Image, g.id, config.GroupHeartbeat, s.config.ConsumerBeatMs)
	if cg := g.consumer; m.state == memberUnreleased || cg.epoch > cg.targetEpoch {
		return min(usual, max(soonMs, int32(len(cg.order)/2)))
	}
	return usual
}

// sessionOf is how long a member of the group may be silent.
func (s *Shard) sessionOf(in *coordinator.In, g *group) int32 {
	return config.OfGroup(in.Image, g.id, config.GroupSession, s.config.ConsumerSessionMs)
}

// wakeFor sets the group's timer for one member.
func (s *Shard) wakeFor(g *group, m *consumerMember, out *coordinator.Out) {
	s.wake(g, m.deadline, out)
	if m.revokeUntil != 0 {
		s.wake(g, m.revokeUntil, out)
	}
	if m.pattern == "" {
		return
	}
	if p := g.consumer.pattern(m.pattern); p != nil {
		s.wake(g, p.due, out)
	} else {
		s.wake(g, soon, out)
	}
}

// candidate is a member before a heartbeat; an empty one if it is new.
type candidate struct {
	consumerMember
	fresh    bool
	replaces *consumerMember // whose instance id and partitions it takes over
}

// admitConsumer finds the member that a heartbeat comes from, or makes sure that it may join.
func (s *Shard) admitConsumer(in *coordinator.In, q *kmsg.ConsumerGroupHeartbeatRequest, out *coordinator.Out) (c *candidate, why *refusal) {
	joins := q.MemberEpoch == 0
	g := s.groups[q.Group]
	if g.elsewhere() != "" {
		return nil, g.notConsumer()
	}
	if joins && g != nil && g.consumer == nil && g.state() != Empty {
		if q.SubscribedTopicRegex != nil { // who is refused changes nothing
			if why := checkPattern(*q.SubscribedTopicRegex); why != nil {
				return nil, why
			}
		}
		if why := s.upgrade(in, g, q.MemberID, out); why != nil {
			return nil, why
		}
		g = s.groups[q.Group]
	}
	if g == nil || g.consumer == nil {
		if !joins {
			return nil, refuse(groupIDNotFound, "Group %s is not a consumer group.", q.Group)
		}
		return &candidate{consumerMember: newConsumerMember(q), fresh: true}, nil
	}
	cg := g.consumer
	m := cg.member(q.MemberID)
	if m == nil && len(cg.order) >= s.config.ConsumerMaxSize {
		return nil, s.isFull()
	}
	if q.InstanceID != nil {
		return cg.admitInstance(q, joins)
	}
	switch {
	case m == nil && !joins:
		return nil, refuse(unknownMemberID, "Member %s is not a member of group %s.", q.MemberID, q.Group)
	case m == nil:
		return &candidate{consumerMember: newConsumerMember(q), fresh: true}, nil
	}
	return &candidate{consumerMember: *m}, m.checkEpoch(q)
}

func (s *Shard) isFull() *refusal {
	return refuse(groupMaxSizeReached, "The consumer group has reached its maximum capacity of %d members.", s.config.ConsumerMaxSize)
}

func newConsumerMember(q *kmsg.ConsumerGroupHeartbeatRequest) consumerMember {
	return consumerMember{id: strings.Clone(q.MemberID), rebalanceMs: -1}
}

// admitInstance does the same for a member with an instance id. Who joins takes the place of the
// one that had it before, if that one has left for a while.
func (cg *consumerGroup) admitInstance(q *kmsg.ConsumerGroupHeartbeatRequest, joins bool) (*candidate, *refusal) {
	had := cg.byInstance[*q.InstanceID]
	switch {
	case had == nil && joins:
		return &candidate{consumerMember: newConsumerMember(q), fresh: true}, nil
	case had == nil:
		return nil, refuse(unknownMemberID, "Instance id %s is unknown.", *q.InstanceID)
	case !joins && had.id != q.MemberID:
		return nil, refuse(fencedInstanceID, "Static member %s with instance id %s was fenced by member %s.", q.MemberID, *q.InstanceID, had.id)
	case !joins:
		return &candidate{consumerMember: *had}, had.checkEpoch(q)
	case had.epoch != epochAway && had.classic == nil:
		return nil, refuse(unreleasedInstanceID, "Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
			q.MemberID, *q.InstanceID, had.id)
	}
	c := &candidate{consumerMember: *had, replaces: had}
	c.id, c.epoch, c.previous = strings.Clone(q.MemberID), 0, 0
	return c, nil
}

// checkEpoch refuses a member that others have taken the place of. One that has not heard its last
// epoch goes on, if it has nothing that it should not.
func (m *consumerMember) checkEpoch(q *kmsg.ConsumerGroupHeartbeatRequest) *refusal {
	const abandon = "The member must abandon all its partitions and rejoin."
	switch {
	case q.MemberEpoch == 0 || q.MemberEpoch == m.epoch:
		return nil
	case q.MemberEpoch > m.epoch:
		return refuse(fencedMemberEpoch, "The consumer group member has a greater member epoch (%d) than the one known by the group coordinator (%d). %s",
			q.MemberEpoch, m.epoch, abandon)
	case q.MemberEpoch == m.previous && q.Topics != nil:
		if _, more := splitPlaces(placesOf(q.Topics), m.assigned.places); len(more) == 0 {
			return nil
		}
	}
	return refuse(fencedMemberEpoch, "The consumer group member has a smaller member epoch (%d) than the one known by the group coordinator (%d). %s",
		q.MemberEpoch, m.epoch, abandon)
}

func placesOf(topics []kmsg.ConsumerGroupHeartbeatRequestTopic) (list []place) {
	for i := range topics {
		for _, p := range topics[i].Partitions {
			list = append(list, place{topics[i].TopicID, p})
		}
	}
	return sortedPlaces(list)
}

// described is the member as the heartbeat describes it: what it does not say stays.
func (s *Shard) described(r *coordinator.Request, q *kmsg.ConsumerGroupHeartbeatRequest, c *candidate) (next consumerMember, changed bool) {
	next = c.consumerMember
	keep := func(to **string, said *string) {
		if said != nil && (*to == nil || **to != *said) {
			clone := strings.Clone(*said)
			*to, changed = &clone, true
		}
	}
	keep(&next.instanceID, q.InstanceID)
	keep(&next.rack, q.RackID)
	keep(&next.assignor, q.ServerAssignor)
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
	return next, changed || c.fresh
}

// firstEpoch is that of a group that nobody has joined yet: its first member makes it 2, as with Kafka.
const firstEpoch = 1

// storeMember writes what has changed of a member as one batch: with it the group, if it is new, and
// the next epoch, if another assignment is due.
func (s *Shard) storeMember(in *coordinator.In, id string, was *candidate, next consumerMember, out *coordinator.Out) *refusal {
	g := s.groups[id]
	var pairs []coordinator.Pair
	cg := &consumerGroup{epoch: firstEpoch}
	if g != nil && g.consumer != nil {
		cg = g.consumer
	} else if g != nil && g.metadata.known {
		pairs = append(pairs, coordinator.Pair{Key: groupKey(id)}) // nobody is in it: it changes its protocol
	}
	if old := was.replaces; old != nil {
		pairs = append(pairs, removal(id, old.id)...)
	}
	pairs = append(pairs, next.pair(id))
	if was.replaces != nil {
		pairs = append(pairs, targetPair(id, next.id, next.target), currentPair(id, next.id, &next.current))
	}
	if next.pattern != was.pattern && len(cg.patterns) > 0 {
		used := cg.usedPatterns([]*consumerMember{was.replaces, cg.member(next.id)})
		used[next.pattern] = true
		pairs = append(pairs, cg.unusedPatterns(id, used)...)
	}
	if !slices.Equal(next.topics, was.topics) || next.pattern != was.pattern || was.fresh ||
		s.changesAssignor(cg, was, &next) {
		pairs = append(pairs, cg.epochPair(id, cg.epoch+1, cg.hash))
	}
	if code := in.Refusal(pairs...); code != errcode.None {
		return refuse(code, "The coordinator cannot store the member at the moment.")
	}
	out.Write(coordinator.Write{Scope: coordinator.ScopeOf(id), Producer: coordinator.NoProducer, Pairs: pairs})
	if g = s.groups[id]; g.members != nil {
		g.members = nil // ids that the classic protocol has given out and nobody has used
	}
	return nil
}

// refresh begins another epoch if the topics that the group reads have changed since it last looked.
func (s *Shard) refresh(in *coordinator.In, g *group, out *coordinator.Out) {
	cg := g.consumer
	if made := in.Image.TopicCount() + s.deleted; cg.made != made { // not the number alone: one may have gone for each that came
		cg.made = made
		cg.lookAgain(in.Mono)
	}
	if cg.looked == in.Image.Offset() && cg.epoch == cg.targetEpoch {
		return
	}
	cg.looked = in.Image.Offset()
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

// topicsHash changes with the topics that members read: their ids and numbers of partitions.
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

// subscribed are the names of all topics that members read, sorted.
func (cg *consumerGroup) subscribed() (names []string) {
	var last []string
	for _, m := range cg.order {
		if !slices.Equal(m.topics, last) {
			names, last = append(names, m.topics...), m.topics
		}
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

// retarget has the partitions assigned anew if the epoch has risen since. Where many join a large group one after the other, that would cost more than they bring: there it is done once for all who
// have come meanwhile.
func (s *Shard) retarget(in *coordinator.In, g *group, out *coordinator.Out) {
	cg, assignMs := g.consumer, s.config.ConsumerAssignMs
	if in.Config != nil { // it has the dynamic value
		assignMs = in.Config.Groups.ConsumerAssignMs
	}
	if cg.epoch <= cg.targetEpoch || len(cg.order) > s.config.LargeAbove && cg.assignedAt != 0 &&
		in.Mono < cg.assignedAt+int64(config.OfGroup(in.Image, g.id, config.GroupAssigns, assignMs))*millisecond {
		return
	}
	cg.assignedAt = in.Mono
	readers, topics := cg.readers(in.Image)
	divide(s.assignor(cg), readers, topics)
	var pairs []coordinator.Pair
	for i, m := range cg.order {
		if !slices.Equal(readers[i].gets, m.target) {
			pairs = append(pairs, targetPair(g.id, m.id, readers[i].gets))
		}
	}
	// The epoch goes last: if some of this is lost with the leader, the next one assigns again.
	writeInParts(in, g.scope, append(pairs, targetEpochPair(g.id, cg.epoch)), out)
}

// readers are the members for an assignor, and the topics that they read.
func (cg *consumerGroup) readers(img *image.Image) (readers []*reader, topics []readTopic) {
	place := map[string]int{}
	for _, name := range cg.subscribed() {
		if t, ok := img.Topic(name); ok {
			topics = append(topics, readTopic{id: t.ID, partitions: int32(len(t.Partitions))})
		}
	}
	slices.SortFunc(topics, func(a, b readTopic) int { return strings.Compare(string(a.id[:]), string(b.id[:])) })
	for i := range topics {
		if t, ok := img.TopicByID(topics[i].id); ok {
			place[t.Name] = i
		}
	}
	for _, m := range cg.order {
		r := &reader{id: m.id, instance: text(m.instanceID), had: m.target}
		for _, name := range cg.reads(m) {
			if i, ok := place[name]; ok {
				r.topics = append(r.topics, i)
				topics[i].readers++
			}
		}
		slices.Sort(r.topics)
		readers = append(readers, r)
	}
	return readers, topics
}

// reads are the names of the topics that a member reads.
func (cg *consumerGroup) reads(m *consumerMember) []string {
	p := cg.pattern(m.pattern)
	if p == nil || len(p.topics) == 0 {
		return m.topics
	}
	names := slices.Concat(m.topics, p.topics)
	slices.Sort(names)
	return slices.Compact(names)
}

// assignor is the one that most members ask for, the first of several.
func (s *Shard) assignor(cg *consumerGroup) string { return s.assignorOf(cg.order) }

// changesAssignor reports whether the group would have another assignor with a member as it is now.
func (s *Shard) changesAssignor(cg *consumerGroup, was *candidate, next *consumerMember) bool {
	if text(next.assignor) == text(was.assignor) {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(cg.order), func(m *consumerMember) bool {
		return m.id == next.id || m == was.replaces
	})
	return s.assignorOf(append(others, next)) != s.assignor(cg)
}

func (s *Shard) assignorOf(members []*consumerMember) string {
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

// reconcile brings a member a step towards its target.
func (cg *consumerGroup) reconcile(in *coordinator.In, g *group, m *consumerMember, q *kmsg.ConsumerGroupHeartbeatRequest,
	changed bool, out *coordinator.Out) {
	if !changed && m.state == memberStable && m.epoch == cg.targetEpoch {
		return
	}
	names := cg.reads(m)
	r := reconciliation{member: m, owners: cg.owners, targetEpoch: cg.targetEpoch, target: m.target, changed: changed,
		told: q.Topics != nil, has: placesOf(q.Topics), subscribed: func(id record.UUID) bool {
			t, ok := in.Image.TopicByID(id)
			_, reads := slices.BinarySearch(names, nameOf(t, ok))
			return ok && reads
		}}
	next := r.next()
	if next.equal(&m.current) {
		return
	}
	next.date(&m.current)
	cg.write(g, out, currentPair(g.id, m.id, &next))
	if m.revokeUntil = 0; m.state == memberUnrevoked {
		m.revokeUntil = in.Mono + int64(m.rebalanceMs)*millisecond
	}
}

func nameOf(t *image.Topic, ok bool) string {
	if !ok {
		return ""
	}
	return t.Name
}

func (c *current) equal(o *current) bool {
	return c.epoch == o.epoch && c.previous == o.previous && c.state == o.state && slices.Equal(c.assigned.places, o.assigned.places) &&
		slices.Equal(c.revoking.places, o.revoking.places)
}

// topicPlaces are the partitions of one topic.
type topicPlaces struct {
	id         record.UUID
	partitions []int32
}

func byTopic(list []place) (out []topicPlaces) {
	for _, p := range list {
		if n := len(out); n == 0 || out[n-1].id != p.topic {
			out = append(out, topicPlaces{id: p.topic})
		}
		t := &out[len(out)-1]
		t.partitions = append(t.partitions, p.partition)
	}
	return out
}

// owned says what a client has, as a heartbeat of the other protocol would. An eager one has
// given up all that it had.
func owned(in *coordinator.In, subscription *kmsg.ConsumerMemberMetadata) *kmsg.ConsumerGroupHeartbeatRequest {
	q := &kmsg.ConsumerGroupHeartbeatRequest{Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
	for _, t := range subscription.OwnedPartitions {
		if there, ok := in.Image.Topic(t.Topic); ok {
			q.Topics = append(q.Topics,
				kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: there.ID, Partitions: t.Partitions})
		}
	}
	return q
}
