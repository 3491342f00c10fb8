package differ

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// group is the generator's model of a consumer group. Requests are sent one at a time, so none may wait for another
// member. A group therefore has at most one member, and the generator avoids joins that could block.
type group struct {
	name       string
	member     string // the member ID; empty if the group has no member
	instance   *string
	generation int32 // the generation; 0 if the group is new or was deleted
	pending    string
	protocols  []kmsg.JoinGroupRequestProtocol
}

const (
	noMember      = "nobody-knows-this-member"
	longTimeoutMs = 1_800_000 // so that no session expires during a run
)

func (g *generator) group() *group {
	if len(g.groups) == 0 {
		for _, name := range []string{"g1", "g2", "g3", "ünïcode group", "g with a long name " + strings.Repeat("x", 100)} {
			g.groups = append(g.groups, &group{name: name})
		}
	}
	return g.groups[g.IntN(len(g.groups))]
}

// groupName returns the name of a group that may exist, and occasionally one that does not.
func (g *generator) groupName() string {
	if g.chance(6) {
		return pick(g, "never", "", "no such group")
	}
	return g.group().name
}

func (g *generator) protocolList() []kmsg.JoinGroupRequestProtocol {
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Version = int16(g.IntN(3))
	for _, t := range distinct(g.IntN(3), g.topicMaybe) {
		subscription.Topics = append(subscription.Topics, t.name)
	}
	metadata := subscription.AppendTo(nil)
	return pick(g, []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: metadata}}, []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: metadata}, {Name: "sticky", Metadata: metadata}},
		[]kmsg.JoinGroupRequestProtocol{{Name: "sticky", Metadata: metadata}, {Name: "range", Metadata: metadata}})
}

func (g *generator) joinGroup() *op {
	group := g.group()
	req := kmsg.NewPtrJoinGroupRequest()
	g.version(req)
	req.Group, req.MemberID, req.InstanceID, req.ProtocolType = group.name, group.member, group.instance, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = longTimeoutMs, longTimeoutMs
	req.Protocols = group.protocols
	if req.Version < 5 {
		req.InstanceID = nil
	}
	switch {
	case group.pending != "" && group.member != "":
		return g.invalidJoin(req, group) // any other join would wait for the pending member
	case g.chance(4):
		return g.invalidJoin(req, group)
	case group.pending != "":
		req.MemberID = group.pending
	case group.member == "":
		if req.Version >= 5 && g.chance(3) {
			req.InstanceID = kmsg.StringPtr(pick(g, "instance one", "instance two"))
		}
	case group.instance != nil && req.Version >= 5 && g.chance(2):
		req.MemberID = "" // a restarted static member
	case group.instance == nil && req.Version >= 4 && g.chance(6):
		req.MemberID = "" // a second member that gets an ID but never joins
	}
	if req.Protocols == nil || g.chance(3) {
		req.Protocols = g.protocolList()
	}
	return g.joinOp(req, group)
}

// invalidJoin returns a JoinGroup request that is rejected at once.
func (g *generator) invalidJoin(req *kmsg.JoinGroupRequest, group *group) *op {
	req.Protocols = g.protocolList()
	switch g.IntN(7) {
	case 0:
		req.SessionTimeoutMillis = pick(g, int32(5_999), 1_800_001, 0, -1)
	case 1:
		req.Group = ""
	case 2:
		req.MemberID = noMember
	case 3:
		req.ProtocolType = ""
	case 4:
		req.Protocols = nil
	case 5:
		req.SessionTimeoutMillis, req.ProtocolType, req.MemberID = 1, "", noMember
	case 6:
		if req.MemberID = noMember; req.Version >= 5 {
			req.InstanceID = kmsg.StringPtr(pick(g, "instance one", "instance two", "instance three"))
		}
	}
	return g.joinOp(req, group)
}

func (g *generator) joinOp(req *kmsg.JoinGroupRequest, group *group) *op {
	return &op{req: req, stays: true, then: func(resp kmsg.Response) {
		switch r := resp.(*kmsg.JoinGroupResponse); r.ErrorCode {
		case 79: // MEMBER_ID_REQUIRED
			group.pending = r.MemberID
		case 0:
			if group.pending == r.MemberID {
				group.pending = ""
			}
			group.member, group.instance, group.generation, group.protocols = r.MemberID, req.InstanceID, r.Generation,
				req.Protocols
			delete(g.known.simple, group.name)
		default: // Kafka may have created the group before it rejected the join
			if group.generation == 0 && req.MemberID == "" {
				g.known.simple[group.name] = true
			}
		}
	}}
}

// identity returns the member ID, generation and instance ID for a request. Sometimes one of them is wrong.
func (g *generator) identity(group *group) (member string, generation int32, instance *string) {
	member, generation, instance = group.member, group.generation, group.instance
	if !g.chance(4) {
		return member, generation, instance
	}
	switch g.IntN(5) {
	case 0:
		member = pick(g, noMember, "")
	case 1:
		generation = pick(g, generation+1, generation-1, -1, 0)
	case 2:
		instance = kmsg.StringPtr(pick(g, "instance one", "instance two", "instance three"))
	case 3:
		member, generation = noMember, generation+1
	case 4:
		if group.pending != "" {
			member = group.pending
		}
	}
	return member, generation, instance
}

func (g *generator) syncGroup() *op {
	group := g.group()
	req := kmsg.NewPtrSyncGroupRequest()
	g.version(req)
	req.Group = group.name
	req.MemberID, req.Generation, req.InstanceID = g.identity(group)
	if req.Version < 3 {
		req.InstanceID = nil
	}
	req.ProtocolType, req.Protocol = kmsg.StringPtr("consumer"), kmsg.StringPtr(pick(g, "range", "range", "range", "sticky"))
	if g.chance(12) {
		req.ProtocolType = pick(g, nil, kmsg.StringPtr("connect"), kmsg.StringPtr(""))
	}
	if g.chance(12) {
		req.Protocol = pick(g, nil, kmsg.StringPtr("unheard of"))
	}
	if g.chance(20) {
		req.Group = pick(g, "", "never")
	}
	if !g.chance(5) {
		req.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: group.member, MemberAssignment: []byte("what it reads")}, {MemberID: noMember, MemberAssignment: []byte("x")}}
	}
	return &op{req: req, stays: true}
}

func (g *generator) heartbeat() *op {
	req := kmsg.NewPtrHeartbeatRequest()
	g.version(req)
	group := g.group()
	req.Group = group.name
	if req.MemberID, req.Generation, req.InstanceID = g.identity(group); req.Version < 3 {
		req.InstanceID = nil
	}
	if g.chance(12) {
		req.Group = pick(g, "", "never")
	}
	return &op{req: req}
}

func (g *generator) leaveGroup() *op {
	group := g.group()
	req := kmsg.NewPtrLeaveGroupRequest()
	g.version(req)
	req.Group = group.name
	leaving := group.member
	if group.pending != "" { // remove it first, or the empty group would wait for it
		leaving = group.pending
	}
	if g.chance(5) {
		leaving = pick(g, noMember, "")
	}
	req.MemberID = leaving
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.Reason = leaving, pick(g, nil, kmsg.StringPtr("enough"))
	if leaving == group.member && group.instance != nil {
		if m.InstanceID = group.instance; g.chance(3) {
			m.MemberID = "" // as an admin client does
		}
	}
	req.Members = []kmsg.LeaveGroupRequestMember{m}
	if g.chance(5) {
		other := kmsg.NewLeaveGroupRequestMember()
		if other.MemberID = noMember; g.chance(2) {
			other.MemberID, other.InstanceID = "", kmsg.StringPtr("instance three")
		}
		req.Members = append(req.Members, other)
	}
	if g.chance(12) {
		req.Group = pick(g, "", "never")
	}
	return &op{req: req, stays: true, then: func(resp kmsg.Response) {
		r := resp.(*kmsg.LeaveGroupResponse)
		if r.ErrorCode != 0 || req.Version >= 3 && (len(r.Members) == 0 || r.Members[0].ErrorCode != 0) {
			return
		}
		if leaving == group.pending && leaving != "" {
			group.pending = ""
		} else {
			group.member, group.instance, group.protocols = "", nil, nil
		}
	}}
}

func (g *generator) offsetCommit() *op {
	group := g.group()
	req := kmsg.NewPtrOffsetCommitRequest()
	g.version(req)
	req.Group = group.name
	if req.MemberID, req.Generation, req.InstanceID = g.identity(group); group.member == "" && !g.chance(4) {
		req.MemberID, req.Generation, req.InstanceID = "", -1, nil
	}
	if req.Version < 7 {
		req.InstanceID = nil
	}
	req.RetentionTimeMillis = pick(g, int64(-1), -1, 86_400_000)
	for _, t := range distinct(1+g.IntN(2), g.topicMaybe) {
		out := kmsg.NewOffsetCommitRequestTopic()
		out.Topic, out.TopicID = t.name, t.id()
		numbers, parts := g.someParts(t, 1+g.IntN(3))
		for i, p := range parts {
			q := kmsg.NewOffsetCommitRequestTopicPartition()
			q.Partition, q.Offset, q.LeaderEpoch = numbers[i], g.offset(p), pick(g, int32(-1), 0, 3)
			q.Metadata = pick(g, nil, kmsg.StringPtr(""), kmsg.StringPtr("a note"), kmsg.StringPtr("ein Stück"))
			if g.chance(12) {
				q.Metadata = kmsg.StringPtr(strings.Repeat(pick(g, "x", "é", "\U0001F600"), pick(g, 2048, 2049, 4096, 4097)))
			}
			out.Partitions = append(out.Partitions, q)
		}
		req.Topics = append(req.Topics, out)
	}
	if g.chance(20) {
		req.Group = ""
	}
	return &op{req: req, stays: true, then: func(resp kmsg.Response) {
		for _, t := range resp.(*kmsg.OffsetCommitResponse).Topics {
			for _, p := range t.Partitions {
				// Kafka creates the group even if it rejects the offset metadata as too long (error 12).
				if (p.ErrorCode == 0 || p.ErrorCode == 12) && (req.Group == "" || group.generation == 0) {
					g.known.simple[req.Group] = true
				}
			}
		}
	}}
}

func (g *generator) offsetFetch() *op {
	req := kmsg.NewPtrOffsetFetchRequest()
	g.version(req)
	req.Group, req.RequireStable = g.groupName(), g.chance(2)
	all := req.Version >= 2 && g.chance(3)
	asked := distinct(1+g.IntN(2), g.topicMaybe)
	if req.Topics = nil; !all {
		for _, t := range asked {
			numbers, _ := g.someParts(t, 1+g.IntN(3))
			req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: t.name, Partitions: numbers})
		}
	}
	for range 1 + g.IntN(2) {
		group := kmsg.NewOffsetFetchRequestGroup()
		if group.Group = g.groupName(); slices.ContainsFunc(req.Groups, func(o kmsg.OffsetFetchRequestGroup) bool { return o.Group == group.Group }) {
			continue
		}
		if group.Topics = nil; !all {
			for i, t := range asked {
				group.Topics = append(group.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.name, TopicID: t.id(), Partitions: req.Topics[i].Partitions})
			}
		}
		req.Groups = append(req.Groups, group)
	}
	return &op{req: req}
}

// groupNames returns up to n distinct group names.
func (g *generator) groupNames(n int) (names []string) {
	for range n {
		if name := g.groupName(); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (g *generator) describeGroups() *op {
	req := kmsg.NewPtrDescribeGroupsRequest()
	g.version(req)
	req.Groups, req.IncludeAuthorizedOperations = g.groupNames(g.IntN(4)), g.chance(3)
	return &op{req: req}
}

func (g *generator) listGroups() *op {
	req := kmsg.NewPtrListGroupsRequest()
	g.version(req)
	if req.Version >= 4 {
		req.StatesFilter = pick(g, nil, nil, []string{"Stable"}, []string{"empty", "Dead"}, []string{"CompletingRebalance"}, []string{"unheard of"})
	}
	if req.Version >= 5 {
		req.TypesFilter = pick(g, nil, nil, []string{"classic"}, []string{"Consumer"}, []string{"unheard of"})
	}
	return &op{req: req}
}

func (g *generator) deleteGroups() *op {
	req := kmsg.NewPtrDeleteGroupsRequest()
	g.version(req)
	for _, name := range g.groupNames(1 + g.IntN(2)) {
		if !slices.ContainsFunc(g.groups, func(group *group) bool { return group.name == name && group.pending != "" }) {
			req.Groups = append(req.Groups, name)
		}
	}
	return &op{req: req, stays: true, then: func(resp kmsg.Response) {
		for _, deleted := range resp.(*kmsg.DeleteGroupsResponse).Groups {
			if deleted.ErrorCode == 0 {
				delete(g.known.simple, deleted.Group)
				for _, group := range g.groups {
					if group.name == deleted.Group {
						group.generation = 0
					}
				}
			}
		}
	}}
}

func (g *generator) offsetDelete() *op {
	req := kmsg.NewPtrOffsetDeleteRequest()
	g.version(req)
	req.Group = g.groupName()
	for _, t := range distinct(1+g.IntN(2), g.topicMaybe) {
		numbers, _ := g.someParts(t, 1+g.IntN(3))
		out := kmsg.OffsetDeleteRequestTopic{Topic: t.name}
		for _, p := range numbers {
			out.Partitions = append(out.Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: p})
		}
		req.Topics = append(req.Topics, out)
	}
	return &op{req: req, stays: true}
}
