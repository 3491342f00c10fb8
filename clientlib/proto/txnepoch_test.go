package proto

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/errcode"
)

// TestKeepsEpoch covers protocol v1, in which Kafka's client keeps its epoch after an abort. That is unsafe while an
// abandoned record is in flight: the next record has the same sequence number, and would be dropped as a duplicate.
func TestKeepsEpoch(t *testing.T) {
	for _, c := range []struct {
		name             string
		delivered, keeps bool
		increase         int16
	}{
		{"ours", true, false, 1},
		{"Kafka's", true, true, 0},
		{"Kafka's, with a record under way", false, true, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			y := newTxnApp(t, 1, ProducerConfig{TransactionalID: "t", Linger: -1, KeepsEpoch: c.keeps})
			y.finish() // also begins the next transaction
			before := y.x.epoch
			y.until(func() bool { return y.open != 0 })
			y.write(1)
			y.until(func() bool { return len(y.p.requests) > 0 })
			if c.delivered {
				y.until(y.p.settled)
			}
			y.end(true)
			y.finish() // checks that the next commits are complete
			if got := y.x.epoch - before; got != c.increase {
				t.Errorf("the epoch increased by %d, want %d", got, c.increase)
			}
		})
	}
}

// TestAbortAfterRetriableError covers a batch that waits for its retry when the transaction is aborted. If the broker
// may have appended it, the next transaction must not use its epoch and sequence number again.
func TestAbortAfterRetriableError(t *testing.T) {
	for code, increase := range map[errcode.Code]int16{ // any order
		errcode.NotLeaderOrFollower: 1, errcode.KafkaStorageError: 1, errcode.UnknownTopicOrPartition: 1,
		errcode.RequestTimedOut: 1, errcode.NotEnoughReplicasAppend: 1, errcode.NotEnoughReplicas: 0,
	} {
		t.Run(fmt.Sprint(code), func(t *testing.T) {
			y := newTxnApp(t, 1, ProducerConfig{TransactionalID: "t", Linger: -1, KeepsEpoch: true})
			y.finish()
			y.until(func() bool { return y.open != 0 })
			before := y.p.txn.epoch
			y.write(1)
			y.until(func() bool { return len(y.p.requests) > 0 })
			lane := y.p.active[0]
			y.p.decide(y.c, &peer{}, lane, lane.queue[0], &kmsg.ProduceResponseTopicPartition{ErrorCode: int16(code),
				CurrentLeader: kmsg.ProduceResponseTopicPartitionCurrentLeader{LeaderID: -1, LeaderEpoch: -1}})
			y.end(true)
			y.until(func() bool { return y.waits == 0 })
			y.waits = y.p.Begin(y.c, y.now)
			y.until(func() bool { return y.open != 0 })
			if got := y.p.txn.epoch - before; got != increase {
				t.Errorf("the epoch increased by %d, want %d", got, increase)
			}
		})
	}
}

// TestEpochsExhausted covers a producer at the maximum epoch whose transaction the coordinator aborts, allocating a new
// producer ID. In v2, the producer continues with the new ID, whichever request fails first. If a successor exhausted
// the epochs, the producer is fenced.
func TestEpochsExhausted(t *testing.T) {
	for name, action := range map[string]func(y *txnApp){
		"it writes": func(y *txnApp) { y.write(1) },
		"it commits offsets": func(y *txnApp) {
			y.waits = y.p.SendOffsets(y.c, y.now, y.open, GroupMember{Group: "g", Generation: -1}, []GroupOffset{{TopicPartition: TopicPartition{y.f.topic, 0}, Offset: 5}})
		},
	} {
		for _, fenced := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, fenced %t", name, fenced), func(t *testing.T) {
				y := newTxnApp(t, 2, ProducerConfig{TransactionalID: "t", Linger: -1})
				y.finish()
				y.until(func() bool { return y.open != 0 })
				y.write(1)
				y.until(y.p.settled)
				y.x.exhaustEpochs(fenced)
				action(y)
				y.until(func() bool { return y.waits == 0 && (y.p.txn.failed != nil || y.p.txn.fatal != nil) })
				if !fenced {
					y.end(true)
					y.finish()
					return
				}
				id := y.p.Abort(y.c, y.now, y.open)
				y.until(func() bool { return len(y.done) > 0 })
				if d := y.done[0]; d.ID != id || !errors.Is(d.Err, ErrFenced) {
					t.Errorf("Abort returned %v", d.Err)
				}
			})
		}
	}
}

func newTxnApp(t rapid.TB, version int16, cfg ProducerConfig) *txnApp {
	f := newFakeCluster(1, 3)
	f.txns = newFakeTxns(t, f, version)
	client := NewClient(Config{Bootstrap: []string{f.address(0)}, Seed: 1, RequestTimeout: 3 * second})
	y := &txnApp{play: play{t: t, c: client, f: f, sent: map[uint64]string{}, ended: map[uint64]Delivery{}}, x: f.txns}
	y.p, y.k = client.NewProducer(cfg), client.NewConsumer(ConsumerConfig{})
	return y
}

// until runs without faults until cond is true.
func (y *txnApp) until(cond func() bool) {
	for y.takeCompletion(); !cond(); y.takeCompletion() {
		y.take()
		for _, id := range slices.Clone(y.links) {
			if !cond() {
				y.step(id, 1<<20)
			}
		}
		y.wait(millisecond)
		if y.now > 1000*second {
			y.t.Fatal("the condition was never reached")
		}
	}
}

// After an upgrade of transaction.version, the markers of the last transaction may still be in flight.
func TestUpgradeOfTransactionVersionRaisesTheEpoch(t *testing.T) {
	y := newTxnApp(t, 1, ProducerConfig{TransactionalID: "t", Linger: -1})
	y.finish()
	y.until(func() bool { return y.open != 0 })
	y.write(1)
	y.until(y.p.settled)
	before := y.p.txn.epoch
	y.end(false)
	y.until(func() bool { return y.waits == 0 })
	y.x.version, y.c.transactionVersion = protocolV2, protocolV2
	y.waits = y.p.Begin(y.c, y.now)
	y.until(func() bool { return y.open != 0 })
	if txn := y.p.txn; !txn.v2 || txn.epoch != before+1 {
		t.Errorf("the next transaction has epoch %d after %d; protocol v2: %t", txn.epoch, before, txn.v2)
	}
}
