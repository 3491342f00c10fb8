package group

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/errcode"
)

// classicClient models a cooperative or eager classic client. Its leader assigns round-robin.
type classicClient struct {
	b            *broker
	id           string
	instance     *string
	generation   int32
	has          []partitionID
	plan         []kmsg.SyncGroupRequestGroupAssignment
	state        string // join, joining, sync, syncing, stable
	token        uint64
	cooperative  bool
	lastResponse int64 // the monotonic time of the last response
}

// sessionExpired reports whether the session has expired. Real clients then drop their partitions on their own.
func (m *classicClient) sessionExpired() bool {
	return m.b.in.Mono-m.lastResponse >= 10_000*millisecond
}

func (m *classicClient) step() (changed bool) {
	if m.sessionExpired() {
		if m.has = nil; m.state == "stable" || m.state == "sync" {
			m.state = "join"
		}
	}
	if m.state != "joining" && m.state != "syncing" || !m.b.isPending(m.token) {
		m.lastResponse = m.b.in.Mono
	}
	switch m.state {
	case "join":
		meta := kmsg.NewConsumerMemberMetadata()
		meta.Version, meta.Topics = 1, []string{"alpha", "beta"}
		if !m.cooperative {
			m.has = nil
		}
		for _, t := range byTopic(m.has) {
			there, _ := m.b.in.Image.TopicByID(t.id)
			meta.OwnedPartitions = append(meta.OwnedPartitions, kmsg.ConsumerMemberMetadataOwnedPartition{Topic: there.Name, Partitions: t.partitions})
		}
		q := join("g", m.id)
		q.InstanceID, q.Protocols = m.instance, []kmsg.JoinGroupRequestProtocol{{Name: "turns", Metadata: meta.AppendTo(nil)}}
		m.token, m.state = m.b.send(q), "joining"
		return true
	case "joining", "syncing":
		if m.b.isPending(m.token) {
			return false
		}
		if m.state == "joining" {
			m.joined(responseTo[*kmsg.JoinGroupResponse](m.b, m.token))
		} else {
			m.synced(responseTo[*kmsg.SyncGroupResponse](m.b, m.token))
		}
		return true
	case "sync":
		q := sync("g", m.id, m.generation)
		name := "turns"
		q.Protocol, q.GroupAssignment, q.InstanceID = &name, m.plan, m.instance
		m.token, m.state = m.b.send(q), "syncing"
		return true
	}
	q := heartbeat("g", m.id, m.generation)
	q.InstanceID = m.instance
	r := ask[*kmsg.HeartbeatResponse](m.b, q)
	return m.handleError(errcode.Code(r.ErrorCode))
}

func (m *classicClient) handleError(code errcode.Code) bool {
	switch code {
	case errcode.None:
		return false
	case rebalanceInProgress, errcode.NotCoordinator: // the request was pending during a coordinator failover
	case unknownMemberID, illegalGeneration:
		if m.has = nil; code == unknownMemberID {
			m.id = ""
		}
	default:
		m.b.t.Fatalf("%s got %v", m.id, code)
	}
	m.state = "join"
	return true
}

func (m *classicClient) joined(r *kmsg.JoinGroupResponse) {
	switch code := errcode.Code(r.ErrorCode); code {
	case errcode.None:
		m.id, m.generation, m.state, m.plan = r.MemberID, r.Generation, "sync", nil
		if r.LeaderID == r.MemberID {
			m.assign(r.Members)
		}
	case memberIDRequired:
		m.id, m.state = r.MemberID, "join"
	default:
		m.handleError(code)
	}
}

// assign withholds the partitions that another member still owns, as cooperative assignors do.
func (m *classicClient) assign(members []kmsg.JoinGroupResponseMember) {
	owner := map[string]string{}
	for _, o := range members {
		meta := kmsg.NewConsumerMemberMetadata()
		if err := meta.ReadFrom(o.ProtocolMetadata); err != nil {
			m.b.t.Fatal(err)
		}
		for _, t := range meta.OwnedPartitions {
			for _, p := range t.Partitions {
				owner[fmt.Sprint(t.Topic, p)] = o.MemberID
			}
		}
	}
	slices.SortFunc(members, func(a, b kmsg.JoinGroupResponseMember) int {
		return bytes.Compare([]byte(a.MemberID), []byte(b.MemberID))
	})
	for i, o := range members {
		a := kmsg.NewConsumerMemberAssignment()
		for _, topic := range []string{"alpha", "beta"} {
			t := kmsg.ConsumerMemberAssignmentTopic{Topic: topic}
			for p := range int32(4) {
				if has, owned := owner[fmt.Sprint(topic, p)]; int(p)%len(members) == i && (!owned || has == o.MemberID) {
					t.Partitions = append(t.Partitions, p)
				}
			}
			a.Topics = append(a.Topics, t)
		}
		m.plan = append(m.plan, kmsg.SyncGroupRequestGroupAssignment{MemberID: o.MemberID, MemberAssignment: a.AppendTo(nil)})
	}
}

func (m *classicClient) synced(r *kmsg.SyncGroupResponse) {
	if r.ErrorCode != 0 {
		m.handleError(errcode.Code(r.ErrorCode))
		return
	}
	var list []partitionID
	a := kmsg.NewConsumerMemberAssignment()
	if len(r.MemberAssignment) > 0 {
		if err := a.ReadFrom(r.MemberAssignment); err != nil {
			m.b.t.Fatal(err)
		}
	}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			list = append(list, partitionID{topicID(t.Topic), p})
		}
	}
	list = sortedPartitions(list)
	_, gone := splitPartitions(m.has, list)
	if m.has, m.state = list, "stable"; m.cooperative && len(gone) > 0 {
		m.state = "join"
	}
}

// mixedGroup is a group with members of both protocols.
type mixedGroup struct {
	old []*classicClient
	new []*consumerClient
}

// check counts the partitions of the members. It includes only classic members that are stable in the current
// generation, because others may not know about their revocations yet.
func (g *mixedGroup) check(t interface{ Fatalf(string, ...any) }) (taken int) {
	all := slices.Clone(g.new)
	for _, m := range g.old {
		if m.state == "stable" && !m.sessionExpired() && m.generation == generationOf(m.b, m.id) {
			all = append(all, &consumerClient{id: "old " + m.id, owned: m.has})
		}
	}
	return checkExclusive(t, all...)
}

// generationOf returns a member's generation or epoch, or -1 if it is not in the group.
func generationOf(b *broker, id string) int32 {
	g := b.shard.groups["g"]
	switch {
	case g != nil && g.consumer != nil:
		if m := g.consumer.member(id); m != nil {
			return m.epoch
		}
	case g != nil && g.members != nil &&
		slices.ContainsFunc(g.members.joinOrder, func(m *member) bool { return m.id == id }):
		return g.members.generation
	}
	return -1
}

func (g *mixedGroup) settle(t interface{ Fatalf(string, ...any) }, b *broker) {
	for range 200 {
		changed := false
		for _, m := range g.old {
			changed = m.step() || changed
			g.check(t)
		}
		for _, m := range g.new {
			changed = m.sendHeartbeat() || changed
			g.check(t)
		}
		if !changed && !slices.ContainsFunc(g.old, func(m *classicClient) bool { return m.state != "stable" }) &&
			g.check(t) == 8 {
			return
		}
		if !changed {
			b.advance(5000) // the group is waiting for more members, or for one that never received its ID
		}
	}
	t.Fatalf("the group did not stabilize, %d of 8 partitions are read: %s", g.check(t), b.shard.AppendStored(nil))
}

// TestRollingProtocolMigration switches the members to the other protocol and back in a rolling restart. No partition
// may have two owners, and only eager members pause.
func TestRollingProtocolMigration(t *testing.T) {
	for _, cooperative := range []bool{true, false} {
		b, g := newBroker(t, Defaults()), &mixedGroup{}
		oldOne := func() { g.old = append(g.old, &classicClient{b: b, state: "join", cooperative: cooperative}) }
		for range 3 {
			oldOne()
		}
		g.settle(t, b)
		b.send(commit("g", g.old[0].id, g.old[0].generation, "alpha", 0, 5))
		for i := range 3 {
			b.send(leave("g", g.old[0].id))
			g.old = g.old[1:]
			g.new = append(g.new, newConsumer(b, "g", fmt.Sprint("new ", i), "alpha", "beta"))
			g.settle(t, b)
			if kind := b.shard.groups["g"].consumer; kind == nil {
				t.Fatalf("after %d restarts the group is a classic one", i+1)
			}
		}
		for i := range 3 {
			g.new[0].leave(-1)
			g.new = g.new[1:]
			oldOne()
			g.settle(t, b)
			if kind := b.shard.groups["g"].consumer; (kind == nil) != (i == 2) {
				t.Fatalf("after %d restarts back the group is of the consumer protocol: %t", i+1, kind != nil)
			}
		}
		if got := b.committed("g", "alpha", 0); got != 5 {
			t.Errorf("after all that the group is at offset %d", got)
		}
		if want, got := b.shard.AppendStored(nil), b.load().AppendStored(nil); !bytes.Equal(want, got) {
			t.Errorf("a new coordinator has\n%s, this one\n%s", got, want)
		}
	}
}

// Members of both protocols join, leave and pause at random, while the coordinator fails over.
func TestRandomMixedProtocolGroups(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		b, g := newBroker(t, Defaults()), &mixedGroup{}
		b.config.InitialDelayMs = 0
		for i := range rapid.IntRange(0, 3).Draw(rt, "old") {
			g.old = append(g.old,
				&classicClient{b: b, state: "join", cooperative: i%2 == 0 || rapid.Bool().Draw(rt, "cooperative")})
		}
		for i := range rapid.IntRange(1, 3).Draw(rt, "new") {
			g.new = append(g.new, newConsumer(b, "g", fmt.Sprint("new ", i), "alpha", "beta"))
		}
		for range rapid.IntRange(0, 60).Draw(rt, "steps") {
			i := rapid.IntRange(0, len(g.old)+len(g.new)-1).Draw(rt, "who")
			what := rapid.IntRange(0, 9).Draw(rt, "what")
			switch {
			case what == 0:
				b.failover()
			case what == 1:
				b.advance(3000)
			case i < len(g.old) && what == 2 && g.old[i].state == "stable":
				b.send(leave("g", g.old[i].id))
				g.old[i].id, g.old[i].has, g.old[i].state = "", nil, "join"
			case i < len(g.old):
				g.old[i].step()
			case what == 2:
				g.new[i-len(g.old)].leave(-1)
			default:
				g.new[i-len(g.old)].sendHeartbeat()
			}
			if want, got := b.shard.AppendStored(nil), b.load().AppendStored(nil); !bytes.Equal(want, got) {
				rt.Fatalf("a new coordinator has\n%s, this one\n%s", got, want)
			}
		}
		g.settle(rt, b)
	})
}

// A rejected member does not upgrade a classic group.
func TestRejectedJoinDoesNotUpgradeGroup(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs, config.ConsumerMaxSize = 0, 2
	b, g := newBroker(t, config), &mixedGroup{}
	g.old = []*classicClient{{b: b, state: "join"}, {b: b, state: "join"}}
	g.settle(t, b)
	bad := "("
	for want, c := range map[errcode.Code]*consumerClient{
		groupMaxSizeReached:      newConsumer(b, "g", "new", "alpha"),
		invalidRegularExpression: {b: b, group: "g", id: "new", topics: []string{}, pattern: &bad},
	} {
		if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, c.request()); errcode.Code(r.ErrorCode) != want {
			t.Errorf("it got %v, want %v", errcode.Code(r.ErrorCode), want)
		}
		if b.shard.groups["g"].consumer != nil {
			t.Fatalf("the group has changed its protocol for a member that got %v", want)
		}
	}
}

// After a downgrade and an immediate failover, the remaining members take over the partitions of the member that left.
func TestDowngradeSurvivesFailover(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs = 0
	b, g := newBroker(t, config), &mixedGroup{}
	g.old = []*classicClient{{b: b, state: "join", cooperative: true}, {b: b, state: "join", cooperative: true}}
	g.new = []*consumerClient{newConsumer(b, "g", "new", "alpha", "beta")}
	g.settle(t, b)
	g.new[0].leave(-1)
	g.new = nil
	b.failover()
	g.settle(t, b)
}

// The last consumer-protocol member can leave even if the downgrade does not fit in a batch.
func TestLeaveSucceedsIfDowngradeIsTooLarge(t *testing.T) {
	b, g := newBroker(t, Defaults()), &mixedGroup{}
	g.old = []*classicClient{{b: b, state: "join"}, {b: b, state: "join"}}
	g.new = []*consumerClient{newConsumer(b, "g", "new", "alpha", "beta")}
	g.settle(t, b)
	b.in.MaxBatch = 500
	if r := g.new[0].leave(-1); r.ErrorCode != 0 || b.shard.groups["g"].consumer.member("new") != nil {
		t.Errorf("the leaving member got %v", errcode.Code(r.ErrorCode))
	}
}
