package workload

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// These are the names that the group probers change. They only read the groups of other clients.
const (
	probedGroup = "probed-"
	probedTopic = "probed-offsets"
)

// groupProber acts as a member or an administrator of a few groups, in all protocols. It uses the IDs and epochs that
// it last received, or values close to them. The reference model checks the responses.
type groupProber struct {
	prober
	name, group string
	protocol    int // selects the requests of one protocol
	remaining   int // the requests until it changes its group and protocol

	member     string
	instance   *string
	generation int32
	topics     []string
	peers      []kmsg.JoinGroupResponseMember // as the leader of a classic group
	owned      []kmsg.ConsumerGroupHeartbeatRequestTopic
}

// addGroupProbers adds the probers for consumer, share and streams groups. An earlier release lacks some of the APIs,
// and the operator of a mirror must stop all consumers before a rejoin.
func (c *Client) addGroupProbers() {
	for i, name := range []string{"pg0", "pg1", "pg2", "pg" + guestName} {
		if !c.W.Mixed() && !c.W.Opt.Mirror.Enabled {
			p := &groupProber{name: name, prober: prober{w: c.W,
				rng: scenario.Source(c.W.Opt.Seed, scenario.ForProbes+0x40+scenario.Purpose(i))}}
			p.line = c.add(name, p)
			p.line.to = func() string { return scenario.Pick(&p.rng, c.W.Bootstrap()...) }
		}
	}
}

func (p *groupProber) Poll(now Time) kmsg.Request {
	process := p.line.Ch.Node.P
	if p.busy || now < p.nextAt || p.w.Phase != cluster.PhaseSafety || process == nil || process.View.Image == nil {
		return nil
	}
	p.nextAt = now + Time(p.rng.N(p.maxPause()))
	img := process.View.Image
	topic, ok := img.Topic(config.GroupsTopic)
	if !ok {
		return nil
	}
	if p.remaining--; p.remaining < 0 {
		p.changeRole(img)
	}
	if len(topic.Partitions) == int(p.w.Coordinators()) && !p.rarely() && p.w.elsewhere(p.line, p.group) {
		return nil
	}
	req := scenario.Pick(&p.rng, p.asMember, p.asMember, p.asMember, p.forOffsets, p.asAdmin)(img)
	if served, ok := api.Lookup(api.Key(req.Key())); ok && req.GetVersion() == 0 {
		req.SetVersion(p.version(served.Min, served.Max))
	}
	if p.busy = true; p.w.Opt.Unusual {
		p.makeUnusual(req)
	}
	return req
}

// changeRole starts a new process. A group usually has one protocol, but classic and consumer members also meet.
func (p *groupProber) changeRole(img *image.Image) {
	rng := &p.rng
	p.protocol, p.remaining = scenario.Pick(rng, 0, 0, 0, 1, 1, 2, 3), rng.IntN(40)
	p.group = probedGroup + scenario.Pick(rng, "a", "a", string("abcd"[p.protocol]))
	if _, ok := img.Topic(config.ShareStateTopic); p.protocol == 2 && ok {
		p.group = probedGroup + "c"
	}
	p.member, p.generation, p.owned, p.peers = "", 0, nil, nil
	p.instance, p.topics = scenario.Pick(rng, nil, p.optional("i", "j")), p.topicNames(img)
}

func (p *groupProber) rarely() bool { return p.rng.IntN(16) == 0 }

// usually returns the first value, and rarely one of the others.
func usually[T any](p *groupProber, value T, others ...T) T {
	if p.rarely() {
		return scenario.Pick(&p.rng, others...)
	}
	return value
}

func (p *groupProber) topicName(img *image.Image) string {
	name := p.topic(img).Name
	if p.rng.IntN(3) > 0 && !strings.HasPrefix(name, "_") && !strings.ContainsAny(name, "/.") {
		return name
	}
	return probedTopic
}

func (p *groupProber) topicNames(img *image.Image) []string {
	return slices.Compact([]string{p.topicName(img), p.topicName(img)})
}

// identity returns the arguments of a member's request.
func (p *groupProber) identity() (group, member string, instance *string, generation int32) {
	return usually(p, p.group, "", probedGroup+"none"), usually(p, p.member, "", "stranger", "pg0"),
		usually(p, p.instance, nil, new("i"), new("k")), p.generation + usually[int32](p, 0, -1, 1)
}

func (p *groupProber) asMember(img *image.Image) kmsg.Request {
	if p.protocol == 0 {
		return p.asClassicMember(img)
	}
	if p.member = p.name; p.rarely() {
		p.topics = p.topicNames(img)
	}
	group, member, instance, epoch := p.identity()
	epoch = usually(p, epoch, -1, -1, -2, -2, -3, 0)
	topics, rebalanceMs, rack := p.topics, usually[int32](p, 400, -1), usually(p, nil, new("r"), new(""))
	full := epoch == 0 && !p.rarely() || p.rng.IntN(4) == 0
	if !full {
		topics, rebalanceMs = nil, -1
	}
	switch p.protocol {
	case 1:
		q := &kmsg.ConsumerGroupHeartbeatRequest{Group: group, MemberID: member, InstanceID: instance, RackID: rack,
			MemberEpoch: epoch, SubscribedTopicNames: topics, RebalanceTimeoutMillis: rebalanceMs,
			ServerAssignor:       usually(p, nil, new("range"), new("uniform"), new("none")),
			SubscribedTopicRegex: usually(p, nil, new("probed.*"), new(""), new("("))}
		if full || p.flag() {
			q.Topics = append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, p.owned...)
		}
		return q
	case 2:
		if _, ok := img.Topic(config.ShareStateTopic); !ok && epoch == 0 {
			epoch = 1 // a member would create that topic
		}
		return &kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: member, MemberEpoch: epoch, RackID: rack,
			SubscribedTopicNames: topics}
	}
	q := &kmsg.StreamsGroupHeartbeatRequest{Group: group, MemberID: member, InstanceID: instance, RackID: rack,
		MemberEpoch: epoch, RebalanceTimeoutMillis: rebalanceMs, ProcessID: usually(p, &p.name, nil, new("shared")),
		UserEndpoint: usually(p, nil, &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "h", Port: 1}),
		ClientTags:   usually(p, nil, []kmsg.StreamsGroupHeartbeatRequestClientTag{{Key: "k", Value: p.name}})}
	if none := []kmsg.TaskIDs{}; full {
		q.ActiveTasks, q.StandbyTasks, q.WarmupTasks = none, none, usually(p, none, nil)
	}
	if (epoch == 0) != p.rarely() {
		q.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
				{SubtopologyID: usually(p, "0", "1"), SourceTopics: []string{probedTopic}}}}
	}
	return q
}

func (p *groupProber) asClassicMember(img *image.Image) kmsg.Request {
	group, member, instance, generation := p.identity()
	kind := usually(p, "consumer", "connect", "")
	switch n := p.rng.IntN(12); {
	case p.generation <= 0 || n < 2:
		q := &kmsg.JoinGroupRequest{Group: group, MemberID: member, InstanceID: instance, ProtocolType: kind,
			SessionTimeoutMillis:   usually(p, max(p.line.Ch.Node.Cfg.Groups.MinSessionMs, 500), 1, 1<<30),
			RebalanceTimeoutMillis: scenario.Pick[int32](&p.rng, 100, 300)}
		subscription := kmsg.ConsumerMemberMetadata{Topics: usually(p, p.topics, p.topicNames(img))}
		for _, name := range usually(p, []string{"range", "sticky"}, []string{"sticky", "range"}, []string{"x"}, nil) {
			q.Protocols = append(q.Protocols, kmsg.JoinGroupRequestProtocol{Name: name,
				Metadata: subscription.AppendTo(nil)})
		}
		return q
	case n < 6 || p.peers != nil:
		q := &kmsg.SyncGroupRequest{Group: group, MemberID: member, InstanceID: instance, Generation: generation,
			ProtocolType: &kind, Protocol: usually(p, new("range"), new("sticky"), nil)}
		for i, peer := range p.peers {
			a := kmsg.ConsumerMemberAssignment{UserData: usually(p, nil, []byte{1}),
				Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: p.topics[0], Partitions: []int32{int32(i)}}}}
			q.GroupAssignment = append(q.GroupAssignment, kmsg.SyncGroupRequestGroupAssignment{
				MemberID: usually(p, peer.MemberID, "stranger"), MemberAssignment: a.AppendTo(nil)})
		}
		p.peers = nil
		return q
	case n < 7:
		return &kmsg.LeaveGroupRequest{Group: group, MemberID: member, Members: append(
			scenario.Pick(&p.rng, nil, []kmsg.LeaveGroupRequestMember{{InstanceID: new("j")}, {MemberID: "pg1"}}),
			kmsg.LeaveGroupRequestMember{MemberID: member, InstanceID: instance})}
	}
	return &kmsg.HeartbeatRequest{Group: group, MemberID: member, InstanceID: instance, Generation: generation}
}

func (p *groupProber) forOffsets(img *image.Image) kmsg.Request {
	group, member, instance, generation := p.identity()
	if p.rng.IntN(3) == 0 {
		member, instance, generation = "", nil, -1
	}
	commit := &kmsg.OffsetCommitRequest{Group: group, MemberID: member, InstanceID: instance, Generation: generation,
		RetentionTimeMillis: usually[int64](p, -1, 100, 20_000)}
	txn := &kmsg.TxnOffsetCommitRequest{Group: group, MemberID: member, InstanceID: instance, Generation: generation,
		TransactionalID: probedGroup, ProducerID: 1 << 40}
	fetch := &kmsg.OffsetFetchRequest{Group: p.anyGroup(), RequireStable: p.flag()}
	asked := kmsg.OffsetFetchRequestGroup{Group: fetch.Group, MemberID: p.optional(member), MemberEpoch: generation}
	remove := &kmsg.OffsetDeleteRequest{Group: group}
	for _, name := range p.topicNames(img) {
		id, number := [16]byte{15: 9}, usually(p, int32(p.rng.IntN(2)), -1, 99)
		if t, ok := img.Topic(name); ok {
			id = t.ID
		}
		large := strings.Repeat("x", p.line.Ch.Node.Cfg.Groups.MetadataMax+1)
		commit.Topics = append(commit.Topics, kmsg.OffsetCommitRequestTopic{Topic: name, TopicID: id,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: number, Offset: int64(p.rng.IntN(100)),
				LeaderEpoch: int32(p.rng.IntN(3) - 1), Metadata: usually(p, p.optional("note"), &large)}}})
		txn.Topics = append(txn.Topics, kmsg.TxnOffsetCommitRequestTopic{Topic: name, TopicID: id,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: number}}})
		remove.Topics = append(remove.Topics, kmsg.OffsetDeleteRequestTopic{Topic: name,
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: number}}})
		if numbers := []int32{number, 2}; p.flag() {
			fetch.Topics = append(fetch.Topics, kmsg.OffsetFetchRequestTopic{Topic: name, Partitions: numbers})
			asked.Topics = append(asked.Topics,
				kmsg.OffsetFetchRequestGroupTopic{Topic: name, TopicID: id, Partitions: numbers})
		}
	}
	if fetch.Groups = append(fetch.Groups, asked); p.flag() {
		fetch.Groups = append(fetch.Groups, kmsg.OffsetFetchRequestGroup{Group: "crew2", MemberEpoch: -1})
	}
	if fetch.Topics == nil {
		fetch.Version = int16(scenario.Between(&p.rng, 2, 10)) // version 1 cannot ask for all topics
	}
	// Without verification, this request would open a transaction that never ends.
	if p.rarely() && p.line.Ch.Node.Cfg.At(img).VerifiesTransactions {
		return txn
	}
	return scenario.Pick[kmsg.Request](&p.rng, commit, commit, commit, fetch, fetch, remove)
}

// anyGroup returns a group to read.
func (p *groupProber) anyGroup() string {
	return scenario.Pick(&p.rng, p.group, p.group, p.group, "crew0", "crew1", usually(p, probedGroup+"c", ""))
}

func (p *groupProber) asAdmin(img *image.Image) kmsg.Request {
	rng, operations, topic := &p.rng, p.flag(), p.topicName(img)
	groups := slices.Compact([]string{p.anyGroup(), p.anyGroup()})
	own := usually(p, p.group, "", probedGroup+"none")
	_, shares := img.Topic(config.ShareStateTopic)
	switch n := rng.IntN(16); {
	case n < 2:
		return &kmsg.ListGroupsRequest{
			StatesFilter: some(rng, func() string { return scenario.Pick(rng, "stable", " Empty", "Reconciling") }),
			TypesFilter:  some(rng, func() string { return scenario.Pick(rng, "classic", "Consumer", "share", "x") })}
	case n < 4:
		return &kmsg.DeleteGroupsRequest{Groups: []string{own, usually(p, probedGroup+"b", own)}}
	case n < 6:
		return requests.CreateTopic(probedTopic, 2, p.w.Opt.BrokerCount(), 300)
	case n == 6 && p.flag():
		return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 300, TopicNames: []string{probedTopic}}
	case n == 6:
		return requests.CreatePartitions(probedTopic, int32(3+rng.IntN(3)), 300)
	case n < 9 && p.line.Ch.Node.Cfg.Authorizer:
		return &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{Principal: "User:" + guestName,
			Host: "*", ResourceType: scenario.Pick[kmsg.ACLResourceType](rng, 3, 3, 2), ResourceName: probedGroup,
			ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed, PermissionType: kmsg.ACLPermissionTypeAllow,
			Operation: scenario.Pick[kmsg.ACLOperation](rng, 3, 3, 6, 8)}}}
	case p.protocol == 2 && n < 11 && shares:
		return &kmsg.AlterShareGroupOffsetsRequest{GroupID: own, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
			{Topic: topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{
				{Partition: usually[int32](p, 0, 99), StartOffset: 1}}}}}
	case p.protocol == 2 && n < 14:
		return scenario.Pick[kmsg.Request](rng,
			&kmsg.DeleteShareGroupOffsetsRequest{GroupID: own,
				Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: topic}}},
			&kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: own,
				Topics: scenario.Pick(rng, nil,
					[]kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: topic, Partitions: []int32{0, 99}}})}}})
	}
	descriptions := []kmsg.Request{&kmsg.DescribeGroupsRequest{Groups: groups, IncludeAuthorizedOperations: operations},
		&kmsg.ConsumerGroupDescribeRequest{Groups: groups, IncludeAuthorizedOperations: operations},
		&kmsg.ShareGroupDescribeRequest{GroupIDs: groups, IncludeAuthorizedOperations: operations},
		&kmsg.StreamsGroupDescribeRequest{Groups: groups, IncludeAuthorizedOperations: operations,
			IncludeTopologyDescription: p.flag()},
		&kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: own}}
	return scenario.Pick(rng, descriptions[p.protocol], scenario.Pick(rng, descriptions...))
}

func (p *groupProber) Answered(_ kmsg.Request, resp kmsg.Response) {
	p.busy = false
	epoch := func(code int16, epoch int32) {
		switch errcode.Code(code) {
		case errcode.None, errcode.UnknownMemberID, errcode.GroupIDNotFound, errcode.FencedMemberEpoch:
			if p.generation = max(epoch, 0); p.generation == 0 {
				p.owned = nil
			}
		}
	}
	switch r := resp.(type) {
	case *kmsg.JoinGroupResponse:
		p.generation, p.peers, p.member = r.Generation, r.Members, r.MemberID
		if code := errcode.Code(r.ErrorCode); code == errcode.UnknownMemberID || code == errcode.FencedInstanceID {
			p.member = ""
		}
	case *kmsg.HeartbeatResponse:
		if r.ErrorCode != 0 && p.flag() {
			p.generation = 0
		}
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if epoch(r.ErrorCode, r.MemberEpoch); r.Assignment != nil && !p.rarely() {
			p.owned = nil
			for _, t := range r.Assignment.Topics {
				p.owned = append(p.owned, kmsg.ConsumerGroupHeartbeatRequestTopic(t))
			}
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		epoch(r.ErrorCode, r.MemberEpoch)
	case *kmsg.StreamsGroupHeartbeatResponse:
		epoch(r.ErrorCode, r.MemberEpoch)
	}
}
