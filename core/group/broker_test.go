package group

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/base/timer"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// broker drives a coordinator as the core does. It keeps the log, responses and timers, and can simulate a failover.
type broker struct {
	t           testing.TB
	config      Config
	shard       *Shard
	out         *coordinator.Out
	in          coordinator.In
	log         []logged
	timers      timer.Queue[uint64]
	responses   map[uint64]kmsg.Response
	token       uint64
	client      string
	hiddenTopic string // a topic that clients may not describe
	slack       int    // the bytes by which a batch may exceed the limit
	after       func() // runs after every call of the coordinator, including timers
}

type logged struct {
	producer   coordinator.Producer
	key, value []byte
	marker     bool // a transaction marker
	commit     bool
}

var (
	defaultNode, _        = config.ParseNode(nil)
	shortRetentionNode, _ = config.ParseNode([]config.Entry{{Key: "offsets.retention.minutes", Value: "1"}})
)

func newBroker(t testing.TB, config Config) *broker {
	random := prng.FromNumber(1, 1)
	b := &broker{t: t, config: config, shard: New(config), responses: map[uint64]kmsg.Response{}, client: "client"}
	b.in = coordinator.In{Mono: 1, Wall: 1_700_000_000_000, Random: &random, MaxBatch: 8 << 20,
		Image: topics(t, "alpha", "beta"), Rules: b}
	b.in.Config = defaultNode
	b.out = coordinator.NewOut(b.shard, 0)
	b.do(func() { b.shard.Loaded(&b.in, b.out) })
	return b
}

// MayDescribe allows all topics except hiddenTopic.
func (b *broker) MayDescribe(_ *access.Subject, topic string) bool { return topic != b.hiddenTopic }

// MayCreate allows all topics except hiddenTopic.
func (b *broker) MayCreate(_ *access.Subject, topic string) bool { return topic != b.hiddenTopic }

// topics returns a metadata image with topics of four partitions each.
func topics(t testing.TB, names ...string) *image.Image {
	records := []image.Record{&image.FeatureLevelRecord{Name: image.GroupVersion, Level: 1}}
	for _, name := range names {
		records = append(records, &image.TopicRecord{Name: name, ID: topicID(name)})
		for p := range int32(4) {
			records = append(records, &image.PartitionRecord{PartitionID: p, TopicID: topicID(name),
				Replicas: nodes(1), Isr: nodes(1), Leader: 1})
		}
	}
	img, err := image.Empty().Replay(records, image.At{Offset: 1, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	return img
}

func topicID(name string) (id record.UUID) {
	copy(id[:], name+"................")
	return id
}

// do calls the coordinator once and collects its outputs.
func (b *broker) do(call func()) {
	b.out.Reset(b.shard, record.Offset(len(b.log)))
	call()
	for _, w := range b.out.Writes {
		if size := coordinator.Size(w.Pairs); size > int(b.in.MaxBatch)+b.slack || b.in.Refused != errcode.None {
			b.t.Fatalf("a batch of %d bytes was written, the limit is %d, rejected %v", size, b.in.MaxBatch,
				b.in.Refused)
		}
		for _, p := range w.Pairs {
			b.log = append(b.log, logged{producer: w.Producer, key: bytes.Clone(p.Key), value: bytes.Clone(p.Value)})
		}
	}
	for _, r := range b.out.Replies {
		if b.responses[r.Token] != nil {
			b.t.Fatalf("token %d got two responses: %+v, then %+v", r.Token, b.responses[r.Token], r.Body)
		}
		b.responses[r.Token] = r.Body
	}
	for _, t := range b.out.Timers {
		if t.At == 0 {
			b.timers.Cancel(t.ID)
		} else if t.ID < lastShardTimer && t.At <= b.in.Mono {
			b.t.Fatalf("timer %d would be due again within the same step", t.ID)
		} else {
			b.timers.Set(t.ID, t.At)
		}
	}
	if b.after != nil {
		b.after()
	}
}

// send sends a request and returns the token of its response.
func (b *broker) send(q kmsg.Request) uint64 {
	b.token++
	r := &coordinator.Request{Token: b.token, ClientID: b.client, Subject: access.Subject{Host: "127.0.0.1"}, Body: q}
	b.do(func() { b.shard.Request(&b.in, r, b.out) })
	return b.token
}

// ask sends a request and returns its immediate response.
func ask[R kmsg.Response](b *broker, q kmsg.Request) R {
	b.t.Helper()
	return responseTo[R](b, b.send(q))
}

func responseTo[R kmsg.Response](b *broker, token uint64) R {
	b.t.Helper()
	r, ok := b.responses[token].(R)
	if !ok {
		b.t.Fatalf("token %d has the response %+v", token, b.responses[token])
	}
	return r
}

func (b *broker) isPending(token uint64) bool { return b.responses[token] == nil }

// advance advances the clock and fires the timers that become due.
func (b *broker) advance(ms int64) {
	until := b.in.Mono + ms*millisecond
	for fired := 0; ; fired++ {
		if fired > 100_000+int(ms/10) {
			b.t.Fatalf("timers fire endlessly")
		}
		at, ok := b.timers.Next()
		if !ok || at > until {
			break
		}
		b.setClock(max(at, b.in.Mono))
		id, _ := b.timers.Pop(b.in.Mono)
		b.do(func() { b.shard.Due(&b.in, id, b.out) })
	}
	b.setClock(until)
}

func (b *broker) setClock(mono int64) {
	b.in.Wall += record.UnixMillis((mono - b.in.Mono) / millisecond)
	b.in.Mono = mono
}

// load returns a coordinator that has replayed the log.
func (b *broker) load() *Shard {
	b.t.Helper()
	s := New(b.config)
	for i, l := range b.log {
		if l.marker {
			s.Mark(record.Offset(i), l.producer, l.commit)
			continue
		}
		if err := s.Replay(record.Offset(i), l.producer, l.key, l.value); err != nil {
			b.t.Fatal(err)
		}
	}
	return s
}

// failover replaces the coordinator with a new one that has loaded the log.
func (b *broker) failover() {
	b.do(func() { b.shard.Resigned(b.out) })
	b.timers = timer.Queue[uint64]{}
	b.shard = b.load()
	b.do(func() { b.shard.Loaded(&b.in, b.out) })
}

func join(group, member string) *kmsg.JoinGroupRequest {
	return &kmsg.JoinGroupRequest{Version: 9, Group: group, MemberID: member, SessionTimeoutMillis: 10_000,
		RebalanceTimeoutMillis: 60_000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("alpha")}}}
}

func subscription(topics ...string) []byte {
	return (&kmsg.ConsumerMemberMetadata{Version: 1, Topics: topics}).AppendTo(nil)
}

func sync(group, member string, generation int32, assigned ...string) *kmsg.SyncGroupRequest {
	consumer, protocol := "consumer", "range"
	q := &kmsg.SyncGroupRequest{Version: 5, ProtocolType: &consumer, Protocol: &protocol, Group: group,
		MemberID: member, Generation: generation}
	for _, id := range assigned {
		q.GroupAssignment = append(q.GroupAssignment,
			kmsg.SyncGroupRequestGroupAssignment{MemberID: id, MemberAssignment: []byte("for " + id)})
	}
	return q
}

func heartbeat(group, member string, generation int32) *kmsg.HeartbeatRequest {
	return &kmsg.HeartbeatRequest{Version: 4, Group: group, MemberID: member, Generation: generation}
}

func commit(group, member string, generation int32, topic string, partition int32,
	offset int64) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Version: 9, Group: group, MemberID: member, Generation: generation,
		RetentionTimeMillis: -1, Topics: []kmsg.OffsetCommitRequestTopic{
			{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: partition, Offset: offset,
				LeaderEpoch: 3}}}}}
}

// committed returns a group's committed offset, using OffsetFetch.
func (b *broker) committed(group, topic string, partition int32) int64 {
	b.t.Helper()
	resp := ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 7, Group: group,
		Topics: []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{partition}}}})
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != 0 {
		b.t.Fatalf("fetching the offset of %s-%d: %v", topic, partition, errcode.Code(code))
	}
	return resp.Topics[0].Partitions[0].Offset
}

// newID obtains a member ID as a new member does.
func (b *broker) newID(group string) string {
	b.t.Helper()
	resp := ask[*kmsg.JoinGroupResponse](b, join(group, ""))
	if errcode.Code(resp.ErrorCode) != memberIDRequired || resp.MemberID == "" {
		b.t.Fatalf("a new member got %+v", resp)
	}
	return resp.MemberID
}

// stableGroup creates a stable group and returns its member IDs, with the leader first.
func (b *broker) stableGroup(group string, members int) []string {
	b.t.Helper()
	ids := b.joinedGroup(group, members)
	for i := len(ids) - 1; i >= 0; i-- {
		b.send(sync(group, ids[i], b.shard.groups[group].members.generation, ids...))
	}
	b.wantState(group, Stable)
	return ids
}

// joinedGroup creates a group that is waiting for its leader's assignment, and returns the member IDs.
func (b *broker) joinedGroup(group string, members int) []string {
	b.t.Helper()
	var ids []string
	for range members {
		ids = append(ids, b.newID(group))
	}
	for _, id := range ids {
		b.send(join(group, id))
	}
	b.advance(2 * int64(b.config.InitialDelayMs))
	b.wantState(group, CompletingRebalance)
	return ids
}

func (b *broker) wantState(group string, want State) {
	b.t.Helper()
	got := Dead
	if g := b.shard.groups[group]; g != nil {
		got = g.state()
	}
	if got != want {
		b.t.Fatalf("group %s is %v, want %v", group, got, want)
	}
}

// code returns the error code of any response, or None if there is no response yet.
func (b *broker) code(token uint64) errcode.Code {
	b.t.Helper()
	switch r := b.responses[token].(type) {
	case nil:
		return errcode.None
	case *kmsg.JoinGroupResponse:
		return errcode.Code(r.ErrorCode)
	case *kmsg.SyncGroupResponse:
		return errcode.Code(r.ErrorCode)
	case *kmsg.HeartbeatResponse:
		return errcode.Code(r.ErrorCode)
	case *kmsg.LeaveGroupResponse:
		if r.Version >= 3 && r.ErrorCode == 0 {
			return errcode.Code(r.Members[0].ErrorCode)
		}
		return errcode.Code(r.ErrorCode)
	case *kmsg.OffsetCommitResponse:
		return errcode.Code(r.Topics[0].Partitions[0].ErrorCode)
	case *kmsg.TxnOffsetCommitResponse:
		return errcode.Code(r.Topics[0].Partitions[0].ErrorCode)
	case *kmsg.OffsetDeleteResponse:
		if r.ErrorCode == 0 {
			return errcode.Code(r.Topics[0].Partitions[0].ErrorCode)
		}
		return errcode.Code(r.ErrorCode)
	case *kmsg.DeleteGroupsResponse:
		return errcode.Code(r.Groups[0].ErrorCode)
	}
	b.t.Fatalf("the response %T has no code", b.responses[token])
	return 0
}

func with[Q any](q *Q, change func(*Q)) *Q {
	change(q)
	return q
}

func static(instance string) func(*kmsg.JoinGroupRequest) {
	return func(q *kmsg.JoinGroupRequest) { q.InstanceID = &instance }
}

func nodes(ids ...record.NodeID) []record.NodeID { return ids }
