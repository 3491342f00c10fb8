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

// txnOffsetSender commits offsets of the first group in transactions, as no member of it. Another one does so too,
// and a courier commits them plainly, deletes them and asks for them. So transactions end in another
// order than they wrote, and behind what has replaced their offsets. The oracle of groups judges it.
type txnOffsetSender struct {
	number, life int
	p            *program
	out          *proto.Producer
	rng          prng.Source
	does         workerStep
	waits, txn   uint64
	again        Time
	aborts       bool
}

func (w *Driver) launchHand(number, life int) {
	name := fmt.Sprint("h", number)
	h := &txnOffsetSender{number: number, life: life,
		rng: scenario.Source(w.Opt.Seed, scenario.ForHands+scenario.Purpose(life<<1|number)), again: w.Opt.Settles}
	h.p = w.launch(fmt.Sprintf("%s.%d", name, life), h.rng.Split(), proto.Config{RequestTimeout: int64(Second),
		ConnectTimeout: int64(Second)})
	h.p.app = h
	h.out = h.p.m.NewProducer(proto.ProducerConfig{TransactionalID: name, TransactionTimeout: int64(Second)})
}

func (h *txnOffsetSender) due() (Time, bool) { return h.again, h.again > h.p.w.Now }

func (h *txnOffsetSender) work() {
	w, m, now := h.p.w, h.p.m, h.p.now()
	if w.Now < h.again || h.waits != 0 {
		return
	}
	switch {
	case h.does == workerPolls && w.Phase == cluster.PhaseSafety:
		h.waits, h.aborts = h.out.Begin(m, now), h.rng.IntN(4) == 0
	case h.does == workerWrites:
		w.handed++ // each has an offset that no courier commits
		o := proto.GroupOffset{TopicPartition: w.partitions()[0], Offset: record.Offset(1<<30 + w.handed),
			LeaderEpoch: record.NoEpoch}
		h.waits = h.out.SendOffsets(m, now, h.txn, proto.GroupMember{Group: "crew0", Generation: -1},
			[]proto.GroupOffset{o})
	case h.does == workerEnds && h.aborts:
		h.waits = h.out.Abort(m, now, h.txn)
	case h.does == workerEnds:
		h.waits = h.out.Commit(m, now, h.txn)
	}
}

func (h *txnOffsetSender) done(d *proto.Completion) {
	if d.ID != h.waits {
		return
	}
	w := h.p.w
	if d.Err != nil && (h.does == workerPolls || !errors.Is(d.Err, proto.ErrAborted)) {
		w.Note(h.p.name, "goes no further: "+d.Err.Error())
		h.p.end()
		w.launchHand(h.number, h.life+1)
		return
	}
	if h.does == workerPolls {
		h.txn = d.ID
	}
	h.waits, h.does = 0, (h.does+1)%(workerEnds+1)
	h.again = w.Now + Time(h.rng.N(uint64(scenario.Pick(&h.rng, 20*Millisecond, 600*Millisecond))))
	h.p.poke()
}

func (h *txnOffsetSender) delivered(*proto.Delivery) {}
