package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// compactionClient writes keyed records to its own compacted topic. Many are transactional, and the client writes their
// markers itself, in place of a transaction coordinator. It has one request in flight at a time, and retries each until
// it has a definite result. It therefore knows the whole log, and checks everything that it reads (T2, T3, T7).
type compactionClient struct {
	pacing
	client      *Client
	line        *Line
	rng         prng.Source
	opsLeft     int  // operations left in the fault phase
	topicExists bool // the topic exists
	readDue     bool // compaction has just replaced a segment, so a read is due

	request   func() kmsg.Request // builds the current request; kept until it has a definite result
	producers [3]modelProducer    // the first producer is not transactional
	log       map[record.Offset]modelRecord
	offsets   []record.Offset // the keys of log, ascending
	builder   record.Builder

	all      readCursor // the final read of the whole log
	reads    *readCursor
	finished bool
}

type modelProducer struct {
	id         record.ProducerID
	epoch      int16
	next       int32 // next sequence number
	open       []record.Offset
	noMoreTxns bool // a marker's result is unknown; a late copy could end a later transaction, so none follows
}

type modelRecord struct {
	key, value string
	tombstone  bool
	state      recordState
}

type recordState uint8

const (
	recordCommitted recordState = iota
	recordOpen
	recordAborted
)

const (
	KeptTopic     = "kept"
	compactedKeys = 60 // more than the cleaner's smallest offset map can hold
)

func newCompactionClient(c *Client) *compactionClient {
	k := &compactionClient{client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForKeeper+1), opsLeft: c.opt.Keeps,
		log: map[record.Offset]modelRecord{}}
	for i := range k.producers {
		k.producers[i].id = 1<<40 + record.ProducerID(i)
	}
	return k
}

func (k *compactionClient) Poll(now Time) kmsg.Request {
	w := k.client.W
	if k.waits(now) || w.Phase > cluster.PhaseDrain || k.finished {
		return nil
	}
	if k.topicExists && w.redirectToLeader(k.line, KeptTopic, 0) {
		k.nextAt = now + 100*Millisecond
		return nil
	}
	if k.request == nil {
		if k.request = k.next(); k.request == nil {
			return nil
		}
	}
	k.busy = true
	return k.request()
}

// next chooses the next request. After the faults have stopped, it ends the open transactions and reads the whole log.
func (k *compactionClient) next() func() kmsg.Request {
	w := k.client.W
	i := k.rng.IntN(len(k.producers))
	p := &k.producers[i]
	switch {
	case !k.topicExists:
		return k.create
	case w.Phase == cluster.PhaseDrain:
		if i = slices.IndexFunc(k.producers[:], func(p modelProducer) bool { return len(p.open) > 0 }); i >= 0 {
			return k.endTxn(&k.producers[i])
		}
		k.reads = &k.all
		k.all.isolation = 1
		return k.read
	case k.readDue && len(k.offsets) > 0:
		k.readDue = false
		k.reads = &readCursor{next: k.offsets[len(k.offsets)-1-k.rng.IntN(min(len(k.offsets), stream.RingSize))],
			once: true}
		return k.read
	case k.opsLeft == 0:
		return nil
	}
	if k.opsLeft--; k.opsLeft%4 == 0 {
		k.checkReplicas()
	}
	k.nextAt = w.Now + Time(k.rng.N(uint64(w.Opt.Safety)/uint64(k.client.opt.Keeps)))
	switch choice := k.rng.IntN(10); {
	case choice < 2 && len(p.open) > 0:
		return k.endTxn(p)
	case choice < 4 && len(k.offsets) > 0:
		k.reads = &readCursor{next: k.offsets[k.rng.IntN(len(k.offsets))], isolation: int8(k.rng.IntN(2)), once: true}
		return k.read
	}
	return k.produce(p, i > 0 && !p.noMoreTxns)
}

// onCompacted makes the client read near the end of its log at once. The core may not know yet that a compacted file
// has replaced segments there, so it may still refer to the old segments.
func (k *compactionClient) onCompacted() {
	if k.client.W.Phase != cluster.PhaseSafety || k.request != nil {
		return
	}
	k.readDue, k.nextAt = true, k.client.W.Now
	k.client.poke()
}

func (k *compactionClient) create() kmsg.Request {
	tombstonesMs := "86400000"
	if k.losesTombstones() {
		tombstonesMs = "0"
	}
	replicas := min(3, len(k.client.W.Bootstrap()))
	return requests.Version(7, requests.CreateTopic(KeptTopic, 1, replicas, k.client.opt.TimeoutMs,
		"cleanup.policy", "compact", "internal.segment.bytes", "700", "flush.messages", "1",
		"min.cleanable.dirty.ratio", "0.1", "delete.retention.ms", tombstonesMs))
}

// losesTombstones reports whether compaction removes tombstones immediately. An outdated replica of an earlier release
// would then bring deleted keys back.
func (k *compactionClient) losesTombstones() bool {
	return k.client.W.Opt.Seed%2 == 0 && k.client.W.Opt.Profile.Name != scenario.Upgrade
}

// produce returns a request that writes one batch, optionally in a transaction.
func (k *compactionClient) produce(p *modelProducer, transactional bool) func() kmsg.Request {
	spec := record.PlainSpec(record.Attributes(scenario.Pick(&k.rng, record.CodecNone, record.CodecNone,
		record.CodecLZ4)))
	spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = p.id, p.epoch, p.next
	if transactional {
		spec.Attributes |= record.AttrTransactional
	}
	k.builder.Reset(spec)
	for range scenario.Between(&k.rng, 1, 5) {
		var value []byte
		if k.rng.IntN(4) > 0 {
			value = fmt.Appendf(nil, "%d of %d.%d", k.rng.IntN(1_000_000), p.id, p.next+k.builder.Count())
		}
		k.builder.Append(scenario.WallBase, fmt.Appendf(nil, "key-%d", k.rng.IntN(compactedKeys)), value, nil)
	}
	b, err := k.builder.Build(k.client.W.Codec)
	if err != nil {
		panic("invariant: cannot build a batch: " + err.Error())
	}
	data := slices.Clone(b.Data)
	return func() kmsg.Request {
		req := requests.Version(8, requests.Produce(KeptTopic, 0, -1, k.client.opt.TimeoutMs, slices.Clone(data)))
		if transactional {
			req.TransactionID = new("keeper")
		}
		return req
	}
}

// endTxn returns a request that commits or aborts a transaction. It uses either transaction protocol; in protocol 2,
// each marker bumps the producer epoch.
func (k *compactionClient) endTxn(p *modelProducer) func() kmsg.Request {
	m := kmsg.NewWriteTxnMarkersRequestMarker()
	m.ProducerID, m.ProducerEpoch, m.Committed, m.CoordinatorEpoch = int64(p.id), p.epoch, k.rng.IntN(3) > 0, 1
	m.TransactionVersion = 1
	if k.rng.IntN(2) == 0 {
		m.ProducerEpoch, m.TransactionVersion = p.epoch+1, 2
	}
	m.Topics = []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: KeptTopic, Partitions: []int32{0}}}
	return func() kmsg.Request {
		req := kmsg.NewPtrWriteTxnMarkersRequest()
		req.SetVersion(2)
		req.Markers = []kmsg.WriteTxnMarkersRequestMarker{m}
		return req
	}
}

func (k *compactionClient) Answered(req kmsg.Request, resp kmsg.Response) {
	k.busy = false
	switch a := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		if code := errcode.Code(a.Topics[0].ErrorCode); code == errcode.None || code == errcode.TopicAlreadyExists {
			k.topicExists, k.request = true, nil
		}
		k.nextAt = k.client.W.Now + 50*Millisecond
	case *kmsg.ProduceResponse:
		p := &a.Topics[0].Partitions[0]
		if k.succeeded("a batch", errcode.Code(p.ErrorCode)) {
			k.recordBatch(req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records, record.Offset(p.BaseOffset))
		}
	case *kmsg.WriteTxnMarkersResponse:
		if k.succeeded("a marker", errcode.Code(a.Markers[0].Topics[0].Partitions[0].ErrorCode)) {
			k.recordMarker(&req.(*kmsg.WriteTxnMarkersRequest).Markers[0])
		}
	case *kmsg.FetchResponse:
		k.onFetch(a)
	}
}

// succeeded reports whether a request succeeded. It schedules a retry after a retriable error, and fails the run after
// any other error.
func (k *compactionClient) succeeded(what string, code errcode.Code) bool {
	switch code {
	case errcode.None:
		k.request = nil
		return true
	case errcode.UnknownTopicOrPartition, errcode.NotLeaderOrFollower, errcode.RequestTimedOut, errcode.KafkaStorageError, errcode.NotEnoughReplicas, errcode.NotEnoughReplicasAppend:
		k.nextAt = k.client.W.Now + 100*Millisecond
		return false
	}
	k.client.W.Fail(cluster.Correctness, "T5",
		fmt.Sprintf("%s for topic %s was rejected with a non-retriable error: %v",
			what, KeptTopic, code))
	return false
}

// recordBatch adds an acknowledged batch to the model.
func (k *compactionClient) recordBatch(data []byte, base record.Offset) {
	b, err := record.ParseHeader(data)
	if err != nil {
		panic("invariant: cannot parse a batch that the simulator built: " + err.Error())
	}
	p := k.producer(b.ProducerID)
	p.next += b.Count
	transactional := b.Attributes&record.AttrTransactional != 0
	for records := b.Records(k.client.W.Codec, nil); records.Next(); {
		r, at := &records.Record, base+record.Offset(records.Record.OffsetDelta)
		if old, taken := k.log[at]; taken {
			k.client.W.Fail(cluster.Correctness, "T7",
				fmt.Sprintf("the broker assigned offset %d of topic %s to a record with key %s, but that offset "+
					"already holds the record %s=%s",
					at, KeptTopic, r.Key, old.key, old.value))
			return
		}
		entry := modelRecord{key: string(r.Key), value: string(r.Value), tombstone: r.Value == nil}
		if transactional {
			entry.state = recordOpen
			p.open = append(p.open, at)
		}
		k.log[at] = entry
		k.offsets = append(k.offsets, at)
	}
}

func (k *compactionClient) producer(id record.ProducerID) *modelProducer {
	return &k.producers[id-k.producers[0].id]
}

// recordMarker applies the end of a transaction to the model.
func (k *compactionClient) recordMarker(m *kmsg.WriteTxnMarkersRequestMarker) {
	p := k.producer(record.ProducerID(m.ProducerID))
	for _, at := range p.open {
		r := k.log[at]
		if r.state = recordAborted; m.Committed {
			r.state = recordCommitted
		}
		k.log[at] = r
	}
	if p.open = nil; m.ProducerEpoch > p.epoch {
		p.epoch, p.next = m.ProducerEpoch, 0
	}
}

func (k *compactionClient) Lost() {
	if k.busy && k.request != nil {
		if m, ok := k.request().(*kmsg.WriteTxnMarkersRequest); ok && m.Markers[0].TransactionVersion < 2 {
			k.producer(record.ProducerID(m.Markers[0].ProducerID)).noMoreTxns = true
		}
	}
	k.busy = false
}

func (k *compactionClient) Unfinished() string {
	if k.finished {
		return ""
	}
	return fmt.Sprintf("the consumer of the compacted topic has not finished; it has read only up to offset %d",
		k.all.next)
}
