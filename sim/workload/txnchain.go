package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// txnChain is the pipeline of a transaction scenario. Each stage consumes the output topic of the previous one, and the
// first consumes the client's topic. The txnChain itself is a read_committed consumer of every output topic. It checks
// what it reads against what the applications did and the results that they received.
type txnChain struct {
	w            *Driver
	stages       []*txnStage
	attempts     map[string]*txnAttempt
	order        []*txnAttempt // the same attempts, in the order in which they started
	launched     int
	longest      Time // the longest transaction timeout
	p            *program
	k            *proto.Consumer
	created      int // number of topics created
	createOp     uint64
	nextAt       Time
	nextOffset   map[proto.TopicPartition]record.Offset // next offset to read
	positions    map[proto.TopicPartition]position
	checked      bool
	delayRNG     prng.Source // random source for delayed requests
	delayed      []delayedConn
	known        []Known
	acquisitions []idAcquisition
}

type txnStage struct {
	opt       *scenario.StageOptions
	first     bool
	group     string
	from, to  string
	slots     []*txnSlot
	seen      map[string]seenRecord                  // committed output records, by the name of their input record
	committed map[proto.TopicPartition]record.Offset // offsets of the input topic whose commit was confirmed
	late      bool                                   // a delayed request may have affected its output
}

type seenRecord struct {
	attempt string
	at      proto.TopicPartition
	offset  record.Offset
}

// txnAttempt is one transaction, from the view of the application that started it.
type txnAttempt struct {
	name       string
	by         *txnWorker
	stage      *txnStage
	times      txnTimes
	sources    []string
	seen       int
	ending     bool
	commitSent bool // the application requested the commit
	over       bool // the application has moved on
	late       bool // a delayed request may have affected it
	outcome    txnOutcome
}

type txnOutcome uint8

const (
	outcomeUnknown txnOutcome = iota
	outcomeCommitted
	outcomeAborted
)

// position is a consumer's offset, and the time at which it got there.
type position struct {
	at    record.Offset
	since Time
}

func newTxnChain(w *Driver) *txnChain {
	t := &txnChain{w: w, longest: w.Opt.Txns.TimeoutMax, delayRNG: scenario.Source(w.Opt.Seed, scenario.ForTxns+0x12),
		attempts: map[string]*txnAttempt{}, positions: map[proto.TopicPartition]position{},
		nextOffset: map[proto.TopicPartition]record.Offset{}}
	from := w.Opt.Topics[0].Name
	for i := range w.Opt.Txns.Stages {
		s := &txnStage{opt: &w.Opt.Txns.Stages[i], first: i == 0, group: fmt.Sprintf("stage%d", i), from: from,
			to: fmt.Sprintf("out%d", i), seen: map[string]seenRecord{},
			committed: map[proto.TopicPartition]record.Offset{}}
		for k := range s.opt.Workers {
			s.slots = append(s.slots, &txnSlot{chain: t, stage: s, opt: &s.opt.Workers[k], name: fmt.Sprintf("w%d.%d", i, k), timeout: s.opt.Workers[k].Timeout})
		}
		t.stages, from = append(t.stages, s), s.to
	}
	ms := int64(Millisecond)
	t.p = w.launch("judge", scenario.Source(w.Opt.Seed, scenario.ForTxns+0x10),
		proto.Config{RequestTimeout: 1000 * ms, ConnectTimeout: 1000 * ms})
	t.p.app = t
	t.k = t.p.m.NewConsumer(proto.ConsumerConfig{MaxWait: 200 * ms, ReadCommitted: true})
	return t
}

// watchLogs creates the oracle for the logs that the pipeline's transactions write to.
func (t *txnChain) watchLogs() *oracle.Txns {
	rules := oracle.TxnRules{Topics: []string{t.w.Opt.Topics[0].Name}, FirstEpoch: t.w.Opt.Txns.FirstEpoch,
		First: t.isV1(), Forgets: t.w.Opt.Hardships.Forgets, Codec: t.w.Codec}
	for _, s := range t.stages {
		rules.Topics = append(rules.Topics, s.to)
	}
	return oracle.NewTxns(t.w.Findings(), rules, t)
}

func (t *txnChain) due() (Time, bool) { return t.nextAt, t.nextAt > t.p.w.Now }

// work creates the topics, starts the applications, and consumes their output.
func (t *txnChain) work() {
	w := t.w
	switch {
	case !w.clients[0].known:
		t.nextAt = w.Now + 50*Millisecond
		return
	case t.created < len(t.stages):
		if t.createOp == 0 && w.Now >= t.nextAt {
			t.createOp = t.p.m.Do(t.p.now(), proto.Operation{Request: t.create(t.stages[t.created]),
				Target: proto.Controller(), MaxVersion: -1, Timeout: int64(operationTime)})
		}
		return
	}
	for chunk := t.k.Take(t.p.m, t.p.now()); chunk != nil; chunk = t.k.Take(t.p.m, t.p.now()) {
		tp := proto.TopicPartition{Topic: chunk.Topic, Partition: chunk.Partition}
		var records []proto.Received
		err := chunk.Err
		if err == nil {
			records, err = chunk.Records(w.Codec, nil)
		}
		if err != nil { // A read fault is transient, and a corrupt replica is repaired from the others.
			w.Note(t.p.name, "cannot read on: "+err.Error())
			t.k.Seek(t.p.m, t.p.now(), tp.Topic, tp.Partition, proto.At(t.nextOffset[tp]))
			return
		}
		for i := range records {
			t.checkRecord(tp, &records[i])
		}
		t.nextOffset[tp], _, _ = t.k.Position(tp.Topic, tp.Partition)
	}
	if w.Phase == cluster.PhaseDrain {
		t.checkStable()
		t.nextAt = w.Now + 100*Millisecond
	}
}

func (t *txnChain) create(s *txnStage) kmsg.Request {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = 1000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = s.to, s.opt.Partitions,
		int16(max(t.w.Opt.Topics[0].Replicas, 1))
	for _, kv := range [][2]string{{"internal.segment.bytes", "1000"}, {"flush.messages", "1"}} {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: kv[0], Value: &kv[1]})
	}
	req.Topics = append(req.Topics, topic)
	return req
}

func (t *txnChain) done(d *proto.Completion) {
	if d.ID != t.createOp {
		return
	}
	t.createOp, t.nextAt = 0, t.w.Now+100*Millisecond
	if d.Err != nil {
		t.w.Fail(cluster.Liveness, "operation", d.Err.Error())
		return
	}
	if code := createCode(d.Response); code != errcode.None && code != errcode.TopicAlreadyExists {
		return // Too few brokers are ready, or the controller has just changed.
	}
	s := t.stages[t.created]
	for i := range s.opt.Partitions {
		t.k.Assign(t.p.m, t.p.now(), s.to, i, proto.Earliest())
	}
	for _, slot := range s.slots {
		slot.launch()
	}
	t.created++
}

func (t *txnChain) delivered(*proto.Delivery) {}

func (t *txnChain) begin(a *txnWorker, name string) *txnAttempt {
	x := &txnAttempt{name: name, by: a, stage: a.slot.stage, times: txnTimes{began: t.w.Past.event()}}
	t.attempts[name], t.order = x, append(t.order, x)
	if a.late {
		t.markAffected(x)
	}
	a.late = false
	return x
}

// ended records the outcome of a transaction that an application received.
func (t *txnChain) ended(x *txnAttempt, from proto.TopicPartition, offsets []proto.GroupOffset, committed bool) {
	x.times.ended = t.w.Past.event()
	if !committed {
		if x.outcome = outcomeAborted; x.seen > 0 && !t.isExempt(x) {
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
func (t *txnChain) checkRecord(at proto.TopicPartition, r *proto.Received) {
	x, name := t.attempts[string(r.Value)], string(r.Key)
	if x == nil {
		t.p.broken("T1", "%s-%d: offset %d holds a record that no client produced: key %s, value %s",
			at.Topic, at.Partition, r.Offset, r.Key, r.Value)
		return
	}
	if x.seen == 0 {
		x.times.read = t.w.Past.event()
	}
	if x.seen++; (x.outcome == outcomeAborted || !x.commitSent) && !t.isExempt(x) {
		t.reportAnomaly(x, abortedRead, "%s, but %s-%d contains its committed record %s at offset %d",
			x.describeOutcome(),
			at.Topic, at.Partition, name, r.Offset)
		return
	}
	if other, twice := x.stage.seen[name]; twice {
		t.broken(x.stage, "G6", "input record %s was processed twice: %s-%d has output from transaction %s at offset "+
			"%d, and %s-%d has output from transaction %s at offset %d", name,
			other.at.Topic, other.at.Partition, other.attempt, other.offset, at.Topic, at.Partition, x.name, r.Offset)
		return
	}
	x.stage.seen[name] = seenRecord{x.name, at, r.Offset}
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

// broken ends the run with a violation. It makes an exception for transaction.version 1, where a delayed request can
// mix up transactions, so that records are processed twice or never.
func (t *txnChain) broken(s *txnStage, oracle, format string, args ...any) {
	if t.isV1() && s.late {
		return
	}
	t.w.Fail(cluster.Correctness, oracle, fmt.Sprintf(format, args...))
}

// openBound is how long a transaction may stay open beyond its timeout once faults have stopped.
const openBound = 10 * Second

// checkStable verifies that no transaction stays open (oracle T4). The time counts from when every partition has its
// leader and replicas again.
func (t *txnChain) checkStable() {
	degraded := !t.w.Alone() && t.w.AnyApart()
	for _, s := range t.stages {
		for i := range s.opt.Partitions {
			tp := proto.TopicPartition{Topic: s.to, Partition: i}
			at, behind := t.behind(tp)
			if was, known := t.positions[tp]; !known || was.at != at || !behind || degraded {
				t.positions[tp] = position{at, t.w.Now}
			} else if bound := t.longest + openBound; t.w.Now-max(was.since, t.w.Healed) > bound {
				t.w.Fail(cluster.Correctness, "T4",
					fmt.Sprintf("a read_committed consumer of %s-%d has been stuck at offset %d for %s", tp.Topic,
						tp.Partition, at, t.w.Now-was.since))
			}
		}
	}
}

// behind returns the consumer's position in a partition, and whether committed data remains after it.
func (t *txnChain) behind(tp proto.TopicPartition) (at record.Offset, behind bool) {
	at, _, _ = t.k.Position(tp.Topic, tp.Partition)
	return at, at < t.w.Txns.End(tp)
}

// unfinished describes the outstanding work. Each input record must lead to one record in every output topic.
func (t *txnChain) unfinished() string {
	if t.created < len(t.stages) {
		return "the client is still waiting for its topics to be created"
	}
	if t.checked {
		return ""
	}
	read := true
	for _, s := range t.stages {
		for i := range s.opt.Partitions {
			if at, behind := t.behind(proto.TopicPartition{Topic: s.to, Partition: i}); behind {
				read = false
				if t.w.Now > t.w.Healed+cluster.DrainBound {
					return fmt.Sprintf("the consumer has read %s-%d only up to offset %d and has not reached the end",
						s.to, i, at)
				}
			}
		}
	}
	topic := &t.w.Opt.Topics[0]
	for p := range topic.Partitions {
		from := proto.TopicPartition{Topic: topic.Name, Partition: p}
		for offset := range t.w.Txns.End(from) {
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

// lostBound is how long after the faults to wait for the output of a record that may legitimately be lost.
const lostBound = 30 * Second

// missingOutput describes the first stage that has no output for a record yet. If that stage has committed past the
// record, the output is lost (oracle G6).
func (t *txnChain) missingOutput(name string, at proto.TopicPartition, offset record.Offset, read bool) string {
	for _, s := range t.stages {
		seen, exists := s.seen[name]
		if !exists {
			if t.isV1() && s.late && read && (s.committed[at] > offset || t.w.Now > t.w.Healed+lostBound) {
				return ""
			}
			if read && s.committed[at] > offset {
				t.broken(s, "G6",
					"group %s committed offset %d of %s-%d, but the transactional pipeline wrote no output for the "+
						"earlier input record at offset %d (%s)",
					s.group, s.committed[at], at.Topic, at.Partition, offset, name)
			}
			return fmt.Sprintf("the transactional pipeline has not yet written output for input record %s to topic %s",
				name, s.to)
		}
		at, offset = seen.at, seen.offset
	}
	return ""
}

// checkAtomicity verifies that each transaction is visible completely or not at all, consistent with the outcome that
// its application received (oracle T1).
func (t *txnChain) checkAtomicity() {
	t.checked = true
	for _, p := range t.w.programs { // Stop all writers.
		p.end()
	}
	for _, x := range t.order {
		switch wrote := len(x.sources); {
		case wrote == 0:
		case x.seen > 0 && (x.outcome == outcomeAborted || !x.commitSent):
			t.reportAnomaly(x, abortedRead, "%s, and %d of its %d records are committed", x.describeOutcome(), x.seen,
				wrote)
		case x.seen == 0 && x.outcome == outcomeCommitted:
			t.reportAnomaly(x, lostWrite, "%s, but none of the transaction's %d records is committed",
				x.describeOutcome(), wrote)
		case x.seen != 0 && x.seen != wrote:
			t.reportAnomaly(x, tornTransaction,
				"%s, and atomicity is violated: only %d of the transaction's %d records "+
					"are committed", x.describeOutcome(), x.seen, wrote)
		}
	}
}

// workerOf returns the current process of a transactional ID, or nil if no stage uses that ID.
func (t *txnChain) workerOf(id string) *txnWorker {
	for _, s := range t.stages {
		for _, slot := range s.slots {
			if slot.name == id {
				return slot.current
			}
		}
	}
	return nil
}
