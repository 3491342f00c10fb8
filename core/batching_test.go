package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// commitAndBumpEpoch commits the transaction of the ID "t" and bumps its producer epoch.
func (x *txnProducer) commitAndBumpEpoch(epoch int16) {
	x.t.Helper()
	if r := x.ask(&kmsg.EndTxnRequest{Version: 5, TransactionalID: "t", ProducerID: x.pid, ProducerEpoch: epoch,
		Commit: true}).(*kmsg.EndTxnResponse); r.ErrorCode != 0 || r.ProducerEpoch != epoch+1 {
		x.t.Fatalf("EndTxn: %v, epoch %d", errcode.Code(r.ErrorCode), r.ProducerEpoch)
	}
}

// A write that arrives while the previous transaction is completing waits for it, without a backoff.
func TestWriteWaitsForPreviousTransaction(t *testing.T) {
	x := newTxnProducer(t)
	result, responded := x.write(0, "version=12")
	x.wantResult(errcode.None, result, responded)
	x.held["markers"] = true
	x.commitAndBumpEpoch(0)
	if _, responded = x.write(0, "version=12", "epoch=1"); responded || len(x.calls) != 1 {
		t.Fatalf("responded: %t, with %d marker requests in flight", responded, len(x.calls))
	}
	x.releaseCalls()
	if result, responded = x.nextResult(); !responded || result.Err != errcode.None || result.BaseOffset != 2 {
		t.Errorf("after the previous transaction: %t, %+v; want the offset after its marker", responded,
			result)
	}
}

// Local requests of different transactions do not wait for each other, and those of one transaction are batched.
func TestLocalMarkersAreBatchedByTransaction(t *testing.T) {
	x := newTxnProducer(t)
	x.command([]string{"create", "topic=b", "partitions=2"})
	both := []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "b", Partitions: []int32{0, 1}}}
	producers := map[string]int64{"t": x.pid}
	id := "u"
	init := &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: &id, TransactionTimeoutMillis: 1000}
	producers[id] = x.ask(init).(*kmsg.InitProducerIDResponse).ProducerID
	x.held["markers"] = true
	for i, id := range []string{"t", "u"} {
		x.ask(&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: producers[id], Topics: both})
		if r := x.ask(&kmsg.EndTxnRequest{Version: 4, TransactionalID: id, ProducerID: producers[id],
			Commit: true}).(*kmsg.EndTxnResponse); r.ErrorCode != 0 {
			t.Fatalf("EndTxn of %s: %v", id, errcode.Code(r.ErrorCode))
		}
		if len(x.calls) != i+1 {
			t.Fatalf("%d requests with markers are in flight, want one for each of %d transactions", len(x.calls), i+1)
		}
		if markers := x.calls[i].Body.(*kmsg.WriteTxnMarkersRequest).Markers; len(markers) != 2 ||
			markers[0].ProducerID != producers[id] {
			t.Errorf("the request of %s has %+v, want its two markers", id, markers)
		}
	}
}
