package oracle

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/sim/mark"
)

// Txns checks the transactions of all topics, and the records of the topics that the applications use. It knows Kafka's
// record schemas and shares no code with the coordinator.
type Txns struct {
	findings
	rules     TxnRules
	programs  Programs
	tracker   *Tracker
	logs      []*txnLog
	lastState map[string]*kmsg.TxnMetadataValue
	decisions map[txnEpoch][]txnDecision
	ended     map[record.ProducerID][]txnDecision // the same decisions, over all epochs
	owners    map[record.ProducerID]string        // transactional ID of each producer
	parts     txnParts
	// lostState is set once a coordinator has lacked committed records, which R1 and R9 allow without fsync.
	lostState bool
}

// TxnRules describes the transaction settings of a run.
type TxnRules struct {
	Topics     []string // topics that the applications read and write
	FirstEpoch int16    // initial epoch of a producer
	First      bool     // transaction.version 1, in which a late marker may end the next transaction
	Forgets    bool     // producer IDs expire, so a repeated marker may be taken for a new one
	Verifies   bool     // leaders ask the coordinator before they accept the first records of a transaction

	MarkedByHand []string                     // topics to which clients send their own markers
	Exists       func(topic record.UUID) bool // reports whether the newest metadata has a topic
}

// Programs provides what the simulated applications know about their transactions.
type Programs interface {
	// Mixed reports whether a delayed request may have merged the records of two transactions into one.
	Mixed(one, other string) bool
	// EndedLate is called when a delayed marker has ended the next transaction.
	EndedLate(txn string)
}

// txnLog is one partition of __transaction_state, of __consumer_offsets, or of a topic that the applications write.
type txnLog struct {
	*TrackedLog
	open map[record.ProducerID]txnOpen // each producer's transaction with records since its last marker
}

// txnOpen is a transaction that has records in a partition but no marker yet.
type txnOpen struct {
	name  string
	since int // number of the producer's decisions when it started
}

// txnEpoch is a producer in one epoch. With transaction.version 2, it identifies one transaction.
type txnEpoch struct {
	producer record.ProducerID
	epoch    int16
}

// txnDecision is a committed PrepareCommit or PrepareAbort record.
type txnDecision struct {
	commit     bool
	partitions []proto.TopicPartition
	oldClient  bool // it uses transaction.version 1, whatever the cluster's level is
}

const txnTopic = "__transaction_state"

// NewTxns returns the transaction checker for the given applications. programs is nil if rules has no topics.
func NewTxns(run Run, tracker *Tracker, rules TxnRules, programs Programs) *Txns {
	if programs != nil {
		rules.Topics = append(rules.Topics, config.GroupsTopic)
	}
	rules.Topics = append(rules.Topics, txnTopic)
	tracker.Follow(Lossless, rules.Topics...)
	return &Txns{findings: findings{run}, rules: rules, programs: programs, tracker: tracker,
		lastState: map[string]*kmsg.TxnMetadataValue{},
		decisions: map[txnEpoch][]txnDecision{}, ended: map[record.ProducerID][]txnDecision{},
		owners: map[record.ProducerID]string{}, parts: newTxnParts()}
}

// Observe checks one step of a node.
func (l *Txns) Observe(s *Step) {
	for _, c := range l.tracker.Changes {
		switch p := l.log(c.Log); {
		case p == nil || l.lostState:
		case c.Kind == BatchesLacked && p.Topic == txnTopic && l.programs == nil:
			l.lostState = l.exempt(true, mark.ExemptLostTxnState)
		case c.Kind == BatchAppended && c.Entry.Decides != TxnUndecided:
			l.checkDecided(p.TrackedLog, &c.Entry.Batch, c.Entry.Decides == TxnCommitted)
			l.checkRepeated(s, p, &c.Entry.Batch)
		case c.Kind == BatchCommitted && p.Topic == txnTopic:
			l.readStates(&c.Entry.Batch)
		case c.Kind == BatchCommitted:
			l.readData(p, c.Entry)
		}
	}
	if !l.lostState {
		l.observeAppends(s)
	}
}

// log returns the state of a partition's log, or nil if its topic takes no part in transactions.
func (l *Txns) log(tracked *TrackedLog) *txnLog {
	for _, p := range l.logs {
		if p.TrackedLog == tracked {
			return p
		}
	}
	if !slices.Contains(l.rules.Topics, tracked.Topic) {
		return nil
	}
	p := &txnLog{tracked, map[record.ProducerID]txnOpen{}}
	l.logs = append(l.logs, p)
	return p
}

// End returns the committed end offset of a partition, regardless of which nodes know it.
func (l *Txns) End(of proto.TopicPartition) record.Offset {
	for _, p := range l.logs {
		if p.Topic == of.Topic && p.ID.Partition == of.Partition {
			return p.End
		}
	}
	return 0
}

func (l *Txns) readStates(b *record.Batch) {
	records := b.Records(nil, nil)
	for records.Next() {
		var k kmsg.TxnMetadataKey
		if k.ReadFrom(records.Record.Key) != nil {
			l.fail("T6", "cannot decode a record key of %s at offset %d", txnTopic, b.BaseOffset)
			return
		}
		if records.Record.Value == nil {
			l.checkTransition(k.TransactionalID, nil)
			continue
		}
		v := kmsg.NewTxnMetadataValue()
		if err := v.ReadFrom(records.Record.Value); err != nil {
			l.fail("T6", "cannot decode a record value of %s at offset %d: %v", txnTopic, b.BaseOffset, err)
			return
		}
		l.checkTransition(k.TransactionalID, &v)
	}
}

// These are the states of a transactional ID, as stored in __transaction_state.
const (
	txnEmpty = iota
	txnOngoing
	txnPrepareCommit
	txnPrepareAbort
	txnCompleteCommit
	txnCompleteAbort
)

// checkTransition checks one state transition of a transactional ID (oracle T6).
func (l *Txns) checkTransition(id string, next *kmsg.TxnMetadataValue) {
	last := l.lastState[id]
	if l.lastState[id] = next; next == nil {
		l.reach(mark.TxnIDExpired)
		if last == nil || last.State != txnEmpty && last.State < txnCompleteCommit {
			l.fail("T6", "transactional ID %s expired although its transaction was not complete: %s",
				id, txnState(last))
		}
		return
	}
	l.owners[record.ProducerID(next.ProducerID)] = id
	if why := l.invalidTransition(last, next); why != "" {
		l.fail("T6", "transactional ID %s made an invalid transition from %s to %s: %s",
			id, txnState(last), txnState(next), why)
	}
	switch of := (txnEpoch{record.ProducerID(next.ProducerID), next.ProducerEpoch}); next.State {
	case txnOngoing:
		l.parts.add(of, txnPartitions(next))
	case txnPrepareCommit, txnPrepareAbort:
		d := txnDecision{next.State == txnPrepareCommit, txnPartitions(next), next.ClientTransactionVersion < 2}
		l.decisions[of], l.ended[of.producer] = append(l.decisions[of], d), append(l.ended[of.producer], d)
		l.parts.decide(of.producer, d.partitions)
	case txnCompleteCommit, txnCompleteAbort:
		if last != nil {
			l.checkComplete(id, record.ProducerID(last.ProducerID))
		}
	}
}

func (l *Txns) invalidTransition(last, next *kmsg.TxnMetadataValue) string {
	if last == nil {
		if next.State != txnEmpty || next.ProducerEpoch != l.rules.FirstEpoch {
			return "a new transactional ID must start in state Empty with the initial epoch"
		}
		return ""
	}
	same := last.ProducerID == next.ProducerID && last.ProducerEpoch == next.ProducerEpoch
	if last.ProducerID != next.ProducerID {
		l.reach(mark.EpochsUsedUp)
	}
	bumped := last.ProducerID == next.ProducerID && next.ProducerEpoch == last.ProducerEpoch+1
	newID := last.ProducerID != next.ProducerID && next.ProducerEpoch == 0
	complete := last.State == txnEmpty || last.State >= txnCompleteCommit
	switch next.State {
	case txnEmpty:
		if !complete || !bumped && !newID {
			return "initializing a producer requires that the previous transaction is complete, and must increment " +
				"the producer epoch or assign a new producer ID"
		}
	case txnOngoing:
		if !complete && last.State != txnOngoing || !same {
			return "a producer can start a transaction or add partitions only in its current epoch, and not while a " +
				"commit or abort is in progress"
		}
		if last.State == txnOngoing && slices.ContainsFunc(txnPartitions(last),
			func(p proto.TopicPartition) bool { return !slices.Contains(txnPartitions(next), p) }) {
			return "a partition was removed from the ongoing transaction, which may only gain partitions"
		}
	case txnPrepareCommit, txnPrepareAbort:
		fences := bumped || same && next.ProducerEpoch == math.MaxInt16 // then the producer ID changes instead
		if last.State != txnOngoing && !(complete && fences) || !same && !bumped {
			return "the coordinator began a commit or abort, but the producer has no ongoing transaction in that epoch"
		}
		if last.State == txnOngoing && !slices.Equal(txnPartitions(last), txnPartitions(next)) {
			return "the transaction's set of partitions changed when the commit or abort began"
		}
	case txnCompleteCommit, txnCompleteAbort:
		if last.State != next.State-2 || !same && !newID {
			return "CompleteCommit must follow PrepareCommit, and CompleteAbort must follow PrepareAbort, in the " +
				"same producer epoch"
		}
	default:
		return "the coordinator must never write this transaction state to __transaction_state"
	}
	return ""
}

func txnPartitions(v *kmsg.TxnMetadataValue) (list []proto.TopicPartition) {
	for _, t := range v.Topics {
		for _, p := range t.Partitions {
			list = append(list, proto.TopicPartition{Topic: t.Topic, Partition: p})
		}
	}
	slices.SortFunc(list, func(a, b proto.TopicPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return list
}

func txnState(v *kmsg.TxnMetadataValue) string {
	if v == nil {
		return "no state"
	}
	return fmt.Sprintf("transaction state code %d (producer ID %d, producer epoch %d, partitions %v)",
		v.State, v.ProducerID, v.ProducerEpoch, txnPartitions(v))
}

// checkDecided verifies that a marker is written only after its outcome is committed (oracle T6).
func (l *Txns) checkDecided(p *TrackedLog, b *record.Batch, commit bool) {
	of, at := txnEpoch{b.ProducerID, b.ProducerEpoch}, partitionOf(p)
	decides := func(d txnDecision) bool { return d.commit == commit && slices.Contains(d.partitions, at) }
	if !slices.ContainsFunc(l.decisions[of], decides) {
		l.fail("T6", "%s-%d received a transaction marker for producer %d (epoch %d) at offset %d (commit=%t), but "+
			"the transaction coordinator never decided on that outcome",
			at.Topic, at.Partition, of.producer, of.epoch, b.BaseOffset,
			commit)
	}
}

// checkRepeated verifies that a leader stores a marker again only after the producer's state has expired there, and
// never inside a transaction (oracle T5). With transaction.version 1, a leader cannot recognize a repeated marker.
func (l *Txns) checkRepeated(s *Step, p *txnLog, marker *record.Batch) {
	stored, last, open := 0, record.NoOffset, false
	for _, b := range p.Replica(s.Node, marker.BaseOffset) {
		if b.ProducerID != marker.ProducerID {
			continue
		}
		if open = !b.Control(); b.Control() && b.ProducerEpoch == marker.ProducerEpoch {
			stored, last = stored+1, b.BaseOffset
		}
	}
	decisions := l.decisions[txnEpoch{marker.ProducerID, marker.ProducerEpoch}]
	if l.rules.First || stored < len(decisions) || len(decisions) > 0 && decisions[len(decisions)-1].oldClient {
		return
	}
	if s.Logs.advance(s.Wall); open || !l.rules.Forgets || !s.Logs.mayHaveExpired(p.ID, marker.ProducerID, last) {
		l.fail("T5", "%s-%d has a duplicate transaction marker for producer %d (epoch %d) at offset %d", p.Topic,
			p.ID.Partition, marker.ProducerID, marker.ProducerEpoch, marker.BaseOffset)
	}
}

// readData verifies that the records between a producer's first record and its marker belong to one transaction (oracle
// T5).
func (l *Txns) readData(p *txnLog, b *Entry) {
	of := txnEpoch{b.ProducerID, b.ProducerEpoch}
	if m, ends := b.Marker(); ends {
		open, was := p.open[b.ProducerID]
		delete(p.open, b.ProducerID)
		if l.rules.First && was && !l.isEndOf(open, b.ProducerID, m.Commit) {
			l.reach(mark.TxnOverlap)
			l.programs.EndedLate(open.name)
		}
		return
	}
	if b.Attributes&record.AttrTransactional == 0 || p.Topic == config.GroupsTopic {
		return
	}
	for _, r := range b.Content {
		name := r.Value
		other, open := p.open[b.ProducerID]
		if !open {
			p.open[b.ProducerID] = txnOpen{name, len(l.ended[b.ProducerID])}
		} else if other.name != name && !l.programs.Mixed(other.name, name) {
			l.fail("T5", "%s-%d: transaction %s should have ended with a commit or abort marker before transaction "+
				"%s wrote offset %d (producer %d, epoch %d)",
				p.Topic, p.ID.Partition, other.name, name, b.BaseOffset, of.producer, of.epoch)
		}
	}
}

// isEndOf reports whether a marker can belong to the open transaction, because that outcome has been decided since it
// started.
func (l *Txns) isEndOf(open txnOpen, producer record.ProducerID, commit bool) bool {
	since := l.ended[producer][open.since:]
	return len(since) > 0 && since[len(since)-1].commit == commit
}
