package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// keeper writes records with keys to a compacted topic of its own, many of them in transactions, which it ends as a coordinator would: there is none yet. It asks for one thing after another, and for each
// again until it hears what became of it; so it knows the whole log, and judges all that it reads (T2, T3, T7).
type keeper struct {
	c     *Client
	line  *Line
	rng   prng.Source
	left  int  // things to do before faults stop
	there bool // the topic is
	again Time
	busy  bool
	looks bool // a file of the log has just been replaced

	ask       func() kmsg.Request // what is under way, until it is answered for good
	producers [3]keptProducer     // the first writes without transactions
	log       map[record.Offset]keptRecord
	order     []record.Offset // of log, rising
	builder   record.Builder

	all      keptReading // the whole log, at the end
	reads    *keptReading
	finished bool
}

type keptProducer struct {
	id    record.ProducerID
	epoch int16
	next  int32 // sequence
	open  []record.Offset
	last  bool // a marker's fate was unclear: a late copy may end a later transaction, so there is none
}

type keptRecord struct {
	key, value string
	tombstone  bool
	state      keptState
}

type keptState uint8

const (
	keptCommitted keptState = iota
	keptOpen
	keptAborted
)

const (
	KeptTopic = "kept"
	keptKeys  = 60 // more than the least map of a cleaner has room for
)

func newKeeper(c *Client) *keeper {
	k := &keeper{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForKeeper+1), left: c.opt.Keeps,
		log: map[record.Offset]keptRecord{}}
	for i := range k.producers {
		k.producers[i].id = 1<<40 + record.ProducerID(i)
	}
	return k
}

func (k *keeper) Poll(now Time) kmsg.Request {
	w := k.c.W
	if k.busy || now < k.again || w.Phase > cluster.PhaseDrain || k.finished {
		return nil
	}
	if k.there && w.notAt(k.line, KeptTopic, 0) {
		k.again = now + 100*Millisecond
		return nil
	}
	if k.ask == nil {
		if k.ask = k.next(); k.ask == nil {
			return nil
		}
	}
	k.busy = true
	return k.ask()
}

// next draws what to do. When faults have stopped, open transactions are ended and all is read.
func (k *keeper) next() func() kmsg.Request {
	w := k.c.W
	i := k.rng.IntN(len(k.producers))
	p := &k.producers[i]
	switch {
	case !k.there:
		return k.create
	case w.Phase == cluster.PhaseDrain:
		if i = slices.IndexFunc(k.producers[:], func(p keptProducer) bool { return len(p.open) > 0 }); i >= 0 {
			return k.end(&k.producers[i])
		}
		k.reads = &k.all
		k.all.isolation = 1
		return k.read
	case k.looks && len(k.order) > 0:
		k.looks = false
		k.reads = &keptReading{next: k.order[len(k.order)-1-k.rng.IntN(min(len(k.order), stream.RingSize))], once: true}
		return k.read
	case k.left == 0:
		return nil
	}
	k.left--
	k.again = w.Now + Time(k.rng.N(uint64(w.Opt.Safety)/uint64(k.c.opt.Keeps)))
	switch draw := k.rng.IntN(10); {
	case draw < 2 && len(p.open) > 0:
		return k.end(p)
	case draw < 4 && len(k.order) > 0:
		k.reads = &keptReading{next: k.order[k.rng.IntN(len(k.order))], isolation: int8(k.rng.IntN(2)), once: true}
		return k.read
	}
	return k.put(p, i > 0 && !p.last)
}

// compacted has the keeper read near the end of its log at once: the core may not have heard yet that a compacted file took the place of segments there, and names these.
func (k *keeper) compacted() {
	if k.c.W.Phase != cluster.PhaseSafety || k.ask != nil {
		return
	}
	k.looks, k.again = true, k.c.W.Now
	k.c.poke()
}

func (k *keeper) create() kmsg.Request {
	w := k.c.W
	req := kmsg.NewPtrCreateTopicsRequest()
	req.SetVersion(7)
	req.TimeoutMillis = k.c.opt.TimeoutMs
	t := kmsg.NewCreateTopicsRequestTopic()
	brokers := 0
	for i := range w.Opt.Nodes {
		if w.Opt.Nodes[i].Broker {
			brokers++
		}
	}
	t.Topic, t.NumPartitions, t.ReplicationFactor = KeptTopic, 1, int16(min(3, brokers))
	configs := [][2]string{{"cleanup.policy", "compact"}, {"internal.segment.bytes", "700"}, {"flush.messages", "1"}, {"min.cleanable.dirty.ratio", "0.1"}, {"delete.retention.ms", "86400000"}}
	if k.losesTombstones() {
		configs[4][1] = "0"
	}
	for _, c := range configs {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: c[0], Value: &c[1]})
	}
	req.Topics = append(req.Topics, t)
	return req
}

// losesTombstones reports whether compaction removes tombstones at once. With several replicas one that was away would bring deleted keys back.
func (k *keeper) losesTombstones() bool { return k.c.W.Alone() && k.c.W.Opt.Seed%2 == 0 }

// put writes a batch, within a transaction or not.
func (k *keeper) put(p *keptProducer, transactional bool) func() kmsg.Request {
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
		k.builder.Append(scenario.WallBase, fmt.Appendf(nil, "key-%d", k.rng.IntN(keptKeys)), value, nil)
	}
	b, err := k.builder.Build(k.c.W.Codec)
	if err != nil {
		panic("invariant: cannot build a batch: " + err.Error())
	}
	data := slices.Clone(b.Data)
	return func() kmsg.Request {
		req := kmsg.NewPtrProduceRequest()
		req.SetVersion(8)
		req.Acks, req.TimeoutMillis = -1, k.c.opt.TimeoutMs
		if transactional {
			id := "keeper"
			req.TransactionID = &id
		}
		t := kmsg.NewProduceRequestTopic()
		t.Topic = KeptTopic
		t.Partitions = append(t.Partitions, kmsg.ProduceRequestTopicPartition{Records: slices.Clone(data)})
		req.Topics = append(req.Topics, t)
		return req
	}
}

// end commits or aborts, by either protocol: in the later one each end raises the producer's epoch.
func (k *keeper) end(p *keptProducer) func() kmsg.Request {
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

func (k *keeper) Answered(asked kmsg.Request, resp kmsg.Response) {
	k.busy = false
	switch a := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		if code := errcode.Code(a.Topics[0].ErrorCode); code == errcode.None || code == errcode.TopicAlreadyExists {
			k.there, k.ask = true, nil
		}
		k.again = k.c.W.Now + 50*Millisecond
	case *kmsg.ProduceResponse:
		p := &a.Topics[0].Partitions[0]
		if k.definite("a batch", errcode.Code(p.ErrorCode)) {
			k.wrote(asked.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records, record.Offset(p.BaseOffset))
		}
	case *kmsg.WriteTxnMarkersResponse:
		if k.definite("a marker", errcode.Code(a.Markers[0].Topics[0].Partitions[0].ErrorCode)) {
			k.ended(&asked.(*kmsg.WriteTxnMarkersRequest).Markers[0])
		}
	case *kmsg.FetchResponse:
		k.fetched(a)
	}
}

// definite reports whether something was carried out. What passes is asked for again; any other answer is one that cannot be.
func (k *keeper) definite(what string, code errcode.Code) bool {
	switch code {
	case errcode.None:
		k.ask = nil
		return true
	case errcode.UnknownTopicOrPartition, errcode.NotLeaderOrFollower, errcode.RequestTimedOut, errcode.KafkaStorageError, errcode.NotEnoughReplicas, errcode.NotEnoughReplicasAppend:
		k.again = k.c.W.Now + 100*Millisecond
		return false
	}
	k.c.W.Fail(cluster.Correctness, "T5", fmt.Sprintf("%s for topic %s was rejected with a non-retriable error: %v",
		what, KeptTopic, code))
	return false
}

// wrote enters an acknowledged batch.
func (k *keeper) wrote(data []byte, base record.Offset) {
	b, err := record.ParseHeader(data)
	if err != nil {
		panic("invariant: cannot parse a batch that the simulator built: " + err.Error())
	}
	p := k.producer(b.ProducerID)
	p.next += b.Count
	transactional := b.Attributes&record.AttrTransactional != 0
	for records := b.Records(k.c.W.Codec, nil); records.Next(); {
		r, at := &records.Record, base+record.Offset(records.Record.OffsetDelta)
		if old, taken := k.log[at]; taken {
			k.c.W.Fail(cluster.Correctness, "T7",
				fmt.Sprintf("the broker assigned offset %d of topic %s to a record with key %s, but that offset "+
					"already holds the record %s=%s",
					at, KeptTopic, r.Key, old.key, old.value))
			return
		}
		kept := keptRecord{key: string(r.Key), value: string(r.Value), tombstone: r.Value == nil}
		if transactional {
			kept.state = keptOpen
			p.open = append(p.open, at)
		}
		k.log[at] = kept
		k.order = append(k.order, at)
	}
}

func (k *keeper) producer(id record.ProducerID) *keptProducer {
	return &k.producers[id-k.producers[0].id]
}

// ended enters the end of a transaction.
func (k *keeper) ended(m *kmsg.WriteTxnMarkersRequestMarker) {
	p := k.producer(record.ProducerID(m.ProducerID))
	for _, at := range p.open {
		r := k.log[at]
		if r.state = keptAborted; m.Committed {
			r.state = keptCommitted
		}
		k.log[at] = r
	}
	if p.open = nil; m.ProducerEpoch > p.epoch {
		p.epoch, p.next = m.ProducerEpoch, 0
	}
}

func (k *keeper) Lost() {
	if k.busy && k.ask != nil {
		if m, ok := k.ask().(*kmsg.WriteTxnMarkersRequest); ok && m.Markers[0].TransactionVersion < 2 {
			k.producer(record.ProducerID(m.Markers[0].ProducerID)).last = true
		}
	}
	k.busy = false
}

func (k *keeper) Deadline(now Time) (Time, bool) { return k.again, k.again > now }

func (k *keeper) Unfinished() string {
	if k.finished {
		return ""
	}
	return fmt.Sprintf("the consumer of the compacted topic has not finished; it has read only up to offset %d",
		k.all.next)
}

// notAt reports whether another node leads a partition than a line leads to: then the line goes there.
func (w *Driver) notAt(l *Line, topic string, partition int32) bool {
	if w.Alone() {
		return false
	}
	leader, _, ok := w.Leads(topic, partition)
	if !ok || l.Ch != nil && leader == l.Ch.Node {
		return !ok
	}
	l.to = func() string { return leader.Address(false) }
	l.drop("another node leads")
	return true
}
