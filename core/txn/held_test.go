package txn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// askPatiently sends a request that may be held, and returns the token of its response.
func (b *broker) askPatiently(q kmsg.Request) (token uint64) {
	b.token++
	r := &coordinator.Request{Token: b.token, Patient: true, Body: q}
	b.do(func() { b.shard.Request(&b.in, r, b.out) })
	return b.token
}

// adding is how clients of either protocol, and those that commit offsets, take something into a transaction.
func adding(id string, by coordinator.Producer) map[string]kmsg.Request {
	return map[string]kmsg.Request{
		"a client": &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: int64(by.ID), ProducerEpoch: by.Epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "beta", Partitions: []int32{1}}}},
		"a broker": &kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{TransactionalID: id, ProducerID: int64(by.ID), ProducerEpoch: by.Epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: "beta", Partitions: []int32{1}}}}}},
		"a client with offsets": &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: int64(by.ID), ProducerEpoch: by.Epoch, Group: "g"},
	}
}

func added(resp kmsg.Response) errcode.Code {
	switch r := resp.(type) {
	case *kmsg.AddOffsetsToTxnResponse:
		return errcode.Code(r.ErrorCode)
	case *kmsg.AddPartitionsToTxnResponse:
		if r.Version >= 4 {
			return errcode.Code(r.Transactions[0].Topics[0].Partitions[0].ErrorCode)
		}
		return errcode.Code(r.Topics[0].Partitions[0].ErrorCode)
	}
	return errcode.UnknownServerError
}

// A request for the next transaction is held until the previous one completes, unless it would fail anyway.
func TestHeld(t *testing.T) {
	for name := range adding("", coordinator.NoProducer) {
		begin := func() (*broker, uint64) {
			b := newBroker(t, 2)
			p := begun(b, 2)
			next, code := b.end(5, "t", p, true)
			if code != none {
				t.Fatalf("EndTxn: %v", code)
			}
			for _, by := range []coordinator.Producer{p, {ID: p.ID + 1}} {
				if token := b.askPatiently(adding("t", by)[name]); b.answers[token] == nil || added(b.answers[token]) == none {
					t.Errorf("%s that is fenced waits", name)
				}
			}
			token := b.askPatiently(adding("t", next)[name])
			if b.answers[token] != nil {
				t.Fatalf("%s is answered %v before the transaction is complete", name, added(b.answers[token]))
			}
			return b, token
		}
		b, token := begin()
		b.settle()
		if b.answers[token] == nil || added(b.answers[token]) != none {
			t.Errorf("%s is not answered when it is complete", name)
		}
		b.wantState(Ongoing)

		b, token = begin()
		b.commit()
		if b.pass(markerRetryMs); b.answers[token] == nil || added(b.answers[token]) != concurrent {
			t.Errorf("%s waits for markers that are not written", name)
		}
		b.settle()
		b.wantState(CompleteCommit)

		b, token = begin()
		if b.failover(); b.answers[token] == nil || added(b.answers[token]) != errcode.NotCoordinator {
			t.Errorf("%s waits for a coordinator that is none any more", name)
		}
	}
}
