package group

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Each way to identify the committer is tried in each group state, with and without a transaction.
func TestCommitValidationInEveryState(t *testing.T) {
	nobody, simple := func(q *kmsg.OffsetCommitRequest) {
		q.MemberID, q.Generation = "",
			-1
	}, func(q *kmsg.OffsetCommitRequest) { q.Generation = -1 }
	old := func(q *kmsg.OffsetCommitRequest) { q.Version = 8 }
	stranger := func(q *kmsg.OffsetCommitRequest) { q.MemberID, q.Generation = "stranger", 9 }
	for _, c := range []struct {
		name                string
		state               State
		change              []func(*kmsg.OffsetCommitRequest)
		plain, transactions errcode.Code
	}{
		{"no group, nobody", Dead, []func(*kmsg.OffsetCommitRequest){nobody}, 0, 0},
		{"no group, ids without generation", Dead, []func(*kmsg.OffsetCommitRequest){simple}, 0, 0},
		{"no group, member", Dead, nil, groupIDNotFound, illegalGeneration},
		{"no group, member, old client", Dead, []func(*kmsg.OffsetCommitRequest){old}, illegalGeneration,
			illegalGeneration},
		{"Empty, nobody", Empty, []func(*kmsg.OffsetCommitRequest){nobody}, 0, 0},
		{"Empty, ids without generation", Empty, []func(*kmsg.OffsetCommitRequest){simple}, 0, 0},
		{"Empty, member", Empty, nil, unknownMemberID, unknownMemberID},
		{"Stable, nobody", Stable, []func(*kmsg.OffsetCommitRequest){nobody}, unknownMemberID, 0},
		{"Stable, ids without generation", Stable, []func(*kmsg.OffsetCommitRequest){simple}, illegalGeneration,
			illegalGeneration},
		{"Stable, stranger", Stable, []func(*kmsg.OffsetCommitRequest){stranger}, unknownMemberID, unknownMemberID},
		{"Stable, member", Stable, nil, 0, 0},
		{"Preparing, member", PreparingRebalance, nil, 0, 0},
		{"Completing, member", CompletingRebalance, nil, rebalanceInProgress, 0},
	} {
		b := newBroker(t, Defaults())
		ids := []string{"somebody"}
		if c.state != Dead {
			ids = b.inState("g", c.state)
		}
		q := commit("g", ids[0], 1, "alpha", 0, 5)
		for _, change := range c.change {
			change(q)
		}
		txn := &kmsg.TxnOffsetCommitRequest{Version: 3, Group: "g", MemberID: q.MemberID, Generation: q.Generation,
			ProducerID: 7, Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: 1, Offset: 6}}}}}
		inTransaction := b.code(b.send(txn))
		if c.state == Dead {
			b = newBroker(t, Defaults())
		}
		if got := b.code(b.send(q)); got != c.plain || inTransaction != c.transactions {
			t.Errorf("%s: %v, in a transaction %v, want %v and %v", c.name, got, inTransaction, c.plain, c.transactions)
		}
	}
}

func TestCommitReturnsErrorsPerPartition(t *testing.T) {
	b := newBroker(t, Defaults())
	long, fits := strings.Repeat("🧵", 2049), strings.Repeat("🧵", 2048) // two UTF-16 code units each
	parts := []kmsg.OffsetCommitRequestTopicPartition{{Partition: 0, Offset: 1, Metadata: &long},
		{Partition: 1, Offset: 2, Metadata: &fits}, {Partition: 4, Offset: 3}, {Partition: -1}}
	for _, version := range []int16{9, 10} {
		q := &kmsg.OffsetCommitRequest{Version: version, Group: "", Generation: -1,
			Topics: []kmsg.OffsetCommitRequestTopic{
				{Topic: "missing", TopicID: topicID("missing"), Partitions: parts}, {Topic: "alpha",
					TopicID: topicID("alpha"), Partitions: parts}}}
		missing := errcode.UnknownTopicOrPartition
		if version >= 10 {
			q.Topics[0].Topic, q.Topics[1].Topic, missing = "", "", errcode.UnknownTopicID
		}
		r := ask[*kmsg.OffsetCommitResponse](b, q)
		want := [][]errcode.Code{{missing, missing, missing, missing},
			{offsetMetadataTooLarge, 0, errcode.UnknownTopicOrPartition, errcode.UnknownTopicOrPartition}}
		for i := range want {
			for j, code := range want[i] {
				if got := errcode.Code(r.Topics[i].Partitions[j].ErrorCode); got != code {
					t.Errorf("version %d, topic %d, partition %d: %v, want %v", version, i, j, got, code)
				}
			}
		}
	}
	if b.committed("", "alpha", 1) != 2 || b.committed("", "alpha", 0) != -1 {
		t.Error("the committed offsets differ from the accepted ones")
	}
	b.in.Refused = errcode.NotEnoughReplicas
	if code := b.code(b.send(commit("g", "", -1, "alpha", 0, 1))); code != errcode.CoordinatorNotAvailable ||
		b.shard.groups["g"] != nil {
		t.Errorf("a commit that cannot be written got %v", code)
	}
}

// The test covers all forms of the request: one or several groups, topics by name or by ID, and all topics.
func TestOffsetFetch(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(commit("g", "", -1, "alpha", 2, 42))
	b.send(commit("g", "", -1, "beta", 0, 7))
	one := ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 7, Group: "g"})
	if len(one.Topics) != 2 || one.Topics[0].Topic != "alpha" || len(one.Topics[0].Partitions) != 1 ||
		one.Topics[0].Partitions[0].Offset != 42 || one.Topics[0].Partitions[0].LeaderEpoch != 3 {
		t.Errorf("all offsets are %+v", one)
	}
	if r := ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 7, Group: "g",
		Topics: []kmsg.OffsetFetchRequestTopic{}}); len(r.Topics) != 0 {
		t.Errorf("an empty topic list returned %+v", r)
	}
	several := ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 10,
		Groups: []kmsg.OffsetFetchRequestGroup{
			{Group: "g"}, {Group: "missing", Topics: []kmsg.OffsetFetchRequestGroupTopic{{TopicID: topicID("beta"),
				Partitions: []int32{0}}}}, {Group: "missing"},
			{Group: "g", Topics: []kmsg.OffsetFetchRequestGroupTopic{{TopicID: topicID("beta"),
				Partitions: []int32{0, 9}},
				{TopicID: topicID("missing"), Partitions: []int32{0}}}}}})
	var got []int64
	for _, g := range several.Groups {
		if g.ErrorCode != 0 {
			t.Errorf("group %s has error %v", g.Group, errcode.Code(g.ErrorCode))
		}
		for _, topic := range g.Topics {
			for _, p := range topic.Partitions {
				got = append(got, p.Offset, int64(p.ErrorCode))
			}
		}
	}
	if want := []int64{42, 0, 7, 0, -1, 0, 7, 0, -1, 0, -1, int64(errcode.UnknownTopicID)}; !slices.Equal(got, want) {
		t.Errorf("offsets and errors are %v, want %v", got, want)
	}
	if several.Groups[0].Topics[1].TopicID != topicID("beta") {
		t.Error("a topic has no id")
	}
}

// Transactional offsets become visible with the commit marker. A later plain commit takes precedence over them.
func TestTransactionalOffsetsApplyAtTheMarker(t *testing.T) {
	for _, c := range []struct {
		name   string
		commit bool
		later  bool // a plain commit arrives before the marker
		want   int64
	}{{"committed", true, false, 2}, {"aborted", false, false, 1}, {"overtaken", true, true, 3}} {
		b := newBroker(t, Defaults())
		b.send(commit("g", "", -1, "alpha", 0, 1))
		q := &kmsg.TxnOffsetCommitRequest{Version: 3, Group: "g", Generation: -1, ProducerID: 7,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: 0, Offset: 9},
					{Partition: 3, Offset: 8}}}}}
		b.send(q)
		q.Topics[0].Partitions[0].Offset = 2
		b.send(q)
		if c.later {
			b.send(commit("g", "", -1, "alpha", 0, 3))
		}
		stable := &kmsg.OffsetFetchRequest{Version: 7, Group: "g", RequireStable: true,
			Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "alpha", Partitions: []int32{0}}}}
		if r := ask[*kmsg.OffsetFetchResponse](b, stable); errcode.Code(r.Topics[0].Partitions[0].ErrorCode) != unstableOffsetCommit {
			t.Errorf("%s: before the marker the offset is %+v", c.name, r)
		}
		b.failover()
		scopes := b.mark(7, c.commit)
		if !slices.Equal(scopes, []uint64{coordinator.ScopeOf("g")}) || len(b.mark(7, c.commit)) != 0 {
			t.Errorf("%s: the marker changed %v", c.name, scopes)
		}
		if r := ask[*kmsg.OffsetFetchResponse](b, stable); r.Topics[0].Partitions[0].Offset != c.want {
			t.Errorf("%s: the offset is %+v, want %d", c.name, r.Topics[0].Partitions[0], c.want)
		}
		if got := b.committed("g", "alpha", 3); got != map[bool]int64{true: 8, false: -1}[c.commit] {
			t.Errorf("%s: the offset that only the transaction has is %d", c.name, got)
		}
	}
}

// mark appends a transaction marker.
func (b *broker) mark(producer record.ProducerID, commit bool) []uint64 {
	p := coordinator.Producer{ID: producer}
	b.log = append(b.log, logged{producer: p, marker: true, commit: commit})
	return b.shard.Mark(record.Offset(len(b.log)-1), p, commit)
}

// If a group is deleted while a transaction has pending offsets, the commit marker does not restore them.
func TestDeletingGroupDiscardsPendingOffsets(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(&kmsg.TxnOffsetCommitRequest{Version: 3, Group: "g", Generation: -1, ProducerID: 7,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: 0, Offset: 9}}}}})
	if code := b.code(b.send(&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"g"}})); code != 0 {
		t.Fatalf("deleting got %v", code)
	}
	if scopes := b.mark(7, true); len(scopes) != 0 || b.committed("g", "alpha", 0) != -1 ||
		len(b.shard.AppendStored(nil)) != 0 {
		t.Fatalf("the marker changed %v, the stored state is %s", scopes, b.shard.AppendStored(nil))
	}
}

// A commit with a retention time loses its leader epoch, because that record version has no field for it.
func TestCommitWithRetention(t *testing.T) {
	b := newBroker(t, Defaults())
	q := commit("g", "", -1, "alpha", 0, 5)
	q.Version, q.RetentionTimeMillis = 4, 1000
	b.send(q)
	r := ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 5, Group: "g",
		Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "alpha", Partitions: []int32{0}}}})
	if p := r.Topics[0].Partitions[0]; p.Offset != 5 || p.LeaderEpoch != -1 {
		t.Errorf("the committed offset is %+v, want offset 5 and no leader epoch", p)
	}
}

// From version 6 on, TxnOffsetCommit identifies topics by ID and returns GROUP_ID_NOT_FOUND for an unknown group.
func TestCommitInTransactionByTopicID(t *testing.T) {
	b := newBroker(t, Defaults())
	send := func(id record.UUID, generation int32) errcode.Code {
		return b.code(b.send(&kmsg.TxnOffsetCommitRequest{Version: 6, Group: "g", Generation: generation, ProducerID: 7,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{TopicID: id, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 9}}}}}))
	}
	got := []errcode.Code{send(record.UUID{9, 9}, -1), send(topicID("alpha"), 3), send(topicID("alpha"), -1)}
	b.mark(7, true)
	if !slices.Equal(got, []errcode.Code{errcode.UnknownTopicID, groupIDNotFound, errcode.None}) ||
		b.committed("g", "alpha", 0) != 9 {
		t.Errorf("got %v, and %d is committed", got, b.committed("g", "alpha", 0))
	}
}

// KAFKA-21583: the offsets of a commit must fit into one batch.
func TestCommitLargerThanBatch(t *testing.T) {
	b := newBroker(t, Defaults())
	b.in.MaxBatch = 100
	b.wantCode("the commit", commit("g", "", -1, "alpha", 0, 5), errcode.InvalidCommitOffsetSize)
}
