package registry

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
	"odradek/sim/clock"
	"odradek/sim/requests"
)

const schemasTopic = "_schemas"

// schemasRecord is a record of the schemas topic with its offset.
type schemasRecord struct {
	state.Record
	offset int64
}

// call sends a request to the cluster. If o.Refused finds an error code in the response, the callback receives it as an
// error.
func (n *node) call(o proto.Operation, then func(kmsg.Response, error)) {
	o.Timeout = int64(n.all.driver.Opt.Registry.Timeout)
	n.onResponse = func(d *proto.Completion) {
		if d.Err == nil && o.Refused != nil && o.Refused(d.Response) != errcode.None {
			then(d.Response, &proto.Error{Topic: schemasTopic, Code: o.Refused(d.Response)})
			return
		}
		then(d.Response, d.Err)
	}
	n.process.Do(o)
}

// load reads the topic before the node serves requests. The first node also creates the topic and
// writes the legacy records.
func (n *node) load() {
	retry := func() { n.after(100*clock.Millisecond, n.load) }
	n.catchUp(func(err error) {
		switch {
		case n.state.View().End() > 0:
			n.begin()
		case n.index > 0:
			retry()
		case err == nil:
			n.appendAt(0, n.all.legacy, func(errcode.Code) { retry() })
		default:
			n.call(n.createTopic(), func(kmsg.Response, error) { retry() })
		}
	})
}

func (n *node) createTopic() proto.Operation {
	o := n.all.driver.Opt
	topic := kmsg.CreateTopicsRequestTopic{Topic: schemasTopic, NumPartitions: 1,
		ReplicationFactor: int16(o.BrokerCount())}
	for _, e := range append(config.SchemasTopicConfigs(), config.Entry{Key: "min.cleanable.dirty.ratio", Value: "0.1"},
		config.Entry{Key: "internal.segment.bytes", Value: strconv.Itoa(o.Registry.SegmentBytes)}) {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: e.Key, Value: &e.Value})
	}
	return proto.Operation{Target: proto.Any(), MaxVersion: -1,
		Request: &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}, TimeoutMillis: 1000}}
}

func (n *node) appendAt(offset int64, records []state.Record, then func(errcode.Code)) {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	for _, r := range records {
		b.Append(0, r.Key, r.Value, []record.Header{{Key: []byte(state.WriteIDHeader), Value: []byte(r.WriteID)}})
	}
	batch, _ := b.Build(nil) // only compression can fail
	o := &n.all.driver.Opt.Registry
	if n.mayCrash() && n.process.Random().IntN(o.LosesReplies) == 0 {
		n.process.LoseReplies()
	}
	produce := proto.AppendAt(schemasTopic, offset, batch.Data, int64(o.Timeout))
	produce.OneTry, produce.Refused = true, nil // as in production, state.Operation decides about resending
	n.call(produce, func(resp kmsg.Response, _ error) {
		code := errcode.Code(proto.AppendResult(resp).ErrorCode)
		if code == errcode.None || code == errcode.OffsetOutOfRange {
			then(code)
			return
		}
		n.latestOffset(-1, func(int64, error) { then(code) }) // makes the client find the current leader
	})
}

// catchUp applies at least the records that are committed now.
func (n *node) catchUp(then func(error)) {
	n.confirmLeader(func(epoch int32, err error) {
		if err != nil {
			n.latestOffset(-1, func(int64, error) { then(err) }) // makes the client find the current leader
			return
		}
		n.latestOffset(epoch, func(end int64, err error) {
			if err != nil {
				then(err)
				return
			}
			n.read(n.state.View().End(), end, nil, then)
		})
	})
}

func (n *node) latestOffset(epoch int32, then func(int64, error)) {
	req := &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: schemasTopic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: epoch, Timestamp: -1}}}}}
	latest := func(r kmsg.Response) *kmsg.ListOffsetsResponseTopicPartition {
		return &r.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
	}
	n.call(proto.Operation{Request: req, Target: proto.Leader(schemasTopic, 0), MaxVersion: 7,
		Refused: func(r kmsg.Response) errcode.Code { return errcode.Code(latest(r).ErrorCode) },
	}, func(resp kmsg.Response, err error) {
		if err != nil {
			then(0, err)
			return
		}
		then(latest(resp).Offset, nil)
	})
}

// read fetches the records up to the end offset and then applies them. Each response can raise the end offset, because
// compaction may have replaced a record below it with a later one.
func (n *node) read(next, end int64, records []schemasRecord, then func(error)) {
	if next >= end {
		n.apply(records, next)
		then(nil)
		return
	}
	req := requests.Fetch(schemasTopic, 0, next, 4000)
	req.MinBytes, req.MaxWaitMillis = 1, 100
	result := func(r kmsg.Response) *kmsg.FetchResponseTopicPartition {
		return &r.(*kmsg.FetchResponse).Topics[0].Partitions[0]
	}
	n.call(proto.Operation{Request: req, Target: proto.Leader(schemasTopic, 0), MaxVersion: 12,
		Refused: func(r kmsg.Response) errcode.Code { return errcode.Code(result(r).ErrorCode) },
	}, func(resp kmsg.Response, err error) {
		if err != nil {
			then(err)
			return
		}
		for batches := record.Batches(result(resp).RecordBatches); batches.Next(); {
			b := &batches.Batch
			for it := b.Records(nil, nil); it.Next(); {
				r := &it.Record
				records = append(records, schemasRecord{offset: int64(b.BaseOffset) + int64(r.OffsetDelta),
					Record: state.Record{Key: r.Key, Value: r.Value, WriteID: string(r.Headers[0].Value)}})
			}
			next = int64(b.NextOffset())
		}
		n.read(next, max(end, result(resp).HighWatermark), records, then)
	})
}

// apply passes records to the state machine. No run is long enough for tombstones to expire, so half of the starting
// nodes see the log as it would be days later: fully compacted, and without tombstones.
func (n *node) apply(records []schemasRecord, end int64) {
	if n.state.View().End() == 0 && n.process.Random().IntN(2) == 0 {
		latest := map[string]int64{}
		for _, r := range records {
			latest[string(r.Key)] = r.offset
		}
		records = slices.DeleteFunc(records, func(r schemasRecord) bool {
			return r.Value == nil || r.offset < latest[string(r.Key)]
		})
	}
	for _, r := range records {
		_ = n.state.Apply(r.offset, r.Record) // the history check detects a skipped or conflicting record
	}
	n.state.Advance(end)
}
