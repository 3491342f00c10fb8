package group

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

func pickFrom[T any](w *fuzzRun, list ...T) T { return list[w.rng.IntN(len(list))] }

func (w *fuzzRun) group() string {
	if w.rng.IntN(200) == 0 {
		return strings.Repeat("g", 40_000)
	}
	if w.rng.IntN(100) == 0 {
		return ""
	}
	return pickFrom(w, "a", "a", "a", "a", "a", "a", "b", "b", "c")
}

func (w *fuzzRun) topicName() string {
	if w.rng.IntN(300) == 0 {
		return ""
	}
	return pickFrom(w, "alpha", "beta", "alphabet", "gamma")
}

// member returns a random member: usually a known one of this group, and sometimes an unknown one.
func (w *fuzzRun) member(group string) knownMember {
	if len(w.seen) > 0 && w.rng.IntN(8) > 0 {
		var of []knownMember
		for _, m := range w.seen[max(0, len(w.seen)-30):] {
			if m.group == group {
				of = append(of, m)
			}
		}
		m := pickFrom(w, w.seen...)
		if w.rng.IntN(3) > 0 && len(of) > 0 {
			return of[len(of)-1-w.rng.IntN(min(len(of), 5))]
		}
		if len(of) > 0 && w.rng.IntN(12) > 0 {
			m = of[max(w.rng.IntN(len(of)), w.rng.IntN(len(of)))] // prefer recent members
		}
		if w.rng.IntN(10) == 0 {
			m.instance = pickFrom(w, w.static...)
		}
		return m
	}
	id := pickFrom(w, "", "", "m0", "m1", "m2", "m3")
	if w.rng.IntN(200) == 0 {
		id = strings.Repeat("m", 40_000)
	}
	m := knownMember{group: group, id: id}
	if w.rng.IntN(2) == 0 {
		m.instance = pickFrom(w, w.static...)
	}
	return m
}

// currentMember usually returns a current member of the group, with its correct epoch and partitions.
func (w *fuzzRun) currentMember(group string) knownMember {
	g := w.b.shard.groups[group]
	if g == nil || w.rng.IntN(6) == 0 {
		return w.member(group)
	}
	var all []knownMember
	if g.members != nil {
		for _, m := range g.members.joinOrder {
			all = append(all, knownMember{group: group, id: m.id, instance: m.instanceID, epoch: g.members.generation})
		}
		for _, id := range slices.Sorted(maps.Keys(g.members.pending)) {
			all = append(all, knownMember{group: group, id: id})
		}
	}
	if g.consumer != nil {
		for _, m := range g.consumer.members {
			all = append(all, knownMember{group: group, id: m.id, instance: m.instanceID, epoch: m.epoch,
				owned: m.assigned.partitions})
		}
	}
	if len(all) == 0 {
		return w.member(group)
	}
	return pickFrom(w, all...)
}

func (w *fuzzRun) epoch(m knownMember) int32 {
	if w.rng.IntN(12) > 0 {
		return m.epoch
	}
	return pickFrom(w, 0, 0, -1, -1, -2, -2, -3, 1, m.epoch+1, m.epoch-1, math.MaxInt32, math.MinInt32)
}

func (w *fuzzRun) pattern() *string {
	all := []string{"al.*", "al.*", "al.*", "be.*", "be.*", "be.*", ".*", ".*", "gamma", "gamma", "", "", "(",
		"[[:alpha:]]+", "(?i)ALPHA"}
	if w.rng.IntN(50) == 0 {
		all = []string{strings.Repeat("a|", 20_000), strings.Repeat("al.*|", 500), strings.Repeat("(a?){500}", 50)}
	}
	p := pickFrom(w, all...)
	return &p
}

func (w *fuzzRun) names() []string {
	switch w.rng.IntN(30) {
	case 0:
		return nil
	case 1:
		return []string{}
	case 2:
		list := make([]string, 2000)
		for i := range list {
			list[i] = fmt.Sprint("topic ", i%1500)
		}
		return list
	case 3:
		return []string{strings.Repeat("t", 40_000)}
	}
	list := make([]string, 1+w.rng.IntN(3))
	for i := range list {
		list[i] = w.topicName()
	}
	return list
}

// partitions returns the partitions that a member reports as owned, which may be wrong.
func (w *fuzzRun) partitions(m knownMember) []partitionID {
	switch w.rng.IntN(8) {
	case 0:
		return nil
	case 1:
		list := []partitionID{{topicID("nobody's"), 0}}
		for range w.rng.IntN(6) {
			if t, ok := w.b.in.Image.Topic(w.topicName()); ok {
				list = append(list, partitionID{t.ID, pickFrom[int32](w, 0, 1, 2, 3, -1, 1000, math.MaxInt32)})
			}
		}
		return list
	}
	return m.owned
}

func (w *fuzzRun) request() {
	build := pickFrom(w, w.consumerHeartbeat, w.consumerHeartbeat, w.consumerHeartbeat, w.consumerHeartbeat,
		w.consumerHeartbeat,
		w.join, w.join, w.join, w.join, w.sync, w.sync, w.sync, w.heartbeat, w.leave, w.commit, w.commit, w.txnCommit,
		w.fetch, w.deleteOffsets, w.adminRequest)
	w.b.client = pickFrom(w, "client", "client", "client", "other", "")
	if w.rng.IntN(300) == 0 {
		w.b.client = strings.Repeat("c", 32_767)
	}
	w.b.hiddenTopic = pickFrom(w, "", "", "beta")
	q, sender := build()
	token := w.b.token + 1
	if w.verbose {
		w.logf("%d: %T %s", token, q, formatRequest(q))
	}
	w.b.send(q)
	w.recordResponse(token, sender)
}

func formatRequest(q any) string {
	text := fmt.Sprintf("%+v", q)
	switch q := q.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		text = fmt.Sprintf("%q %q epoch %d instance %q topics %q pattern %q assignor %q has %v", q.Group, q.MemberID,
			q.MemberEpoch, stringOrDash(q.InstanceID), q.SubscribedTopicNames,
			stringOrDash(q.SubscribedTopicRegex), stringOrDash(q.ServerAssignor), q.Topics)
	case *kmsg.JoinGroupRequest:
		text = fmt.Sprintf("v%d %q %q instance %q session %d rebalance %d type %s %+v", q.Version, q.Group,
			q.MemberID, stringOrDash(q.InstanceID), q.SessionTimeoutMillis,
			q.RebalanceTimeoutMillis, q.ProtocolType, q.Protocols)
	case *kmsg.SyncGroupRequest:
		text = fmt.Sprintf("v%d %q %q instance %q generation %d %+v", q.Version, q.Group, q.MemberID,
			stringOrDash(q.InstanceID), q.Generation, q.GroupAssignment)
	}
	return text[:min(len(text), 600)]
}

func stringOrDash(s *string) string {
	if s == nil {
		return "-"
	}
	return *s
}

func (w *fuzzRun) consumerHeartbeat() (kmsg.Request, knownMember) {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group = pickFrom[int16](w, 0, 1, 1, 1), w.group()
	m := w.member(q.Group)
	if g := w.b.shard.groups[q.Group]; (g == nil || g.consumer == nil || g.consumer.member(m.id) == nil) &&
		w.rng.IntN(8) > 0 {
		m.epoch = 0 // the client is not a member of the group, so it joins
	}
	if m.id == "" && w.rng.IntN(10) > 0 { // the client generates its own member ID
		m.id = fmt.Sprint("m", w.rng.IntN(9))
	}
	q.MemberID, q.MemberEpoch, q.InstanceID = m.id, w.epoch(m), m.instance
	if q.MemberEpoch == 0 || w.rng.IntN(4) == 0 {
		q.RebalanceTimeoutMillis = pickFrom[int32](w, 30_000, 30_000, 30_000, 30_000, 30_000, 30_000, 5_000, 5_000, 1,
			0, -1, math.MaxInt32)
		if q.SubscribedTopicRegex = nil; w.rng.IntN(2) == 0 {
			q.SubscribedTopicRegex = w.pattern()
		}
		if q.SubscribedTopicRegex == nil || w.rng.IntN(3) == 0 {
			q.SubscribedTopicNames = w.names()
		}
		q.ServerAssignor = pickFrom(w, nil, nil, &[]string{"range"}[0], &[]string{"range"}[0],
			&[]string{"uniform"}[0], &[]string{"uniform"}[0], &[]string{pickFrom(w, "none", "range")}[0])
		q.RackID = pickFrom(w, nil, nil, &[]string{"rack"}[0])
	}
	if q.MemberEpoch == 0 {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	} else if w.rng.IntN(2) == 0 {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, t := range byTopic(w.partitions(m)) {
			q.Topics = append(q.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.id,
				Partitions: t.partitions})
		}
	}
	m.group, m.id = q.Group, q.MemberID
	return q, m
}

// subscription returns a classic member's subscription, which is occasionally malformed.
func (w *fuzzRun) subscription(m knownMember) []byte {
	if w.rng.IntN(20) == 0 {
		return pickFrom(w, nil, []byte{0}, []byte{0, 1, 0, 0, 0, 9}, []byte{0, 1, 255, 255, 255, 255, 0, 0, 0, 0},
			make([]byte, 100_000), []byte{255, 255, 0, 0, 0, 0})
	}
	meta := kmsg.NewConsumerMemberMetadata()
	meta.Version, meta.Topics = int16(w.rng.IntN(4)), w.names()
	for _, t := range byTopic(w.partitions(m)) {
		if there, ok := w.b.in.Image.TopicByID(t.id); ok {
			meta.OwnedPartitions = append(meta.OwnedPartitions,
				kmsg.ConsumerMemberMetadataOwnedPartition{Topic: there.Name, Partitions: t.partitions})
		}
	}
	return meta.AppendTo(nil)
}

func (w *fuzzRun) join() (kmsg.Request, knownMember) {
	q := kmsg.NewPtrJoinGroupRequest()
	q.Version, q.Group = pickFrom[int16](w, 0, 2, 3, 5, 9, 9, 9), w.group()
	m := w.currentMember(q.Group)
	if w.rng.IntN(3) == 0 {
		m.id = ""
	}
	q.MemberID, q.InstanceID = m.id, m.instance
	if q.Version < 5 {
		q.InstanceID = nil
	}
	q.SessionTimeoutMillis = pickFrom[int32](w, 10_000, 10_000, 10_000, 10_000, 10_000, 10_000, 10_000, 6_000, 6_000,
		1_800_000, 5)
	q.RebalanceTimeoutMillis = pickFrom[int32](w, 60_000, 60_000, 1_000, 0, -1, math.MaxInt32)
	q.ProtocolType = pickFrom(w, "consumer", "consumer", "consumer", "consumer", "consumer", "consumer", "consumer",
		"consumer", "connect", "")
	for _, name := range pickFrom(w, []string{"range"}, []string{"range"}, []string{"range", "sticky"},
		[]string{"range"}, []string{"range", "sticky"}, []string{"sticky", "range"}, []string{"sticky"},
		[]string{"range", "sticky"}, []string{"range"}, []string{"range", "range"}, pickFrom(w, nil, []string{""})) {
		q.Protocols = append(q.Protocols, kmsg.JoinGroupRequestProtocol{Name: name, Metadata: w.subscription(m)})
	}
	m.group, m.id = q.Group, q.MemberID
	return q, m
}

// formClassicGroup lets several classic members form a group normally. Most interesting sequences start from that
// state.
func (w *fuzzRun) formClassicGroup() {
	b, name := w.b, pickFrom(w, "a", "b")
	w.logf("a crew joins %s", name)
	var ids []string
	for i := range w.rng.IntN(3) {
		b.send(with(join(name, ""), static(fmt.Sprint("i", i))))
	}
	for range 1 + w.rng.IntN(4) {
		if r, ok := b.responses[b.send(join(name, ""))].(*kmsg.JoinGroupResponse); ok && r.MemberID != "" {
			ids = append(ids, r.MemberID)
		}
	}
	for _, id := range ids {
		b.send(join(name, id))
	}
	b.advance(6_000)
	if g := b.shard.groups[name]; g != nil && g.members != nil && g.members.state == CompletingRebalance {
		q := sync(name, g.members.leader.id, g.members.generation)
		protocol := g.members.protocol
		q.Protocol, q.GroupAssignment = &protocol, w.assignments(g)
		b.send(q)
	}
}

// assignments returns a leader's assignments, which may overlap or be malformed.
func (w *fuzzRun) assignments(g *group) (list []kmsg.SyncGroupRequestGroupAssignment) {
	overlap := w.rng.IntN(10) == 0
	for i, m := range g.members.joinOrder {
		a := kmsg.NewConsumerMemberAssignment()
		for _, name := range []string{"alpha", "beta", "missing"} {
			t := kmsg.ConsumerMemberAssignmentTopic{Topic: name}
			for p := range int32(5) {
				if overlap || int(p)%len(g.members.joinOrder) == i {
					t.Partitions = append(t.Partitions, p)
				}
			}
			a.Topics = append(a.Topics, t)
		}
		bytes := a.AppendTo(nil)
		if w.rng.IntN(30) == 0 {
			bytes = pickFrom(w, nil, []byte("for me"), bytes[:len(bytes)-5], []byte{0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 7})
		}
		list = append(list, kmsg.SyncGroupRequestGroupAssignment{MemberID: m.id, MemberAssignment: bytes})
	}
	return list
}

func (w *fuzzRun) sync() (kmsg.Request, knownMember) {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Version, q.Group = pickFrom[int16](w, 0, 3, 5, 5, 5), w.group()
	if g := w.b.shard.groups[q.Group]; (g == nil || g.state() == Empty) && w.rng.IntN(6) > 0 {
		return w.join()
	}
	m := w.currentMember(q.Group)
	q.MemberID, q.Generation, q.InstanceID = m.id, w.epoch(m), m.instance
	if q.Version >= 5 && w.rng.IntN(20) > 0 {
		kind, name := pickFrom(w, "consumer", "consumer", "consumer", "consumer", "connect"), pickFrom(w, "range",
			"range", "range", "sticky", "")
		if g := w.b.shard.groups[q.Group]; g != nil && g.members != nil && w.rng.IntN(5) > 0 {
			name = g.members.protocol
		}
		q.ProtocolType, q.Protocol = &kind, &name
	}
	if g := w.b.shard.groups[q.Group]; g != nil && g.members != nil {
		q.GroupAssignment = w.assignments(g)
	}
	return q, m
}

func (w *fuzzRun) heartbeat() (kmsg.Request, knownMember) {
	group := w.group()
	m := w.currentMember(group)
	return &kmsg.HeartbeatRequest{Version: 4, Group: group, MemberID: m.id, Generation: w.epoch(m),
		InstanceID: m.instance}, m
}

func (w *fuzzRun) leave() (kmsg.Request, knownMember) {
	q := &kmsg.LeaveGroupRequest{Version: pickFrom[int16](w, 1, 5, 5), Group: w.group()}
	m := w.currentMember(q.Group)
	q.MemberID = m.id
	for range w.rng.IntN(4) {
		q.Members = append(q.Members, kmsg.LeaveGroupRequestMember{MemberID: m.id, InstanceID: m.instance})
		if m = w.member(q.Group); w.rng.IntN(3) == 0 {
			m.id = ""
		}
	}
	return q, m
}

func (w *fuzzRun) commit() (kmsg.Request, knownMember) {
	q := &kmsg.OffsetCommitRequest{Version: pickFrom[int16](w, 2, 4, 6, 8, 9, 9, 10), Group: w.group()}
	m := w.currentMember(q.Group)
	q.MemberID, q.Generation, q.InstanceID, q.RetentionTimeMillis = m.id, w.epoch(m), m.instance, pickFrom[int64](w,
		-1, -1, -1, 0, 5_000, math.MaxInt64)
	if w.rng.IntN(4) == 0 {
		q.MemberID, q.Generation, q.InstanceID = "", -1, nil
	}
	for range w.rng.IntN(3) {
		t := kmsg.OffsetCommitRequestTopic{Topic: w.topicName()}
		if there, ok := w.b.in.Image.Topic(t.Topic); ok {
			t.TopicID = there.ID
		}
		for range w.rng.IntN(4) {
			metadata := pickFrom(w, nil, &[]string{"note"}[0], &[]string{strings.Repeat("n", 5000)}[0],
				&[]string{"\xff\xfe"}[0])
			t.Partitions = append(t.Partitions,
				kmsg.OffsetCommitRequestTopicPartition{Partition: int32(w.rng.IntN(6) - 1),
					Offset: pickFrom[int64](w, 5, 6, 0, -1, math.MaxInt64, math.MinInt64), LeaderEpoch: pickFrom[int32](w,
						-1, 3), Metadata: metadata})
		}
		q.Topics = append(q.Topics, t)
	}
	return q, m
}

func (w *fuzzRun) txnCommit() (kmsg.Request, knownMember) {
	plain, m := w.commit()
	c := plain.(*kmsg.OffsetCommitRequest)
	q := &kmsg.TxnOffsetCommitRequest{Version: pickFrom[int16](w, 0, 2, 3, 5), Group: c.Group,
		Generation: c.Generation, MemberID: c.MemberID, InstanceID: c.InstanceID,
		ProducerID: int64(w.rng.IntN(2))}
	for _, t := range c.Topics {
		o := kmsg.TxnOffsetCommitRequestTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			o.Partitions = append(o.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: p.Partition,
				Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: p.Metadata})
		}
		q.Topics = append(q.Topics, o)
	}
	w.open[record.ProducerID(q.ProducerID)] = true
	return q, m
}

func (w *fuzzRun) fetch() (kmsg.Request, knownMember) {
	q := &kmsg.OffsetFetchRequest{Version: pickFrom[int16](w, 1, 2, 7, 8, 9, 10), Group: w.group(),
		RequireStable: w.rng.IntN(2) == 0}
	m := w.member(q.Group)
	for _, name := range w.names() {
		q.Topics = append(q.Topics, kmsg.OffsetFetchRequestTopic{Topic: name, Partitions: []int32{0, 1, -1, 9}})
	}
	for range w.rng.IntN(3) {
		g := kmsg.OffsetFetchRequestGroup{Group: w.group(), MemberID: &m.id, MemberEpoch: w.epoch(m)}
		if w.rng.IntN(2) == 0 {
			g.MemberID, g.MemberEpoch = nil, -1
		}
		for _, t := range q.Topics {
			id, _ := w.b.in.Image.Topic(t.Topic)
			o := kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions}
			if id != nil {
				o.TopicID = id.ID
			}
			g.Topics = append(g.Topics, o)
		}
		q.Groups = append(q.Groups, g)
	}
	return q, m
}

func (w *fuzzRun) deleteOffsets() (kmsg.Request, knownMember) {
	q := &kmsg.OffsetDeleteRequest{Group: w.group()}
	for _, name := range w.names() {
		q.Topics = append(q.Topics, kmsg.OffsetDeleteRequestTopic{Topic: name,
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}, {Partition: 1}, {Partition: -1}}})
	}
	return q, knownMember{}
}

// adminRequest returns a request that describes, lists or deletes groups.
func (w *fuzzRun) adminRequest() (kmsg.Request, knownMember) {
	names := []string{w.group(), w.group()}
	switch w.rng.IntN(5) {
	case 0:
		return &kmsg.DescribeGroupsRequest{Version: pickFrom[int16](w, 5, 6), Groups: names,
			IncludeAuthorizedOperations: true}, knownMember{}
	case 1:
		return &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: names, IncludeAuthorizedOperations: true},
			knownMember{}
	case 2:
		return &kmsg.ListGroupsRequest{Version: 5, StatesFilter: pickFrom(w, nil, []string{"stable"}, []string{""}),
			TypesFilter: pickFrom(w, nil, []string{"Consumer"})}, knownMember{}
	}
	return &kmsg.DeleteGroupsRequest{Version: 2, Groups: names}, knownMember{}
}

// recordResponse stores the member ID, epoch and assignment from a response, so that later requests are almost valid.
func (w *fuzzRun) recordResponse(token uint64, sender knownMember) {
	w.responseCounts[responseSummary(w.b.responses[token])]++
	switch r := w.b.responses[token].(type) {
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if r.ErrorCode != 0 {
			w.logf("  → %v", errcode.Code(r.ErrorCode))
			return
		}
		sender.id, sender.epoch = *r.MemberID, r.MemberEpoch
		if r.Assignment != nil {
			sender.owned = nil
			for _, t := range r.Assignment.Topics {
				for _, p := range t.Partitions {
					sender.owned = append(sender.owned, partitionID{t.TopicID, p})
				}
			}
		}
	case *kmsg.JoinGroupResponse:
		if r.ErrorCode != 0 {
			w.logf("  → %v", errcode.Code(r.ErrorCode))
		}
		if sender.id = r.MemberID; r.Generation > 0 {
			sender.epoch = r.Generation
		}
	case *kmsg.SyncGroupResponse:
		if r.ErrorCode != 0 {
			w.logf("  → %v", errcode.Code(r.ErrorCode))
		}
		return
	default:
		return
	}
	if sender.id != "" && sender.group != "" && len(sender.id) < 100 {
		w.seen = append(w.seen, sender)
	}
}

func responseSummary(response kmsg.Response) string {
	code := int16(0)
	switch r := response.(type) {
	case nil:
		return "later"
	case *kmsg.ConsumerGroupHeartbeatResponse:
		code = r.ErrorCode
	case *kmsg.JoinGroupResponse:
		code = r.ErrorCode
	case *kmsg.SyncGroupResponse:
		code = r.ErrorCode
	case *kmsg.HeartbeatResponse:
		code = r.ErrorCode
	case *kmsg.LeaveGroupResponse:
		if code = r.ErrorCode; code == 0 && len(r.Members) > 0 {
			code = r.Members[0].ErrorCode
		}
	case *kmsg.OffsetCommitResponse:
		if len(r.Topics) > 0 && len(r.Topics[0].Partitions) > 0 {
			code = r.Topics[0].Partitions[0].ErrorCode
		}
	}
	return fmt.Sprintf("%s %v", kmsg.NameForKey(response.Key()), errcode.Code(code))
}
