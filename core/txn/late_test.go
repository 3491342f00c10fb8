package txn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

func TestEndTxnFromOlderConnection(t *testing.T) {
	for _, adder := range []string{"a client", "a client with offsets"} {
		b := newBroker(t, 2)
		on := func(conn uint64, q kmsg.Request) kmsg.Response {
			b.token++
			b.do(func() { b.shard.Request(&b.in, &coordinator.Request{Token: b.token, Conn: conn, Body: q}, b.out) })
			return b.responses[b.token]
		}
		init := on(1, &kmsg.InitProducerIDRequest{TransactionalID: new("x"), TransactionTimeoutMillis: 60_000})
		producer := coordinator.Producer{ID: record.ProducerID(init.(*kmsg.InitProducerIDResponse).ProducerID)}
		if code := addErrorCode(on(3, addRequests("x", producer)[adder])); code != errNone {
			t.Fatal(code)
		}
		end := &kmsg.EndTxnRequest{Version: 3, TransactionalID: "x", ProducerID: int64(producer.ID), Commit: true}
		// A live client retries, and may alternate between the connections of its pool.
		for _, want := range []struct {
			conn  uint64
			code  errcode.Code
			state State
		}{{1, errcode.CoordinatorNotAvailable, Ongoing}, {2, errcode.CoordinatorNotAvailable, Ongoing},
			{1, errNone, PrepareCommit}} {
			code := errcode.Code(on(want.conn, end).(*kmsg.EndTxnResponse).ErrorCode)
			if state := b.shard.ids["x"].state; code != want.code || state != want.state {
				t.Errorf("%s: got %v in state %v, want %v", adder, code, state, want)
			}
		}
	}
}
