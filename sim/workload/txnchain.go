package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// txnPipeline is the pipeline of a transaction scenario. Each stage consumes the output topic of the previous one, and
// the first consumes the client's topic. The txnPipeline itself is a read_committed consumer of every output topic. It
// checks what it reads against what the applications did and the results that they received.
type txnPipeline struct {
	driver           *Driver
	stages           []*txnStage
	attempts         map[string]*txnAttempt
	attemptOrder     []*txnAttempt // the same attempts, in the order in which they started
	launched         int
	maxTxnTimeout    Time // the longest transaction timeout
	program          *program
	consumer         *proto.Consumer
	topicsCreated    int // number of topics created
	createOp         uint64
	nextAt           Time
	nextOffset       map[proto.TopicPartition]record.Offset // next offset to read
	positions        map[proto.TopicPartition]position
	atomicityChecked bool
	delayRNG         prng.Source // random source for delayed requests
	delayed          []delayedConn
	knownAnomalies   []KnownAnomaly
	acquisitions     []idAcquisition
}

type txnStage struct {
	opt                     *scenario.StageOptions
	first                   bool
	group                   string
	inputTopic, outputTopic string
	slots                   []*txnSlot
	// Committed output records, by the name of their input record.
	outputs map[string]outputRecord
	// Offsets of the input topic whose commit was confirmed.
	committed       map[proto.TopicPartition]record.Offset
	affectedByDelay bool // a delayed request may have affected its output
}

type outputRecord struct {
	attempt   string
	partition proto.TopicPartition
	offset    record.Offset
}

// txnAttempt is one transaction, from the view of the application that started it.
type txnAttempt struct {
	name            string
	worker          *txnWorker
	stage           *txnStage
	times           txnTimes
	sources         []string
	recordsRead     int
	ending          bool
	commitSent      bool // the application requested the commit
	finished        bool // the application has moved on
	affectedByDelay bool // a delayed request may have affected it
	endedByMarker   bool // a delayed marker of an earlier transaction has ended it
	mayRepeat       bool // one of its requests was delayed for longer than producer.id.expiration.ms
	outcome         txnOutcome
}

type txnOutcome uint8

const (
	outcomeUnknown txnOutcome = iota
	outcomeCommitted
	outcomeAborted
)

// position is a consumer's offset, and the time at which it got there.
type position struct {
	offset record.Offset
	since  Time
}

func newTxnPipeline(w *Driver) *txnPipeline {
	t := &txnPipeline{driver: w, maxTxnTimeout: w.Opt.Txns.TimeoutMax,
		delayRNG: scenario.Source(w.Opt.Seed, scenario.ForTxns+0x12),
		attempts: map[string]*txnAttempt{}, positions: map[proto.TopicPartition]position{},
		nextOffset: map[proto.TopicPartition]record.Offset{}}
	from := w.Opt.Topics[0].Name
	for i := range w.Opt.Txns.Stages {
		s := &txnStage{opt: &w.Opt.Txns.Stages[i], first: i == 0, group: fmt.Sprintf("stage%d", i), inputTopic: from,
			outputTopic: fmt.Sprintf("out%d", i), outputs: map[string]outputRecord{},
			committed: map[proto.TopicPartition]record.Offset{}}
		for k := range s.opt.Workers {
			s.slots = append(s.slots, &txnSlot{pipeline: t, stage: s, opt: &s.opt.Workers[k],
				name: fmt.Sprintf("w%d.%d", i, k), timeout: s.opt.Workers[k].Timeout})
		}
		t.stages, from = append(t.stages, s), s.outputTopic
	}
	ms := int64(Millisecond)
	t.program = w.launch("judge", scenario.Source(w.Opt.Seed, scenario.ForTxns+0x10),
		proto.Config{RequestTimeout: 1000 * ms, ConnectTimeout: 1000 * ms})
	t.program.app = t
	t.consumer = t.program.client.NewConsumer(proto.ConsumerConfig{MaxWait: 200 * ms, ReadCommitted: true})
	return t
}

// newTxnOracle creates the oracle for transactions. It also checks the records of the pipeline, if the run has one.
func (w *Driver) newTxnOracle() *oracle.Txns {
	maySkipVerification := w.Mixed() || slices.ContainsFunc(w.Opt.Node, func(kv contract.KeyValue) bool {
		return kv.Key == "transaction.partition.verification.enable"
	})
	rules := oracle.TxnRules{FirstEpoch: w.Opt.Txns.FirstEpoch, Forgets: w.Opt.Hardships.Forgets,
		Verifies: !maySkipVerification, MarkedByHand: []string{cluster.ProbedLogTopic, KeptTopic},
		Exists: func(topic record.UUID) bool {
			_, exists := w.NewestImage().TopicByID(topic)
			return exists
		}}
	t := w.pipeline
	if t == nil {
		return oracle.NewTxns(w.Findings(), w.Tracker, rules, nil)
	}
	rules.Topics, rules.First = []string{w.Opt.Topics[0].Name}, t.isV1()
	for _, s := range t.stages {
		rules.Topics = append(rules.Topics, s.outputTopic)
	}
	return oracle.NewTxns(w.Findings(), w.Tracker, rules, t)
}

func (t *txnPipeline) due() (Time, bool) { return t.nextAt, t.nextAt > t.program.w.Now }

// work creates the topics, starts the applications, and consumes their output.
func (t *txnPipeline) work() {
	w := t.driver
	switch {
	case !w.clients[0].known:
		t.nextAt = w.Now + 50*Millisecond
		return
	case t.topicsCreated < len(t.stages):
		if t.createOp == 0 && w.Now >= t.nextAt {
			t.createOp = t.program.client.Do(t.program.now(),
				proto.Operation{Request: t.createTopicRequest(t.stages[t.topicsCreated]),
					Target: proto.Controller(), MaxVersion: -1, Timeout: int64(operationTime)})
		}
		return
	}
	p := t.program
	for chunk := t.consumer.Take(p.client, p.now()); chunk != nil; chunk = t.consumer.Take(p.client, p.now()) {
		tp := proto.TopicPartition{Topic: chunk.Topic, Partition: chunk.Partition}
		var records []proto.Received
		err := chunk.Err
		if err == nil {
			records, err = chunk.Records(w.Codec, nil)
		}
		if err != nil { // A read fault is transient, and a corrupt replica is repaired from the others.
			w.Note(t.program.name, "cannot read on: "+err.Error())
			t.consumer.Seek(t.program.client, t.program.now(), tp.Topic, tp.Partition, proto.At(t.nextOffset[tp]))
			return
		}
		for i := range records {
			t.checkRecord(tp, &records[i])
		}
		t.nextOffset[tp], _, _ = t.consumer.Position(tp.Topic, tp.Partition)
	}
	if w.Phase == cluster.PhaseDrain {
		t.checkStable()
		t.nextAt = w.Now + 100*Millisecond
	}
}

func (t *txnPipeline) createTopicRequest(s *txnStage) kmsg.Request {
	configs := []string{"internal.segment.bytes", "1000", "flush.messages", "1"}
	if t.driver.Opt.Retains { // The check needs all output. Package inuse has transactional output with retention.
		configs = append(configs, "retention.ms", "-1", "retention.bytes", "-1")
	}
	return requests.CreateTopic(s.outputTopic, s.opt.Partitions, max(t.driver.Opt.Topics[0].Replicas, 1), 1000,
		configs...)
}

func (t *txnPipeline) done(d *proto.Completion) {
	if d.ID != t.createOp {
		return
	}
	t.createOp, t.nextAt = 0, t.driver.Now+100*Millisecond
	if d.Err != nil {
		t.driver.Fail(cluster.Liveness, "operation", d.Err.Error())
		return
	}
	if code := createCode(d.Response); code != errcode.None && code != errcode.TopicAlreadyExists {
		return // Too few brokers are ready, or the controller has just changed.
	}
	s := t.stages[t.topicsCreated]
	for i := range s.opt.Partitions {
		t.consumer.Assign(t.program.client, t.program.now(), s.outputTopic, i, proto.Earliest())
	}
	for _, slot := range s.slots {
		slot.launch()
	}
	t.topicsCreated++
}

func (t *txnPipeline) delivered(*proto.Delivery) {}

func (t *txnPipeline) begin(a *txnWorker, name string) *txnAttempt {
	x := &txnAttempt{name: name, worker: a, stage: a.slot.stage, times: txnTimes{began: t.driver.Past.event()}}
	t.attempts[name], t.attemptOrder = x, append(t.attemptOrder, x)
	if a.affectedByDelay {
		t.markAffected(x)
	}
	a.affectedByDelay = false
	return x
}

// recordOutcome records the outcome of a transaction that an application received.
func (t *txnPipeline) recordOutcome(
	x *txnAttempt, from proto.TopicPartition, offsets []proto.GroupOffset, committed bool,
) {
	x.times.ended = t.driver.Past.event()
	if !committed {
		if x.outcome = outcomeAborted; x.recordsRead > 0 && !t.isExempt(x) {
			t.reportAnomaly(x, abortedRead,
				"was reported as aborted, but one of the transaction's records is committed")
		}
		return
	}
	x.outcome = outcomeCommitted
	for _, o := range offsets {
		x.stage.committed[from] = max(x.stage.committed[from], o.Offset)
	}
}

// checkRecord checks a committed output record.
func (t *txnPipeline) checkRecord(at proto.TopicPartition, r *proto.Received) {
	x, name := t.attempts[string(r.Value)], string(r.Key)
	if x == nil {
		t.program.fail("T1", "%s-%d: offset %d holds a record that no client produced: key %s, value %s",
			at.Topic, at.Partition, r.Offset, r.Key, r.Value)
		return
	}
	if x.recordsRead == 0 {
		x.times.read = t.driver.Past.event()
	}
	if x.recordsRead++; (x.outcome == outcomeAborted || !x.commitSent) && !t.isExempt(x) {
		t.reportAnomaly(x, abortedRead, "%s, but %s-%d contains its committed record %s at offset %d",
			x.describeOutcome(),
			at.Topic, at.Partition, name, r.Offset)
		return
	}
	if other, twice := x.stage.outputs[name]; twice {
		t.reportViolation(x.stage, "G6",
			"input record %s was processed twice: %s-%d has output from transaction %s at offset "+
				"%d, and %s-%d has output from transaction %s at offset %d", name,
			other.partition.Topic, other.partition.Partition, other.attempt, other.offset, at.Topic, at.Partition,
			x.name, r.Offset)
		return
	}
	x.stage.outputs[name] = outputRecord{x.name, at, r.Offset}
}

// describeOutcome describes the outcome of a transaction as its application knows it.
func (x *txnAttempt) describeOutcome() string {
	switch {
	case x.outcome == outcomeCommitted:
		return "was reported as committed"
	case x.outcome == outcomeAborted:
		return "was reported as aborted"
	case x.commitSent:
		return "received no response to its commit request"
	}
	return "never sent a commit request"
}

// reportViolation ends the run with a violation. It makes an exception for transaction.version 1, where a delayed
// request can mix up transactions, so that records are processed twice or never.
func (t *txnPipeline) reportViolation(s *txnStage, oracle, format string, args ...any) {
	if t.exemptsDelay(s.affectedByDelay) {
		return
	}
	t.driver.Fail(cluster.Correctness, oracle, fmt.Sprintf(format, args...))
}

// openTxnGracePeriod is how long a transaction may stay open beyond its timeout once faults have stopped.
const openTxnGracePeriod = 10 * Second

// checkStable verifies that no transaction stays open (oracle T4). The time counts from when every partition has its
// leader and replicas again.
func (t *txnPipeline) checkStable() {
	degraded := !t.driver.Alone() && t.driver.AnyDegraded()
	for _, s := range t.stages {
		for i := range s.opt.Partitions {
			tp := proto.TopicPartition{Topic: s.outputTopic, Partition: i}
			at, behind := t.consumerPosition(tp)
			if was, known := t.positions[tp]; !known || was.offset != at || !behind || degraded {
				t.positions[tp] = position{at, t.driver.Now}
			} else if t.driver.Now-max(was.since, t.driver.Healed) > t.maxTxnTimeout+openTxnGracePeriod {
				t.driver.Fail(cluster.Correctness, "T4",
					fmt.Sprintf("a read_committed consumer of %s-%d has been stuck at offset %d for %s", tp.Topic,
						tp.Partition, at, t.driver.Now-was.since))
			}
		}
	}
}

// consumerPosition returns the consumer's position in a partition, and whether committed data remains after it.
func (t *txnPipeline) consumerPosition(tp proto.TopicPartition) (at record.Offset, behind bool) {
	at, _, _ = t.consumer.Position(tp.Topic, tp.Partition)
	return at, at < t.driver.Txns.End(tp)
}

// unfinished describes the outstanding work. Each input record must lead to one record in every output topic.
func (t *txnPipeline) unfinished() string {
	if t.topicsCreated < len(t.stages) {
		return "the client is still waiting for its topics to be created"
	}
	if t.atomicityChecked {
		return ""
	}
	read := true
	for _, s := range t.stages {
		for i := range s.opt.Partitions {
			if at, behind := t.consumerPosition(proto.TopicPartition{Topic: s.outputTopic, Partition: i}); behind {
				read = false
				if t.driver.Now > t.driver.Healed+cluster.DrainBound {
					return fmt.Sprintf("the consumer has read %s-%d only up to offset %d and has not reached the end",
						s.outputTopic, i, at)
				}
			}
		}
	}
	topic := &t.driver.Opt.Topics[0]
	for p := range topic.Partitions {
		from := proto.TopicPartition{Topic: topic.Name, Partition: p}
		for offset := range t.driver.Txns.End(from) {
			if why := t.missingOutput(sourceName(p, offset), from, offset, read); why != "" {
				return why
			}
		}
	}
	if !read {
		return "a transaction is still open"
	}
	t.checkAtomicity()
	return ""
}

// lostOutputTimeout is how long after the faults to wait for the output of a record that may legitimately be lost.
const lostOutputTimeout = 30 * Second

// missingOutput describes the first stage that has no output for a record yet. If that stage has committed past the
// record, the output is lost (oracle G6).
func (t *txnPipeline) missingOutput(name string, at proto.TopicPartition, offset record.Offset, read bool) string {
	for _, s := range t.stages {
		seen, exists := s.outputs[name]
		if !exists {
			if s.first && offset < t.driver.Findings().Deletable(at.Topic, at.Partition) {
				return "" // retention has deleted the input
			}
			if read && (s.committed[at] > offset || t.driver.Now > t.driver.Healed+lostOutputTimeout) &&
				t.exemptsDelay(s.affectedByDelay) {
				return ""
			}
			if read && s.committed[at] > offset {
				t.reportViolation(s, "G6",
					"group %s committed offset %d of %s-%d, but the transactional pipeline wrote no output for the "+
						"earlier input record at offset %d (%s)",
					s.group, s.committed[at], at.Topic, at.Partition, offset, name)
			}
			return fmt.Sprintf("the transactional pipeline has not yet written output for input record %s to topic %s",
				name, s.outputTopic)
		}
		at, offset = seen.partition, seen.offset
	}
	return ""
}

// checkAtomicity verifies that each transaction is visible completely or not at all, consistent with the outcome that
// its application received (oracle T1).
func (t *txnPipeline) checkAtomicity() {
	t.atomicityChecked = true
	for _, p := range t.driver.programs { // Stop all writers.
		if _, other := p.app.(Process); !other {
			p.end()
		}
	}
	for _, x := range t.attemptOrder {
		switch wrote := len(x.sources); {
		case wrote == 0:
		case x.recordsRead > 0 && (x.outcome == outcomeAborted || !x.commitSent):
			t.reportAnomaly(x, abortedRead, "%s, and %d of its %d records are committed", x.describeOutcome(),
				x.recordsRead,
				wrote)
		case x.recordsRead == 0 && x.outcome == outcomeCommitted:
			t.reportAnomaly(x, lostWrite, "%s, but none of the transaction's %d records is committed",
				x.describeOutcome(), wrote)
		case x.recordsRead != 0 && x.recordsRead != wrote:
			t.reportAnomaly(x, tornTransaction,
				"%s, and atomicity is violated: only %d of the transaction's %d records "+
					"are committed", x.describeOutcome(), x.recordsRead, wrote)
		}
	}
}

// workerOf returns the current process of a transactional ID, or nil if no stage uses that ID.
func (t *txnPipeline) workerOf(id string) *txnWorker {
	for _, s := range t.stages {
		for _, slot := range s.slots {
			if slot.name == id {
				return slot.current
			}
		}
	}
	return nil
}
