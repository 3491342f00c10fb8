package txn

import (
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/timer"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// beginTransaction returns a producer with an open transaction in two partitions.
func beginTransaction(b *broker, version int16) coordinator.Producer {
	p, _ := b.initialize("t")
	if version >= 2 {
		b.addAsBroker("t", p, false, "alpha", 0)
		b.addAsBroker("t", p, false, "beta", 1)
	} else {
		b.add("t", p, "alpha", 0)
		b.add("t", p, "beta", 1)
	}
	return p
}

func (b *broker) wantState(want State) {
	b.t.Helper()
	if got := b.shard.ids["t"].state; got != want {
		b.t.Fatalf("the transaction is %v, want %v", got, want)
	}
}

// No marker is sent before the decision is committed. Each marker is retried until it is written, and then the
// transaction completes.
func TestMarkersFollowCommittedDecision(t *testing.T) {
	b := newBroker(t, 2)
	p := beginTransaction(b, 2)
	b.end(5, "t", p, true)
	if len(b.calls) != 0 {
		t.Fatal("a marker was sent before the decision is committed")
	}
	b.commit()
	if len(b.calls) != 2 {
		t.Fatalf("%d markers are in flight, want 2", len(b.calls))
	}
	m := b.calls[0].Body.(*kmsg.WriteTxnMarkersRequest).Markers[0]
	if m.ProducerID != int64(p.ID) || m.ProducerEpoch != p.Epoch+1 || !m.Committed || m.CoordinatorEpoch != 5 || m.TransactionVersion != 2 {
		t.Errorf("the marker is %+v", m)
	}
	for _, code := range []errcode.Code{errcode.NotLeaderOrFollower, errcode.UnknownServerError} {
		b.reply(code)
	}
	b.replyToRetries(t, errcode.RequestTimedOut, errcode.TransactionCoordinatorFenced)
	if len(b.calls) != 0 {
		t.Fatal("a marker is sent again although the coordinator is fenced")
	}
	b.failover()
	b.replyToRetries(t, errcode.None, errcode.InvalidProducerEpoch)
	b.wantState(CompleteCommit)
	if got := b.shard.ids["t"]; len(got.partitions) != 0 || got.epoch != p.Epoch+1 {
		t.Errorf("afterwards it is %+v", got.storedState)
	}
}

// replyToRetries waits until two markers have been resent, and responds with the given codes.
func (b *broker) replyToRetries(t *testing.T, codes ...errcode.Code) {
	t.Helper()
	b.advance(markerRetryMs)
	if len(b.calls) != 2 {
		t.Fatalf("%d markers are in flight, want 2", len(b.calls))
	}
	for _, code := range codes {
		b.reply(code)
	}
	b.advance(markerRetryMs)
	for len(b.calls) > 0 { // acknowledge further retries
		b.reply(errcode.None)
	}
}

// A deleted topic needs no marker. If the coordinator cannot write, it completes the transaction later.
func TestDeletedTopicGetsNoMarker(t *testing.T) {
	b := newBroker(t, 2)
	p := beginTransaction(b, 2)
	b.end(5, "t", p, false)
	b.setVersion(2, "alpha")
	b.commit()
	if len(b.calls) != 1 || b.calls[0].Topic != "alpha" {
		t.Fatalf("markers are in flight: %+v", b.calls)
	}
	b.in.Refused = errcode.NotEnoughReplicas
	b.reply(errcode.None)
	b.wantState(PrepareAbort)
	b.in.Refused = errcode.None
	b.advance(retryMs)
	b.wantState(CompleteAbort)
}

// A transaction that times out is aborted with an epoch bump, even after a coordinator failover.
func TestTransactionTimeoutAborts(t *testing.T) {
	for version := range int16(3) {
		b := newBroker(t, version)
		p := beginTransaction(b, version)
		b.advance(40_000)
		b.failover()
		b.advance(19_000)
		b.wantState(Ongoing)
		b.in.Refused = errcode.NotEnoughReplicas
		b.advance(2_000)
		b.wantState(Ongoing)
		b.in.Refused = errcode.None
		b.advance(retryMs)
		b.wantState(PrepareAbort)
		b.settle()
		b.wantState(CompleteAbort)
		if _, code := b.end(3, "t", p, true); code != fenced {
			t.Errorf("version %d: its producer commits: %v", version, code)
		}
		had := coordinator.Producer{ID: p.ID, Epoch: p.Epoch}
		got, code := b.initialize("t", had)
		if want := map[bool]errcode.Code{true: none, false: fenced}[version >= 2]; code != want || want == none && got.Epoch != p.Epoch+1 {
			t.Errorf("version %d: InitProducerId returned %v %v, want %v", version, got, code, want)
		}
	}
}

// A producer with the maximum epoch gets a new producer ID, regardless of how its transaction ends, and even across a
// failover.
func TestEpochExhaustionRotatesProducerID(t *testing.T) {
	last := coordinator.Producer{ID: 7, Epoch: maxClientEpoch}
	open := storedIn(Ongoing)
	open.epoch, open.version = last.Epoch, 2
	for name, end := range map[string]func(b *broker){
		"its client": func(b *broker) {
			if got, code := b.end(5, "t", last, false); code != none || got != (coordinator.Producer{ID: 1000}) {
				t.Errorf("it got %v %v", got, code)
			}
			if code := b.addAsBroker("t", coordinator.Producer{ID: 1000}, false, "alpha", 0); code != concurrent {
				t.Errorf("the next transaction begins too early: %v", code)
			}
			if _, code := b.end(5, "t", last, false); code != concurrent {
				t.Errorf("it asks again: %v", code)
			}
		},
		"the coordinator": func(b *broker) { b.do(func() { b.shard.abort(&b.in, b.shard.ids["t"], b.out) }) },
		"another client":  func(b *broker) { b.initialize("t") },
	} {
		b := newBroker(t, 2)
		b.put("t", open)
		end(b)
		if x := b.shard.ids["t"]; x.epoch != math.MaxInt16 || x.nextProducer != 1000 {
			t.Fatalf("%s: it is decided as %+v", name, x.storedState)
		}
		b.failover()
		b.settle()
		if x := b.shard.ids["t"]; x.state != CompleteAbort || x.producer != 1000 || x.epoch != 0 ||
			x.nextProducer != record.NoProducer {
			t.Errorf("%s: it ends as %+v", name, x.storedState)
		}
		if got, code := b.end(5, "t", last, false); code != none || got != (coordinator.Producer{ID: 1000}) {
			t.Errorf("%s: its client asks again and got %v %v", name, got, code)
		}
	}
	b := newBroker(t, 2)
	idle := storedIn(CompleteCommit)
	idle.epoch = maxClientEpoch
	b.put("t", idle)
	for range 2 { // the second request is a retry after a lost response
		if got, code := b.initialize("t", last); code != none || got != (coordinator.Producer{ID: 1000}) {
			t.Errorf("without a transaction it gets %v %v", got, code)
		}
	}
}

// A new transactional ID can be configured to start near the maximum epoch. Its next producer ID starts at epoch 0.
func TestFirstEpoch(t *testing.T) {
	b := newBroker(t, 2)
	b.shard.config.FirstEpoch = maxClientEpoch
	first, _ := b.initialize("t")
	next, _ := b.initialize("t")
	if first != (coordinator.Producer{ID: 1000, Epoch: maxClientEpoch}) || next != (coordinator.Producer{ID: 1001}) {
		t.Errorf("it begins as %v, and then is %v", first, next)
	}
}

// An idle transactional ID expires, and stays deleted after a reload. An ID with an unfinished transaction is kept.
func TestTransactionalIDExpiry(t *testing.T) {
	b := newBroker(t, 2)
	for _, state := range states {
		d := storedIn(state)
		d.updated = b.in.Wall
		if state == Ongoing {
			d.partitions, d.timeoutMs = nil, 900_000
		}
		b.put(state.String(), d)
	}
	b.advance(b.in.Config.Transactions.ExpirationMs - 1)
	if len(b.shard.ids) != 6 {
		t.Fatalf("%d ids are left too early", len(b.shard.ids))
	}
	b.advance(b.config.ExpiryCheckMs)
	if len(b.shard.ids) != 3 || len(b.load().ids) != 3 || b.shard.ids["Ongoing"] == nil {
		t.Errorf("the remaining state is\n%s", b.shard.AppendStored(nil))
	}
}

func TestJumpOfTheClockExpiresNoTransactionalID(t *testing.T) {
	b := newBroker(t, 2)
	d := storedIn(Empty)
	d.updated = b.in.Wall
	b.put("id", d)
	b.advance(b.config.ExpiryCheckMs - 1) // the next check falls into the wait
	b.in.Jumps = new(timer.Jumps)
	b.in.Jumps.Observe(b.in.Mono/millisecond, int64(b.in.Wall))
	b.in.Wall += record.UnixMillis(b.in.Config.Transactions.ExpirationMs)
	b.in.Jumps.Observe(b.in.Mono/millisecond, int64(b.in.Wall))
	if b.advance(timer.JumpWaitMs - 1); len(b.shard.ids) != 1 {
		t.Error("the ID has expired")
	}
	if b.advance(b.config.ExpiryCheckMs); len(b.shard.ids) != 0 {
		t.Error("the ID never expires")
	}
}

// Both versions of Kafka's transaction log value can be read and written.
func TestStoredFormatMatchesKafka(t *testing.T) {
	v := kmsg.NewTxnMetadataValue()
	v.ProducerID, v.ProducerEpoch, v.TimeoutMillis, v.State = 4, 2, 1000, 1
	v.Topics = []kmsg.TxnMetadataValueTopic{{Topic: "b", Partitions: []int32{1, 0}}, {Topic: "a", Partitions: []int32{3}}}
	v.PreviousProducerID, v.ClientTransactionVersion, v.StartTimestamp, v.LastUpdateTimestamp = 4, 2, 5, 6
	for version := range int16(2) {
		v.Version = version
		d, err := parse(v.AppendTo(nil))
		if err != nil || d.state != Ongoing || d.producer != 4 || len(d.partitions) != 3 ||
			d.partitions[0] != (topicPartition{"a", 3}) || d.version != 2*version {
			t.Errorf("version %d: %+v, %v", version, d, err)
		}
		if again, err := parse(d.pair("t", version).Value); err != nil || again.producer != d.producer ||
			len(again.partitions) != 3 || again.began != 5 {
			t.Errorf("version %d is written as %+v, %v", version, again, err)
		}
	}
	for name, value := range map[string][]byte{"short": {0}, "newer": {0, 2}, "cut": v.AppendTo(nil)[:9]} {
		if _, err := parse(value); err == nil {
			t.Errorf("a value that is %s is read", name)
		}
	}
	v.State = 6
	if _, err := parse(v.AppendTo(nil)); err == nil {
		t.Error("an invalid state was accepted")
	}
}

func TestLateTransactionLastsUntilTheNextCheck(t *testing.T) {
	b := newBroker(t, 2)
	b.config.TimeoutCheckMs = 70_000 + b.in.Mono/millisecond
	b.failover()
	beginTransaction(b, 2) // with a timeout of 60 seconds
	b.advance(69_000)
	b.wantState(Ongoing)
	b.advance(2_000)
	b.wantState(PrepareAbort)
}
