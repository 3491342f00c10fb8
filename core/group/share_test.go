package group

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/core/share/sharecoordinator"
)

// shareFixture connects a group coordinator to a share coordinator, and to leaders whose logs end at offset 100.
type shareFixture struct {
	*broker
	state   *sharecoordinator.Shard
	commits []uint64
	calls   []coordinator.Call
	sent    []kmsg.Request
	lose    func() bool // decides whether to drop each request and each response
}

func newShareFixture(t *testing.T) *shareFixture {
	r := &shareFixture{broker: newBroker(t, Defaults()), state: sharecoordinator.New(sharecoordinator.Config{}),
		lose: never}
	r.in.Image = topics(t, "alpha", "beta", config.GroupsTopic, config.ShareStateTopic)
	r.in.Config, _ = config.ParseNode([]config.Entry{{Key: "group.share.max.size", Value: "6"}})
	r.after = func() {
		for _, w := range r.out.Writes {
			if w.Notify != 0 {
				r.commits = append(r.commits, w.Notify)
			}
		}
		r.calls = append(r.calls, r.out.Calls...)
	}
	return r
}

func never() bool  { return false }
func always() bool { return true }

func (r *shareFixture) serve(q kmsg.Request) kmsg.Response {
	if list, ok := q.(*kmsg.ListOffsetsRequest); ok {
		resp := &kmsg.ListOffsetsResponse{}
		for _, t := range list.Topics {
			for _, p := range t.Partitions {
				resp.Topics = append(resp.Topics, kmsg.ListOffsetsResponseTopic{Topic: t.Topic,
					Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Partition: p.Partition, Offset: 100}}})
			}
		}
		return resp
	}
	out := coordinator.NewOut(r.state, 0)
	r.state.Request(&r.in, &coordinator.Request{Body: q}, out)
	return out.Replies[0].Body
}

// run advances the clock by ms milliseconds, and delivers commits and requests meanwhile.
func (r *shareFixture) run(ms int) {
	for range ms / 50 {
		for ; len(r.commits) > 0; r.commits = r.commits[1:] {
			r.do(func() { r.shard.Committed(&r.in, r.commits[0], r.out) })
		}
		for ; len(r.calls) > 0; r.calls = r.calls[1:] {
			var resp kmsg.Response
			if r.sent = append(r.sent, r.calls[0].Body); !r.lose() {
				if resp = r.serve(r.calls[0].Body); r.lose() {
					resp = nil
				}
			}
			r.do(func() { r.shard.Answered(&r.in, r.calls[0].ID, resp, r.out) })
		}
		r.advance(50)
	}
}

func sendShareHeartbeat(member string, epoch int32, topics ...string) *kmsg.ShareGroupHeartbeatRequest {
	return &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "g", MemberID: member, MemberEpoch: epoch,
		SubscribedTopicNames: topics}
}

func alterShare(start int64) kmsg.Request {
	return &kmsg.AlterShareGroupOffsetsRequest{GroupID: "g", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: "alpha", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: start}}}}}
}

var (
	deleteShareGroup = &kmsg.DeleteGroupsRequest{Groups: []string{"g"}}
	deleteAlpha      = &kmsg.DeleteShareGroupOffsetsRequest{GroupID: "g",
		Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "alpha"}}}
	describeShare = &kmsg.DescribeShareGroupOffsetsRequest{
		Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "g"}}}
)

// expect waits for the response to a request and checks its error codes.
func (r *shareFixture) expect(q kmsg.Request, want errcode.Code) kmsg.Response {
	r.t.Helper()
	token := r.send(q)
	for i := 0; r.isPending(token) && i < 300; i++ {
		r.run(50)
	}
	resp := responseTo[kmsg.Response](r.broker, token)
	request.VisitErrors(resp, func(code *int16, _ **string) {
		if r.t.Helper(); errcode.Code(*code) != want {
			r.t.Fatalf("%+v: got %v, want %v", q, errcode.Code(*code), want)
		}
	})
	return resp
}

func (r *shareFixture) beat(member string, epoch int32, topics ...string) *kmsg.ShareGroupHeartbeatResponse {
	r.t.Helper()
	return r.expect(sendShareHeartbeat(member, epoch, topics...), errcode.None).(*kmsg.ShareGroupHeartbeatResponse)
}

func TestShareMembership(t *testing.T) {
	r := newShareFixture(t)
	first := r.beat("a", 0, "alpha")
	if len(first.Assignment.TopicPartitions) != 0 || first.HeartbeatIntervalMillis != shareWaitMs || len(r.calls) > 0 {
		t.Fatalf("before the commit: %+v, %d calls", first, len(r.calls))
	}
	r.run(50)
	for range 2 { // the first response is lost
		if got := r.beat("a", 2); got.MemberEpoch != 3 || len(got.Assignment.TopicPartitions[0].Partitions) != 4 {
			t.Fatalf("after the initialization: %+v", got)
		}
	}
	written := len(r.log)
	if got := r.beat("a", 3); got.Assignment != nil || got.HeartbeatIntervalMillis != 5000 || len(r.log) != written {
		t.Fatalf("in a stable group: %+v, %d records", got, len(r.log)-written)
	}
	r.expect(sendShareHeartbeat("a", 1), fencedMemberEpoch)
	r.expect(sendShareHeartbeat("a", 4), fencedMemberEpoch)
	r.expect(sendShareHeartbeat("b", 3), unknownMemberID)
	r.expect(sendShareHeartbeat("b", 0), errcode.InvalidRequest)
	r.expect(sendShareHeartbeat(strings.Repeat("b", 37), 0, "alpha"), errcode.InvalidRequest)
	r.expect(sendShareHeartbeat("b", 0, make([]string, maxShareTopics+1)...), errcode.InvalidRequest)
	for _, id := range "bcdef" {
		r.beat(string(id), 0, "alpha")
	}
	r.expect(sendShareHeartbeat("z", 0, "alpha"), groupMaxSizeReached)
	for _, q := range []kmsg.Request{alterShare(0), deleteAlpha, deleteShareGroup} {
		r.expect(q, nonEmptyGroup)
	}
	r.failover()
	r.advance(44_000)
	r.in.Refused = errcode.NotEnoughReplicas
	r.beat("a", 3)
	r.advance(5000)
	r.in.Refused = errcode.None
	if r.advance(1000); len(r.shard.groups["g"].share.members) != 1 {
		t.Fatalf("only member a has kept its session:\n%s", r.shard.AppendStored(nil))
	}
	r.in.Image = topics(t, "beta")
	r.advance(2 * r.in.Config.Groups.RetentionMs)
	if r.wantState("g", Empty); len(r.shard.groups["g"].share.initialized) > 0 {
		t.Error("the group still lists a deleted topic")
	}
}

// An empty group has no pending assignment, and its next member does not inherit the backoff of an earlier member.
func TestEmptyShareGroupHasNoPendingAssignment(t *testing.T) {
	r := newShareFixture(t)
	r.beat("a", 0, "alpha")
	r.beat("a", -1) // leaves before the partitions are initialized
	resp := r.expect(&kmsg.ShareGroupDescribeRequest{GroupIDs: []string{"g"}}, errcode.None)
	if g := resp.(*kmsg.ShareGroupDescribeResponse).Groups[0]; g.AssignmentEpoch != g.GroupEpoch {
		t.Errorf("the empty group has the epoch %d and the assignment epoch %d", g.GroupEpoch, g.AssignmentEpoch)
	}
	r.run(30_000)
	if got := r.beat("b", 0, "beta").HeartbeatIntervalMillis; got != shareWaitMs {
		t.Errorf("the next member waits %d ms for its first assignment, want %d", got, shareWaitMs)
	}
}

func TestShareOffsets(t *testing.T) {
	r := newShareFixture(t)
	r.expect(deleteAlpha, groupIDNotFound)
	for i, start := range []int64{30, 10} {
		r.expect(alterShare(start), errcode.None)
		d := r.expect(describeShare, errcode.None).(*kmsg.DescribeShareGroupOffsetsResponse)
		stored, _ := r.state.State(sharecoordinator.Key{Group: "g", Topic: topicID("alpha")})
		p := d.Groups[0].Topics[0].Partitions[0]
		if p.StartOffset != start || p.Lag != 100-start || stored.StateEpoch != int32(1+i) {
			t.Fatalf("after a reset to %d: %+v, %+v", start, p, stored)
		}
	}
	r.lose = always
	token := r.send(deleteAlpha)
	r.expect(sendShareHeartbeat("a", 0, "alpha"), errcode.CoordinatorLoadInProgress)
	r.run(12_000)
	if responseTo[*kmsg.DeleteShareGroupOffsetsResponse](r.broker, token).ErrorCode == 0 {
		t.Fatal("the deletion succeeded without the share coordinator")
	}
	r.expect(deleteShareGroup, errcode.CoordinatorNotAvailable)
	r.lose = never
	r.expect(deleteShareGroup, errcode.None)
	if r.wantState("g", Dead); r.state.Len() != 0 {
		t.Fatalf("the deleted group has left\n%s", r.state.AppendStored(nil))
	}
}

func TestUnreadableShareGroupCanBeDeleted(t *testing.T) {
	r := newShareFixture(t)
	r.log = kafkaShareAndStreamsRecords("g", "t")
	r.failover()
	r.expect(sendShareHeartbeat("a", 0, "alpha"), errcode.UnknownServerError)
	r.expect(deleteShareGroup, errcode.None)
	r.beat("a", 0, "alpha")
}

// With lost, late and repeated requests and with failovers, every initialized partition has state, every request gets a
// response, and the group finally assigns all partitions.
func TestRandomShareHistories(t *testing.T) {
	for seed := range uint64(40) {
		r, rng := newShareFixture(t), rand.New(rand.NewPCG(seed, 1))
		r.lose = func() bool { return rng.IntN(4) == 0 }
		for range 150 {
			r.randomStep(rng)
			for _, g := range r.shard.order {
				for _, p := range g.share.initialized {
					if _, ok := r.state.State(sharecoordinator.Key{Group: "g", Topic: p.topic,
						Partition: p.partition}); !ok {
						t.Fatalf("seed %d: %v has no state", seed, p)
					}
				}
			}
		}
		r.lose, r.in.Refused = never, errcode.None
		for range 3 {
			r.run(2000)
			r.beat("a", 0, "alpha", "beta")
			r.beat("b", 0, "beta")
		}
		members := r.shard.groups["g"].share.members
		all := allPartitions(r.in.Image, []record.UUID{topicID("alpha"), topicID("beta")})
		stored := r.shard.AppendStored(nil)
		if !slices.Equal(unionPartitions(members[0].assigned, members[1].assigned), all) ||
			len(members[1].assigned) != 2 ||
			len(r.responses) != int(r.token) || !bytes.Equal(stored, r.load().AppendStored(nil)) {
			t.Fatalf("seed %d: %d of %d responses\n%s", seed, len(r.responses), r.token, stored)
		}
	}
}

func (r *shareFixture) randomStep(rng *rand.Rand) {
	member := []string{"a", "b"}[rng.IntN(2)]
	switch draw := rng.IntN(20); {
	case draw < 2:
		r.send(sendShareHeartbeat(member, 0, []string{"alpha", "beta"}[rng.IntN(2):]...))
	case draw < 6:
		r.send(sendShareHeartbeat(member, -1))
	case draw < 10:
		r.send([]kmsg.Request{alterShare(5), deleteAlpha, deleteShareGroup, describeShare}[draw-6])
	case draw == 10:
		r.commits, r.calls = nil, nil
		r.in.Epoch++
		r.failover()
	case draw == 11:
		r.in.Refused = errcode.NotEnoughReplicas
	case draw < 15 && len(r.sent) > 0:
		r.serve(r.sent[rng.IntN(len(r.sent))])
	default:
		r.run(100)
		r.in.Refused = errcode.None
	}
}

func FuzzShareGroupRecord(f *testing.F) {
	assigned := []records.TopicPartitions{{TopicID: topicID("alpha"), Partitions: []int32{1, 9}}}
	for i, v := range []records.Value{&records.ShareMember{Topics: []string{"alpha"}}, &records.ShareGroup{Epoch: 4},
		&records.TargetMetadata{Epoch: 9}, &records.TargetAssignment{Topics: assigned},
		&records.ShareAssignment{Assigned: assigned},
		&records.SharePartitions{Initialized: []records.ShareTopic{{ID: topicID("alpha"), Partitions: []int32{-1, 9}}}},
	} {
		f.Add(uint8(i), records.Encode(v))
	}
	f.Fuzz(func(t *testing.T, recordType uint8, value []byte) {
		r := newShareFixture(t)
		r.log = []logged{{key: records.Key(records.TypeShareMember+int16(recordType%6), "g", "a"), value: value}}
		r.failover()
		for _, q := range []kmsg.Request{sendShareHeartbeat("a", 0, "alpha"), describeShare,
			sendShareHeartbeat("a", -1)} {
			r.send(q)
			r.run(200)
		}
		r.expect(deleteShareGroup, errcode.None)
	})
}
