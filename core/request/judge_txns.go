package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// addPartitionsToTxn adds nothing if the client may not write to one of the topics.
func addPartitionsToTxn(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AddPartitionsToTxnRequest)
	if req.Version >= 4 {
		if n := need(needs, Brokers, cluster); !j.has(n, "") {
			return Refuse(req, n.Code), nil
		}
		return nil, nil
	}
	if n := need(needs, Always, txn); !j.has(n, req.TransactionalID) {
		return Refuse(req, n.Code), nil
	}
	n, refused := need(needs, Always, topic), map[string]bool{}
	for _, t := range req.Topics {
		if !j.has(n, t.Topic) {
			refused[t.Topic] = true
		}
	}
	if len(refused) == 0 {
		return nil, nil
	}
	resp := Refuse(req, errcode.OperationNotAttempted).(*kmsg.AddPartitionsToTxnResponse)
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			if refused[t.Topic] {
				t.Partitions[i].ErrorCode = int16(n.Code)
			}
		}
	}
	return resp, nil
}

func addOffsetsToTxn(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AddOffsetsToTxnRequest)
	return j.txnAndGroup(needs, req, req.TransactionalID, req.Group), nil
}

// txnAndGroup refuses who may not write with a transactional id, or not read as a member of a group.
func (j *Judge) txnAndGroup(needs []Need, req kmsg.Request, id, name string) kmsg.Response {
	if n := need(needs, Always, txn); !j.has(n, id) {
		return Refuse(req, n.Code)
	}
	if n := need(needs, Always, group); !j.has(n, name) {
		return Refuse(req, n.Code)
	}
	return nil
}

func endTxn(j *Judge, needs []Need, req kmsg.Request) (kmsg.Response, After) {
	refused, after, _ := j.whole(needs, req, req.(*kmsg.EndTxnRequest).TransactionalID)
	return refused, after
}

func txnOffsetCommit(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.TxnOffsetCommitRequest)
	if refused := j.txnAndGroup(needs, req, req.TransactionalID, req.Group); refused != nil {
		return refused, nil
	}
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.TxnOffsetCommitRequestTopic) bool { return j.hasTopic(n, t.Topic, t.TopicID) })
	rest := *req
	req.Topics, rest.Topics = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.TxnOffsetCommitResponse)
		resp.Topics = append(resp.Topics, Refuse(&rest, n.Code).(*kmsg.TxnOffsetCommitResponse).Topics...)
	}
}

func describeTransactions(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeTransactionsRequest)
	n, ofTopic := need(needs, Always, txn), need(needs, Unnamed, topic)
	kept, refused := split(req.TransactionalIDs, func(id *string) bool { return j.has(n, *id) })
	rest := *req
	req.TransactionalIDs, rest.TransactionalIDs = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeTransactionsResponse)
		for i := range resp.TransactionStates {
			s := &resp.TransactionStates[i]
			s.Topics, _ = split(s.Topics, func(t *kmsg.DescribeTransactionsResponseTransactionStateTopic) bool { return j.has(ofTopic, t.Topic) })
		}
		more := Refuse(&rest, n.Code).(*kmsg.DescribeTransactionsResponse)
		resp.TransactionStates = append(resp.TransactionStates, more.TransactionStates...)
	}
}

func listTransactions(j *Judge, needs []Need, _ kmsg.Request) (kmsg.Response, After) {
	n := need(needs, Always, txn)
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ListTransactionsResponse)
		resp.TransactionStates, _ = split(resp.TransactionStates, func(s *kmsg.ListTransactionsResponseTransactionState) bool { return j.has(n, s.TransactionalID) })
	}
}
