package txn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// sendHoldable sends a request that the coordinator may hold, and returns the token of its response.
func (b *broker) sendHoldable(q kmsg.Request) (token uint64) {
	b.token++
	r := &coordinator.Request{Token: b.token, Patient: true, Body: q}
	b.do(func() { b.shard.Request(&b.in, r, b.out) })
	return b.token
}

// addRequests returns each type of request that adds a partition or a group's offsets to a transaction.
func addRequests(id string, by coordinator.Producer) map[string]kmsg.Request {
	return map[string]kmsg.Request{
		"a client": &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: int64(by.ID), ProducerEpoch: by.Epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "beta", Partitions: []int32{1}}}},
		"a broker": &kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{TransactionalID: id, ProducerID: int64(by.ID), ProducerEpoch: by.Epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: "beta", Partitions: []int32{1}}}}}},
		"a client with offsets": &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: int64(by.ID), ProducerEpoch: by.Epoch, Group: "g"},
	}
}

func addErrorCode(resp kmsg.Response) errcode.Code {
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
func TestAddIsHeldUntilPreviousTransactionCompletes(t *testing.T) {
	for name := range addRequests("", coordinator.NoProducer) {
		begin := func() (*broker, uint64) {
			b := newBroker(t, 2)
			p := beginTransaction(b, 2)
			next, code := b.end(5, "t", p, true)
			if code != none {
				t.Fatalf("EndTxn: %v", code)
			}
			for _, by := range []coordinator.Producer{p, {ID: p.ID + 1}} {
				if token := b.sendHoldable(addRequests("t", by)[name]); b.responses[token] == nil ||
					addErrorCode(b.responses[token]) == none {
					t.Errorf("%s that is fenced waits", name)
				}
			}
			token := b.sendHoldable(addRequests("t", next)[name])
			if b.responses[token] != nil {
				t.Fatalf("%s got %v before the transaction is complete", name, addErrorCode(b.responses[token]))
			}
			return b, token
		}
		b, token := begin()
		b.settle()
		if b.responses[token] == nil || addErrorCode(b.responses[token]) != none {
			t.Errorf("%s got no response when it is complete", name)
		}
		b.wantState(Ongoing)

		b, token = begin()
		b.commit()
		if b.advance(markerRetryMs); b.responses[token] == nil || addErrorCode(b.responses[token]) != concurrent {
			t.Errorf("%s waits for markers that are not written", name)
		}
		b.settle()
		b.wantState(CompleteCommit)

		b, token = begin()
		if b.failover(); b.responses[token] == nil || addErrorCode(b.responses[token]) != errcode.NotCoordinator {
			t.Errorf("%s waits for a coordinator that has resigned", name)
		}
	}
}
