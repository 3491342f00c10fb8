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

// txnChain is the programs of a world about transactions. Each stage reads the topic of the one before, the first one that of the world's client. The chain itself is a reader of what is committed
// in every topic that is written: it judges what it sees by what the programs did and were told.
type txnChain struct {
	w        *Driver
	stages   []*txnStage
	attempts map[string]*txnAttempt
	order    []*txnAttempt // the same, by their beginning
	launched int
	longest  Time // that a transaction may take
	p        *program
	k        *proto.Consumer
	made     int // topics that are there
	asks     uint64
	again    Time
	stands   map[proto.TopicPartition]record.Offset // the next record to be read
	stood    map[proto.TopicPartition]standing
	judged   bool
	lates    prng.Source // what comes late
	held     []heldUp
	known    []Known
	taken    []txnTaken
}

type txnStage struct {
	opt       *scenario.StageOptions
	first     bool
	group     string
	from, to  string
	slots     []*txnSlot
	seen      map[string]seenRecord                  // committed records, by the record of the first topic that led to them
	committed map[proto.TopicPartition]record.Offset // of from: what is before it was read and committed, as programs were told
	late      bool                                   // something that came late may have had a part in what is there
}

type seenRecord struct {
	attempt string
	at      proto.TopicPartition
	offset  record.Offset
}

// txnAttempt is one transaction, as who began it knows it.
type txnAttempt struct {
	name    string
	by      *txnWorker
	stage   *txnStage
	times   txnTimes
	sources []string
	seen    int
	ending  bool
	asked   bool // its owner has asked for the commit
	over    bool // its owner has gone on
	late    bool // something that came late may have had a part in it
	told    txnTold
}

type txnTold uint8

const (
	toldNothing txnTold = iota
	toldCommitted
	toldAborted
)

// standing is where a reader stands, and since when.
type standing struct {
	at    record.Offset
	since Time
}

func newTxnChain(w *Driver) *txnChain {
	t := &txnChain{w: w, longest: w.Opt.Txns.TimeoutMax, lates: scenario.Source(w.Opt.Seed, scenario.ForTxns+0x12),
		attempts: map[string]*txnAttempt{}, stood: map[proto.TopicPartition]standing{},
		stands: map[proto.TopicPartition]record.Offset{}}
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

// watchLogs has an oracle watch the logs that the programs' transactions are in.
func (t *txnChain) watchLogs() *oracle.Txns {
	rules := oracle.TxnRules{Topics: []string{t.w.Opt.Topics[0].Name}, FirstEpoch: t.w.Opt.Txns.FirstEpoch,
		First: t.first(), Forgets: t.w.Opt.Hardships.Forgets, Codec: t.w.Codec}
	for _, s := range t.stages {
		rules.Topics = append(rules.Topics, s.to)
	}
	return oracle.NewTxns(t.w.Findings(), rules, t)
}

func (t *txnChain) due() (Time, bool) { return t.again, t.again > t.p.w.Now }

// work makes the topics, has the programs begin, and reads.
func (t *txnChain) work() {
	w := t.w
	switch {
	case !w.clients[0].known:
		t.again = w.Now + 50*Millisecond
		return
	case t.made < len(t.stages):
		if t.asks == 0 && w.Now >= t.again {
			t.asks = t.p.m.Do(t.p.now(), proto.Operation{Request: t.create(t.stages[t.made]), Target: proto.Controller(), MaxVersion: -1, Timeout: int64(operationTime)})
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
		if err != nil { // the disk brings something else once, or a replica is damaged that others will mend
			w.Note(t.p.name, "cannot read on: "+err.Error())
			t.k.Seek(t.p.m, t.p.now(), tp.Topic, tp.Partition, proto.At(t.stands[tp]))
			return
		}
		for i := range records {
			t.sees(tp, &records[i])
		}
		t.stands[tp], _, _ = t.k.Position(tp.Topic, tp.Partition)
	}
	if w.Phase == cluster.PhaseDrain {
		t.checkStable()
		t.again = w.Now + 100*Millisecond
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
	if d.ID != t.asks {
		return
	}
	t.asks, t.again = 0, t.w.Now+100*Millisecond
	if d.Err != nil {
		t.w.Fail(cluster.Liveness, "operation", d.Err.Error())
		return
	}
	if code := createCode(d.Response); code != errcode.None && code != errcode.TopicAlreadyExists {
		return // not enough brokers serve yet, or the controller has just changed
	}
	s := t.stages[t.made]
	for i := range s.opt.Partitions {
		t.k.Assign(t.p.m, t.p.now(), s.to, i, proto.Earliest())
	}
	for _, slot := range s.slots {
		slot.launch()
	}
	t.made++
}

func (t *txnChain) delivered(*proto.Delivery) {}

func (t *txnChain) begin(a *txnWorker, name string) *txnAttempt {
	x := &txnAttempt{name: name, by: a, stage: a.slot.stage, times: txnTimes{began: t.w.Past.event()}}
	t.attempts[name], t.order = x, append(t.order, x)
	if a.late {
		t.hit(x)
	}
	a.late = false
	return x
}

// ended enters what a program was told of the end of its transaction.
func (t *txnChain) ended(x *txnAttempt, from proto.TopicPartition, offsets []proto.GroupOffset, committed bool) {
	x.times.told = t.w.Past.event()
	if !committed {
		if x.told = toldAborted; x.seen > 0 && !t.excused(x) {
			t.anomalous(x, abortedRead, "was reported as aborted, but one of the transaction's records is committed")
		}
		return
	}
	x.told = toldCommitted
	for _, o := range offsets {
		x.stage.committed[from] = max(x.stage.committed[from], o.Offset)
	}
}

// sees judges a committed record.
func (t *txnChain) sees(at proto.TopicPartition, r *proto.Received) {
	x, name := t.attempts[string(r.Value)], string(r.Key)
	if x == nil {
		t.p.broken("T1", "%s-%d: offset %d holds a record that no client produced: key %s, value %s",
			at.Topic, at.Partition, r.Offset, r.Key, r.Value)
		return
	}
	if x.seen == 0 {
		x.times.read = t.w.Past.event()
	}
	if x.seen++; (x.told == toldAborted || !x.asked) && !t.excused(x) {
		t.anomalous(x, abortedRead, "%s, but %s-%d contains its committed record %s at offset %d", x.fate(),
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

// fate is what became of a transaction as its owner knows it.
func (x *txnAttempt) fate() string {
	switch {
	case x.told == toldCommitted:
		return "was reported as committed"
	case x.told == toldAborted:
		return "was reported as aborted"
	case x.asked:
		return "received no response to its commit request"
	}
	return "never sent a commit request"
}

// broken ends the run with a broken promise. Where something late has mixed transactions up, as by the first protocol it can, records are read twice, or never.
func (t *txnChain) broken(s *txnStage, oracle, format string, args ...any) {
	if t.first() && s.late {
		return
	}
	t.w.Fail(cluster.Correctness, oracle, fmt.Sprintf(format, args...))
}

// openBound is how much longer than its timeout a transaction may be open once faults have stopped.
const openBound = 10 * Second

// checkStable is T4: nothing stays open. It counts from when every partition has its leader and its replicas again.
func (t *txnChain) checkStable() {
	apart := !t.w.Alone() && t.w.AnyApart()
	for _, s := range t.stages {
		for i := range s.opt.Partitions {
			tp := proto.TopicPartition{Topic: s.to, Partition: i}
			at, behind := t.behind(tp)
			if was, known := t.stood[tp]; !known || was.at != at || !behind || apart {
				t.stood[tp] = standing{at, t.w.Now}
			} else if bound := t.longest + openBound; t.w.Now-max(was.since, t.w.Healed) > bound {
				t.w.Fail(cluster.Correctness, "T4",
					fmt.Sprintf("a read_committed consumer of %s-%d has been stuck at offset %d for %s", tp.Topic,
						tp.Partition, at, t.w.Now-was.since))
			}
		}
	}
}

// behind reports where the reader of a partition is, and whether there is more than it has been given.
func (t *txnChain) behind(tp proto.TopicPartition) (at record.Offset, behind bool) {
	at, _, _ = t.k.Position(tp.Topic, tp.Partition)
	return at, at < t.w.Txns.End(tp)
}

// unfinished says what is still to come: each record of the first topic leads to one in every other.
func (t *txnChain) unfinished() string {
	if t.made < len(t.stages) {
		return "the client is still waiting for its topics to be created"
	}
	if t.judged {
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
			if why := t.lacks(sourceName(p, offset), from, offset, read); why != "" {
				return why
			}
		}
	}
	if !read {
		return "a transaction is still open"
	}
	t.judge()
	return ""
}

// lostBound is how long after the faults something may still come of a record, where it may be lost.
const lostBound = 30 * Second

// lacks says in which stage nothing has come of a record yet. If the stage is done with it, nothing will (G6).
func (t *txnChain) lacks(name string, at proto.TopicPartition, offset record.Offset, read bool) string {
	for _, s := range t.stages {
		seen, there := s.seen[name]
		if !there {
			if t.first() && s.late && read && (s.committed[at] > offset || t.w.Now > t.w.Healed+lostBound) {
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

// judge is T1: of each transaction everything is there, or nothing, as who began it was told.
func (t *txnChain) judge() {
	t.judged = true
	for _, p := range t.w.programs { // nobody writes from now on
		p.end()
	}
	for _, x := range t.order {
		switch wrote := len(x.sources); {
		case wrote == 0:
		case x.seen > 0 && (x.told == toldAborted || !x.asked):
			t.anomalous(x, abortedRead, "%s, and %d of its %d records are committed", x.fate(), x.seen, wrote)
		case x.seen == 0 && x.told == toldCommitted:
			t.anomalous(x, lostWrite, "%s, but none of the transaction's %d records is committed", x.fate(), wrote)
		case x.seen != 0 && x.seen != wrote:
			t.anomalous(x, tornTransaction, "%s, and atomicity is violated: only %d of the transaction's %d records "+
				"are committed", x.fate(), x.seen, wrote)
		}
	}
}

// workerOf returns the process that has a transactional id; nil if it is none of a stage.
func (t *txnChain) workerOf(id string) *txnWorker {
	for _, s := range t.stages {
		for _, slot := range s.slots {
			if slot.name == id {
				return slot.now
			}
		}
	}
	return nil
}
