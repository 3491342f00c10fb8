package group

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Newer request versions can carry longer strings than the record format can store.
func TestNamesTooLongForRecordsAreRejected(t *testing.T) {
	long := strings.Repeat("x", maxStringBytes+1)
	type beat = kmsg.ConsumerGroupHeartbeatRequest
	for what, change := range map[string]func(*beat){
		"group":    func(q *beat) { q.Group = long },
		"member":   func(q *beat) { q.MemberID = long },
		"instance": func(q *beat) { q.InstanceID = &long },
		"rack":     func(q *beat) { q.RackID = &long },
		"topic":    func(q *beat) { q.SubscribedTopicNames = []string{"alpha", long} },
	} {
		b := newBroker(t, Defaults())
		r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, with(newConsumer(b, "g", "one", "alpha").request(), change))
		if errcode.Code(r.ErrorCode) != errcode.InvalidRequest || len(b.log) > 0 {
			t.Errorf("%s: %v, and %d records", what, errcode.Code(r.ErrorCode), len(b.log))
		}
	}
	b := newBroker(t, Defaults())
	for what, q := range map[string]kmsg.Request{
		"join":        join(long, ""),
		"static join": with(join("g", ""), static(long)),
		"commit":      commit(long, "", -1, "alpha", 0, 1),
		"in a transaction": &kmsg.TxnOffsetCommitRequest{Version: 3, Group: long, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}}},
	} {
		if got := b.code(b.send(q)); got != errcode.InvalidRequest || len(b.log) > 0 {
			t.Errorf("%s: %v, and %d records", what, got, len(b.log))
		}
	}
}

// A member ID starts with the client ID, but must still fit in a record.
func TestLongClientID(t *testing.T) {
	b := newBroker(t, Defaults())
	b.client = strings.Repeat("c", maxStringBytes)
	ids := b.stableGroup("g", 1)
	if len(ids[0]) != maxStringBytes {
		t.Errorf("the member id has %d bytes", len(ids[0]))
	}
	b.failover()
	b.wantState("g", Stable)
}

// Metadata that does not fit in a record is rejected, even if offset.metadata.max.bytes allows it.
func TestOversizedCommitMetadataIsRejected(t *testing.T) {
	config := Defaults()
	config.OffsetMetadataMax = 1 << 20
	b := newBroker(t, config)
	q := commit("g", "", -1, "alpha", 0, 1)
	q.Version, q.RetentionTimeMillis = 4, 1000
	note := strings.Repeat("n", maxStringBytes+1)
	q.Topics[0].Partitions[0].Metadata = &note
	if got := b.code(b.send(q)); got != offsetMetadataTooLarge {
		t.Errorf("got %v", got)
	}
}

// Expired members are removed in batches that fit the size limit.
func TestManyMembersWithLongIDsExpire(t *testing.T) {
	b := newBroker(t, Defaults())
	b.in.MaxBatch = 1 << 20
	for i := range 30 {
		newConsumer(b, "g", strings.Repeat(string(rune('A'+i)), 30_000), "alpha").sendHeartbeat()
	}
	b.advance(2 * int64(b.config.ConsumerSessionMs))
	if n := len(b.shard.groups["g"].consumer.members); n != 0 {
		t.Errorf("%d members are still there", n)
	}
}
