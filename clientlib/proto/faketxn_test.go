package proto

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/errcode"
	"odradek/core/record"
)

// fakeTxns models Kafka's coordinator for one transactional ID. Markers take effect immediately.
type fakeTxns struct {
	t            rapid.TB
	f            *fakeCluster
	version      int16 // transaction.version
	broker       int32 // the coordinator's broker ID
	pid          int64
	epoch        int16
	last         int16 // the previous epoch, valid for a retried request; -1 if none
	state        string
	parts        map[int32]bool
	committed    map[string]bool // the outcome of each record's transaction, by value
	offsets      map[TopicPartition]int64
	pending      map[TopicPartition]int64
	injected     []errcode.Code // error codes for the next responses
	exhaustedPID int64          // the previous producer ID, if its owner may continue; otherwise -1
}

func newFakeTxns(t rapid.TB, f *fakeCluster, version int16) *fakeTxns {
	return &fakeTxns{t: t, f: f, version: version, state: "empty", last: -1, exhaustedPID: -1, parts: map[int32]bool{},
		committed: map[string]bool{},
		offsets:   map[TopicPartition]int64{}, pending: map[TopicPartition]int64{}}
}

func (x *fakeTxns) advertise(resp *kmsg.ApiVersionsResponse) {
	second := int16(0)
	if x.version >= protocolV2 {
		second = 1
	}
	resp.ApiKeys[0].MaxVersion = 11 + second
	for i := range resp.ApiKeys {
		if resp.ApiKeys[i].ApiKey == 22 {
			resp.ApiKeys[i].MaxVersion = 5
		}
	}
	for _, k := range [][2]int16{{10, 6}, {24, 5}, {25, 4}, {26, 4 + second}, {28, 4 + second}} {
		resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: k[0], MaxVersion: k[1]})
	}
	resp.FinalizedFeaturesEpoch = 1
	resp.FinalizedFeatures = append(resp.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: "transaction.version", MaxVersionLevel: x.version, MinVersionLevel: x.version})
}

func (x *fakeTxns) respond(broker int32, req kmsg.Request) kmsg.Response {
	if find, ok := req.(*kmsg.FindCoordinatorRequest); ok {
		resp := req.ResponseKind().(*kmsg.FindCoordinatorResponse)
		resp.Coordinators = append(resp.Coordinators, kmsg.FindCoordinatorResponseCoordinator{Key: find.CoordinatorKeys[0], NodeID: x.broker, Host: "b", Port: 9000 + x.broker})
		return resp
	}
	code := errcode.None
	if broker != x.broker {
		code = errcode.NotCoordinator
	} else if len(x.injected) > 0 {
		code, x.injected = x.injected[0], x.injected[1:]
	}
	switch req := req.(type) {
	case *kmsg.InitProducerIDRequest:
		resp := req.ResponseKind().(*kmsg.InitProducerIDResponse)
		if resp.ErrorCode = int16(code); code == errcode.None {
			resp.ErrorCode = int16(x.init(req))
		}
		resp.ProducerID, resp.ProducerEpoch = x.pid, x.epoch
		return resp
	case *kmsg.AddPartitionsToTxnRequest:
		resp := req.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
		if code == errcode.None {
			code = x.addToTxn(req.ProducerID, req.ProducerEpoch)
		}
		for _, t := range req.Topics {
			out := kmsg.NewAddPartitionsToTxnResponseTopic()
			out.Topic = t.Topic
			for _, p := range t.Partitions {
				x.parts[p] = x.parts[p] || code == errcode.None
				out.Partitions = append(out.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p, ErrorCode: int16(code)})
			}
			resp.Topics = append(resp.Topics, out)
		}
		return resp
	case *kmsg.AddOffsetsToTxnRequest:
		resp := req.ResponseKind().(*kmsg.AddOffsetsToTxnResponse)
		if code == errcode.None {
			code = x.addToTxn(req.ProducerID, req.ProducerEpoch)
		}
		resp.ErrorCode = int16(code)
		return resp
	case *kmsg.TxnOffsetCommitRequest:
		return x.commitOffsets(req, code)
	case *kmsg.EndTxnRequest:
		resp := req.ResponseKind().(*kmsg.EndTxnResponse)
		if code == errcode.None {
			code = x.end(req)
		}
		resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = int16(code), x.pid, x.epoch
		return resp
	}
	panic(fmt.Sprintf("unexpected request %T", req))
}

func (x *fakeTxns) init(req *kmsg.InitProducerIDRequest) errcode.Code {
	switch {
	case x.state == "ongoing":
		x.complete(false)
		x.epoch, x.last = x.epoch+1, -1
		return concurrentTransactions
	case req.ProducerEpoch >= 0 && req.ProducerEpoch == x.last:
		return errcode.None
	case req.ProducerEpoch >= 0 && req.ProducerEpoch != x.epoch:
		return producerFenced
	}
	x.epoch, x.last, x.state = x.epoch+1, req.ProducerEpoch, "empty"
	return errcode.None
}

// addToTxn validates the producer, and marks the transaction as ongoing.
func (x *fakeTxns) addToTxn(pid int64, epoch int16) errcode.Code {
	switch {
	case pid != x.pid:
		return invalidProducerIDMapping
	case epoch != x.epoch:
		return producerFenced
	}
	x.state = "ongoing"
	return errcode.None
}

func (x *fakeTxns) commitOffsets(req *kmsg.TxnOffsetCommitRequest, code errcode.Code) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.TxnOffsetCommitResponse)
	if code == errcode.None && req.GetVersion() >= txnCommitV2 {
		code = x.addToTxn(req.ProducerID, req.ProducerEpoch)
	}
	if code == errcode.None && (x.state != "ongoing" || req.ProducerEpoch != x.epoch) {
		code = errcode.InvalidProducerEpoch
	}
	for _, t := range req.Topics {
		out := kmsg.NewTxnOffsetCommitResponseTopic()
		out.Topic = t.Topic
		for _, p := range t.Partitions {
			if code == errcode.None {
				x.pending[TopicPartition{t.Topic, p.Partition}] = p.Offset
			}
			out.Partitions = append(out.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

func (x *fakeTxns) end(req *kmsg.EndTxnRequest) errcode.Code {
	done := map[bool]string{true: "committed", false: "aborted"}[req.Commit]
	second := req.GetVersion() >= endTxnV2
	switch {
	case second && !req.Commit && req.ProducerID == x.exhaustedPID && x.state == "aborted":
		return errcode.None
	case req.ProducerID != x.pid:
		return invalidProducerIDMapping
	case second && req.ProducerEpoch == x.epoch-1 && (x.state == "committed" || x.state == "aborted"):
		if x.state != done {
			return invalidTxnState
		}
		return errcode.None
	case req.ProducerEpoch != x.epoch:
		return producerFenced
	case x.state == "ongoing" || second && !req.Commit:
		x.complete(req.Commit)
		if second {
			x.epoch++
		}
		return errcode.None
	case !second && x.state == done:
		return errcode.None
	}
	return invalidTxnState
}

// complete ends the transaction in every partition.
func (x *fakeTxns) complete(commit bool) {
	x.state = map[bool]string{true: "committed", false: "aborted"}[commit]
	clear(x.parts)
	for _, p := range x.f.parts {
		for _, b := range p.log {
			for _, v := range b.values {
				if _, ended := x.committed[v]; !ended {
					x.committed[v] = commit
				}
			}
		}
	}
	for tp, offset := range x.pending { // any order: independent
		if commit {
			x.offsets[tp] = offset
		}
	}
	clear(x.pending)
}

// expire aborts a transaction as if it had timed out.
func (x *fakeTxns) expire() {
	if x.state == "ongoing" {
		x.complete(false)
		x.epoch, x.last = x.epoch+1, -1
	}
}

// exhaustEpochs aborts a transaction whose producer has the maximum epoch, and allocates a new producer ID. If taken is
// set, another client owns the new ID.
func (x *fakeTxns) exhaustEpochs(taken bool) {
	x.complete(false)
	if x.exhaustedPID = x.pid; taken {
		x.exhaustedPID = -1
	}
	x.pid, x.epoch, x.last = x.pid+1, 0, -1
}

// verify performs the checks that a partition leader makes before it appends a transactional batch.
func (x *fakeTxns) verify(partition int32, data []byte, version int16) errcode.Code {
	b, err := record.ParseHeader(data)
	if err != nil || b.Attributes&record.AttrTransactional == 0 {
		x.t.Fatalf("a batch is not transactional: %v", err)
	}
	switch {
	case int64(b.ProducerID) != x.pid:
		return invalidProducerIDMapping
	case b.ProducerEpoch != x.epoch:
		return errcode.InvalidProducerEpoch
	case len(x.f.parts[partition].producers[producerKey(&b)]) == 0 && b.BaseSequence != 0:
		return errcode.OutOfOrderSequenceNumber
	case version >= produceV2:
		x.parts[partition] = true
		return x.addToTxn(int64(b.ProducerID), b.ProducerEpoch)
	case !x.parts[partition]:
		x.t.Fatalf("partition %d was not added", partition)
	}
	return errcode.None
}
