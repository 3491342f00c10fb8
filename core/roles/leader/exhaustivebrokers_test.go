package leader

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
	"odradek/core/txn"
	"odradek/internal/testkit/explore"
	"odradek/internal/testkit/parts"
)

// transactionImage adds a second partition and the coordinator's topic to the image of the parts.
func transactionImage(p *parts.Parts, version int16) *image.Image {
	one := []record.NodeID{1}
	img, err := p.Committed.Replay([]image.Record{
		&image.FeatureLevelRecord{Name: image.TransactionVersion, Level: version},
		&image.PartitionRecord{TopicID: p.ID.Topic, PartitionID: 1, Replicas: one, Isr: one, Leader: 1},
		&image.TopicRecord{Name: config.TransactionsTopic, ID: record.UUID{2}},
		&image.PartitionRecord{TopicID: record.UUID{2}, Replicas: one, Isr: one, Leader: 1},
	}, image.At{Offset: p.Committed.Offset() + 4})
	if err != nil {
		panic(err)
	}
	return img
}

// token identifies a request by its sender and ID.
func token(m *message) uint64 { return m.id*uint64(addresses) + uint64(m.from) }

func replyTo(token uint64, from address) message {
	return message{from: from, to: address(token % uint64(addresses)), id: token / uint64(addresses)}
}

// coordinatorActor drives a txn.Shard as core/roles/shards does. Responses and markers wait until its log is committed.
type coordinatorActor struct {
	config txn.Config
	in     coordinator.In
	shard  *txn.Shard

	log       []coordinator.Pair
	committed int
	notifies  []uint64
	replies   []message
	timers    map[uint64]bool
	calls     map[uint64]bool
}

// callsPerEpoch keeps the call IDs of different coordinators apart.
const callsPerEpoch = 100

func coordinatorBuilder(t *testing.T, c *transactionCase) func() *coordinatorActor {
	img := transactionImage(parts.New(t), c.version)
	return func() *coordinatorActor {
		a := &coordinatorActor{in: coordinator.In{Mono: 1, Wall: 1, Image: img, MaxBatch: 1 << 20, NextID: 7},
			config: txn.Config{MaxTimeoutMs: 60_000, MaxOpen: 1, FirstEpoch: c.firstEpoch}}
		a.in.Config = &config.Node{Transactions: config.Transactions{ExpirationMs: 1 << 40}}
		a.load()
		return a
	}
}

func (a *coordinatorActor) Key() uint64 {
	return explore.Hash(a.shard, a.log[max(a.committed-1, 0):], a.committed == len(a.log), a.notifies, a.replies,
		a.timers, a.calls, a.in.Epoch, a.in.NextID)
}

func (a *coordinatorActor) unfinished() bool {
	text := a.shard.AppendStored(nil)
	return bytes.Contains(text, []byte("Ongoing")) || bytes.Contains(text, []byte("Prepare"))
}

func (a *coordinatorActor) Receive(m *message) (sent []message) {
	switch {
	case m.request != nil:
		return a.do(func(out *coordinator.Out) {
			a.shard.Request(&a.in, &coordinator.Request{Token: token(m), Patient: true, Body: m.request}, out)
		})
	case m.response != nil:
		return a.answer(m.id, m.response)
	case m.event == logCommitted:
		notifies := a.notifies
		sent, a.committed, a.notifies, a.replies = a.replies, len(a.log), nil, nil
		for _, n := range notifies {
			sent = append(sent, a.do(func(out *coordinator.Out) { a.shard.Committed(&a.in, n, out) })...)
		}
		return sent
	case m.event == timeout:
		for _, id := range slices.Sorted(maps.Keys(a.calls)) {
			sent = append(sent, a.answer(id, nil)...)
		}
		for _, id := range slices.Sorted(maps.Keys(a.timers)) {
			delete(a.timers, id)
			sent = append(sent, a.do(func(out *coordinator.Out) { a.shard.Due(&a.in, id, out) })...)
		}
		return sent
	case m.event == lossyFailover:
		a.log = a.log[:a.committed]
	}
	return a.load() // the previous coordinator has crashed, so it responds to nothing
}

func (a *coordinatorActor) answer(id uint64, resp kmsg.Response) []message {
	if !a.calls[id] {
		return nil
	}
	delete(a.calls, id)
	return a.do(func(out *coordinator.Out) { a.shard.Answered(&a.in, id%callsPerEpoch, resp, out) })
}

func (a *coordinatorActor) load() []message {
	a.in.Epoch++
	a.shard, a.committed, a.notifies, a.replies = txn.New(a.config), len(a.log), nil, nil
	a.timers, a.calls = map[uint64]bool{}, map[uint64]bool{}
	for i, p := range a.log {
		if err := a.shard.Replay(record.Offset(i), coordinator.NoProducer, p.Key, p.Value); err != nil {
			panic(err)
		}
	}
	return a.do(func(out *coordinator.Out) { a.shard.Loaded(&a.in, out) })
}

func (a *coordinatorActor) do(call func(*coordinator.Out)) (sent []message) {
	out := coordinator.NewOut(a.shard, record.Offset(len(a.log)))
	call(out)
	for _, w := range out.Writes {
		a.log = append(a.log, w.Pairs...)
		if w.Notify != 0 {
			a.notifies = append(a.notifies, w.Notify)
		}
	}
	if len(out.Writes) > 0 {
		sent = append(sent, message{event: logCommitted})
	}
	if out.TookID {
		a.in.NextID++
	}
	for _, r := range out.Replies {
		m := replyTo(r.Token, theCoordinator)
		m.response = r.Body
		if r.Scope == coordinator.NoWait || a.committed == len(a.log) {
			sent = append(sent, m)
		} else {
			a.replies = append(a.replies, m)
		}
	}
	for _, c := range out.Calls {
		id := uint64(a.in.Epoch)*callsPerEpoch + c.ID
		a.calls[id] = true
		sent = append(sent, message{to: firstLeader + address(c.Partition), id: id, request: c.Body})
	}
	for _, timer := range out.Timers {
		// Only the timer that expires transactional IDs is due at once. The search omits it.
		if delete(a.timers, timer.ID); timer.At > a.in.Mono {
			a.timers[timer.ID] = true
		}
	}
	return sent
}

// leaderActor is the leader of a partition with one replica, whose disk completes each write at once.
type leaderActor struct {
	*Leader
	rep   *replica.Replica
	log   []logEntry
	calls []uint64 // the bundles of verifications in flight
	view  *consumerView
}

// logEntry is a record, or a marker if its value is '+' for a commit or '-' for an abort.
type logEntry struct {
	producer record.ProducerID
	epoch    int16
	value    byte
}

func (e logEntry) String() string { return fmt.Sprintf("%c:%d/%d", e.value, e.producer, e.epoch) }

func newLeaderActor(t *testing.T, index int32) *leaderActor {
	p := parts.New(t)
	p.Committed, p.ID.Partition = transactionImage(p, 2), index
	topic, _ := p.Committed.TopicByID(p.ID.Topic)
	logs := replica.New(p.Env, p.Dirs, p.Metadata)
	rep := logs.Open(p.ID, topic, &contract.Opened{Topic: topic.Name, Segments: []stream.Segment{{}}}, false)
	rep.Assign(p.Assigned, 0, &partition.Facts{})
	return &leaderActor{Leader: New(p.Env, p.Dirs, p.Lifecycle, logs), rep: rep}
}

func (a *leaderActor) waits() bool { return len(a.calls)+len(a.verifying.retries) > 0 }

func (a *leaderActor) Key() uint64 {
	return explore.Hash(a.log, a.rep.Producers.Entries(), a.verifying, a.firstBatches, a.delayedProduces)
}

func (a *leaderActor) Receive(m *message) (sent []message) {
	*a.Effects = contract.Effects{}
	switch {
	case m.produce != nil:
		a.OnProduce(produceRequest(m, a.rep))
	case m.request != nil:
		a.OnWriteTxnMarkers(&contract.Request{Correlation: int32(token(m)), Body: m.request})
	case m.response != nil && slices.Contains(a.calls, m.id):
		a.calls = slices.DeleteFunc(a.calls, func(id uint64) bool { return id == m.id })
		a.OnVerified(m.id, m.response)
	case m.event == timeout:
		for _, id := range slices.Sorted(maps.Keys(a.verifying.retries)) {
			a.VerifyDue(id)
		}
		for _, id := range a.calls {
			a.OnVerified(id, nil)
		}
		a.calls = nil
	}
	a.SendVerifications()
	a.completeWrites()
	self := firstLeader + address(a.rep.ID.Partition)
	for _, c := range a.Effects.Calls {
		id := a.PendingCall(c.ID).Then.Whose.(uint64)
		a.calls = append(a.calls, id)
		sent = append(sent, message{from: self, id: id, request: c.Body})
	}
	for _, r := range a.Effects.Replies {
		reply := replyTo(uint64(r.Correlation), self)
		if reply.response = r.Body; r.Produce != nil {
			reply.produce = &produced{code: r.Produce.Partitions[0].Err}
		}
		sent = append(sent, reply)
	}
	return sent
}

func produceRequest(m *message, rep *replica.Replica) *contract.Request {
	var b record.Builder
	spec := record.PlainSpec(0)
	spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = m.produce.producer, m.produce.epoch, m.produce.sequence
	spec.Attributes |= record.AttrTransactional
	b.Reset(spec)
	b.Append(1, nil, []byte{m.produce.value}, nil)
	batch, err := b.Build(nil)
	if err != nil {
		panic(err)
	}
	return &contract.Request{Correlation: int32(token(m)), Version: m.produce.version,
		Produce: &api.ProduceRequest{TransactionalID: "id", Acks: -1, TimeoutMs: 30_000,
			Partitions: []api.ProducePartition{{Topic: rep.Topic, Partition: rep.ID.Partition, Batch: batch}}}}
}

func (a *leaderActor) completeWrites() {
	for _, op := range a.Effects.Disk {
		if op.Kind != contract.DiskAppend {
			continue
		}
		b := &op.Batch
		value := b.Data[len(b.Data)-2] // a record ends with its value and the number of its headers
		if b.Control() {
			marker, _ := b.Marker()
			value = map[bool]byte{true: '+', false: '-'}[marker.Commit]
		}
		a.log = append(a.log, logEntry{b.ProducerID, b.ProducerEpoch, value})
	}
	a.OnWritten(a.rep.ID, a.rep.Generation, a.rep.Ends.Log)
	a.OnDurable(a.rep.ID, a.rep.Generation, a.rep.Ends.Log)
}

// consumerView is what a read_committed consumer gets from the start of a partition.
type consumerView struct {
	values  string
	blocked bool // it cannot read to the end
}

// consume fetches the partition, and filters the records as a consumer does. It keeps the result, because the actor of
// a state receives no more messages.
func (a *leaderActor) consume() *consumerView {
	if a.view != nil {
		return a.view
	}
	*a.Effects = contract.Effects{}
	a.OnFetch(&contract.Request{Version: 12, Fetch: &api.FetchRequest{ReplicaID: record.NoNode, MaxBytes: 1 << 20,
		Isolation: api.ReadCommitted, SessionEpoch: api.FinalSessionEpoch,
		Partitions: []api.FetchPartition{{Topic: a.rep.Topic, Partition: a.rep.ID.Partition, MaxBytes: 1 << 20,
			CurrentEpoch: record.NoEpoch, LastFetchedEpoch: record.NoEpoch}}}})
	result := a.Effects.Replies[0].Fetch.Partitions[0]
	a.view = &consumerView{blocked: int(result.LastStable) < len(a.log)}
	aborted, size := map[record.ProducerID]bool{}, result.Size()
	for offset, e := range a.log {
		if size -= a.rep.Ring.Bytes(record.Offset(offset), record.Offset(offset+1)); size < 0 {
			break
		}
		for _, x := range result.Aborted {
			aborted[x.Producer] = aborted[x.Producer] || int(x.First) == offset
		}
		if e.value == '-' {
			aborted[e.producer] = false
		} else if e.value != '+' && !aborted[e.producer] {
			a.view.values += string(e.value)
		}
	}
	return a.view
}
