package proto

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// groupKeys are the additional APIs of a cluster that supports groups.
var groupKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: 8, MinVersion: 2, MaxVersion: 9},
	{ApiKey: 9, MinVersion: 1, MaxVersion: 9},
	{ApiKey: 10, MaxVersion: 6}, {ApiKey: 11, MaxVersion: 9}, {ApiKey: 12, MaxVersion: 4},
	{ApiKey: 13, MaxVersion: 5}, {ApiKey: 14, MaxVersion: 5}}

// held is a sentinel for a response that must wait. It also blocks the requests behind it on the connection.
var held kmsg.Response = &kmsg.JoinGroupResponse{}

// fakeGroup models Kafka's coordinator for one group.
type fakeGroup struct {
	broker     int32 // the coordinator's broker ID
	now        int64
	generation int32
	state      string // empty, joining, syncing, stable
	until      int64  // the rebalance deadline, after which absent members are removed
	members    []*fakeGroupMember
	leader     string
	ids        int
	offsets    map[TopicPartition]int64
	injected   []errcode.Code // error codes for the next responses
	rebalances int
}

type fakeGroupMember struct {
	id       string
	pending  bool // it has an ID but has not joined yet
	join     kmsg.JoinGroupRequest
	joined   bool // in the current rebalance
	granted  bool // the join phase has ended, and its response is due
	lastSeen int64
	assigned []byte
}

func newFakeGroup() *fakeGroup {
	return &fakeGroup{state: "empty", offsets: map[TopicPartition]int64{}}
}

func (g *fakeGroup) member(id string) *fakeGroupMember {
	for _, m := range g.members {
		if m.id == id {
			return m
		}
	}
	return nil
}

func (g *fakeGroup) respond(broker int32, req kmsg.Request) kmsg.Response {
	g.expire()
	if find, ok := req.(*kmsg.FindCoordinatorRequest); ok {
		resp := req.ResponseKind().(*kmsg.FindCoordinatorResponse)
		for _, key := range find.CoordinatorKeys {
			resp.Coordinators = append(resp.Coordinators, kmsg.FindCoordinatorResponseCoordinator{Key: key,
				NodeID: g.broker, Host: "b", Port: 9000 + g.broker})
		}
		return resp
	}
	code := errcode.None
	if broker != g.broker {
		code = errcode.NotCoordinator
	} else if _, fetch := req.(*kmsg.OffsetFetchRequest); len(g.injected) > 0 && (!fetch || Retriable(g.injected[0])) {
		code, g.injected = g.injected[0], g.injected[1:]
	}
	switch req := req.(type) {
	case *kmsg.JoinGroupRequest:
		return g.join(req, code)
	case *kmsg.SyncGroupRequest:
		return g.sync(req, code)
	case *kmsg.HeartbeatRequest:
		resp := req.ResponseKind().(*kmsg.HeartbeatResponse)
		resp.ErrorCode = int16(g.validate(req.MemberID, req.Generation, code))
		if g.state == "joining" && resp.ErrorCode == 0 {
			resp.ErrorCode = int16(rebalanceInProgress)
		}
		return resp
	case *kmsg.LeaveGroupRequest:
		if code == errcode.None {
			for _, m := range req.Members {
				g.remove(m.MemberID)
			}
		}
		resp := req.ResponseKind().(*kmsg.LeaveGroupResponse)
		resp.ErrorCode = int16(code)
		return resp
	case *kmsg.OffsetCommitRequest:
		return g.commit(req, code)
	case *kmsg.OffsetFetchRequest:
		return g.committed(req, code)
	}
	panic(fmt.Sprintf("unexpected request %T", req))
}

// validate returns the error code for a request with the given member ID and generation.
func (g *fakeGroup) validate(id string, generation int32, code errcode.Code) errcode.Code {
	m := g.member(id)
	switch {
	case code != errcode.None:
		return code
	case m == nil || m.pending:
		return unknownMemberID
	case generation != g.generation:
		return illegalGeneration
	}
	m.lastSeen = g.now
	return errcode.None
}

func (g *fakeGroup) join(req *kmsg.JoinGroupRequest, code errcode.Code) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.JoinGroupResponse)
	m := g.member(req.MemberID)
	switch {
	case code != errcode.None:
		resp.ErrorCode = int16(code)
		return resp
	case req.MemberID == "":
		g.ids++
		resp.MemberID, resp.ErrorCode = fmt.Sprintf("m%d", g.ids), int16(memberIDRequired)
		g.members = append(g.members, &fakeGroupMember{id: resp.MemberID, pending: true, lastSeen: g.now})
		return resp
	case m == nil:
		resp.ErrorCode = int16(unknownMemberID)
		return resp
	}
	m.lastSeen = g.now
	if !m.granted {
		if g.state != "joining" {
			g.rebalance()
		}
		m.joined, m.pending, m.join = true, false, *req
		g.complete()
	}
	if !m.granted {
		return held
	}
	m.granted = false
	protocol := m.join.Protocols[0].Name
	resp.Generation, resp.MemberID, resp.LeaderID, resp.Protocol = g.generation, m.id, g.leader, &protocol
	if g.leader == m.id {
		for _, other := range g.members {
			if !other.pending {
				resp.Members = append(resp.Members, kmsg.JoinGroupResponseMember{MemberID: other.id,
					ProtocolMetadata: other.join.Protocols[0].Metadata})
			}
		}
	}
	return resp
}

func (g *fakeGroup) rebalance() {
	g.state, g.until = "joining", g.now
	g.rebalances++
	for _, m := range g.members {
		m.joined, m.granted = false, false
		g.until = max(g.until, g.now+int64(m.join.RebalanceTimeoutMillis)*millisecond)
	}
}

// complete ends the join phase once all members have joined.
func (g *fakeGroup) complete() {
	if g.state != "joining" || slices.ContainsFunc(g.members, func(m *fakeGroupMember) bool { return !m.joined }) {
		return
	}
	if g.state = "empty"; len(g.members) == 0 {
		return
	}
	g.generation++
	g.state = "syncing"
	if g.member(g.leader) == nil {
		g.leader = g.members[0].id
	}
	for _, m := range g.members {
		m.granted, m.assigned, m.lastSeen = true, nil, g.now
	}
}

func (g *fakeGroup) sync(req *kmsg.SyncGroupRequest, code errcode.Code) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.SyncGroupResponse)
	code = g.validate(req.MemberID, req.Generation, code)
	if code == errcode.None && g.state == "joining" {
		code = rebalanceInProgress
	}
	if resp.ErrorCode = int16(code); code != errcode.None {
		return resp
	}
	if g.state == "syncing" && req.MemberID == g.leader {
		for _, a := range req.GroupAssignment {
			g.member(a.MemberID).assigned = a.MemberAssignment
		}
		g.state = "stable"
	}
	if g.state == "syncing" {
		return held
	}
	resp.MemberAssignment = g.member(req.MemberID).assigned
	return resp
}

func (g *fakeGroup) remove(id string) {
	before := len(g.members)
	g.members = slices.DeleteFunc(g.members, func(m *fakeGroupMember) bool { return m.id == id })
	if len(g.members) < before {
		if g.state != "joining" {
			g.rebalance()
		}
		g.complete()
	}
}

// expire removes members whose session has expired, or that missed the rebalance deadline.
func (g *fakeGroup) expire() {
	for _, m := range slices.Clone(g.members) {
		session := max(int64(m.join.SessionTimeoutMillis)*millisecond, second)
		if g.now >= m.lastSeen+session && !(g.state == "joining" && m.joined) || g.state == "joining" && !m.joined &&
			g.now >= g.until {
			g.remove(m.id)
		}
	}
}

func (g *fakeGroup) commit(req *kmsg.OffsetCommitRequest, code errcode.Code) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.OffsetCommitResponse)
	code = g.validate(req.MemberID, req.Generation, code)
	if code == errcode.None && g.state == "syncing" {
		code = rebalanceInProgress
	}
	for _, t := range req.Topics {
		out := kmsg.OffsetCommitResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			if code == errcode.None {
				g.offsets[TopicPartition{t.Topic, p.Partition}] = p.Offset
			}
			out.Partitions = append(out.Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition,
				ErrorCode: int16(code)})
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

func (g *fakeGroup) committed(req *kmsg.OffsetFetchRequest, code errcode.Code) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
	out := kmsg.OffsetFetchResponseGroup{Group: req.Groups[0].Group, ErrorCode: int16(code)}
	for _, t := range req.Groups[0].Topics {
		topic := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			offset, ok := g.offsets[TopicPartition{t.Topic, p}]
			if !ok {
				offset = int64(record.NoOffset)
			}
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p,
				Offset: offset, LeaderEpoch: -1})
		}
		out.Topics = append(out.Topics, topic)
	}
	resp.Groups = append(resp.Groups, out)
	return resp
}
