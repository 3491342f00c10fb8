package leader

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/testkit/explore"
)

// address identifies an actor of TestExhaustiveTransactions.
type address int

const (
	theCoordinator address = 0
	firstLeader    address = 1
	firstProducer  address = 3
	addresses      address = 5
)

// event is an input of an actor that no other actor sends.
type event int

const (
	noEvent event = iota
	start
	write
	commit
	abort
	resend
	timeout
	logCommitted
	failover
	lossyFailover // the new coordinator lacks the uncommitted records
	eventKinds
)

// message is an event, a request, or the response to the request with the same ID.
type message struct {
	from, to address
	id       uint64
	event    event
	request  kmsg.Request
	response kmsg.Response
	produce  *produced
}

// produced is a Produce request with one record. The response has only a code.
type produced struct {
	version  int16
	producer record.ProducerID
	epoch    int16
	sequence int32
	value    byte
	code     errcode.Code
}

func (m *message) String() string {
	names := [...]string{"coordinator", "leader 0", "leader 1", "producer 0", "producer 1"}
	switch {
	case m.event != noEvent:
		return names[m.to] + ": " + [...]string{start: "start", write: "write", commit: "commit", abort: "abort",
			resend: "retry", timeout: "timeout", logCommitted: "log committed", failover: "failover",
			lossyFailover: "failover without the uncommitted records"}[m.event]
	case m.request != nil:
		return fmt.Sprintf("%s to %s: %s", names[m.from], names[m.to], kmsg.NameForKey(m.request.Key()))
	case m.response != nil:
		return fmt.Sprintf("%s to %s: %T", names[m.from], names[m.to], m.response)
	}
	return fmt.Sprintf("%s to %s: Produce %+v", names[m.from], names[m.to], *m.produce)
}

type phase int

const (
	unstarted phase = iota
	ready
	waiting
	backingOff // after a retriable error
	stopped
)

// maxRetries bounds the requests that one producer sends again.
const maxRetries = 2

// producerActor follows the protocol as the Java client does, with one request in flight.
type producerActor struct {
	self         address
	of           *transactionCase
	transactions []string

	phase            phase
	id               record.ProducerID
	epoch            int16
	sequences        [2]int32
	added            [2]bool // the partitions that the producer has added to the transaction
	current, written int     // the transaction, and how many of its records were sent
	request          message // the latest one
	retries          int

	commits   []string // the records of each transaction that the producer has asked to commit
	confirmed []int    // the indexes of the commits that have succeeded
}

// partitions lists the partition of each record of each transaction.
var partitions = [2][2]int32{{0, 1}, {0, 0}}

func (p *producerActor) Key() uint64 { return explore.Hash(p) }

func (p *producerActor) Receive(m *message) []message {
	switch m.event {
	case start:
		p.id, p.epoch = record.NoProducer, record.NoProducerEpoch
		return p.initialize()
	case write:
		return p.write()
	case commit:
		p.commits = append(p.commits, p.transactions[p.current][:p.written])
		return p.end(true)
	case abort:
		return p.end(false)
	case resend:
		if p.retries == maxRetries {
			return p.giveUp()
		}
		p.retries++
		return p.send(p.request)
	case timeout:
		return p.giveUp()
	}
	if p.phase != waiting || m.id != p.request.id {
		return nil
	}
	return p.onResponse(m)
}

func (p *producerActor) send(m message) []message {
	m.from, m.id = p.self, p.request.id+1
	p.phase, p.request = waiting, m
	return []message{m}
}

func (p *producerActor) initialize() []message {
	return p.send(message{request: &kmsg.InitProducerIDRequest{Version: 5, TransactionalID: new("id"),
		TransactionTimeoutMillis: 60_000, ProducerID: int64(p.id), ProducerEpoch: p.epoch}})
}

func (p *producerActor) write() []message {
	partition, version := partitions[p.current][p.written], int16(produceAddsPartition)
	if p.of.version < 2 {
		version--
	}
	if p.of.version < 2 && !p.added[partition] {
		p.added[partition] = true
		return p.send(message{request: &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "id",
			ProducerID: int64(p.id), ProducerEpoch: p.epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "a", Partitions: []int32{partition}}}}})
	}
	r := &produced{version: version, producer: p.id, epoch: p.epoch, sequence: p.sequences[partition],
		value: p.transactions[p.current][p.written]}
	p.sequences[partition]++
	p.written++
	return p.send(message{to: firstLeader + address(partition), produce: r})
}

func (p *producerActor) end(commit bool) []message {
	return p.send(message{request: &kmsg.EndTxnRequest{Version: 3 + p.of.version, TransactionalID: "id",
		ProducerID: int64(p.id), ProducerEpoch: p.epoch, Commit: commit}})
}

// giveUp aborts the transaction if a write has failed. Any other failure is fatal.
func (p *producerActor) giveUp() []message {
	if p.request.produce != nil {
		return p.end(false)
	}
	p.phase = stopped
	return nil
}

func (p *producerActor) onResponse(m *message) []message {
	var code int16
	switch r := m.response.(type) {
	case nil:
		code = int16(m.produce.code)
	case *kmsg.AddPartitionsToTxnResponse:
		if code = r.Topics[0].Partitions[0].ErrorCode; code == 0 {
			return p.write()
		}
	case *kmsg.InitProducerIDResponse:
		if code = r.ErrorCode; code == 0 {
			p.id, p.epoch, p.sequences = record.ProducerID(r.ProducerID), r.ProducerEpoch, [2]int32{}
		}
	case *kmsg.EndTxnResponse:
		if code = r.ErrorCode; code == 0 {
			return p.ended(r)
		}
	}
	retriable := []errcode.Code{errcode.ConcurrentTransactions, errcode.NotCoordinator, errcode.NotEnoughReplicas}
	switch {
	case code == 0:
		p.phase = ready
	case slices.Contains(retriable, errcode.Code(code)):
		p.phase = backingOff
	default:
		return p.giveUp()
	}
	return nil
}

func (p *producerActor) ended(r *kmsg.EndTxnResponse) []message {
	if p.request.request.(*kmsg.EndTxnRequest).Commit {
		p.confirmed = append(p.confirmed, len(p.commits)-1)
	}
	p.phase, p.current, p.written, p.added = ready, p.current+1, 0, [2]bool{}
	if p.of.version == 2 {
		p.id, p.epoch, p.sequences = record.ProducerID(r.ProducerID), r.ProducerEpoch, [2]int32{}
	} else if !p.of.keepsEpoch && p.current < len(p.transactions) {
		return p.initialize()
	}
	return nil
}
