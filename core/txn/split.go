package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/request"
)

// Split cuts a request into what each place has to answer: one transactional id at a time, so that none waits for what another
// one has written. ListTransactions names none: every shard that the node leads is asked with the request as it is.
func Split(request kmsg.Request, place coordinator.Place) (parts []coordinator.Part) {
	add := func(id string, part kmsg.Request) {
		parts = append(parts, coordinator.Part{Partition: place(id), Request: part})
	}
	switch q := request.(type) {
	case *kmsg.InitProducerIDRequest:
		add(*q.TransactionalID, q)
	case *kmsg.AddOffsetsToTxnRequest:
		add(q.TransactionalID, q)
	case *kmsg.EndTxnRequest:
		add(q.TransactionalID, q)
	case *kmsg.AddPartitionsToTxnRequest:
		if q.Version < 4 {
			add(q.TransactionalID, q)
			break
		}
		for i := range q.Transactions {
			add(q.Transactions[i].TransactionalID, &kmsg.AddPartitionsToTxnRequest{Version: q.Version,
				Transactions: q.Transactions[i : i+1 : i+1]})
		}
	case *kmsg.DescribeTransactionsRequest:
		for i, id := range q.TransactionalIDs {
			add(id, &kmsg.DescribeTransactionsRequest{Version: q.Version, TransactionalIDs: q.TransactionalIDs[i : i+1 : i+1]})
		}
	}
	return parts
}

// Merge adds a shard's answer to those of the others.
func Merge(all, part kmsg.Response) {
	switch r := all.(type) {
	case *kmsg.AddPartitionsToTxnResponse:
		r.Transactions = append(r.Transactions, part.(*kmsg.AddPartitionsToTxnResponse).Transactions...)
	case *kmsg.DescribeTransactionsResponse:
		r.TransactionStates = append(r.TransactionStates, part.(*kmsg.DescribeTransactionsResponse).TransactionStates...)
	case *kmsg.ListTransactionsResponse:
		p := part.(*kmsg.ListTransactionsResponse)
		if r.ErrorCode == int16(errNone) {
			r.ErrorCode = p.ErrorCode
		}
		r.TransactionStates = append(r.TransactionStates, p.TransactionStates...)
		if r.ErrorCode != int16(errNone) {
			r.TransactionStates = nil // a list that lacks some would look like one of all
		}
	default:
		panic("invariant: only one shard answers " + kmsg.NameForKey(all.Key()))
	}
}

// Refuse answers a request for which no shard is there to ask: the partition is led elsewhere, has
// no leader, or is still being loaded.
func Refuse(req kmsg.Request, code errcode.Code) kmsg.Response {
	return request.ErrorResponse(req, code, nil)
}

// Fail turns an answer into a refusal: what it says did not come to be committed, or the leadership
// was lost. It keeps what the answer is about.
func Fail(resp kmsg.Response, code errcode.Code) kmsg.Response {
	request.Fail(resp, code)
	return resp
}
