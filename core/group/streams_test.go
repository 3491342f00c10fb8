package group

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/core/image"
	"odradek/core/record"
)

type (
	streamsRequest  = kmsg.StreamsGroupHeartbeatRequest
	streamsResponse = kmsg.StreamsGroupHeartbeatResponse
)

// newStreamsBroker returns a broker whose streams groups have one standby and no initial delay.
func newStreamsBroker(t testing.TB, more ...config.Entry) *broker {
	b := newBroker(t, Defaults())
	b.in.Config, _ = config.ParseNode(append([]config.Entry{{Key: "group.streams.num.standby.replicas", Value: "1"},
		{Key: "group.streams.initial.rebalance.delay.ms", Value: "0"}}, more...))
	return b
}

// applyMetadata applies metadata records to the broker's image.Image.
func (b *broker) applyMetadata(records ...image.Record) {
	img, err := b.in.Image.Replay(records, image.At{Offset: b.in.Image.Offset() + 10, Epoch: 1})
	if err != nil {
		b.t.Fatal(err)
	}
	b.in.Image = img
}

func topicRecords(name string, id record.UUID, partitions int32) []image.Record {
	list := []image.Record{&image.TopicRecord{Name: name, ID: id}}
	for p := range partitions {
		list = append(list,
			&image.PartitionRecord{PartitionID: p, TopicID: id, Replicas: nodes(1), Isr: nodes(1), Leader: 1})
	}
	return list
}

// streamThread is a member of the group "app". Its topology reads alpha, which has four partitions.
type streamThread struct {
	b           *broker
	id, process string
	changelog   string
	instance    *string
	epoch       int32
	runs        streamsgroup.Assignment
}

func (b *broker) thread(id, process string) *streamThread {
	return &streamThread{b: b, id: id, process: process, changelog: "beta"}
}

func (m *streamThread) request() *streamsRequest {
	q := &streamsRequest{Version: 1, Group: "app", MemberID: m.id, MemberEpoch: m.epoch, InstanceID: m.instance,
		RebalanceTimeoutMillis: 10_000, ProcessID: &m.process, ActiveTasks: m.runs.Active.IDs(),
		StandbyTasks: m.runs.Standby.IDs(), WarmupTasks: m.runs.Warmup.IDs()}
	if m.epoch == 0 {
		q.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0",
				SourceTopics: []string{"alpha"}, StateChangelogTopics: []kmsg.TopicInfo{{Topic: m.changelog}}}}}
	}
	return q
}

// sendHeartbeat sends a heartbeat with the given changes, and applies the response immediately.
func (m *streamThread) sendHeartbeat(changes ...func(*streamsRequest)) *streamsResponse {
	q := m.request()
	for _, change := range changes {
		change(q)
	}
	r := ask[*streamsResponse](m.b, q)
	if r.ErrorCode == 0 {
		m.epoch = r.MemberEpoch
	}
	if r.ActiveTasks != nil {
		m.runs = streamsgroup.Assignment{Active: streamsgroup.TasksOf(r.ActiveTasks),
			Standby: streamsgroup.TasksOf(r.StandbyTasks)}
	}
	return r
}

func (m *streamThread) wantTasks(want string) {
	m.b.t.Helper()
	var active, standby []int32
	for _, t := range m.runs.Active {
		active = append(active, t.Partition)
	}
	for _, t := range m.runs.Standby {
		standby = append(standby, t.Partition)
	}
	if got := fmt.Sprint(active, standby); got != want {
		m.b.t.Fatalf("%s has the active and standby tasks %s, want %s", m.id, got, want)
	}
}

func (b *broker) streamsState() string {
	return ask[*kmsg.StreamsGroupDescribeResponse](b,
		&kmsg.StreamsGroupDescribeRequest{Groups: []string{"app"}}).Groups[0].State
}

func (b *broker) wantCode(what string, q kmsg.Request, want errcode.Code) {
	b.t.Helper()
	if got := b.code(b.send(q)); got != want {
		b.t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func wantStatus(t *testing.T, r *streamsResponse, code streamsgroup.StatusCode, detail string) {
	t.Helper()
	for _, s := range r.Status {
		if s.StatusCode == int8(code) && strings.Contains(s.StatusDetail, detail) {
			return
		}
	}
	t.Fatalf("the statuses are %+v (error %d), want %v with %q", r.Status, r.ErrorCode, code, detail)
}

func TestStreamsTasksMoveAfterTheirRevocation(t *testing.T) {
	b := newStreamsBroker(t)
	one, two := b.thread("one", "p"), b.thread("two", "q")
	one.sendHeartbeat()
	one.wantTasks("[0 1 2 3] []")
	first := one.epoch
	if r := two.sendHeartbeat(); r.HeartbeatIntervalMillis != shortHeartbeatMs {
		t.Errorf("a member that waits for tasks has the heartbeat interval %d", r.HeartbeatIntervalMillis)
	}
	two.wantTasks("[] [0 1]")
	one.sendHeartbeat()
	one.wantTasks("[0 1] [2 3]")
	b.wantCode("a commit during the revocation", commit("app", "one", first, "alpha", 3, 1), errcode.None)
	b.failover()
	two.sendHeartbeat()
	two.wantTasks("[] [0 1]")
	one.sendHeartbeat()
	two.sendHeartbeat()
	two.wantTasks("[2 3] [0 1]")
	if state := b.streamsState(); state != "Stable" {
		t.Errorf("the group is %s", state)
	}
	b.wantCode("an old epoch for a kept task", commit("app", "one", first, "alpha", 0, 1), errcode.None)
	b.wantCode("an old epoch for a lost task", commit("app", "one", first, "alpha", 3, 2), staleMemberEpoch)
	b.wantCode("another member's task", commit("app", "one", one.epoch, "alpha", 3, 2), staleMemberEpoch)
	b.wantCode("a future epoch", commit("app", "one", one.epoch+1, "alpha", 0, 2), staleMemberEpoch)
	b.wantCode("a client outside the group", commit("app", "", -1, "alpha", 0, 2), unknownMemberID)

	for range 10 { // the session of the second member expires, and its standbys become active without a gap
		b.advance(5_000)
		one.sendHeartbeat()
	}
	one.wantTasks("[0 1 2 3] []")
	b.wantCode("an old epoch for a regained task", commit("app", "one", first, "alpha", 3, 2), staleMemberEpoch)
}

func TestStreamsMemberThatDoesNotRevokeIsRemoved(t *testing.T) {
	b := newStreamsBroker(t)
	one, two := b.thread("one", "p"), b.thread("two", "p")
	one.sendHeartbeat()
	two.sendHeartbeat()
	staleRequest := one.request()
	ask[*streamsResponse](b, staleRequest)
	b.advance(9_000)
	if r := ask[*streamsResponse](b, staleRequest); r.ErrorCode != 0 || r.ActiveTasks == nil {
		t.Fatalf("a member that missed its assignment gets %+v", r)
	}
	b.advance(1_001)
	two.sendHeartbeat()
	two.wantTasks("[0 1 2 3] []")
	if code := errcode.Code(one.sendHeartbeat().ErrorCode); code != unknownMemberID {
		t.Errorf("the removed member gets %v", code)
	}
}

func TestStreamsGroupCreatesInternalTopics(t *testing.T) {
	b := newStreamsBroker(t)
	var calls []coordinator.Call
	b.after = func() { calls = append(calls, b.out.Calls...) }
	m := b.thread("one", "p")
	m.changelog, b.hiddenTopic = "log", "log"
	wantStatus(t, m.sendHeartbeat(), streamsgroup.MissingInternalTopics, "Unauthorized to CREATE on topics log.")
	b.hiddenTopic = ""
	m.sendHeartbeat()
	m.sendHeartbeat()
	if len(calls) != 1 || calls[0].For.ID != "client" || b.streamsState() != "NotReady" {
		t.Fatalf("the group is %s after the calls %+v", b.streamsState(), calls)
	}
	if c := calls[0].Body.(*kmsg.CreateTopicsRequest).Topics[0]; c.NumPartitions != 4 || c.ReplicationFactor != -1 {
		t.Errorf("the group creates %+v", c)
	}
	failed := &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{Topic: "log", ErrorCode: 38}}}
	b.do(func() { b.shard.Answered(&b.in, calls[0].ID, failed, b.out) })
	b.advance(9_000)
	wantStatus(t, m.sendHeartbeat(), streamsgroup.MissingInternalTopics,
		"Creation failed: log (INVALID_REPLICATION_FACTOR).")
	b.advance(1_000)
	if m.sendHeartbeat(); len(calls) != 2 {
		t.Fatalf("%d calls after the back-off", len(calls))
	}
	b.applyMetadata(topicRecords("log", topicID("log"), 4)...)
	m.sendHeartbeat()
	m.wantTasks("[0 1 2 3] []")
	b.applyMetadata(&image.RemoveTopicRecord{TopicID: topicID("alpha")})
	wantStatus(t, m.sendHeartbeat(), streamsgroup.MissingSourceTopics, "alpha")
	m.wantTasks("[] []")
}

func TestStreamsStatuses(t *testing.T) {
	b := newStreamsBroker(t, config.Entry{Key: "group.streams.rack.aware.assignment.tags", Value: "zone"})
	b.applyMetadata(&image.ConfigRecord{ResourceType: image.ResourceGroup, ResourceName: "app",
		Name: config.StreamsInitialDelay, Value: new("3000")})
	one, two := b.thread("one", "p"), b.thread("two", "q")
	r := one.sendHeartbeat(func(q *streamsRequest) { q.Topology.Epoch = 2 })
	wantStatus(t, r, streamsgroup.AssignmentDelayed, "initial")
	wantStatus(t, r, streamsgroup.MissingClientTags, "[zone]")
	b.advance(int64(r.HeartbeatIntervalMillis))
	if r = one.sendHeartbeat(func(q *streamsRequest) { q.Version = 0 }); len(r.Status) > 0 ||
		len(one.runs.Active) != 4 {
		t.Errorf("after the delay, version 0 gets %+v", r)
	}
	wantStatus(t, two.sendHeartbeat(), streamsgroup.StaleTopology, "epoch 0")
	two.sendHeartbeat(func(q *streamsRequest) { q.MemberEpoch, q.ShutdownApplication = -1, true })
	wantStatus(t, one.sendHeartbeat(), streamsgroup.ShutdownApplication, "two")
	one.sendHeartbeat(func(q *streamsRequest) { q.MemberEpoch = -1 })
	if r = b.thread("three", "p").sendHeartbeat(); len(r.Status) != 3 {
		t.Errorf("a restarted application gets %+v, want the delay, the topology and the tags", r.Status)
	}
}

func TestStreamsEndpointsSurviveAFailover(t *testing.T) {
	b := newStreamsBroker(t)
	one, two := b.thread("one", "p"), b.thread("two", "q")
	r := one.sendHeartbeat(func(q *streamsRequest) {
		q.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "h"}
	})
	if e := r.PartitionsByUserEndpoint; len(e) != 1 || len(e[0].ActivePartitions[0].Partitions) != 4 {
		t.Fatalf("the endpoints are %+v", e)
	}
	withEndpointEpoch := func(q *streamsRequest) { q.EndpointInformationEpoch = r.EndpointInformationEpoch }
	if e := two.sendHeartbeat(withEndpointEpoch).PartitionsByUserEndpoint; e != nil {
		t.Errorf("unchanged endpoints are sent again: %+v", e)
	}
	one.sendHeartbeat(func(q *streamsRequest) { q.MemberEpoch = -1 })
	b.failover()
	if e := two.sendHeartbeat(withEndpointEpoch).PartitionsByUserEndpoint; e == nil || len(e) > 0 {
		t.Errorf("after the only endpoint has left, the endpoints are %#v", e)
	}
}

func TestStaticStreamsMemberKeepsItsTasks(t *testing.T) {
	b := newStreamsBroker(t)
	old, next, other := b.thread("old", "p"), b.thread("next", "p"), b.thread("other", "q")
	old.instance, next.instance = new("i"), new("i")
	for range 3 {
		old.sendHeartbeat()
		other.sendHeartbeat()
	}
	if code := errcode.Code(next.sendHeartbeat().ErrorCode); code != unreleasedInstanceID {
		t.Errorf("a second use of the instance ID: %v", code)
	}
	zombie, epoch := old.request(), other.epoch
	old.sendHeartbeat(func(q *streamsRequest) { q.MemberEpoch = epochStaticLeave })
	next.sendHeartbeat()
	next.wantTasks("[0 1] [2 3]")
	if other.sendHeartbeat(); other.epoch != epoch {
		t.Errorf("the restart has moved another member from epoch %d to %d", epoch, other.epoch)
	}
	if code := errcode.Code(ask[*streamsResponse](b, zombie).ErrorCode); code != fencedInstanceID {
		t.Errorf("the replaced member gets %v", code)
	}
}

func TestStreamsGroupConvertsOnlyWhileEmpty(t *testing.T) {
	b := newStreamsBroker(t)
	b.wantCode("a commit", commit("app", "", -1, "alpha", 0, 7), errcode.None)
	b.stableGroup("app", 1)
	m := b.thread("one", "p")
	if code := errcode.Code(m.sendHeartbeat().ErrorCode); code != groupIDNotFound {
		t.Fatalf("joining a classic group with a member: %v", code)
	}
	b.advance(11_000)
	m.sendHeartbeat()
	b.wantCode("a classic join", join("app", ""), inconsistentGroupProtocol)
	b.wantCode("a deletion", &kmsg.DeleteGroupsRequest{Groups: []string{"app"}}, nonEmptyGroup)
	m.sendHeartbeat(func(q *streamsRequest) { q.MemberEpoch = -1 })
	b.stableGroup("app", 1)
	if got := b.committed("app", "alpha", 0); got != 7 || b.shard.HasStreamsGroups() {
		t.Errorf("after both conversions the offset is %d, and the state is\n%s", got, b.shard.AppendStored(nil))
	}
}

func TestEmptyStreamsGroupExpires(t *testing.T) {
	b := newStreamsBroker(t)
	m := b.thread("one", "p")
	m.sendHeartbeat()
	b.wantCode("a commit", commit("app", "one", m.epoch, "alpha", 0, 7), errcode.None)
	b.in.Wall += record.UnixMillis(b.in.Config.Groups.RetentionMs)
	for range b.config.RetentionCheckMs/40_000 + 1 {
		b.advance(40_000)
		m.sendHeartbeat()
	}
	if got := b.committed("app", "alpha", 0); got != 7 {
		t.Errorf("a running application has the offset %d", got)
	}
	if b.advance(2 * b.config.RetentionCheckMs); len(b.load().AppendStored(nil)) > 0 {
		t.Errorf("after the retention the log holds\n%s", b.load().AppendStored(nil))
	}
}

func TestInvalidStreamsHeartbeatsChangeNothing(t *testing.T) {
	b := newStreamsBroker(t, config.Entry{Key: "group.streams.max.size", Value: "1"})
	m := b.thread("one", "p")
	m.sendHeartbeat()
	before := b.shard.AppendStored(nil)
	sub := func(q *streamsRequest) *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology {
		return &q.Topology.Subtopologies[0]
	}
	for want, change := range map[string]func(*streamsRequest){
		"internal topic":      func(q *streamsRequest) { sub(q).SourceTopics[0] = config.GroupsTopic },
		"invalid topic name":  func(q *streamsRequest) { sub(q).RepartitionSinkTopics = []string{"a b"} },
		"Regular expressions": func(q *streamsRequest) { sub(q).SourceTopicRegex = []string{".*"} },
		"Topology updates":    func(q *streamsRequest) { sub(q).SourceTopics[0] = "beta" },
		"undefined partition": func(q *streamsRequest) {
			q.Group, sub(q).StateChangelogTopics[0].NumPartitions = "g", 1
		},
		"must be empty":          func(q *streamsRequest) { q.WarmupTasks = nil },
		"Topology must be":       func(q *streamsRequest) { q.Topology = nil },
		"group.streams.max.size": func(q *streamsRequest) { q.MemberID = "two" },
		"100 client tags": func(q *streamsRequest) {
			q.ClientTags = make([]kmsg.StreamsGroupHeartbeatRequestClientTag, 101)
		},
		"all must be non-null": func(q *streamsRequest) { *q = *m.request(); q.StandbyTasks = nil },
		"has no task 4":        func(q *streamsRequest) { *q = *m.request(); q.ActiveTasks[0].Partitions[0] = 4 },
		"greater member epoch": func(q *streamsRequest) { *q = *m.request(); q.MemberEpoch++ },
	} {
		r := b.thread("one", "p").sendHeartbeat(change)
		if r.ErrorCode == 0 || !strings.Contains(text(r.ErrorMessage), want) {
			t.Errorf("got error %d %q, want one with %q", r.ErrorCode, text(r.ErrorMessage), want)
		}
	}
	if after := b.shard.AppendStored(nil); !bytes.Equal(before, after) {
		t.Errorf("the state was\n%s\nand is\n%s", before, after)
	}
}

func TestNoStreamsGroupWhileABrokerLacksTheMarker(t *testing.T) {
	b := newStreamsBroker(t)
	b.applyMetadata(&image.RegisterBrokerRecord{BrokerID: 3, Features: []image.FeatureRange{{Name: image.FlushesEach},
		{Name: image.StreamsVersion, Max: 1}}})
	r := b.thread("one", "p").sendHeartbeat()
	if errcode.Code(r.ErrorCode) != errcode.UnsupportedVersion || !strings.Contains(text(r.ErrorMessage), "Broker 3") {
		t.Errorf("got error %d %q", r.ErrorCode, text(r.ErrorMessage))
	}
}

// KAFKA-21302: instances of one application can list the same copartition groups in different orders.
func TestOrderOfCopartitionGroupsIsNoTopologyChange(t *testing.T) {
	b := newStreamsBroker(t)
	joinWith := func(id string, groups ...[]int16) int16 {
		return b.thread(id, id).sendHeartbeat(func(q *streamsRequest) {
			sub := &q.Topology.Subtopologies[0]
			sub.SourceTopics, sub.StateChangelogTopics = []string{"alpha", "beta"}, nil
			for _, indexes := range groups {
				sub.CopartitionGroups = append(sub.CopartitionGroups,
					kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{SourceTopics: indexes})
			}
		}).ErrorCode
	}
	joinWith("one", []int16{0, 1}, []int16{1})
	if code := joinWith("two", []int16{1}, []int16{1, 0}); code != 0 {
		t.Errorf("the same groups in another order: %v", errcode.Code(code))
	}
	if joinWith("three", []int16{0, 1}, []int16{0}) == 0 {
		t.Error("other groups were accepted")
	}
}

// KAFKA-21370: the error code depends on the epoch of the other topology.
func TestOtherTopologyIsRejected(t *testing.T) {
	b := newStreamsBroker(t)
	b.thread("one", "p").sendHeartbeat()
	for epoch, want := range []errcode.Code{errcode.StreamsInvalidTopologyEpoch, errcode.InvalidRequest} {
		r := b.thread("two", "q").sendHeartbeat(func(q *streamsRequest) {
			q.Topology.Epoch, q.Topology.Subtopologies[0].SubtopologyID = int32(epoch), "1"
		})
		if got := errcode.Code(r.ErrorCode); got != want {
			t.Errorf("epoch %d: got %v, want %v", epoch, got, want)
		}
	}
}

func (b *broker) firstStreamsMember() kmsg.StreamsGroupDescribeResponseGroupMember {
	return ask[*kmsg.StreamsGroupDescribeResponse](b,
		&kmsg.StreamsGroupDescribeRequest{Groups: []string{"app"}}).Groups[0].Members[0]
}

// KAFKA-21212: a null rack means "unchanged" only in a heartbeat that does not join.
func TestStaticStreamsMemberRestartsWithoutRack(t *testing.T) {
	b := newStreamsBroker(t)
	old, next := b.thread("old", "p"), b.thread("next", "p")
	old.instance, next.instance = new("i"), new("i")
	old.sendHeartbeat(func(q *streamsRequest) { q.RackID = new("east") })
	if old.sendHeartbeat(); text(b.firstStreamsMember().RackID) != "east" {
		t.Error("a heartbeat has removed the rack")
	}
	old.sendHeartbeat(func(q *streamsRequest) { q.MemberEpoch = epochStaticLeave })
	if next.sendHeartbeat(); b.firstStreamsMember().RackID != nil {
		t.Error("the restarted member has kept the rack")
	}
}

// KAFKA-21182: a member owns its tasks until it reports that it has revoked them.
func TestDescribedStreamsMemberHasTasksUnderRevocation(t *testing.T) {
	b := newStreamsBroker(t)
	one := b.thread("one", "p")
	one.sendHeartbeat()
	b.thread("two", "q").sendHeartbeat()
	one.sendHeartbeat()
	one.wantTasks("[0 1] [2 3]")
	if got := streamsgroup.TasksOf(b.firstStreamsMember().Assignment.ActiveTasks); len(got) != 4 {
		t.Errorf("the member is described with the active tasks %v, want all four", got)
	}
}
