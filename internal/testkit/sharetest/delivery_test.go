package sharetest

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
)

func TestClosedConnectionReleasesRecords(t *testing.T) {
	r := newFixture(t, 1)
	a, b := r.member("a"), r.member("b")
	a.park()
	r.produce(10, time.Hour)
	r.equal(a.formatFetch(), "0-9#1")
	a.ack(3, 5, share.AckAccept)
	r.equal(b.poll(), "")
	r.equal(b.tryAck(0, 0, share.AckAccept), errcode.InvalidRecordState)
	d := r.detail()
	r.equal([]any{d.Lag, d.Acquired, d.OldestHolder, d.OldestAge.Round(time.Hour)}, "[7 7 a 1h0m0s]")
	a.park()
	b.park()
	a.disconnect()
	r.equal(b.formatFetch(), "0-2#2 6-9#2")
}

func TestSessionErrors(t *testing.T) {
	r := newFixture(t, 1, "group.share.max.share.sessions=1", "group.share.max.size=1")
	a, b := r.member("a"), r.member("b")
	r.equal(a.poll(), "")
	r.equal(b.poll(), errcode.ShareSessionLimitReached)
	r.equal(b.poll(), errcode.ShareSessionNotFound)
	a.epoch++
	r.equal(a.poll(), errcode.InvalidShareSessionEpoch)
	a.epoch = 0
	req := a.request(1)
	req.Topics[0].Partitions = make([]kmsg.ShareFetchRequestTopicPartition, 2000)
	a.send(req)
	r.equal(a.formatFetch(), errcode.InvalidRequest)
}

// A fetch that finds all sessions taken gets the first one that is freed while it waits.
func TestWaitingFetchGetsFreedSession(t *testing.T) {
	r := newFixture(t, 1, "group.share.max.share.sessions=1", "group.share.max.size=1")
	a, b := r.member("a"), r.member("b")
	a.park()
	r.produce(3, 0)
	r.equal(a.formatFetch(), "0-2#1")
	b.park()
	r.must(a.conn.Close())
	r.equal(b.formatFetch(), "0-2#2")
}

// KAFKA-19567: a waiting fetch must not outlive the leadership.
func TestParkedFetchEndsWithLeadership(t *testing.T) {
	r := newFixture(t, 3)
	a := r.member("a")
	r.produce(3, 0)
	r.equal(a.fetch(3), "0-2#1")
	a.park()
	_, err := r.admin.Reassign(t.Context(), false,
		clientlib.Assignment{TopicPartition: clientlib.TopicPartition{Topic: topic}, Replicas: []int32{2}})
	r.must(err)
	resp := a.receive().(*kmsg.ShareFetchResponse)
	p := resp.Topics[0].Partitions[0]
	r.equal(errcode.Code(p.ErrorCode), errcode.NotLeaderOrFollower)
	r.equal([]any{p.CurrentLeader.LeaderID, resp.NodeEndpoints[0].NodeID}, "[2 2]")
	r.equal(a.tryAck(0, 2, share.AckAccept), errcode.NotLeaderOrFollower)
}

func TestParkedFetchEndsWithTopic(t *testing.T) {
	r := newFixture(t, 1)
	a := r.member("a")
	a.park()
	_, err := r.admin.DeleteTopics(t.Context(), topic)
	r.must(err)
	r.equal(a.formatFetch(), errcode.UnknownTopicID)
}

// A session of a member that has left the group must not hide a reset.
func TestResetReachesLoadedPartition(t *testing.T) {
	r := newFixture(t, 1)
	a := r.member("a")
	r.produce(5, 0)
	r.equal(a.fetch(5), "0-4#1")
	a.ack(0, 4, share.AckAccept)
	r.reset(2)
	r.equal(r.member("b").fetch(5), "2-4#1")
}

func TestAutoOffsetResetIsStored(t *testing.T) {
	r := newFixture(t, 1)
	r.produce(2, 3*time.Hour)
	r.produce(2, time.Hour)
	for reset, want := range map[string]int{"earliest": 0, "by_duration:PT2H": 2, "by_duration:PT1M": 4, "latest": 4} {
		r.configure("share.auto.offset.reset=" + reset)
		r.reset(-1)
		a := r.member("a")
		req := a.request(1)
		req.MinBytes = 0
		a.send(req)
		a.formatFetch()
		offsets, err := r.admin.ShareOffsets(t.Context(), group)
		r.must(err)
		r.equal([]any{reset, offsets[0].StartOffset}, []any{reset, want})
		writes := r.stats().Writes
		a.disconnect()
		r.await("the record is released", func() bool { return want == 4 || r.stats().Writes > writes })
	}
}

func TestReadCommittedSkipsAbortedRecords(t *testing.T) {
	r := newFixture(t, 1)
	r.configure("share.isolation.level=read_committed")
	p, err := r.client().NewProducer(clientlib.ProducerConfig{TransactionalID: "t"})
	r.must(err)
	txn, err := p.Begin(t.Context())
	r.must(err)
	r.must(txn.Produce(t.Context(), &clientlib.Message{Topic: topic}, nil))
	r.must(p.Flush(t.Context()))
	r.produce(2, 0)
	a := r.member("a")
	r.equal(a.poll(), "")
	a.park()
	r.must(txn.Abort(t.Context()))
	r.equal(a.formatFetch(), "1-3#1") // with the marker
}

func TestRevokedTopicAccessStopsSession(t *testing.T) {
	r := newFixture(t, 1, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found=true")
	a := r.member("a")
	r.produce(2, 0)
	r.equal(a.fetch(1), "0-0#1")
	r.must(r.admin.CreateACLs(t.Context(), clientlib.ACL{Principal: "User:other", Host: "*", Name: topic,
		Operation: kmsg.ACLOperationRead, Permission: kmsg.ACLPermissionTypeAllow, Type: kmsg.ACLResourceTypeTopic,
		Pattern: kmsg.ACLResourcePatternTypeLiteral}))
	r.equal(a.fetch(1), errcode.TopicAuthorizationFailed)
	r.equal(a.tryAck(0, 0, share.AckAccept), errcode.TopicAuthorizationFailed)
	details, err := r.admin.ShareDetails(t.Context(), group)
	r.equal([]any{details, err}, "[[] <nil>]")
}

func TestFetchQuotaApplies(t *testing.T) {
	r := newFixture(t, 1)
	r.produceBatches(2, 1000, 0)
	r.must(r.admin.AlterQuotas(t.Context(), clientlib.QuotaEntity{"client-id": "a"},
		map[string]float64{"consumer_byte_rate": 1000}))
	a := r.member("a")
	a.send(a.request(2000))
	resp := a.receive().(*kmsg.ShareFetchResponse)
	r.equal([]any{resp.ThrottleMillis > 0, resp.Topics[0].Partitions[0].AcquiredRecords[0].LastOffset}, "[true 999]")
}

func TestSlowRecordAndWindow(t *testing.T) {
	r := newFixture(t, 1)
	r.configure("share.partition.max.record.locks=100")
	r.produceBatches(20, 10, 0)
	a := r.member("a")
	r.equal(a.fetch(500), "0-99#1")
	a.ack(1, 99, share.AckAccept)
	r.equal(a.poll(), "")
	r.equal(r.detail().WindowFull, true)
	r.configure("odradek.share.window=unfinished")
	r.equal(a.fetch(500), "100-198#1")
}

func TestRedeliveryBackoff(t *testing.T) {
	r := newFixture(t, 1)
	r.configure("odradek.share.redelivery.backoff.ms=3600000")
	r.produce(2, 0)
	a, b := r.member("a"), r.member("b")
	r.equal(a.fetch(1), "0-0#1")
	a.ack(0, 0, share.AckRelease)
	a.disconnect()
	r.equal(b.fetch(2), "1-1#1")
	r.equal(r.detail().Delayed, 1)
	r.configure("odradek.share.redelivery.backoff.ms=50")
	r.equal(b.fetch(2), "0-0#2")
	released := time.Now()
	b.ack(0, 0, share.AckRelease)
	r.equal(b.fetch(2), "0-0#3")
	r.equal(time.Since(released) >= 100*time.Millisecond, true)
}

func TestDeliveryDelay(t *testing.T) {
	r := newFixture(t, 1)
	r.configure("odradek.share.delivery.delay.ms=3600000")
	r.produce(2, 0)
	produced := time.Now()
	r.produce(2, time.Hour-100*time.Millisecond)
	a := r.member("a")
	r.equal(a.fetch(10), "2-3#1")
	r.equal([]any{time.Since(produced) >= 90*time.Millisecond, r.detail().Delayed}, "[true 2]")
	r.configure("odradek.share.delivery.delay.ms=0")
	r.equal(a.fetch(10), "0-1#1")
}

// KAFKA-21344: each partition with a backlog gets its turn, whatever the member sends between its fetches.
func TestPartitionsTakeTurns(t *testing.T) {
	const partitions, idle = 5, 2
	r := newFixture(t, 1)
	r.configure("share.auto.offset.reset=earliest")
	r.must(r.admin.CreatePartitions(t.Context(), topic, partitions))
	r.sync()
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	for range 1500 {
		b.Append(record.UnixMillis(time.Now().UnixMilli()), nil, []byte("job"), nil)
	}
	batch, err := b.Build(nil)
	r.must(err)
	var all []kmsg.ShareFetchRequestTopicPartition
	for p := range int32(partitions) {
		all = append(all, kmsg.ShareFetchRequestTopicPartition{Partition: p})
		r.must(r.admin.AlterShareOffsets(t.Context(), group,
			clientlib.ShareOffset{TopicPartition: clientlib.TopicPartition{Topic: topic, Partition: p}}))
		r.await("the partition has its backlog", func() bool {
			if p == idle {
				return true
			}
			r.control.send(&kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 60_000,
				Topics: []kmsg.ProduceRequestTopic{{Topic: topic,
					Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p, Records: batch.Data}}}}})
			return r.control.receive().(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode == 0
		})
	}
	m := r.member("a")
	var delivered [partitions]int
	fetchOne := func() {
		req := m.request(1)
		req.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: r.topicID, Partitions: all}}
		m.send(req)
		for _, t := range m.receive().(*kmsg.ShareFetchResponse).Topics {
			for _, p := range t.Partitions {
				delivered[p.Partition] += len(p.AcquiredRecords)
			}
		}
	}
	r.await("all partitions are loaded", func() bool {
		fetchOne()
		return min(delivered[0], delivered[1], delivered[3], delivered[4]) > 0
	})
	for name, between := range map[string]func(){ // any order: the cases are independent
		"nothing":            func() {},
		"an acknowledgement": func() { m.tryAck(0, 0, share.AckAccept) },
		"a reopened session": func() { m.epoch = 0 },
	} {
		clear(delivered[:])
		for range 12 {
			fetchOne()
			between()
		}
		if want := [partitions]int{3, 3, 0, 3, 3}; delivered != want {
			t.Errorf("with %s between the fetches, the partitions delivered %v, want %v", name, delivered, want)
		}
	}
}

func TestNegativeRecordLimitIsInvalid(t *testing.T) {
	r := newFixture(t, 1)
	r.equal(r.member("a").fetch(-1), errcode.InvalidRequest)
}
