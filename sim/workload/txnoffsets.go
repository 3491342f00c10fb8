package workload

import (
	"errors"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// txnOffsetSender commits offsets of the first group in transactions, without being a member. A second sender does the
// same, while an offsetCommitter commits, deletes and fetches those offsets outside transactions. Transactions
// therefore end in a different order than they wrote, and after their offsets were overwritten. The group oracle checks
// the result.
type txnOffsetSender struct {
	number, incarnation int
	program             *program
	producer            *proto.Producer
	rng                 prng.Source
	step                workerStep
	awaitedOp, txn      uint64
	nextAt              Time
	aborts              bool
}

func (w *Driver) launchOffsetSender(number, incarnation int) {
	name := fmt.Sprint("h", number)
	h := &txnOffsetSender{number: number, incarnation: incarnation,
		rng:    scenario.Source(w.Opt.Seed, scenario.ForHands+scenario.Purpose(incarnation<<1|number)),
		nextAt: w.Opt.Settles}
	h.program = w.launch(fmt.Sprintf("%s.%d", name, incarnation), h.rng.Split(),
		proto.Config{RequestTimeout: int64(Second),
			ConnectTimeout: int64(Second)})
	h.program.app = h
	h.producer = h.program.client.NewProducer(proto.ProducerConfig{TransactionalID: name,
		TransactionTimeout: int64(Second)})
}

func (h *txnOffsetSender) due() (Time, bool) { return h.nextAt, h.nextAt > h.program.w.Now }

func (h *txnOffsetSender) work() {
	w, m, now := h.program.w, h.program.client, h.program.now()
	if w.Now < h.nextAt || h.awaitedOp != 0 {
		return
	}
	switch {
	case h.step == workerPolling && w.Phase == cluster.PhaseSafety:
		h.awaitedOp, h.aborts = h.producer.Begin(m, now), h.rng.IntN(4) == 0
	case h.step == workerWriting:
		w.offsetsSent++ // Use offsets that no offsetCommitter commits.
		o := proto.GroupOffset{TopicPartition: w.partitions()[0], Offset: record.Offset(1<<30 + w.offsetsSent),
			LeaderEpoch: record.NoEpoch}
		h.awaitedOp = h.producer.SendOffsets(m, now, h.txn, proto.GroupMember{Group: "crew0", Generation: -1},
			[]proto.GroupOffset{o})
	case h.step == workerEnding && h.aborts:
		h.awaitedOp = h.producer.Abort(m, now, h.txn)
	case h.step == workerEnding:
		h.awaitedOp = h.producer.Commit(m, now, h.txn)
	}
}

func (h *txnOffsetSender) done(d *proto.Completion) {
	if d.ID != h.awaitedOp {
		return
	}
	w := h.program.w
	if d.Err != nil && (h.step == workerPolling || !errors.Is(d.Err, proto.ErrAborted)) {
		w.Note(h.program.name, "goes no further: "+d.Err.Error())
		h.program.end()
		w.launchOffsetSender(h.number, h.incarnation+1)
		return
	}
	if h.step == workerPolling {
		h.txn = d.ID
	}
	h.awaitedOp, h.step = 0, (h.step+1)%(workerEnding+1)
	h.nextAt = w.Now + Time(h.rng.N(uint64(scenario.Pick(&h.rng, 20*Millisecond, 600*Millisecond))))
	h.program.poke()
}

func (h *txnOffsetSender) delivered(*proto.Delivery) {}
