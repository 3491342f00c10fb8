package proto

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestKeepsEpoch: by the first protocol Kafka's own client goes on in the same epoch after an abort. It may not where a record is still under way that it has given up: the next
// one has the same sequence, and would be taken for it.
func TestKeepsEpoch(t *testing.T) {
	for _, c := range []struct {
		name             string
		delivered, keeps bool
		rises            int16
	}{
		{"ours", true, false, 1},
		{"Kafka's", true, true, 0},
		{"Kafka's, with a record under way", false, true, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			y := newTxnPlay(t, 1, ProducerConfig{TransactionalID: "t", Linger: -1, KeepsEpoch: c.keeps})
			y.finish() // and begins the next one
			had := y.x.epoch
			y.until(func() bool { return y.open != 0 })
			y.write(1)
			y.until(func() bool { return len(y.p.requests) > 0 })
			if c.delivered {
				y.until(y.p.settled)
			}
			y.end(true)
			y.finish() // judges that what is committed next is there
			if got := y.x.epoch - had; got != c.rises {
				t.Errorf("the epoch has risen by %d, want %d", got, c.rises)
			}
		})
	}
}

// TestEpochsUsedUp: the coordinator aborts the transaction of a producer that has the last epoch, and gives the id another producer. By the second protocol the one that has it goes on
// as that one, whatever it hears first; one whose successor has used up the epochs is fenced.
func TestEpochsUsedUp(t *testing.T) {
	for name, does := range map[string]func(y *txnPlay){
		"it writes": func(y *txnPlay) { y.write(1) },
		"it commits offsets": func(y *txnPlay) {
			y.waits = y.p.SendOffsets(y.c, y.now, y.open, GroupMember{Group: "g", Generation: -1}, []GroupOffset{{TopicPartition: TopicPartition{y.f.topic, 0}, Offset: 5}})
		},
	} {
		for _, fenced := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, fenced %t", name, fenced), func(t *testing.T) {
				y := newTxnPlay(t, 2, ProducerConfig{TransactionalID: "t", Linger: -1})
				y.finish()
				y.until(func() bool { return y.open != 0 })
				y.write(1)
				y.until(y.p.settled)
				y.x.useUp(fenced)
				does(y)
				y.until(func() bool { return y.waits == 0 && (y.p.txn.failed != nil || y.p.txn.broken != nil) })
				if !fenced {
					y.end(true)
					y.finish()
					return
				}
				id := y.p.Abort(y.c, y.now, y.open)
				y.until(func() bool { return len(y.done) > 0 })
				if d := y.done[0]; d.ID != id || !errors.Is(d.Err, ErrFenced) {
					t.Errorf("it is told %v", d.Err)
				}
			})
		}
	}
}

func newTxnPlay(t rapid.TB, version int16, cfg ProducerConfig) *txnPlay {
	f := newFakeCluster(1, 3)
	f.txns = newFakeTxns(t, f, version)
	client := NewClient(Config{Bootstrap: []string{f.address(0)}, Seed: 1, RequestTimeout: 3 * second})
	y := &txnPlay{play: play{t: t, c: client, f: f, sent: map[uint64]string{}, ended: map[uint64]Delivery{}}, x: f.txns}
	y.p, y.k = client.NewProducer(cfg), client.NewConsumer(ConsumerConfig{})
	return y
}

// until has everything go well until something is so.
func (y *txnPlay) until(so func() bool) {
	for y.hear(); !so(); y.hear() {
		y.take()
		for _, id := range slices.Clone(y.links) {
			if !so() {
				y.step(id, 1<<20)
			}
		}
		y.wait(millisecond)
		if y.now > 1000*second {
			y.t.Fatal("it never comes to be so")
		}
	}
}

// After an upgrade of transaction.version, the markers of the last transaction may still be on their way.
func TestUpgradeOfTransactionVersionRaisesTheEpoch(t *testing.T) {
	y := newTxnPlay(t, 1, ProducerConfig{TransactionalID: "t", Linger: -1})
	y.finish()
	y.until(func() bool { return y.open != 0 })
	y.write(1)
	y.until(y.p.settled)
	had := y.p.txn.epoch
	y.end(false)
	y.until(func() bool { return y.waits == 0 })
	y.x.version, y.c.transactionVersion = secondProtocol, secondProtocol
	y.waits = y.p.Begin(y.c, y.now)
	y.until(func() bool { return y.open != 0 })
	if txn := y.p.txn; !txn.second || txn.epoch != had+1 {
		t.Errorf("the next transaction has epoch %d after %d; second protocol: %t", txn.epoch, had, txn.second)
	}
}
