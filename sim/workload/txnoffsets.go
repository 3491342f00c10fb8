package workload

import (
	"errors"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/prng"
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
	p                   *program
	out                 *proto.Producer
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
	h.p = w.launch(fmt.Sprintf("%s.%d", name, incarnation), h.rng.Split(), proto.Config{RequestTimeout: int64(Second),
		ConnectTimeout: int64(Second)})
	h.p.app = h
	h.out = h.p.m.NewProducer(proto.ProducerConfig{TransactionalID: name, TransactionTimeout: int64(Second)})
}

func (h *txnOffsetSender) due() (Time, bool) { return h.nextAt, h.nextAt > h.p.w.Now }

func (h *txnOffsetSender) work() {
	w, m, now := h.p.w, h.p.m, h.p.now()
	if w.Now < h.nextAt || h.awaitedOp != 0 {
		return
	}
	switch {
	case h.step == workerPolls && w.Phase == cluster.PhaseSafety:
		h.awaitedOp, h.aborts = h.out.Begin(m, now), h.rng.IntN(4) == 0
	case h.step == workerWrites:
		w.offsetsSent++ // Use offsets that no offsetCommitter commits.
		o := proto.GroupOffset{TopicPartition: w.partitions()[0], Offset: record.Offset(1<<30 + w.offsetsSent),
			LeaderEpoch: record.NoEpoch}
		h.awaitedOp = h.out.SendOffsets(m, now, h.txn, proto.GroupMember{Group: "crew0", Generation: -1},
			[]proto.GroupOffset{o})
	case h.step == workerEnds && h.aborts:
		h.awaitedOp = h.out.Abort(m, now, h.txn)
	case h.step == workerEnds:
		h.awaitedOp = h.out.Commit(m, now, h.txn)
	}
}

func (h *txnOffsetSender) done(d *proto.Completion) {
	if d.ID != h.awaitedOp {
		return
	}
	w := h.p.w
	if d.Err != nil && (h.step == workerPolls || !errors.Is(d.Err, proto.ErrAborted)) {
		w.Note(h.p.name, "goes no further: "+d.Err.Error())
		h.p.end()
		w.launchOffsetSender(h.number, h.incarnation+1)
		return
	}
	if h.step == workerPolls {
		h.txn = d.ID
	}
	h.awaitedOp, h.step = 0, (h.step+1)%(workerEnds+1)
	h.nextAt = w.Now + Time(h.rng.N(uint64(scenario.Pick(&h.rng, 20*Millisecond, 600*Millisecond))))
	h.p.poke()
}

func (h *txnOffsetSender) delivered(*proto.Delivery) {}
