package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// These are the special ListOffsets timestamps that request the latest and the earliest offset.
const (
	latest   = -1
	earliest = -2
)

// topic is the drill's model of one of its topics.
type topic struct {
	name   string
	values [][]string    // by partition and offset; "" stands for a transaction marker
	start  map[int32]int // the log start offset, by partition
}

// producer is an idempotent producer.
type producer struct {
	transactionalID *string
	id              int64
	epoch           int16
	sequences       map[string]int32 // the next sequence number, by topic and partition
}

func (d *Drill) newProducer() producer {
	resp := call[*kmsg.InitProducerIDResponse](d, d.anyBroker, kmsg.NewPtrInitProducerIDRequest())
	return producer{id: resp.ProducerID, epoch: resp.ProducerEpoch, sequences: map[string]int32{}}
}

// request returns a Produce request with one record. skip is added to the producer's next sequence number.
func (p *producer) request(topic string, partition, skip int32, value string) *kmsg.ProduceRequest {
	spec := record.PlainSpec(0)
	spec.ProducerID, spec.ProducerEpoch = record.ProducerID(p.id), p.epoch
	spec.BaseSequence = p.sequences[fmt.Sprint(topic, "-", partition)] + skip
	if p.transactionalID != nil {
		spec.Attributes = record.AttrTransactional
	}
	req := produceRequest(topic, partition, spec, scenario.WallBase, nil, value)
	req.TransactionID = p.transactionalID
	return req
}

func produceRequest(topic string, partition int32, spec record.Spec, at record.UnixMillis, key []byte,
	value string) *kmsg.ProduceRequest {
	var b record.Builder
	b.Reset(spec)
	b.Append(at, key, []byte(value), nil)
	batch, err := b.Build(nil)
	if err != nil {
		panic(err) // an uncompressed batch with one record always builds
	}
	return requests.Produce(topic, partition, -1, timeoutMs, batch.Data)
}

// produce appends a record, and returns the request.
func (d *Drill) produce(p *producer, t *topic, partition int32) *kmsg.ProduceRequest {
	value := fmt.Sprint("v", len(t.values[partition]))
	req := p.request(t.name, partition, 0, value)
	resp := call[*kmsg.ProduceResponse](d, d.leader(t.name, partition), req)
	d.expectEnd("offset of a new record", t, partition, resp.Topics[0].Partitions[0].BaseOffset)
	p.sequences[fmt.Sprint(t.name, "-", partition)]++
	t.values[partition] = append(t.values[partition], value)
	return req
}

func fetchRequest(topic string, partition int32, offset int) *kmsg.FetchRequest {
	return requests.Fetch(topic, partition, int64(offset), 1<<20)
}

// valuesOf decodes the complete batches of a Fetch response, each of which has one record.
func valuesOf(resp *kmsg.FetchResponse) (values []string) {
	for data := resp.Topics[0].Partitions[0].RecordBatches; ; {
		var b kmsg.RecordBatch
		var r kmsg.Record
		if b.ReadFrom(data) != nil {
			return values
		}
		if data = data[12+b.Length:]; r.ReadFrom(b.Records) != nil {
			continue // compaction has emptied the batch
		}
		if record.Attributes(b.Attributes)&record.AttrControl != 0 {
			r.Value = nil
		}
		values = append(values, string(r.Value))
	}
}

func (d *Drill) listOffset(req *kmsg.ListOffsetsRequest) int64 {
	to := d.leader(req.Topics[0].Topic, req.Topics[0].Partitions[0].Partition)
	return call[*kmsg.ListOffsetsResponse](d, to, req).Topics[0].Partitions[0].Offset
}

// expectEnd compares an offset with the end of the partition in the drill's model. A new transaction coordinator may
// repeat a marker, so once the partition has a marker, the model assumes that unexpected offsets are markers too.
// readAll later verifies that assumption.
func (d *Drill) expectEnd(what string, t *topic, partition int32, end int64) {
	for slices.Contains(t.values[partition], "") && int64(len(t.values[partition])) < end {
		t.values[partition] = append(t.values[partition], "")
	}
	d.expectEqual(what, end, len(t.values[partition]))
}

// readAll compares a partition with the model.
func (d *Drill) readAll(t *topic, partition int32) {
	d.expectEnd("latest offset", t, partition, d.listOffset(requests.ListOffsets(t.name, partition, latest)))
	want := t.values[partition]
	got := slices.Clone(want[:t.start[partition]])
	for len(got) < len(want) {
		sent := d.w.Now
		more := valuesOf(call[*kmsg.FetchResponse](d, d.leader(t.name, partition),
			fetchRequest(t.name, partition, len(got))))
		if got = append(got, more...); len(more) == 0 && sent >= d.stableAt { // a new leader's high watermark may lag
			break
		}
	}
	d.expectEqual(fmt.Sprintf("records of %s-%d", t.name, partition), got, want)
}

// writablePartitions returns the partitions of the drill's main topic that the outage leaves writable.
func (d *Drill) writablePartitions() (list []int32) {
	t, _ := d.image().Topic(d.mainTopic.name)
	for i := range int32(len(t.Partitions)) {
		if d.writable(t, i) {
			list = append(list, i)
		}
	}
	return list
}

func (d *Drill) anyPartition() int32 { return scenario.Pick(&d.rng, d.writablePartitions()...) }

// checkRecords writes to every partition and reads it back.
func checkRecords(d *Drill) {
	for _, partition := range d.writablePartitions() {
		d.produce(&d.writer, d.mainTopic, partition)
		d.readAll(d.mainTopic, partition)
	}
}

// checkLongPoll verifies that a fetch that waits on an idle partition returns as soon as there is a record.
func checkLongPoll(d *Drill) {
	d.awaitStable()
	partition := d.anyPartition()
	req := fetchRequest(d.mainTopic.name, partition, len(d.mainTopic.values[partition]))
	req.MinBytes, req.MaxWaitMillis = 1, timeoutMs
	d.pickVersion(req)
	c := d.send(d.leader(d.mainTopic.name, partition)(), req)
	d.sleep(latencyBound)
	d.produce(&d.writer, d.mainTopic, partition)
	resp, problem := d.awaitResponse(c, step{req: req, allowedWait: d.w.Now - c.sent})
	if problem != "" {
		d.fail("no-cause", "a waiting fetch failed although the nodes that it needs are healthy: %s", problem)
	}
	values := d.mainTopic.values[partition]
	d.expectEqual("records of a waiting fetch", valuesOf(resp.(*kmsg.FetchResponse)), values[len(values)-1:])
}

// checkDeleteRecords deletes the oldest record of a partition.
func checkDeleteRecords(d *Drill) {
	t, partition := d.mainTopic, d.anyPartition()
	to, start := d.leader(t.name, partition), t.start[partition]+1
	// The leader responds when its followers have reported the new log start offset in a fetch.
	d.do(step{to: to, req: requests.DeleteRecords(t.name, partition, int64(start), timeoutMs),
		allowedWait: 2 * d.followerDelay()})
	t.start[partition] = start
	described, _ := d.image().Topic(t.name)
	for _, id := range described.Partitions[partition].Isr {
		s, _ := d.node(id).P.Core.Look(stream.ID{Topic: described.ID, Partition: partition})
		d.expectEqual("log start offset on "+d.node(id).Name+" after DeleteRecords", s.LogStart, start)
	}
	d.listOffset(requests.ListOffsets(t.name, partition, earliest))
	d.expectError("an offset below the log start", errcode.OffsetOutOfRange, to,
		fetchRequest(t.name, partition, start-1))
	d.readAll(t, partition)
}

// produceDuringFailure verifies that writes complete exactly once although a node fails while they are in flight.
func (d *Drill) produceDuringFailure() {
	d.failSoon()
	if !d.w.Opt.Hardships.Forgets { // a retry is a duplicate if the producer ID expires during the failover
		checkRecords(d)
	}
}
