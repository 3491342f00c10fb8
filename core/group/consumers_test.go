package group

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

// consumerClient models a consumer-protocol client, which reports its owned partitions whenever they change.
type consumerClient struct {
	b        *broker
	group    string
	id       string
	instance *string
	topics   []string
	pattern  *string
	assignor *string
	epoch    int32
	assigned []partitionID // the last assignment that the client received
	owned    []partitionID
	reported bool // the client has reported its owned partitions
	joined   bool // the client has sent its subscription
	slow     bool // the client does not revoke partitions
}

func newConsumer(b *broker, group, id string, topics ...string) *consumerClient {
	if topics == nil {
		topics = []string{}
	}
	return &consumerClient{b: b, group: group, id: id, topics: topics}
}

func (c *consumerClient) request() *kmsg.ConsumerGroupHeartbeatRequest {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.MemberEpoch, q.InstanceID = 1, c.group, c.id, c.epoch, c.instance
	if !c.joined {
		q.RebalanceTimeoutMillis, q.SubscribedTopicNames, q.SubscribedTopicRegex, q.ServerAssignor = 30_000, c.topics, c.pattern, c.assignor
	}
	if !c.reported {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, t := range byTopic(c.owned) {
			q.Topics = append(q.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.id, Partitions: t.partitions})
		}
	}
	return q
}

// reset resets the client's state.
func (c *consumerClient) reset() {
	c.epoch, c.owned, c.assigned, c.reported, c.joined = 0, nil, nil, false, false
}

// sendHeartbeat sends a heartbeat and applies the response. It reports whether anything changed.
func (c *consumerClient) sendHeartbeat() (changed bool) {
	r := ask[*kmsg.ConsumerGroupHeartbeatResponse](c.b, c.request())
	switch errcode.Code(r.ErrorCode) {
	case errcode.None:
	case unknownMemberID, fencedMemberEpoch:
		c.reset()
		return true
	default:
		c.b.t.Fatalf("%s got %v: %s", c.id, errcode.Code(r.ErrorCode), text(r.ErrorMessage))
	}
	changed = !c.reported || !c.joined || r.MemberEpoch != c.epoch
	c.epoch, c.reported, c.joined = r.MemberEpoch, true, true
	if r.Assignment != nil {
		c.assigned = nil
		for _, t := range r.Assignment.Topics {
			for _, p := range t.Partitions {
				c.assigned = append(c.assigned, partitionID{t.TopicID, p})
			}
		}
	}
	list := sortedPartitions(slices.Clone(c.assigned))
	if c.slow {
		list = unionPartitions(c.owned, list)
	}
	if !slices.Equal(list, c.owned) {
		c.owned, c.reported, changed = list, false, true
	}
	return changed
}

func (c *consumerClient) leave(epoch int32) *kmsg.ConsumerGroupHeartbeatResponse {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.MemberEpoch, q.InstanceID = 1, c.group, c.id, epoch, c.instance
	c.reset()
	return ask[*kmsg.ConsumerGroupHeartbeatResponse](c.b, q)
}

// checkExclusive fails if two members own the same partition, and returns the number of owned partitions.
func checkExclusive(t interface{ Fatalf(string, ...any) }, all ...*consumerClient) (taken int) {
	owner := map[partitionID]string{}
	for _, c := range all {
		for _, p := range c.owned {
			if other, twice := owner[p]; twice {
				t.Fatalf("%s and %s both have partition %d of %s", other, c.id, p.partition, p.topic)
			}
			owner[p] = c.id
		}
	}
	return len(owner)
}

// settle sends heartbeats from all members until nothing changes.
func settle(t interface{ Fatalf(string, ...any) }, all ...*consumerClient) {
	for range 100 {
		changed := false
		for _, c := range all {
			changed = c.sendHeartbeat() || changed
			checkExclusive(t, all...)
		}
		if !changed {
			return
		}
	}
	t.Fatalf("the group did not stabilize: %s", all[0].b.shard.AppendStored(nil))
}

func sizes(all ...*consumerClient) (list []int) {
	for _, c := range all {
		list = append(list, len(c.owned))
	}
	slices.Sort(list)
	return list
}

// As members join and leave, the others keep their partitions as far as balance allows.
func TestConsumerAssignmentIsBalancedAndSticky(t *testing.T) {
	b := newBroker(t, Defaults())
	one, two, three := newConsumer(b, "g", "one", "alpha", "beta"), newConsumer(b, "g", "two", "alpha", "beta"), newConsumer(b, "g", "three", "alpha", "beta")
	settle(t, one)
	if len(one.owned) != 8 {
		t.Fatalf("a lone member has %v", one.owned)
	}
	settle(t, one, two, three)
	if got := sizes(one, two, three); !slices.Equal(got, []int{2, 3, 3}) {
		t.Fatalf("three members have %v partitions", got)
	}
	before := slices.Clone(two.owned)
	if r := three.leave(-1); r.ErrorCode != 0 || r.MemberEpoch != -1 {
		t.Fatalf("the leaving member got %+v", r)
	}
	settle(t, one, two)
	if got := sizes(one, two); !slices.Equal(got, []int{4, 4}) {
		t.Fatalf("two members have %v partitions", got)
	}
	if _, gone := splitPartitions(before, two.owned); len(gone) > 0 {
		t.Errorf("a member lost %v though it was to get more", gone)
	}
	b.failover()
	settle(t, one, two)
	b.advance(int64(b.config.ConsumerSessionMs) - 1000)
	one.sendHeartbeat()
	b.advance(2000) // the second member's session expires
	two.owned = nil
	settle(t, one)
	if len(one.owned) != 8 {
		t.Errorf("the one that is left has %d partitions", len(one.owned))
	}
}

// A partition is withheld until its owner revokes it or times out.
func TestPartitionIsRevokedBeforeReassignment(t *testing.T) {
	b := newBroker(t, Defaults())
	one, two := newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha")
	settle(t, one)
	one.slow = true
	for range 5 {
		two.sendHeartbeat()
		one.sendHeartbeat()
	}
	if len(two.owned) != 0 || len(one.owned) != 4 {
		t.Fatalf("before the revocation they have %d and %d partitions", len(one.owned), len(two.owned))
	}
	d := ask[*kmsg.ConsumerGroupDescribeResponse](b, &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: []string{"g", "none"}})
	if g := d.Groups[0]; g.State != "Reconciling" || len(g.Members) != 2 || len(g.Members[0].Assignment.TopicPartitions[0].Partitions) != 4 {
		t.Errorf("meanwhile the group is %+v", g)
	}
	if errcode.Code(d.Groups[1].ErrorCode) != groupIDNotFound {
		t.Errorf("a group that is not there: %+v", d.Groups[1])
	}
	for range 4 {
		b.advance(10_000)
		one.sendHeartbeat()
		two.sendHeartbeat()
	}
	if one.epoch != 0 && len(one.owned) > 0 && one.joined {
		t.Errorf("a member that did not revoke in time is still in the group: %+v", one)
	}
	one.slow = false
	settle(t, one, two)
	if got := sizes(one, two); !slices.Equal(got, []int{2, 2}) {
		t.Errorf("then they have %v partitions", got)
	}
}

// An assignment whose response was lost is sent again, also by the next coordinator.
func TestLostAssignmentIsResent(t *testing.T) {
	for _, after := range []func(b *broker){func(b *broker) { b.advance(shortHeartbeatMs) }, (*broker).failover} {
		b := newBroker(t, Defaults())
		one, two := newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha")
		settle(t, one)
		one.slow = true
		for range 3 {
			two.sendHeartbeat()
			one.sendHeartbeat()
		}
		one.slow = false // the member revokes two partitions
		one.sendHeartbeat()
		one.sendHeartbeat()
		if unknown := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, two.request()); unknown.Assignment == nil ||
			unknown.MemberEpoch != two.epoch {
			t.Fatalf("the response that is lost is %+v", unknown)
		}
		two.sendHeartbeat()
		if len(two.owned) != 0 {
			t.Error("the assignment was resent immediately, but Kafka sends it once")
		}
		after(b)
		settle(t, one, two)
		if got := sizes(one, two); !slices.Equal(got, []int{2, 2}) {
			t.Errorf("they read %v of 4 partitions", got)
		}
		for range 3 {
			b.advance(shortHeartbeatMs)
			if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, two.request()); r.Assignment != nil {
				t.Error("an acknowledged assignment was resent")
			}
		}
	}
}

// A restarted static member gets its previous partitions.
func TestStaticConsumerKeepsPartitionsAcrossRestart(t *testing.T) {
	b := newBroker(t, Defaults())
	name := "machine"
	one, two := newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha")
	one.instance = &name
	settle(t, one, two)
	had := slices.Clone(one.owned)
	again := newConsumer(b, "g", "one again", "alpha")
	again.instance = &name
	if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, again.request()); errcode.Code(r.ErrorCode) != unreleasedInstanceID {
		t.Errorf("a member that reuses a live instance ID got %v", errcode.Code(r.ErrorCode))
	}
	if r := one.leave(epochStaticLeave); r.ErrorCode != 0 || r.MemberEpoch != epochStaticLeave {
		t.Errorf("the temporarily leaving member got %+v", r)
	}
	settle(t, two)
	if len(two.owned) != 2 {
		t.Errorf("meanwhile the other one has %d partitions", len(two.owned))
	}
	settle(t, again, two)
	if !slices.Equal(again.owned, had) {
		t.Errorf("after the restart it has %v, before %v", again.owned, had)
	}
	if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, with(one.request(), func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.MemberEpoch = 2 })); errcode.Code(r.ErrorCode) != fencedInstanceID {
		t.Errorf("the previous member got %v", errcode.Code(r.ErrorCode))
	}
}

// A pattern is resolved after the response, and again when topics are created.
func TestPatternSubscriptionIsResolved(t *testing.T) {
	b := newBroker(t, Defaults())
	expression := "(al|ga).*"
	one := newConsumer(b, "g", "one")
	one.pattern = &expression
	settle(t, one)
	b.advance(1)
	settle(t, one)
	if len(one.owned) != 4 {
		t.Fatalf("by the pattern it has %v", one.owned)
	}
	img, err := topics(t, "alpha", "beta", "gamma").Replay([]image.Record{&image.TopicRecord{Name: "z", ID: topicID("z")}}, image.At{Offset: 9, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	b.in.Image = img
	one.sendHeartbeat()
	b.advance(minPatternRefreshMs)
	settle(t, one)
	if len(one.owned) != 8 {
		t.Errorf("with a new topic it has %v", one.owned)
	}
	one.leave(-1)
	if stored := string(b.shard.AppendStored(nil)); strings.Contains(stored, "pattern \"") {
		t.Errorf("the unused pattern is still stored: %s", stored)
	}
}

// A pattern does not match topics that the member may not describe. A new coordinator waits until it knows the member's
// principal.
func TestPatternSkipsUnauthorizedTopics(t *testing.T) {
	b := newBroker(t, Defaults())
	b.hiddenTopic = "beta"
	every := ".*"
	one := newConsumer(b, "g", "one")
	one.pattern = &every
	settle(t, one)
	b.advance(1)
	settle(t, one)
	if len(one.owned) != 4 || one.owned[0].topic != topicID("alpha") {
		t.Fatalf("by the pattern it has %v", one.owned)
	}
	b.failover()
	b.advance(minPatternRefreshMs)
	if strings.Contains(string(b.shard.AppendStored(nil)), `"beta"`) {
		t.Errorf("the stored state is %s", b.shard.AppendStored(nil))
	}
	b.hiddenTopic = ""
	one.sendHeartbeat()
	b.advance(minPatternRefreshMs)
	settle(t, one)
	if len(one.owned) != 8 {
		t.Errorf("with access to both topics the member has %v", one.owned)
	}
}

// An invalid heartbeat gets an error with a message, and does not change the stored state.
func TestInvalidConsumerHeartbeatsAreRejected(t *testing.T) {
	type request = kmsg.ConsumerGroupHeartbeatRequest
	empty, bad, unknown := "", "(", "unheard of"
	for _, c := range []struct {
		name   string
		change func(*request)
		want   errcode.Code
	}{
		{"no group id", func(q *request) { q.Group = "" }, errcode.InvalidRequest},
		{"no member id", func(q *request) { q.MemberID = "" }, errcode.InvalidRequest},
		{"empty instance id", func(q *request) { q.InstanceID = &empty }, errcode.InvalidRequest},
		{"empty rack", func(q *request) { q.RackID = &empty }, errcode.InvalidRequest},
		{"no rebalance timeout", func(q *request) { q.RebalanceTimeoutMillis = -1 }, errcode.InvalidRequest},
		{"no subscription", func(q *request) { q.SubscribedTopicNames = nil }, errcode.InvalidRequest},
		{"it has something already", func(q *request) { q.Topics = nil }, errcode.InvalidRequest},
		{"epoch below all", func(q *request) { q.MemberEpoch = -3 }, errcode.InvalidRequest},
		{"away without an instance id", func(q *request) { q.MemberEpoch = -2 }, errcode.InvalidRequest},
		{"assignor", func(q *request) { q.ServerAssignor = &unknown }, unsupportedAssignor},
		{"pattern", func(q *request) { q.SubscribedTopicRegex = &bad }, invalidRegularExpression},
		{"no such group", func(q *request) { q.Group, q.MemberEpoch = "none", 1 }, groupIDNotFound},
		{"no such member", func(q *request) { q.MemberID, q.MemberEpoch = "nobody", 1 }, unknownMemberID},
		{"who was never there leaves", func(q *request) { q.MemberID, q.MemberEpoch = "nobody", -1 }, unknownMemberID},
		{"epoch ahead", func(q *request) { q.MemberID, q.MemberEpoch = "one", 9 }, fencedMemberEpoch},
		{"a classic group whose assignments nobody can read", func(q *request) { q.Group = "classic" }, groupIDNotFound},
	} {
		b := newBroker(t, Defaults())
		b.stableGroup("classic", 1)
		settle(t, newConsumer(b, "g", "one", "alpha"))
		before := b.shard.AppendStored(nil)
		q := newConsumer(b, "g", "two", "alpha").request()
		c.change(q)
		if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, q); errcode.Code(r.ErrorCode) != c.want || r.ErrorMessage == nil || *r.ErrorMessage == "" {
			t.Errorf("%s: %v %s, want %v", c.name, errcode.Code(r.ErrorCode), text(r.ErrorMessage), c.want)
		}
		if after := b.shard.AppendStored(nil); !bytes.Equal(before, after) {
			t.Errorf("%s: it was rejected and changed\n%s to\n%s", c.name, before, after)
		}
	}
	b := newBroker(t, Defaults())
	b.in.Image = image.Empty()
	if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, newConsumer(b, "g", "one").request()); errcode.Code(r.ErrorCode) != errcode.UnsupportedVersion {
		t.Errorf("with the feature disabled: %v", errcode.Code(r.ErrorCode))
	}
}

// A commit with an older epoch is accepted for partitions that the member has owned since that epoch.
func TestCommitsOfEarlierEpochs(t *testing.T) {
	b := newBroker(t, Defaults())
	one, two := newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha")
	settle(t, one)
	alone, all := one.epoch, one.owned
	settle(t, one, two)
	kept, lost := splitPartitions(all, one.owned)
	if one.epoch <= alone || len(kept) == 0 || len(lost) == 0 {
		t.Fatalf("in epoch %d it has %v, in %d had %v", one.epoch, one.owned, alone, all)
	}
	send := func(epoch int32, offset int64, partitions ...partitionID) errcode.Code {
		q := commit("g", "one", epoch, "alpha", 0, offset)
		of := &q.Topics[0].Partitions
		for *of = (*of)[:0]; len(partitions) > 0; partitions = partitions[1:] {
			*of = append(*of, kmsg.OffsetCommitRequestTopicPartition{Partition: partitions[0].partition, Offset: offset})
		}
		return b.code(b.send(q))
	}
	check := func(what string, got, want errcode.Code) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	check("kept, in the former epoch", send(alone, 5, kept...), errcode.None)
	check("lost, in the former epoch", send(alone, 6, lost[0]), staleMemberEpoch)
	check("lost, in its present epoch", send(one.epoch, 6, lost[0]), errcode.None)
	check("both", send(alone, 7, kept[0], lost[0]), staleMemberEpoch)
	check("kept, in an epoch to come", send(one.epoch+1, 7, kept[0]), staleMemberEpoch)
	if got := b.committed("g", "alpha", kept[0].partition); got != 5 {
		t.Errorf("the committed offset is %d", got)
	}
	shared := one.epoch
	two.leave(-1)
	settle(t, one)
	check("back again, in the epoch in which another had it", send(shared, 8, lost[0]), staleMemberEpoch)
	check("kept all the while, in the first epoch", send(alone, 8, kept[0]), errcode.None)
	b.failover()
	check("kept, for the next coordinator", send(alone, 9, kept[0]), errcode.None)
	check("back again, for the next coordinator", send(shared, 9, lost[0]), staleMemberEpoch)
}

// While a group has members, only they can commit offsets.
func TestConsumerGroupAcceptsCommitsOnlyFromMembers(t *testing.T) {
	b := newBroker(t, Defaults())
	one := newConsumer(b, "g", "one", "alpha")
	settle(t, one)
	for _, c := range []struct {
		member string
		epoch  int32
		v      int16
		want   errcode.Code
	}{{"one", one.epoch, 9, 0}, {"one", one.epoch - 1, 9, staleMemberEpoch}, {"one", one.epoch, 8, errcode.UnsupportedVersion},
		{"nobody", one.epoch, 9, unknownMemberID}, {"", -1, 9, unknownMemberID}} {
		q := commit("g", c.member, c.epoch, "alpha", 0, 5)
		q.Version = c.v
		if got := b.code(b.send(q)); got != c.want {
			t.Errorf("%q in epoch %d, version %d: %v, want %v", c.member, c.epoch, c.v, got, c.want)
		}
	}
	if got := b.committed("g", "alpha", 0); got != 5 {
		t.Errorf("the committed offset is %d", got)
	}
	one.leave(-1)
	if got := b.code(b.send(commit("g", "", -1, "alpha", 1, 7))); got != errcode.None {
		t.Errorf("in the empty group: %v", got)
	}
	if r := ask[*kmsg.DeleteGroupsResponse](b, &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"g"}}); r.Groups[0].ErrorCode != 0 || len(b.shard.AppendStored(nil)) > 0 {
		t.Errorf("deleted with %v, and the remaining state is %s", r.Groups[0].ErrorCode, b.shard.AppendStored(nil))
	}
}

// An empty group accepts members of the other protocol, and keeps its offsets.
func TestEmptyGroupChangesProtocol(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 1)
	b.send(commit("g", ids[0], 1, "alpha", 0, 5))
	b.send(leave("g", ids[0]))
	one := newConsumer(b, "g", "one", "alpha")
	settle(t, one)
	one.leave(-1)
	b.stableGroup("g", 2)
	if got := b.committed("g", "alpha", 0); got != 5 {
		t.Errorf("after both changes the group is at offset %d", got)
	}
	if want, got := b.shard.AppendStored(nil), b.load().AppendStored(nil); !bytes.Equal(want, got) {
		t.Errorf("a new coordinator has\n%s, this one\n%s", got, want)
	}
}
