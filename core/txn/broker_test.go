package txn

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/base/timer"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// broker drives a coordinator as the core does. It keeps the log, responses, timers and requests, and can simulate a
// failover.
type broker struct {
	t         fataler
	config    Config
	shard     *Shard
	out       *coordinator.Out
	in        coordinator.In
	log       []coordinator.Pair
	notifies  []uint64 // the notifications of uncommitted writes
	calls     []coordinator.Call
	timers    timer.Queue[uint64]
	responses map[uint64]kmsg.Response
	requests  []kmsg.Request // all that ask has sent
	token     uint64
	version   int16 // transaction.version
	after     func()
}

type fataler interface {
	Helper()
	Fatalf(string, ...any)
}

func newBroker(t fataler, version int16) *broker {
	random := prng.FromNumber(1, 1)
	b := &broker{t: t, responses: map[uint64]kmsg.Response{},
		config: Config{MaxTimeoutMs: 900_000, ExpiryCheckMs: 3_600_000, MaxOpen: 3}}
	b.in = coordinator.In{Mono: 1, Wall: 1_700_000_000_000, Random: &random, MaxBatch: 1 << 20, NextID: 1000, Epoch: 5}
	b.in.Config = &config.Node{Transactions: config.Transactions{ExpirationMs: 7 * 86_400_000}}
	b.setVersion(version, "alpha", "beta", "__consumer_offsets")
	b.shard = New(b.config)
	b.out = coordinator.NewOut(b.shard, 0)
	b.do(func() { b.shard.Loaded(&b.in, b.out) })
	return b
}

func (b *broker) setVersion(version int16, topics ...string) {
	records := []image.Record{&image.FeatureLevelRecord{Name: image.TransactionVersion, Level: version}}
	for _, name := range topics {
		var id record.UUID
		copy(id[:], name+"................")
		records = append(records, &image.TopicRecord{Name: name, ID: id})
		for p := range int32(2) {
			records = append(records, &image.PartitionRecord{PartitionID: p, TopicID: id, Replicas: []record.NodeID{1},
				Isr: []record.NodeID{1}, Leader: 1})
		}
	}
	img, err := image.Empty().Replay(records, image.At{Offset: 1, Epoch: 1})
	if err != nil {
		b.t.Fatalf("%v", err)
	}
	b.in.Image, b.version = img, version
}

func (b *broker) do(call func()) {
	b.out.Reset(b.shard, record.Offset(len(b.log)))
	call()
	for _, w := range b.out.Writes {
		if b.in.Refused != errcode.None {
			b.t.Fatalf("written while %v", b.in.Refused)
		}
		for _, p := range w.Pairs {
			b.log = append(b.log, coordinator.Pair{Key: bytes.Clone(p.Key), Value: bytes.Clone(p.Value)})
		}
		if w.Notify != 0 {
			b.notifies = append(b.notifies, w.Notify)
		}
	}
	if b.out.TookID {
		b.in.NextID++
	}
	for _, r := range b.out.Replies {
		if b.responses[r.Token] != nil {
			b.t.Fatalf("token %d got two responses", r.Token)
		}
		b.responses[r.Token] = r.Body
	}
	b.calls = append(b.calls, b.out.Calls...)
	for _, t := range b.out.Timers {
		if t.At == 0 {
			b.timers.Cancel(t.ID)
		} else {
			b.timers.Set(t.ID, t.At)
		}
	}
	if b.after != nil {
		b.after()
	}
}

// ask sends a request and returns its immediate response.
func (b *broker) ask(q kmsg.Request) kmsg.Response {
	b.t.Helper()
	b.token++
	b.requests = append(b.requests, q)
	r := &coordinator.Request{Token: b.token, Body: q}
	b.do(func() { b.shard.Request(&b.in, r, b.out) })
	if b.responses[b.token] == nil {
		b.t.Fatalf("%T got no response", q)
	}
	return b.responses[b.token]
}

// commit notifies the coordinator that all of its writes are committed.
func (b *broker) commit() {
	for len(b.notifies) > 0 {
		n := b.notifies[0]
		b.notifies = b.notifies[1:]
		b.do(func() { b.shard.Committed(&b.in, n, b.out) })
	}
}

// reply responds to the oldest request. UnknownServerError simulates a lost response.
func (b *broker) reply(code errcode.Code) {
	c := b.calls[0]
	b.calls = b.calls[1:]
	var resp kmsg.Response
	if code != errcode.UnknownServerError {
		resp = &kmsg.WriteTxnMarkersResponse{Version: 2, Markers: []kmsg.WriteTxnMarkersResponseMarker{{
			Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{Topic: c.Topic,
				Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{{Partition: c.Partition, ErrorCode: int16(code)}}}}}}}
	}
	b.do(func() { b.shard.Answered(&b.in, c.ID, resp, b.out) })
}

// settle commits all writes and acknowledges all markers.
func (b *broker) settle() {
	b.commit()
	for len(b.calls) > 0 {
		b.reply(errcode.None)
	}
}

// advance advances the clock and fires the timers that become due.
func (b *broker) advance(ms int64) {
	until := b.in.Mono + ms*millisecond
	for {
		at, ok := b.timers.Next()
		if !ok || at > until {
			break
		}
		b.clock(max(at, b.in.Mono))
		id, _ := b.timers.Pop(b.in.Mono)
		b.do(func() { b.shard.Due(&b.in, id, b.out) })
	}
	b.clock(until)
}

func (b *broker) clock(mono int64) {
	b.in.Wall += record.UnixMillis((mono - b.in.Mono) / millisecond)
	b.in.Mono = mono
}

func (b *broker) load() *Shard {
	b.t.Helper()
	s := New(b.config)
	for i, p := range b.log {
		if err := s.Replay(record.Offset(i), coordinator.NoProducer, p.Key, p.Value); err != nil {
			b.t.Fatalf("%v", err)
		}
	}
	return s
}

// failover replaces the coordinator with a new one that has loaded the log.
func (b *broker) failover() {
	b.do(func() { b.shard.Resigned(b.out) })
	b.timers, b.calls, b.notifies = timer.Queue[uint64]{}, nil, nil
	b.in.Epoch++
	b.shard = b.load()
	b.do(func() { b.shard.Loaded(&b.in, b.out) })
}

// initialize sends InitProducerId for a transactional ID. The optional argument is the client's current producer.
func (b *broker) initialize(id string, current ...coordinator.Producer) (coordinator.Producer, errcode.Code) {
	b.t.Helper()
	q := kmsg.NewPtrInitProducerIDRequest()
	q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 5, &id, 60_000
	if len(current) > 0 {
		q.ProducerID, q.ProducerEpoch = int64(current[0].ID), current[0].Epoch
	}
	r := b.ask(q).(*kmsg.InitProducerIDResponse)
	return coordinator.Producer{ID: record.ProducerID(r.ProducerID), Epoch: r.ProducerEpoch}, errcode.Code(r.ErrorCode)
}

func (b *broker) add(id string, producer coordinator.Producer, topic string, partitions ...int32) errcode.Code {
	b.t.Helper()
	r := b.ask(&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: int64(producer.ID),
		ProducerEpoch: producer.Epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic,
			Partitions: partitions}}}).(*kmsg.AddPartitionsToTxnResponse)
	return errcode.Code(r.Topics[0].Partitions[0].ErrorCode)
}

// addAsBroker sends the broker form of AddPartitionsToTxn, which adds a partition or only verifies it.
func (b *broker) addAsBroker(
	id string, producer coordinator.Producer, verify bool, topic string, partition int32,
) errcode.Code {
	b.t.Helper()
	r := b.ask(&kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{
		TransactionalID: id, ProducerID: int64(producer.ID), ProducerEpoch: producer.Epoch, VerifyOnly: verify,
		Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: topic, Partitions: []int32{partition}}}}}})
	return errcode.Code(r.(*kmsg.AddPartitionsToTxnResponse).Transactions[0].Topics[0].Partitions[0].ErrorCode)
}

func (b *broker) end(
	version int16, id string, producer coordinator.Producer, commit bool,
) (coordinator.Producer, errcode.Code) {
	b.t.Helper()
	r := b.ask(&kmsg.EndTxnRequest{Version: version, TransactionalID: id, ProducerID: int64(producer.ID),
		ProducerEpoch: producer.Epoch,
		Commit:        commit}).(*kmsg.EndTxnResponse)
	return coordinator.Producer{ID: record.ProducerID(r.ProducerID), Epoch: r.ProducerEpoch}, errcode.Code(r.ErrorCode)
}

// put writes a transaction state directly to the log.
func (b *broker) put(id string, d storedState) {
	b.do(func() {
		b.out.Write(coordinator.Write{Scope: 7, Producer: coordinator.NoProducer, Pairs: []coordinator.Pair{d.pair(id, 1)}})
	})
}

var _ fataler = (*testing.T)(nil)
