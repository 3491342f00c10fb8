package workload

import (
	"errors"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// txnSlot is a program of a stage, in all its lives: they have one transactional id. Now and then a new process begins while the old one is only held up: a zombie.
type txnSlot struct {
	chain *txnChain
	stage *txnStage
	opt   *scenario.WorkerOptions
	name  string // also the transactional id
	lives int
	now   *txnWorker // the process that counts

	timeout Time // transaction.timeout.ms
	aborted int  // transactions in a row, once faults have stopped
}

// txnWorker is one process: it reads records, writes one for each, and commits both together.
type txnWorker struct {
	slot *txnSlot
	p    *program
	k    *proto.Consumer
	g    *proto.Group
	out  *proto.Producer
	rng  prng.Source

	does    workerStep
	again   Time
	polling bool
	waits   uint64 // the operation whose end it waits for; 0: none
	read    []proto.Received
	from    proto.TopicPartition // where that was read
	count   int                  // transactions so far
	txn     uint64
	attempt *txnAttempt
	commits bool
	offsets []proto.GroupOffset
	late    bool  // what has come late may count for the next transaction
	written int   // of read, so many have led to a record
	begins  int64 // the event in which it asked for a transaction last
	asksID  int64 // the event in which it sent InitProducerId first since its last transaction began; 0: it has not
}

type workerStep uint8

const (
	workerPolls workerStep = iota
	workerWrites
	workerEnds
)

// launch begins the slot's next process.
func (s *txnSlot) launch() {
	w, ms := s.chain.w, int64(Millisecond)
	s.lives++
	rng := scenario.Source(w.Opt.Seed, scenario.ForTxns+0x20+scenario.Purpose(s.chain.launched))
	s.chain.launched++
	a := &txnWorker{slot: s, rng: rng, again: w.Now}
	a.p = w.launch(fmt.Sprintf("%s.%d", s.name, s.lives), rng.Split(), proto.Config{RequestTimeout: int64(s.opt.Patience), ConnectTimeout: int64(Second)})
	a.p.app, a.p.losesEnds = a, w.Opt.Txns.LosesEnds
	m := a.p.m
	a.k = m.NewConsumer(proto.ConsumerConfig{PartitionMaxBytes: s.opt.MaxBytes, MaxBytes: 1 << 20, MaxWait: 200 * ms, Reset: proto.ResetEarliest, ReadCommitted: true})
	cfg := proto.GroupConfig{ID: s.stage.group, Topics: []string{s.stage.from}, AutoCommit: -1, NextGen: s.stage.opt.NextGen, MaxPollInterval: int64(60 * Second)}
	if !cfg.NextGen {
		cfg.SessionTimeout, cfg.HeartbeatInterval = int64(s.opt.Session), int64(s.opt.Session/5)
	}
	a.g = m.NewGroup(cfg, a.k)
	a.out = m.NewProducer(proto.ProducerConfig{TransactionalID: s.name, TransactionTimeout: int64(s.timeout),
		Linger: int64(s.opt.Linger), BatchSize: scenario.Pick(&a.rng, 100, 16384),
		DeliveryTimeout: int64(s.delivers()), KeepsEpoch: s.opt.Keeps})
	s.now = a
}

// delivers is how long a process waits for a record. Once faults have stopped the next one is patient.
func (s *txnSlot) delivers() Time {
	if s.opt.Delivers == 0 || s.chain.w.Phase != cluster.PhaseSafety {
		return 20 * Second
	}
	return s.opt.Delivers
}

// fenced ends a process that has lost its transactional id. If it is not a zombie the next one begins.
func (a *txnWorker) fenced() {
	a.p.end()
	if a.slot.now == a {
		a.slot.launch()
	}
}

func (a *txnWorker) due() (Time, bool) { return a.again, a.again > a.p.w.Now }

func (a *txnWorker) work() {
	w := a.p.w
	if w.Now < a.again || a.waits != 0 || a.p.ended {
		return
	}
	switch a.does {
	case workerPolls:
		a.poll()
	case workerWrites:
		if a.written < len(a.read) {
			a.writeOn()
			return
		}
		a.sendOffsets()
	case workerEnds:
		a.end()
	}
}

// poll takes part in rebalances, and takes records if there are some: then a transaction begins.
func (a *txnWorker) poll() {
	m, w := a.p.m, a.p.w
	if !a.polling {
		a.g.BeginPoll(m, a.p.now())
		a.polling = true
	}
	for e, ok := a.g.TakeEvent(m); ok; e, ok = a.g.TakeEvent(m) {
		w.Note(a.p.name, fmt.Sprintf("%v %v", [...]string{"is given", "gives back", "has lost"}[e.Kind], e.Partitions))
		a.g.Handled(m, a.p.now())
	}
	if err := a.g.Failure(); err != nil {
		w.Note(a.p.name, "cannot join: "+err.Error())
		a.again = w.Now + 200*Millisecond
		return
	}
	for chunk := a.k.Take(m, a.p.now()); chunk != nil; chunk = a.k.Take(m, a.p.now()) {
		var records []proto.Received
		err := chunk.Err
		if err == nil {
			records, err = chunk.Records(w.Codec, nil)
		}
		if err != nil { // the disk brings something else once, or a replica is damaged that others will mend
			w.Note(a.p.name, "cannot read on: "+err.Error())
			a.again = w.Now + 100*Millisecond
			a.g.Rewind(m, a.p.now())
			return
		}
		if a.read, a.from = records, (proto.TopicPartition{Topic: chunk.Topic, Partition: chunk.Partition}); len(records) > 0 {
			a.g.EndPoll(a.p.now())
			a.polling = false
			a.waits = a.out.Begin(m, a.p.now())
			a.begins = w.Past.event()
			return
		}
	}
}

// write begins to send a record for each that was read.
func (a *txnWorker) write() {
	a.count++
	a.attempt = a.slot.chain.begin(a, fmt.Sprintf("%s.%d", a.p.name, a.count))
	a.offsets = a.g.Read([]proto.TopicPartition{a.from}, false)
	a.does, a.written = workerWrites, 0
	n := a.slot.opt.Aborts
	a.commits = n == 0 || a.p.w.Phase != cluster.PhaseSafety || a.rng.IntN(n) > 0
	a.writeOn()
	a.disturb()
}

// writeOn sends all that is left to be written, or a part of it, and thinks.
func (a *txnWorker) writeOn() {
	until := len(a.read)
	if d := a.slot.opt.Thinks; d > 0 {
		until = scenario.Between(&a.rng, a.written+1, until)
		a.again = a.p.w.Now + Time(a.rng.N(uint64(d)))
	}
	partitions := int(a.slot.stage.opt.Partitions)
	all, to := a.rng.IntN(2) == 0, int32(a.rng.IntN(partitions))
	for ; a.written < until; a.written++ {
		r := &a.read[a.written]
		name := a.slot.stage.name(a.from.Partition, r)
		if all {
			to = int32(a.rng.IntN(partitions))
		}
		if _, err := a.out.Send(a.p.m, a.p.now(), uint64(a.written), a.slot.stage.to, to,
			&proto.Message{Key: []byte(name), Value: []byte(a.attempt.name),
				Timestamp: scenario.WallBase}); err != nil {
			if !errors.Is(err, proto.ErrAborted) && !errors.Is(err, proto.ErrFenced) && !a.confused() {
				a.p.broken("T1", "the transactional producer rejected a record: %v", err)
			}
			a.written = len(a.read)
			break
		}
		a.attempt.sources = append(a.attempt.sources, name)
	}
	a.slot.chain.releases(a)
}

// disturb has something go wrong between two steps of a transaction, while faults happen.
func (a *txnWorker) disturb() {
	w, o := a.p.w, a.slot.opt
	if w.Phase != cluster.PhaseSafety || a.rng.IntN(o.Restless) > 0 {
		return
	}
	d := Time(a.rng.N(uint64(scenario.Pick(&a.rng, 300*Millisecond, 2*o.Session, 2*o.Timeout))))
	switch a.rng.IntN(4) {
	case 0:
		a.commits = false
	case 1:
		a.again = w.Now + d
	case 2:
		a.p.end()
		a.slot.launch()
	case 3: // it is taken for dead
		a.p.holdUp(d)
		if a.rng.IntN(2) == 0 {
			w.Reach(mark.Zombie)
			a.slot.launch()
		}
	}
}

func (a *txnWorker) sendOffsets() {
	of, lost := a.g.Identity(a.offsets)
	if len(a.offsets) == 0 { // the partition is gone, and with it the position
		lost = &proto.Error{Op: "TxnOffsetCommit", Partition: -1, Cause: proto.ErrLostPartitions}
	}
	if a.does = workerEnds; lost != nil {
		a.waits = a.out.FailTransaction(a.p.m, a.p.now(), a.txn, lost)
		return
	}
	for i := range a.offsets {
		a.offsets[i].Metadata = oracle.CommittedAs(of.Member, of.Generation)
	}
	a.waits = a.out.SendOffsets(a.p.m, a.p.now(), a.txn, of, a.offsets)
}

func (a *txnWorker) end() {
	a.attempt.times.asked = a.p.w.Past.event()
	if a.commits {
		a.attempt.asked = true
		a.p.w.Note(a.p.name, "commits "+a.attempt.name)
		a.waits = a.out.Commit(a.p.m, a.p.now(), a.txn)
		return
	}
	a.p.w.Note(a.p.name, "aborts "+a.attempt.name)
	a.waits = a.out.Abort(a.p.m, a.p.now(), a.txn)
}

// done takes the end of what it waits for.
func (a *txnWorker) done(d *proto.Completion) {
	if d.ID != a.waits {
		return
	}
	a.waits = 0
	if errors.Is(d.Err, proto.ErrFenced) {
		a.fenced()
		return
	}
	if d.Err != nil && (a.does == workerPolls || !errors.Is(d.Err, proto.ErrAborted)) {
		if a.confused() { // Kafka's own client ends here, too
			a.p.w.Note(a.p.name, "goes no further: "+d.Err.Error())
			a.fenced()
			return
		}
		a.p.broken("T6", "a transaction failed with an unexpected error: %v", d.Err)
		return
	}
	switch {
	case a.does == workerPolls:
		a.txn = d.ID
		a.noteTaken()
		a.write()
	case a.does == workerEnds && a.attempt.ending:
		a.ended(d.Err)
	default:
		a.attempt.ending = true
		a.disturb()
	}
	a.p.poke()
}

// ended enters what became of a transaction, and goes on where the group has committed.
func (a *txnWorker) ended(err error) {
	a.p.w.Note(a.p.name, fmt.Sprintf("%s has ended: %v", a.attempt.name, err))
	a.attempt.over = true
	a.slot.chain.ended(a.attempt, a.from, a.offsets, a.commits && err == nil)
	if a.does = workerPolls; !a.commits || err != nil {
		a.g.Rewind(a.p.m, a.p.now())
	}
	if a.p.w.Phase == cluster.PhaseDrain && err != nil && a.slot.now != a {
		a.p.end() // a zombie that gets nowhere: nobody gives it more time, and its successor may never fence it
		return
	}
	if a.p.w.Phase != cluster.PhaseDrain || err == nil {
		a.slot.aborted = 0
		return
	}
	if a.slot.aborted++; a.slot.aborted%abortsBorne == 0 {
		a.slot.takesLonger()
	}
}

// abortsBorne is how often in a row a transaction may be aborted without a fault before its program is given more time.
const abortsBorne = 5

// takesLonger begins a process whose transactions may take twice as long, as an owner would whose program does not come to an end within the time: one of many records, over followers that copy
// a batch at a time.
func (s *txnSlot) takesLonger() {
	s.timeout *= 2
	s.chain.longest = max(s.chain.longest, s.timeout)
	s.now.p.end()
	s.launch()
}

func (a *txnWorker) delivered(d *proto.Delivery) {
	if errors.Is(d.Err, proto.ErrTimeout) {
		a.p.w.Reach(mark.RecordGivenUp)
	}
}

// name says which record of the first topic led to this one, over all stages.
func (s *txnStage) name(partition int32, r *proto.Received) string {
	if s.first {
		return sourceName(partition, r.Offset)
	}
	return string(r.Key)
}

func sourceName(partition int32, offset record.Offset) string {
	return fmt.Sprintf("%d@%d", partition, offset)
}
