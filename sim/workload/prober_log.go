package workload

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// logProber sends requests about logs, producers and transactions. It reads any topic. It follows the protocol in most
// requests, so that it gets far enough to break each rule in the others.
type logProber struct {
	prober
	id       string // its transactional ID
	img      *image.Image
	producer [2]probedProducer // without and with the transactional ID
	sent     [][]byte          // its last batches, for retries
	session  *kmsg.FetchRequest
	left     int // requests until it chooses another broker
}

type probedProducer struct {
	id       int64
	epoch    int16
	sequence [2]int32 // by partition
}

// addLogProbers adds the probers for partition logs, producers and transactions.
func (c *Client) addLogProbers() {
	for i, name := range []string{"pl", "pm", "pl" + guestName} {
		p := &logProber{id: name, producer: [2]probedProducer{{id: -1, epoch: -1}, {id: -1, epoch: -1}}}
		p.w, p.rng = c.W, scenario.Source(c.W.Opt.Seed, scenario.ForProbes+0x10+scenario.Purpose(i))
		p.line = c.add(name, p)
		p.line.to = p.broker
	}
}

// broker returns the address of the prober's transaction coordinator, of a leader of its topic, or of any broker.
func (p *logProber) broker() string {
	p.left = 5 + p.rng.IntN(40)
	topic, partition := cluster.ProbedLogTopic, int32(p.rng.IntN(2))
	if p.img != nil && p.flag() {
		if t, ok := p.img.Topic(config.TransactionsTopic); ok {
			topic, partition = t.Name, coordinator.PartitionFor(p.id, int32(len(t.Partitions)))
		}
	}
	if leader, _, ok := p.w.Leads(topic, partition); ok && !p.rarely() {
		return leader.Address(false)
	}
	return scenario.Pick(&p.rng, p.w.Bootstrap()...)
}

func (p *logProber) rarely() bool { return p.rng.IntN(8) == 0 }

// near returns a number, or rarely one next to it.
func near[T int16 | int32 | int64](p *logProber, n T) T {
	if p.rarely() {
		return n + T(2*p.rng.IntN(2)-1)
	}
	return n
}

func (p *logProber) Poll(now Time) kmsg.Request {
	process := p.line.Ch.Node.P
	if p.busy || now < p.nextAt || p.w.Phase != cluster.PhaseSafety || process == nil || process.View.Image == nil {
		return nil
	}
	if p.left--; p.left < 0 && !p.w.Alone() {
		p.line.drop("for another broker")
		return nil
	}
	p.busy, p.nextAt, p.img = true, now+Time(p.rng.N(p.maxPause())), process.View.Image
	req := p.logRequest()
	if p.w.Opt.Unusual {
		req = p.makeUnusual(req)
	}
	if served, _ := api.Lookup(api.Key(req.Key())); req.GetVersion() == 0 {
		req.SetVersion(p.version(served.Min, served.Max))
	}
	return req
}

func (p *logProber) Lost() { p.busy, p.session = false, nil }

func (p *logProber) Answered(req kmsg.Request, resp kmsg.Response) {
	p.busy = false
	switch r := resp.(type) {
	case *kmsg.InitProducerIDResponse:
		if id := req.(*kmsg.InitProducerIDRequest).TransactionalID; r.ErrorCode == 0 && id == nil {
			p.producer[0] = p.newProducer(r.ProducerID)
		} else if r.ErrorCode == 0 && *id == p.id {
			p.producer[1] = probedProducer{id: r.ProducerID, epoch: r.ProducerEpoch}
		}
	case *kmsg.EndTxnResponse:
		if r.ErrorCode == 0 && r.ProducerID >= 0 && !p.rarely() {
			p.producer[1] = probedProducer{id: r.ProducerID, epoch: r.ProducerEpoch}
		}
	case *kmsg.ProduceResponse:
		result := r.Topics[0].Partitions[0]
		b, _ := record.ParseHeader(req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records)
		for i := range p.producer {
			if q := &p.producer[i]; result.ErrorCode == 0 && q.id == int64(b.ProducerID) && b.ProducerEpoch >= q.epoch {
				q.epoch, q.sequence[result.Partition] = b.ProducerEpoch,
					laterSequence(q.sequence[result.Partition], record.AddSequence(b.BaseSequence, b.Count))
			}
		}
	case *kmsg.FetchResponse:
		if p.session = nil; r.SessionID != 0 && r.ErrorCode == 0 {
			p.session = req.(*kmsg.FetchRequest)
			p.session.SessionID = r.SessionID
		}
	}
}

// probedPartition is a partition, with values near its state on the prober's broker.
type probedPartition struct {
	*image.Topic
	index         int32
	epoch, passed int32 // the current leader epoch as a client states it, and any earlier one
	offset        int64
}

// partition returns a partition of the prober's topic or, unless own is set, of any topic. It is rarely unknown.
func (p *logProber) partition(own bool) probedPartition {
	t := p.topic(p.img)
	if mine, ok := p.img.Topic(cluster.ProbedLogTopic); ok && (own || p.flag()) {
		t = mine
	}
	if t.Name == stream.MetadataName {
		t.ID = stream.MetadataTopic
	}
	if own && (t.Name != cluster.ProbedLogTopic || p.rng.IntN(30) == 0) {
		t = &image.Topic{ID: [16]byte{15: 9}, Name: "tx"}
	}
	at := probedPartition{Topic: t, index: int32(p.rng.IntN(max(len(t.Partitions), 1))), epoch: -1}
	if p.rng.IntN(30) == 0 {
		at.index = scenario.Pick(&p.rng, -1, int32(len(t.Partitions))+7)
	} else if len(t.Partitions) > 0 {
		epoch := int32(t.Partitions[at.index].LeaderEpoch)
		at.epoch, at.passed = scenario.Pick(&p.rng, -1, near(p, epoch)), int32(p.rng.IntN(int(epoch)+2))
	}
	s, _ := p.line.Ch.Node.P.Core.Look(stream.ID{Topic: t.ID, Partition: at.index})
	at.offset = near(p, int64(scenario.Pick(&p.rng, s.LogStart, s.HighWatermark, s.LogEnd,
		s.LogStart+record.Offset(p.rng.N(uint64(s.LogEnd-s.LogStart)+1)))))
	return at
}

func (p *logProber) logRequest() kmsg.Request {
	rng, at := &p.rng, p.partition(false)
	if _, ok := p.img.Topic(cluster.ProbedLogTopic); !ok && p.flag() {
		segmentBytes := scenario.Pick(rng, "200", "1000")
		key, value, _ := strings.Cut(scenario.Pick(rng, "message.timestamp.type=LogAppendTime",
			"message.timestamp.before.max.ms=86400000", "cleanup.policy=compact,delete", "cleanup.policy=compact",
			"min.insync.replicas=3"), "=")
		return p.create(cluster.ProbedLogTopic, "internal.segment.bytes", segmentBytes, "max.message.bytes", "400",
			key, value)
	}
	switch kind := rng.IntN(32); {
	case kind < 8:
		return p.produce()
	case kind < 13:
		return p.fetch()
	case kind < 16:
		wall := int64(scenario.WallBase) + int64(rng.N(uint64(p.w.Now/Millisecond)+1))
		list := []kmsg.ListOffsetsRequestTopicPartition{{Partition: at.index, CurrentLeaderEpoch: at.epoch,
			Timestamp: scenario.Pick(rng, wall, wall, -1, -3, -int64(rng.IntN(8)))}}
		if p.rng.IntN(30) == 0 {
			list = append(list, list[0])
		}
		return &kmsg.ListOffsetsRequest{ReplicaID: scenario.Pick[int32](rng, -1, -1, -1, -2), TimeoutMillis: 300,
			IsolationLevel: int8(rng.IntN(2)), Topics: []kmsg.ListOffsetsRequestTopic{{Topic: at.Name,
				Partitions: list}}}
	case kind == 16:
		return &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
			Topic: at.Name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: at.index,
				CurrentLeaderEpoch: at.epoch, LeaderEpoch: near(p, at.passed)}}}}}
	case kind < 19:
		return &kmsg.DescribeProducersRequest{
			Topics: []kmsg.DescribeProducersRequestTopic{{Topic: at.Name, Partitions: []int32{at.index}}}}
	case kind == 19:
		if !config.InternalTopic(at.Name) {
			at = p.partition(true)
		}
		return requests.DeleteRecords(at.Name, at.index, scenario.Pick(rng, at.offset, at.offset/2, -1), 300)
	case kind == 20 && p.flag():
		at = p.partition(true)
		return &kmsg.AlterReplicaLogDirsRequest{Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{
			Dir:    cluster.DirPath(rng.IntN(p.w.Opt.Dirs + 1)),
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: at.Name, Partitions: []int32{at.index}}}}}}
	case kind == 20:
		return &kmsg.DescribeLogDirsRequest{Topics: scenario.Pick(rng, nil,
			[]kmsg.DescribeLogDirsRequestTopic{{Topic: at.Name, Partitions: []int32{at.index}}})}
	}
	return p.txnRequest()
}

// create returns a request for a topic with two partitions, and a replica on up to three brokers.
func (p *logProber) create(name string, configs ...string) kmsg.Request {
	return requests.Version(7, requests.CreateTopic(name, 2, min(len(p.w.Bootstrap()), 3), 300, configs...))
}

// produce returns a new batch, a retry of one of the last seven, or a batch with one defect.
func (p *logProber) produce() kmsg.Request {
	rng, at, spec := &p.rng, p.partition(true), record.PlainSpec(0)
	req := &kmsg.ProduceRequest{Version: p.version(3, api.ProduceBefore),
		TimeoutMillis: scenario.Pick[int32](rng, 1, 300, 300),
		Acks:          scenario.Pick[int16](rng, -1, -1, 1), TransactionID: &p.id}
	if p.img.Feature(image.TransactionVersion) >= 2 && p.flag() {
		req.Version = p.version(12, 13)
	}
	if kind := rng.IntN(3); kind < 2 && p.producer[kind].id >= 0 {
		q := &p.producer[kind]
		spec.ProducerID, spec.ProducerEpoch = record.ProducerID(q.id), near(p, q.epoch)
		if spec.BaseSequence = near(p, q.sequence[at.index&1]); kind == 1 && !p.rarely() {
			spec.Attributes = record.AttrTransactional
		}
	}
	key, value, shift := []byte{byte(rng.IntN(4))}, []byte("v"), record.UnixMillis(0)
	defect := rng.IntN(40)
	switch defect {
	case 0:
		key = nil
	case 1:
		value = make([]byte, 400)
	case 2:
		shift = scenario.Pick[record.UnixMillis](rng, -1, 1) << 35
	case 3:
		spec.Attributes |= scenario.Pick(rng, record.AttrControl, record.Attributes(record.CodecZstd))
	case 4:
		req.Acks = 2
	case 5:
		req.TransactionID = nil
	case 6:
		if t, ok := p.img.Topic(config.TransactionsTopic); ok {
			at.Topic = t
		}
	}
	var builder record.Builder
	builder.Reset(spec)
	for range 1 + rng.IntN(3) {
		builder.Append(p.timestamp()+shift, key, value, nil)
	}
	b, _ := builder.Build(p.w.Codec) // the batch has records, and the codec is known
	switch {
	case defect == 7:
		b.Data[len(b.Data)-2]++
	case defect == 8:
		b.Data = b.Data[:rng.IntN(len(b.Data))]
	case defect >= 32 && len(p.sent) > 0:
		b.Data = scenario.Pick(rng, p.sent...)
	case defect > 8 && b.Idempotent():
		p.sent = append(p.sent[max(len(p.sent)-6, 0):], b.Data)
	}
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: at.Name, TopicID: at.ID,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: at.index, Records: b.Data}}}}
	return req
}

// fetch returns a full fetch, or the next request of the prober's session.
func (p *logProber) fetch() kmsg.Request {
	rng, req := &p.rng, kmsg.NewPtrFetchRequest()
	req.Version, req.IsolationLevel, req.SessionEpoch = p.version(4, 18), int8(rng.IntN(2)), int32(-rng.IntN(2))
	req.ReplicaID, req.MinBytes = scenario.Pick[int32](rng, -1, -1, -1, -2), scenario.Pick[int32](rng, 0, 1, 1000)
	req.MaxWaitMillis, req.MaxBytes = scenario.Pick[int32](rng, 0, 30), scenario.Pick[int32](rng, 1, 300, 1<<20)
	if n := scenario.Pick(rng, p.w.Nodes...); n.Cfg != nil && p.flag() {
		req.Rack = n.Cfg.Rack
	}
	if s := p.session; s != nil {
		if req.SessionID = s.SessionID; !p.rarely() {
			req.Version, req.SessionEpoch = s.Version, near(p, s.SessionEpoch+1)
		}
		if req.SessionEpoch > 0 && p.rarely() { // a session names its topics either by name or by ID
			req.Version = 13 - min(s.Version/13, 1)
		}
		req.IsolationLevel, req.ReplicaID, req.Rack = s.IsolationLevel, s.ReplicaID, s.Rack
		if len(s.Topics) > 0 && p.flag() {
			t := s.Topics[0]
			req.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: t.Topic, TopicID: t.TopicID,
				Partitions: []int32{t.Partitions[0].Partition}}}
		}
	} else if p.rarely() {
		req.SessionID, req.SessionEpoch = 1<<30, 1
	}
	for range rng.IntN(4) {
		at, q := p.partition(false), kmsg.NewFetchRequestTopicPartition()
		q.Partition, q.CurrentLeaderEpoch, q.FetchOffset = at.index, at.epoch, at.offset
		q.LastFetchedEpoch, q.PartitionMaxBytes = scenario.Pick(rng, -1, -1, at.passed),
			scenario.Pick[int32](rng, 1, 300, 1<<20)
		if !slices.ContainsFunc(req.Topics, func(t kmsg.FetchRequestTopic) bool {
			return t.Topic == at.Name || t.TopicID == at.ID
		}) {
			req.Topics = append(req.Topics, kmsg.FetchRequestTopic{Topic: at.Name, TopicID: at.ID,
				Partitions: []kmsg.FetchRequestTopicPartition{q}})
		}
	}
	return req
}

func (p *logProber) txnRequest() kmsg.Request {
	rng, at, q, id := &p.rng, p.partition(true), p.producer[1], p.id
	if p.rng.IntN(20) == 0 {
		id = scenario.Pick(rng, "", "p-unknown")
	}
	q.id, q.epoch = near(p, q.id), near(p, q.epoch)
	_, coordinated := p.img.Topic(config.TransactionsTopic)
	_, grouped := p.img.Topic(config.GroupsTopic)
	switch kind := rng.IntN(14); {
	case !coordinated && p.w.Opt.Txns.Version == 0 && p.line.Ch.Node.Cfg.VerifiesTransactions && p.flag():
		// The broker would create 50 partitions.
		return p.create(config.TransactionsTopic, "cleanup.policy", "compact")
	case kind == 0 || p.producer[0].id < 0 && p.flag():
		return &kmsg.InitProducerIDRequest{ProducerID: near(p, int64(-1)), ProducerEpoch: -1}
	case kind == 1 && p.flag(): // this ID never has a transaction, which could outlast the run
		return &kmsg.InitProducerIDRequest{TransactionalID: kmsg.StringPtr("pother"), ProducerID: -1, ProducerEpoch: -1,
			TransactionTimeoutMillis: near(p, p.line.Ch.Node.Cfg.Transactions.MaxTimeoutMs)}
	case kind < 3 || p.producer[1].id < 0 && p.flag():
		if p.flag() {
			q.id, q.epoch = -1, -1
		}
		return &kmsg.InitProducerIDRequest{TransactionalID: scenario.Pick(rng, &p.id, &p.id, &p.id, new(string)),
			ProducerID: q.id, ProducerEpoch: q.epoch,
			TransactionTimeoutMillis: scenario.Pick[int32](rng, 2000, 2000, 2000, 2000, 300, 0, 1<<30)}
	case kind < 6:
		t := kmsg.AddPartitionsToTxnRequestTopic{Topic: at.Name,
			Partitions: []int32{at.index, 1 - at.index}[:1+rng.IntN(2)]}
		if p.rarely() {
			t.Topic = config.TransactionsTopic
		}
		return &kmsg.AddPartitionsToTxnRequest{Version: p.version(1, 3) + 2*int16(rng.IntN(5)/4), TransactionalID: id,
			ProducerID: q.id, ProducerEpoch: q.epoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{t},
			Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{TransactionalID: id, ProducerID: q.id,
				ProducerEpoch: q.epoch, VerifyOnly: p.flag(), Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{
					{Topic: at.Name, Partitions: t.Partitions}}}}}
	case kind == 6 && grouped:
		return &kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: q.id, ProducerEpoch: q.epoch, Group: p.id}
	case kind < 10:
		return &kmsg.EndTxnRequest{TransactionalID: id, ProducerID: q.id, ProducerEpoch: q.epoch, Commit: p.flag()}
	case kind == 10:
		q = p.producer[rng.IntN(2)]
		return &kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: max(q.id, 0),
			ProducerEpoch: max(near(p, q.epoch), 0), CoordinatorEpoch: int32(-rng.IntN(2)),
			TransactionVersion: int8(rng.IntN(3)),
			Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: at.Name,
				Partitions: []int32{at.index}}}}}}
	case kind == 11:
		return &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id, "pother"}[:1+rng.IntN(2)]}
	}
	return &kmsg.ListTransactionsRequest{TransactionalIDPattern: p.optional("p.", "p", "", "("),
		StateFilters:         scenario.Pick(rng, nil, []string{"Ongoing", "Dead", "Asleep"}, []string{"Empty"}),
		ProducerIDFilters:    scenario.Pick(rng, nil, nil, []int64{q.id}),
		DurationFilterMillis: scenario.Pick[int64](rng, -1, -1, 100)}
}
