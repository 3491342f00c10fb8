package proto

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/errcode"
	"odradek/core/record"
)

// txnApp models an application that runs one transaction after another.
type txnApp struct {
	play
	x       *fakeTxns
	waits   uint64 // the ID of the awaited Completion
	open    uint64 // the open transaction, or 0
	ending  bool
	aborts  bool // the application has called Abort
	values  []string
	offset  int64 // the offset sent in the open transaction, or 0
	offsets int64 // the last offset that the application knows to be committed
	ended   int
}

// act performs the application's next random step.
func (y *txnApp) act(t *rapid.T) {
	if y.waits != 0 {
		y.takeCompletion()
		return
	}
	switch what := rapid.IntRange(0, 9).Draw(t, "does"); {
	case y.open == 0:
		y.waits = y.p.Begin(y.c, y.now)
	case what < 6:
		y.write(rapid.Int32Range(0, int32(len(y.f.parts))-1).Draw(t, "partition"))
	case what == 6:
		y.offset = y.offsets + int64(len(y.values)) + 1
		y.waits = y.p.SendOffsets(y.c, y.now, y.open, GroupMember{Group: "g", Generation: -1}, []GroupOffset{{TopicPartition: TopicPartition{y.f.topic, 0}, Offset: record.Offset(y.offset)}})
	default:
		y.end(what == 7)
	}
	y.take()
	y.takeCompletion()
}

func (y *txnApp) end(abort bool) {
	y.ending, y.aborts = true, abort
	if abort {
		y.waits = y.p.Abort(y.c, y.now, y.open)
	} else {
		y.waits = y.p.Commit(y.c, y.now, y.open)
	}
}

func (y *txnApp) write(partition int32) {
	id := uint64(len(y.sent) + 1)
	value := fmt.Sprint(id)
	if _, err := y.p.Send(y.c, y.now, id, y.f.topic, partition, &Message{Value: []byte(value), Timestamp: 1}); err != nil {
		if !errors.Is(err, ErrAborted) {
			y.t.Fatal(err)
		}
		return
	}
	y.sent[id] = value
	y.values = append(y.values, value)
}

// takeCompletion handles the awaited Completion, if it has arrived.
func (y *txnApp) takeCompletion() {
	i := slices.IndexFunc(y.done, func(d Completion) bool { return d.ID == y.waits })
	if y.waits == 0 || i < 0 {
		return
	}
	err := y.done[i].Err
	y.done, y.waits = nil, 0
	switch {
	case y.open == 0:
		if err != nil {
			y.t.Fatalf("Begin: %v", err)
		}
		y.open = y.p.txn.number
	case !y.ending:
		if err != nil && !errors.Is(err, ErrAborted) {
			y.t.Fatalf("SendOffsets: %v", err)
		}
	default:
		if err != nil && (y.aborts || !errors.Is(err, ErrAborted)) {
			y.t.Fatalf("ending the transaction: %v", err)
		}
		y.checkOutcome(err == nil && !y.aborts)
	}
}

// checkOutcome compares the reported outcome of a transaction with the logs.
func (y *txnApp) checkOutcome(committed bool) {
	for _, v := range y.values {
		times := 0
		for _, p := range y.f.parts {
			for _, b := range p.log {
				for _, other := range b.values {
					if other == v && y.x.committed[v] {
						times++
					}
				}
			}
		}
		if times != 1 && committed || times != 0 && !committed {
			y.t.Fatalf("record %s is committed %d times; transaction committed: %v", v, times, committed)
		}
	}
	if committed && y.offset != 0 {
		y.offsets = y.offset
	}
	if got := y.x.offsets[TopicPartition{y.f.topic, 0}]; got != y.offsets {
		y.t.Fatalf("the committed offset is %d, want %d", got, y.offsets)
	}
	y.open, y.ending, y.values, y.offset = 0, false, nil, 0
	y.ended++
}

// TestTransactionsAgainstModel injects lost connections and coordinator errors. Each transaction must be visible
// exactly once or not at all, the application must learn which, and the next transaction must begin.
func TestTransactionsAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFakeCluster(2, 3)
		f.txns = newFakeTxns(t, f, rapid.Int16Range(1, 2).Draw(t, "transaction.version"))
		c := NewClient(Config{Bootstrap: []string{f.address(0)}, Seed: rapid.Uint64().Draw(t, "seed"), RequestTimeout: 3 * second})
		y := &txnApp{play: play{t: t, c: c, f: f, sent: map[uint64]string{}, ended: map[uint64]Delivery{}}, x: f.txns}
		y.p, y.k = c.NewProducer(ProducerConfig{TransactionalID: "t", BatchSize: 120, Linger: rapid.SampledFrom([]int64{-1, 5 * millisecond}).Draw(t, "linger"), DeliveryTimeout: 20 * second}), c.NewConsumer(ConsumerConfig{})
		retriable := []errcode.Code{errcode.CoordinatorNotAvailable, errcode.CoordinatorLoadInProgress,
			concurrentTransactions, errcode.NotCoordinator}
		for range rapid.IntRange(20, 200).Draw(t, "acts") {
			switch what := rapid.IntRange(0, 20).Draw(t, "act"); {
			case what < 8:
				y.act(t)
			case what < 16:
				for _, id := range slices.Clone(y.links) {
					y.step(id, 1<<20)
				}
			case what == 16:
				if len(y.links) > 0 {
					y.cut(rapid.SampledFrom(y.links).Draw(t, "link"), rapid.Bool().Draw(t, "carried out"))
				}
			case what == 17:
				y.wait(rapid.SampledFrom([]int64{millisecond, 200 * millisecond, 2 * second}).Draw(t, "time"))
			case what == 18:
				f.txns.injected = append(f.txns.injected, rapid.SampledFrom(retriable).Draw(t, "refusal"))
			case what == 19:
				f.refuse = append(f.refuse, rapid.SampledFrom(refusals).Draw(t, "refusal"))
			case f.txns.version >= protocolV2: // in v1, a timeout would fence the producer
				f.txns.expire()
			}
		}
		y.finish()
	})
}

// finish stops the faults, and runs until another whole transaction has been committed.
func (y *txnApp) finish() {
	y.f.refuse, y.x.injected = nil, nil
	for until, wrote := y.ended+3, false; y.ended < until; {
		y.takeCompletion()
		switch {
		case y.waits != 0:
		case y.open == 0:
			y.waits, wrote = y.p.Begin(y.c, y.now), false
		case wrote:
			y.end(false)
		default:
			y.write(1)
			wrote = true
		}
		y.take()
		for _, id := range slices.Clone(y.links) {
			y.step(id, 1<<20)
		}
		y.wait(millisecond)
		if y.now > 1000*second {
			y.t.Fatalf("no progress: open %d, awaiting %d, %v", y.open, y.waits, y.p.TransactionObstacle(y.c))
		}
	}
}
