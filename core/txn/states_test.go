package txn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

const (
	none       = errcode.None
	fenced     = errcode.ProducerFenced
	invalid    = errcode.InvalidTxnState
	concurrent = errcode.ConcurrentTransactions
	mapping    = errcode.InvalidProducerIDMapping
)

// storedIn returns the record of producer 7 with epoch 3 in the given state. An unfinished transaction has one
// partition.
func storedIn(state State) storedState {
	d := storedState{state: state, producer: 7, epoch: 3, previousProducer: 7, nextProducer: record.NoProducer,
		timeoutMs: 60_000, began: 1, updated: 1}
	if state == Ongoing || state.decided() {
		d.partitions = []topicPartition{{"alpha", 0}}
	}
	return d
}

var states = []State{Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort}

// The test covers each combination of state, request version, epoch and outcome.
func TestEndTxnInEveryState(t *testing.T) {
	type cell struct {
		code errcode.Code
		to   State
	}
	same := func(code errcode.Code) cell { return cell{code, -1} }
	for _, c := range []struct {
		version                  int16
		epoch                    int16
		commit                   bool
		want                     [6]cell // indexed by state
		wantChanged, wantRetried coordinator.Producer
	}{
		{4, 3, true, [6]cell{same(invalid), {none, PrepareCommit}, same(concurrent), same(invalid), same(none), same(invalid)}, coordinator.NoProducer, coordinator.NoProducer},
		{4, 3, false, [6]cell{same(invalid), {none, PrepareAbort}, same(invalid), same(concurrent), same(invalid), same(none)}, coordinator.NoProducer, coordinator.NoProducer},
		{4, 2, true, [6]cell{same(fenced), same(fenced), same(fenced), same(fenced), same(fenced), same(fenced)}, coordinator.NoProducer, coordinator.NoProducer},
		{5, 3, true, [6]cell{{none, PrepareCommit}, {none, PrepareCommit}, same(concurrent), same(concurrent),
			{none, PrepareCommit}, {none, PrepareCommit}},
			coordinator.Producer{ID: 7, Epoch: 4}, coordinator.NoProducer},
		{5, 3, false, [6]cell{{none, PrepareAbort}, {none, PrepareAbort}, same(concurrent), same(concurrent), {none, PrepareAbort}, {none, PrepareAbort}}, coordinator.Producer{ID: 7, Epoch: 4}, coordinator.NoProducer},
		{5, 2, true, [6]cell{same(fenced), same(fenced), same(concurrent), same(fenced), same(none), same(fenced)},
			coordinator.NoProducer, coordinator.Producer{ID: 7, Epoch: 3}},
		{5, 2, false, [6]cell{same(fenced), same(fenced), same(invalid), same(concurrent), same(invalid), same(none)}, coordinator.NoProducer, coordinator.Producer{ID: 7, Epoch: 3}},
		{5, 4, false, [6]cell{same(fenced), same(fenced), same(fenced), same(fenced), same(fenced), same(fenced)}, coordinator.NoProducer, coordinator.NoProducer},
	} {
		for _, state := range states {
			b := newBroker(t, 2)
			b.put("t", storedIn(state))
			got, code := b.end(c.version, "t", coordinator.Producer{ID: 7, Epoch: c.epoch}, c.commit)
			now, want, reported := b.shard.ids["t"], c.want[state], coordinator.NoProducer
			if want.to < 0 {
				want.to = state
				if want.code == none {
					reported = c.wantRetried
				}
			} else {
				reported = c.wantChanged
			}
			if code != want.code || now.state != want.to || got != reported {
				t.Errorf("EndTxn %d, epoch %d, commit %t in %v: %v, state %v, got %v; want %v, %v, %v", c.version,
					c.epoch, c.commit, state, code, now.state, got, want.code, want.to, reported)
			}
			if raised := c.version == 5 && want.to != state; raised != (now.epoch == 4) {
				t.Errorf("EndTxn %d in %v: the epoch is %d", c.version, state, now.epoch)
			}
		}
	}
}

func TestEndTxnRejectsInvalidRequests(t *testing.T) {
	b := newBroker(t, 2)
	b.put("t", storedIn(Ongoing))
	for _, version := range []int16{1, 4, 5} {
		if _, code := b.end(version, "", coordinator.Producer{ID: 7, Epoch: 3}, true); code != errcode.InvalidRequest {
			t.Errorf("no id: %v", code)
		}
		if _, code := b.end(version, "other", coordinator.Producer{ID: 7, Epoch: 3}, true); code != mapping {
			t.Errorf("an unknown id: %v", code)
		}
		if _, code := b.end(version, "t", coordinator.Producer{ID: 8, Epoch: 3}, true); code != mapping {
			t.Errorf("another producer: %v", code)
		}
	}
	if _, code := b.end(1, "t", coordinator.Producer{ID: 7, Epoch: 2}, true); code != errcode.InvalidProducerEpoch {
		t.Errorf("an old client that is fenced got %v", code)
	}
	b.in.Refused = errcode.NotEnoughReplicas
	if _, code := b.end(5, "t", coordinator.Producer{ID: 7, Epoch: 3}, true); code != errcode.CoordinatorNotAvailable || b.shard.ids["t"].state != Ongoing {
		t.Errorf("while nothing can be written: %v", code)
	}
}

// In each state, the client sends no producer, the current one, the previous epoch, an older epoch or another producer
// ID.
func TestInitProducerIDInEveryState(t *testing.T) {
	present, last, other := coordinator.Producer{ID: 7, Epoch: 3}, coordinator.Producer{ID: 7, Epoch: 2}, coordinator.Producer{ID: 8, Epoch: 3}
	next := coordinator.Producer{ID: 7, Epoch: 4}
	for _, state := range states {
		idle := state == Empty || state == CompleteCommit || state == CompleteAbort
		for _, c := range []struct {
			initial []coordinator.Producer
			want    coordinator.Producer
			code    errcode.Code
		}{{nil, next, none}, {[]coordinator.Producer{present}, next, none}, {[]coordinator.Producer{last}, present, none},
			{[]coordinator.Producer{{ID: 7, Epoch: 1}}, coordinator.NoProducer, fenced}, {[]coordinator.Producer{other}, coordinator.NoProducer, fenced}} {
			b := newBroker(t, 2)
			b.put("t", storedIn(state))
			b.shard.ids["t"].lastEpoch = 2
			want, code := c.want, c.code
			if !idle && (len(c.initial) == 0 || c.initial[0] != other) {
				want, code = coordinator.NoProducer, concurrent
			}
			if got, is := b.initialize("t", c.initial...); got != want || is != code {
				t.Errorf("in %v, with %v: %v %v, want %v %v", state, c.initial, got, is, want, code)
			}
			if to := b.shard.ids["t"].state; state == Ongoing && code == concurrent && (to != PrepareAbort || b.shard.ids["t"].epoch != 4) {
				t.Errorf("an open transaction is %v with epoch %d", to, b.shard.ids["t"].epoch)
			}
		}
	}
	b := newBroker(t, 2)
	if got, code := b.initialize("new", coordinator.Producer{ID: 99, Epoch: 9}); code != none || got != (coordinator.Producer{ID: 1000}) {
		t.Errorf("an unknown id got %v %v", got, code)
	}
	b.in.NextID = record.NoProducer
	if _, code := b.initialize("newer"); code != errcode.CoordinatorLoadInProgress || b.shard.ids["newer"] != nil {
		t.Errorf("without a producer id available: %v", code)
	}
	id := "t"
	for _, timeout := range []int32{0, -1, 900_001} {
		q := &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: &id, TransactionTimeoutMillis: timeout}
		if r := b.ask(q).(*kmsg.InitProducerIDResponse); errcode.Code(r.ErrorCode) != errcode.InvalidTxnTimeout {
			t.Errorf("a timeout of %d: %v", timeout, errcode.Code(r.ErrorCode))
		}
	}
}

// The test covers the client and the broker form of AddPartitionsToTxn.
func TestAddPartitionsInEveryState(t *testing.T) {
	by := coordinator.Producer{ID: 7, Epoch: 3}
	for _, state := range states {
		b := newBroker(t, 2)
		b.put("t", storedIn(state))
		want, asked := none, errcode.TransactionAbortable
		if state.decided() {
			want, asked = concurrent, concurrent
		}
		if code := b.addAsBroker("t", by, true, "beta", 1); code != asked || b.shard.ids["t"].state != state {
			t.Errorf("asked in %v: %v, want %v", state, code, asked)
		}
		if code := b.add("t", by, "beta", 1); code != want {
			t.Errorf("added in %v: %v, want %v", state, code, want)
		}
		if want != none {
			continue
		}
		if x := b.shard.ids["t"]; x.state != Ongoing || !x.has(topicPartition{"beta", 1}) ||
			x.has(topicPartition{"alpha", 0}) != (state == Ongoing) {
			t.Errorf("from %v came %+v", state, x.storedState)
		}
		before := len(b.log)
		if code := b.addAsBroker("t", by, false, "beta", 1); code != none || len(b.log) != before {
			t.Errorf("added twice: %v, %d records", code, len(b.log)-before)
		}
		if code := b.addAsBroker("t", by, true, "beta", 1); code != none {
			t.Errorf("an added partition fails verification: %v", code)
		}
	}
}

func TestAddPartitionsRejectsInvalidRequests(t *testing.T) {
	b := newBroker(t, 2)
	b.put("t", storedIn(Empty))
	by := coordinator.Producer{ID: 7, Epoch: 3}
	for name, c := range map[string]struct{ got, want errcode.Code }{
		"no id":            {b.add("", by, "alpha", 0), errcode.InvalidRequest},
		"an unknown id":    {b.add("other", by, "alpha", 0), mapping},
		"another producer": {b.add("t", coordinator.Producer{ID: 8, Epoch: 3}, "alpha", 0), mapping},
		"an old epoch":     {b.add("t", coordinator.Producer{ID: 7, Epoch: 2}, "alpha", 0), fenced},
		"no such topic":    {b.add("t", by, "gamma", 0), errcode.UnknownTopicOrPartition},
		"one is missing":   {b.add("t", by, "alpha", 0, 2), errcode.OperationNotAttempted},
		"an internal one":  {b.add("t", by, "__consumer_offsets", 0), errcode.TopicAuthorizationFailed},
	} {
		if c.got != c.want {
			t.Errorf("%s: %v, want %v", name, c.got, c.want)
		}
	}
	if b.shard.ids["t"].state != Empty {
		t.Error("a rejected request has begun a transaction")
	}
	r := b.ask(&kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: "t", ProducerID: 7, ProducerEpoch: 3, Group: "g"})
	if code := errcode.Code(r.(*kmsg.AddOffsetsToTxnResponse).ErrorCode); code != none ||
		!b.shard.ids["t"].has(topicPartition{"__consumer_offsets", 1}) {
		t.Errorf("a group's offsets: %v, %v", code, b.shard.ids["t"].partitions)
	}
	for _, id := range []string{"u", "v", "w"} {
		p, _ := b.initialize(id)
		if code, want := b.add(id, p, "alpha", 0), none; id == "w" && code != concurrent || id != "w" && code != want {
			t.Errorf("transaction %s with other transactions open: %v", id, code)
		}
	}
}

// KAFKA-20785: the commit is fenced both before and after the markers are written, also in the last epoch.
func TestCommitAfterTimeoutIsFenced(t *testing.T) {
	for _, epoch := range []int16{3, maxClientEpoch} {
		b, stored := newBroker(t, 2), storedIn(Empty)
		stored.epoch = epoch
		b.put("t", stored)
		producer := coordinator.Producer{ID: 7, Epoch: epoch}
		b.addAsBroker("t", producer, false, "alpha", 0)
		b.advance(60_001)
		for _, state := range []State{PrepareAbort, CompleteAbort} {
			if _, code := b.end(5, "t", producer, true); code != fenced || b.shard.ids["t"].state != state {
				t.Errorf("epoch %d: got %v in %v, want %v in %v", epoch, code, b.shard.ids["t"].state, fenced, state)
			}
			b.settle()
		}
	}
}

// A timeout in the last epoch needs a new producer ID. If none is available, the coordinator retries the abort, so that
// the transactional ID does not end up with an epoch that no producer can use.
func TestTimeoutInLastEpochWaitsForProducerID(t *testing.T) {
	b, stored := newBroker(t, 2), storedIn(Empty)
	stored.epoch = maxClientEpoch
	b.put("t", stored)
	producer := coordinator.Producer{ID: 7, Epoch: maxClientEpoch}
	b.addAsBroker("t", producer, false, "alpha", 0)
	b.in.NextID = record.NoProducer
	b.advance(60_001)
	b.settle()
	if _, code := b.initialize("t", producer); code != errcode.CoordinatorLoadInProgress {
		t.Errorf("without a producer ID available: got %v, want a retriable error", code)
	}
	b.in.NextID = 1000
	b.advance(retryMs)
	b.settle()
	if got, code := b.end(5, "t", producer, false); code != none || got != (coordinator.Producer{ID: 1000}) {
		t.Errorf("the producer's abort returned %v and %v, want producer 1000 with epoch 0", got, code)
	}
}

// KAFKA-21181: a replaced coordinator sees the transaction as empty. Its response must wait for a write, which fails.
func TestCommitOfEmptyTransactionWaitsForWrite(t *testing.T) {
	b := newBroker(t, 2)
	producer, _ := b.initialize("t")
	next, code := b.end(5, "t", producer, true)
	if code != none || len(b.out.Writes) != 1 || b.out.Replies[0].Scope != b.out.Writes[0].Scope {
		t.Fatalf("got %v after the writes %+v", code, b.out.Writes)
	}
	b.failover()
	if again, code := b.end(5, "t", producer, true); code != none || again != next || len(b.calls) > 0 {
		t.Errorf("the retry got %v and %v, want %v; %d markers were sent", again, code, next, len(b.calls))
	}
	b.in.Refused = errcode.NotLeaderOrFollower
	if _, code := b.end(5, "t", next, true); code != errcode.NotCoordinator {
		t.Errorf("a coordinator that cannot write returned %v", code)
	}
}
