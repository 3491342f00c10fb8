package workload

import (
	"errors"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// txnSlot is one application of a stage across all its restarts, which share one transactional ID. Sometimes a new
// process starts while the old one is only paused, which makes the old one a zombie.
type txnSlot struct {
	pipeline     *txnPipeline
	stage        *txnStage
	opt          *scenario.WorkerOptions
	name         string // also the transactional ID
	incarnations int
	current      *txnWorker // the current process

	timeout           Time // transaction.timeout.ms
	consecutiveAborts int  // consecutive aborted transactions since faults stopped
}

// txnWorker is one process. It consumes records, produces one record for each, and commits both atomically.
type txnWorker struct {
	slot     *txnSlot
	program  *program
	consumer *proto.Consumer
	group    *proto.Group
	producer *proto.Producer
	rng      prng.Source

	step            workerStep
	nextAt          Time
	polling         bool
	awaitedOp       uint64 // the operation that it waits for, or 0
	read            []proto.Received
	from            proto.TopicPartition // the partition of read
	txnCount        int                  // number of transactions so far
	txn             uint64
	attempt         *txnAttempt
	willCommit      bool
	offsets         []proto.GroupOffset
	affectedByDelay bool  // a delayed request may apply to the next transaction
	written         int   // number of records in read that have been processed
	beganAt         int64 // the event at which it last started a transaction
	initSentAt      int64 // the event of its first InitProducerId since its last transaction started, or 0
}

type workerStep uint8

const (
	workerPolling workerStep = iota
	workerWriting
	workerEnding
)

// launch starts the slot's next process.
func (s *txnSlot) launch() {
	w, ms := s.pipeline.driver, int64(Millisecond)
	s.incarnations++
	rng := scenario.Source(w.Opt.Seed, scenario.ForTxns+0x20+scenario.Purpose(s.pipeline.launched))
	s.pipeline.launched++
	a := &txnWorker{slot: s, rng: rng, nextAt: w.Now}
	a.program = w.launch(fmt.Sprintf("%s.%d", s.name, s.incarnations), rng.Split(),
		proto.Config{RequestTimeout: int64(s.opt.Patience), ConnectTimeout: int64(Second)})
	a.program.app, a.program.dropEndTxn = a, w.Opt.Txns.LosesEnds
	m := a.program.client
	a.consumer = m.NewConsumer(proto.ConsumerConfig{PartitionMaxBytes: s.opt.MaxBytes, MaxBytes: 1 << 20,
		MaxWait: 200 * ms, Reset: proto.ResetEarliest, ReadCommitted: true})
	cfg := proto.GroupConfig{ID: s.stage.group, Topics: []string{s.stage.inputTopic}, AutoCommit: -1,
		NextGen: s.stage.opt.NextGen, MaxPollInterval: int64(60 * Second)}
	if w.Opt.PermanentFaults {
		// As in Kafka, a JoinGroup request to a frozen coordinator waits this long. The group is empty meanwhile, and
		// exactly-once processing requires that its offsets, which may have a retention of one minute, do not expire.
		cfg.MaxPollInterval = int64(20 * Second)
	}
	if !cfg.NextGen {
		cfg.SessionTimeout, cfg.HeartbeatInterval = int64(s.opt.Session), int64(s.opt.Session/5)
	}
	a.group = m.NewGroup(cfg, a.consumer)
	a.producer = m.NewProducer(proto.ProducerConfig{TransactionalID: s.name, TransactionTimeout: int64(s.timeout),
		Linger: int64(s.opt.Linger), BatchSize: scenario.Pick(&a.rng, 100, 16384),
		DeliveryTimeout: int64(s.deliveryTimeout()), KeepsEpoch: s.opt.Keeps})
	s.current = a
}

// deliveryTimeout returns the delivery timeout for a new process. It is long once faults have stopped.
func (s *txnSlot) deliveryTimeout() Time {
	if s.opt.Delivers == 0 || s.pipeline.driver.Phase != cluster.PhaseSafety {
		return 20 * Second
	}
	return s.opt.Delivers
}

// onFenced ends a process that has lost its transactional ID. Unless it is a zombie, the next process starts.
func (a *txnWorker) onFenced() {
	a.program.end()
	if a.slot.current == a {
		a.slot.launch()
	}
}

func (a *txnWorker) due() (Time, bool) { return a.nextAt, a.nextAt > a.program.w.Now }

func (a *txnWorker) work() {
	w := a.program.w
	if w.Now < a.nextAt || a.awaitedOp != 0 || a.program.ended {
		return
	}
	switch a.step {
	case workerPolling:
		a.poll()
	case workerWriting:
		if a.written < len(a.read) {
			a.writeMore()
			return
		}
		a.sendOffsets()
	case workerEnding:
		a.end()
	}
}

// poll takes part in rebalances and consumes records. If there are any, it starts a transaction.
func (a *txnWorker) poll() {
	m, w := a.program.client, a.program.w
	if !a.polling {
		a.group.BeginPoll(m, a.program.now())
		a.polling = true
	}
	for e, ok := a.group.TakeEvent(m); ok; e, ok = a.group.TakeEvent(m) {
		w.Note(a.program.name,
			fmt.Sprintf("%v %v", [...]string{"is given", "gives back", "has lost"}[e.Kind], e.Partitions))
		a.group.Handled(m, a.program.now())
	}
	if err := a.group.Failure(); err != nil {
		w.Note(a.program.name, "cannot join: "+err.Error())
		a.nextAt = w.Now + 200*Millisecond
		return
	}
	for chunk := a.consumer.Take(m, a.program.now()); chunk != nil; chunk = a.consumer.Take(m, a.program.now()) {
		var records []proto.Received
		err := chunk.Err
		if err == nil {
			records, err = chunk.Records(w.Codec, nil)
		}
		if err != nil { // A read fault is transient, and a replica is repaired once its corruption is detected.
			w.Note(a.program.name, "cannot read on: "+err.Error())
			a.nextAt = w.Now + 100*Millisecond
			a.group.Rewind(m, a.program.now())
			return
		}
		if a.read, a.from = records, (proto.TopicPartition{Topic: chunk.Topic, Partition: chunk.Partition}); len(records) > 0 {
			a.group.EndPoll(a.program.now())
			a.polling = false
			a.awaitedOp = a.producer.Begin(m, a.program.now())
			a.beganAt = w.Past.event()
			return
		}
	}
}

// write starts to produce one record for each consumed record.
func (a *txnWorker) write() {
	a.txnCount++
	a.attempt = a.slot.pipeline.begin(a, fmt.Sprintf("%s.%d", a.program.name, a.txnCount))
	a.offsets = a.group.Read([]proto.TopicPartition{a.from}, false)
	a.step, a.written = workerWriting, 0
	n := a.slot.opt.Aborts
	a.willCommit = n == 0 || a.program.w.Phase != cluster.PhaseSafety || a.rng.IntN(n) > 0
	a.writeMore()
	a.maybeInjectFailure()
}

// writeMore produces all or some of the remaining records, and may then pause.
func (a *txnWorker) writeMore() {
	until := len(a.read)
	if d := a.slot.opt.Thinks; d > 0 {
		until = scenario.Between(&a.rng, a.written+1, until)
		a.nextAt = a.program.w.Now + Time(a.rng.N(uint64(d)))
	}
	partitions := int(a.slot.stage.opt.Partitions)
	all, to := a.rng.IntN(2) == 0, int32(a.rng.IntN(partitions))
	for ; a.written < until; a.written++ {
		r := &a.read[a.written]
		name := a.slot.stage.name(a.from.Partition, r)
		if all {
			to = int32(a.rng.IntN(partitions))
		}
		if _, err := a.producer.Send(a.program.client, a.program.now(), uint64(a.written), a.slot.stage.outputTopic, to,
			&proto.Message{Key: []byte(name), Value: []byte(a.attempt.name),
				Timestamp: scenario.WallBase}); err != nil {
			if !errors.Is(err, proto.ErrAborted) && !errors.Is(err, proto.ErrFenced) && !a.mayBeOutOfSync() {
				a.program.fail("T1", "the transactional producer rejected a record: %v", err)
			}
			a.written = len(a.read)
			break
		}
		a.attempt.sources = append(a.attempt.sources, name)
	}
	a.slot.pipeline.releaseDelayed(a)
}

// maybeInjectFailure sometimes injects an application failure between two steps of a transaction, while faults are
// active.
func (a *txnWorker) maybeInjectFailure() {
	w, o := a.program.w, a.slot.opt
	if w.Phase != cluster.PhaseSafety || a.rng.IntN(o.Restless) > 0 {
		return
	}
	d := Time(a.rng.N(uint64(scenario.Pick(&a.rng, 300*Millisecond, 2*o.Session, 2*o.Timeout))))
	switch a.rng.IntN(4) {
	case 0:
		a.willCommit = false
	case 1:
		a.nextAt = w.Now + d
	case 2:
		a.program.end()
		a.slot.launch()
	case 3: // The process is paused, and may be presumed dead.
		a.program.pause(d)
		if a.rng.IntN(2) == 0 {
			w.Reach(mark.Zombie)
			a.slot.launch()
		}
	}
}

func (a *txnWorker) sendOffsets() {
	of, lost := a.group.Identity(a.offsets)
	if len(a.offsets) == 0 { // The partition was revoked, and its position with it.
		lost = &proto.Error{Op: "TxnOffsetCommit", Partition: -1, Cause: proto.ErrLostPartitions}
	}
	if a.step = workerEnding; lost != nil {
		a.awaitedOp = a.producer.FailTransaction(a.program.client, a.program.now(), a.txn, lost)
		return
	}
	for i := range a.offsets {
		a.offsets[i].Metadata = oracle.CommittedAs(of.Member, of.Generation)
	}
	a.awaitedOp = a.producer.SendOffsets(a.program.client, a.program.now(), a.txn, of, a.offsets)
}

func (a *txnWorker) end() {
	a.attempt.times.endSent = a.program.w.Past.event()
	if a.willCommit {
		a.attempt.commitSent = true
		a.program.w.Note(a.program.name, "commits "+a.attempt.name)
		a.awaitedOp = a.producer.Commit(a.program.client, a.program.now(), a.txn)
		return
	}
	a.program.w.Note(a.program.name, "aborts "+a.attempt.name)
	a.awaitedOp = a.producer.Abort(a.program.client, a.program.now(), a.txn)
}

// done handles the completion of the operation that the worker waits for.
func (a *txnWorker) done(d *proto.Completion) {
	if d.ID != a.awaitedOp {
		return
	}
	a.awaitedOp = 0
	if errors.Is(d.Err, proto.ErrFenced) {
		a.onFenced()
		return
	}
	if d.Err != nil && (a.step == workerPolling || !errors.Is(d.Err, proto.ErrAborted)) {
		if a.mayBeOutOfSync() { // Kafka's own client also fails here.
			a.program.w.Note(a.program.name, "goes no further: "+d.Err.Error())
			a.onFenced()
			return
		}
		a.program.fail("response", "a transaction failed with an unexpected error: %v", d.Err)
		return
	}
	switch {
	case a.step == workerPolling:
		a.txn = d.ID
		a.recordAcquisition()
		a.write()
	case a.step == workerEnding && a.attempt.ending:
		a.onTxnEnded(d.Err)
	default:
		a.attempt.ending = true
		a.maybeInjectFailure()
	}
	a.program.poke()
}

// onTxnEnded records the outcome of a transaction. After an abort, the worker resumes from the group's committed
// offsets.
func (a *txnWorker) onTxnEnded(err error) {
	a.program.w.Note(a.program.name, fmt.Sprintf("%s has ended: %v", a.attempt.name, err))
	a.attempt.finished = true
	a.slot.pipeline.recordOutcome(a.attempt, a.from, a.offsets, a.willCommit && err == nil)
	if a.step = workerPolling; !a.willCommit || err != nil {
		a.group.Rewind(a.program.client, a.program.now())
	}
	if a.program.w.Phase == cluster.PhaseDrain && err != nil && a.slot.current != a {
		// Stop a zombie that makes no progress: its timeout is never raised, and its successor may never fence it.
		a.program.end()
		return
	}
	if a.program.w.Phase != cluster.PhaseDrain || err == nil {
		a.slot.consecutiveAborts = 0
		return
	}
	if a.slot.consecutiveAborts++; a.slot.consecutiveAborts%maxConsecutiveAborts == 0 {
		a.slot.doubleTimeout()
	}
}

// maxConsecutiveAborts is the number of aborts without a fault after which an application gets a longer timeout.
const maxConsecutiveAborts = 5

// doubleTimeout restarts the application with twice the transaction timeout, as its owner would if transactions kept
// timing out. That happens with many records and followers that copy one batch at a time.
func (s *txnSlot) doubleTimeout() {
	s.timeout *= 2
	s.pipeline.maxTxnTimeout = max(s.pipeline.maxTxnTimeout, s.timeout)
	s.current.program.end()
	s.launch()
}

func (a *txnWorker) delivered(d *proto.Delivery) {
	if errors.Is(d.Err, proto.ErrTimeout) {
		a.program.w.Reach(mark.RecordGivenUp)
	}
}

// name returns the name of the input record that led to r, through all stages.
func (s *txnStage) name(partition int32, r *proto.Received) string {
	if s.first {
		return sourceName(partition, r.Offset)
	}
	return string(r.Key)
}

func sourceName(partition int32, offset record.Offset) string {
	return fmt.Sprintf("%d@%d", partition, offset)
}
