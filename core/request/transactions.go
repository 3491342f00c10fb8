package request

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/security/access"
)

// transactionSpecs are the requests for producer IDs and transactions.
var transactionSpecs = []*Spec{
	&initProducerIDSpec, &addPartitionsToTxnSpec, &addOffsetsToTxnSpec, &endTxnSpec, &writeTxnMarkersSpec,
	&describeTransactionsSpec, &listTransactionsSpec,
}

var initProducerIDSpec = Spec{
	Key:   api.InitProducerID,
	Shape: Shape{Text().OrNull(0), Fixed(4), Fixed(8).Since(3), Fixed(2).Since(3)},
	Needs: []Need{
		{Always, []Right{{write, txn}}, Whole, txnDenied},
		{Others, []Right{{idempotentWrite, cluster}, {write, topic}}, Whole, clusterDenied},
	},
	Authorize: authorizeInitProducerID,
	Errors: &ErrorForm{
		parts: func(r kmsg.Response, visit Visit) { visit(&r.(*kmsg.InitProducerIDResponse).ErrorCode, nil) },
		clear: func(r kmsg.Response) {
			a := r.(*kmsg.InitProducerIDResponse)
			a.ProducerID, a.ProducerEpoch = -1, -1
		},
	},
	Route: &Route{
		Kind: config.TransactionCoordinator,
		// Only a request with a transactional ID reaches a coordinator.
		Split: byName(func(q *kmsg.InitProducerIDRequest) string { return *q.TransactionalID }),
	},
}

// authorizeInitProducerID accepts a producer without a transactional ID if it may write to any topic. Older brokers
// required IDEMPOTENT_WRITE, which few principals have.
func authorizeInitProducerID(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.InitProducerIDRequest)
	if req.TransactionalID != nil {
		if n := s.need(Always, txn); !j.permits(n, *req.TransactionalID) {
			return s.reject(req, n.Code), nil
		}
		return nil, nil
	}
	n := s.need(Others, topic)
	if !j.Rules.Allows(j.Subject, idempotentWrite, cluster, access.ClusterName) &&
		!j.Rules.AllowsAny(j.Subject, write, topic) {
		j.deny(n.Any[0], access.ClusterName)
		return s.reject(req, n.Code), nil
	}
	return nil, nil
}

var addPartitionsToTxnSpec = Spec{
	Key:        api.AddPartitionsToTxn,
	FromBroker: func(q kmsg.Request) (record.NodeID, bool) { return record.NoNode, q.GetVersion() >= 4 },
	Shape: Shape{Array(Text(), Fixed(8), Fixed(2), Fixed(1), Array(Text(), List(Fixed(4)))).Since(4), Text().Until(3),
		Fixed(8).Until(3), Fixed(2).Until(3), Array(Text(), List(Fixed(4))).Until(3)},
	Needs: []Need{
		{Brokers, []Right{{clusterAction, cluster}}, Whole, clusterDenied},
		{Always, []Right{{write, txn}}, Whole, txnDenied},
		{Always, []Right{{write, topic}}, Each, topicDenied},
	},
	Authorize: authorizeAddPartitionsToTxn,
	Errors:    errorPerItem(addTxnPartitionEntries, visitAddPartitionsErrors, nil),
	Refusal:   rejectAddPartitions,
	Route: &Route{
		Kind:  config.TransactionCoordinator,
		Split: splitAddPartitions,
		Merge: merger(func(all, part *kmsg.AddPartitionsToTxnResponse) {
			all.Transactions = append(all.Transactions, part.Transactions...)
		}),
	},
}

// authorizeAddPartitionsToTxn rejects the whole request if the client lacks the permission to write to any one of the
// topics.
func authorizeAddPartitionsToTxn(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AddPartitionsToTxnRequest)
	if req.Version >= 4 {
		if n := s.need(Brokers, cluster); !j.permits(n, "") {
			return s.reject(req, n.Code), nil
		}
		return nil, nil
	}
	if n := s.need(Always, txn); !j.permits(n, req.TransactionalID) {
		return s.reject(req, n.Code), nil
	}
	n, denied := s.need(Always, topic), map[string]bool{}
	for _, t := range req.Topics {
		if !j.permits(n, t.Topic) {
			denied[t.Topic] = true
		}
	}
	if len(denied) == 0 {
		return nil, nil
	}
	resp := s.reject(req, errcode.OperationNotAttempted).(*kmsg.AddPartitionsToTxnResponse)
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			if denied[t.Topic] {
				t.Partitions[i].ErrorCode = int16(n.Code)
			}
		}
	}
	return resp, nil
}

// addTxnPartitionEntries adds the entries of an AddPartitionsToTxn error response: the topics in a client's request or,
// from version 4 on, the transactions in a broker's request.
func addTxnPartitionEntries(q *kmsg.AddPartitionsToTxnRequest, r *kmsg.AddPartitionsToTxnResponse) {
	for _, t := range q.Topics {
		out := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out.Partitions = append(out.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p})
		}
		r.Topics = append(r.Topics, out)
	}
	for _, x := range q.Transactions {
		out := kmsg.AddPartitionsToTxnResponseTransaction{TransactionalID: x.TransactionalID}
		for _, t := range x.Topics {
			topic := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				part := kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{Partition: p}
				topic.Partitions = append(topic.Partitions, part)
			}
			out.Topics = append(out.Topics, topic)
		}
		r.Transactions = append(r.Transactions, out)
	}
}

func visitAddPartitionsErrors(r *kmsg.AddPartitionsToTxnResponse, visit Visit) {
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
	for _, x := range r.Transactions {
		for _, t := range x.Topics {
			for i := range t.Partitions {
				visit(&t.Partitions[i].ErrorCode, nil)
			}
		}
	}
}

// rejectAddPartitions returns a response with only a top-level error for the versions that brokers send. It returns nil
// for earlier versions.
func rejectAddPartitions(req kmsg.Request, code errcode.Code) kmsg.Response {
	if req.GetVersion() < 4 {
		return nil
	}
	resp := req.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
	resp.ErrorCode = int16(code)
	return resp
}

// splitAddPartitions makes one part for each transactional ID, so that no transaction waits for the writes of another.
func splitAddPartitions(req kmsg.Request, place coordinator.Place) (parts []coordinator.Part) {
	q := req.(*kmsg.AddPartitionsToTxnRequest)
	if q.Version < 4 {
		return []coordinator.Part{{Partition: place(q.TransactionalID), Request: q}}
	}
	for i := range q.Transactions {
		part := &kmsg.AddPartitionsToTxnRequest{Version: q.Version, Transactions: q.Transactions[i : i+1 : i+1]}
		parts = append(parts, coordinator.Part{Partition: place(q.Transactions[i].TransactionalID), Request: part})
	}
	return parts
}

var addOffsetsToTxnSpec = Spec{
	Key:   api.AddOffsetsToTxn,
	Shape: Shape{Text(), Fixed(8), Fixed(2), Text()},
	Needs: []Need{
		{Always, []Right{{write, txn}}, Whole, txnDenied},
		{Always, []Right{{read, group}}, Whole, groupDenied},
	},
	Authorize: authorizeAddOffsetsToTxn,
	Errors:    singleError(func(r *kmsg.AddOffsetsToTxnResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:  config.TransactionCoordinator,
		Split: byName(func(q *kmsg.AddOffsetsToTxnRequest) string { return q.TransactionalID }),
	},
}

func authorizeAddOffsetsToTxn(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AddOffsetsToTxnRequest)
	return j.requireTxnAndGroup(s, req, req.TransactionalID, req.Group), nil
}

// requireTxnAndGroup returns an error response if the client may not write with the transactional ID or read from the
// group. Otherwise it returns nil.
func (j *Judge) requireTxnAndGroup(s *Spec, req kmsg.Request, id, name string) kmsg.Response {
	if n := s.need(Always, txn); !j.permits(n, id) {
		return s.reject(req, n.Code)
	}
	if n := s.need(Always, group); !j.permits(n, name) {
		return s.reject(req, n.Code)
	}
	return nil
}

var endTxnSpec = Spec{
	Key:       api.EndTxn,
	Shape:     Shape{Text(), Fixed(8), Fixed(2), Fixed(1)},
	Needs:     []Need{{Always, []Right{{write, txn}}, Whole, txnDenied}},
	Authorize: onResource(func(q *kmsg.EndTxnRequest) string { return q.TransactionalID }),
	Errors:    singleError(func(r *kmsg.EndTxnResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:  config.TransactionCoordinator,
		Split: byName(func(q *kmsg.EndTxnRequest) string { return q.TransactionalID }),
	},
}

var writeTxnMarkersSpec = Spec{
	Key:        api.WriteTxnMarkers,
	FromBroker: func(kmsg.Request) (record.NodeID, bool) { return record.NoNode, true },
	Shape:      Shape{Array(Fixed(8), Fixed(2), Fixed(1), Array(Text(), List(Fixed(4))), Fixed(4), Fixed(1).Since(2))},
	Needs:      []Need{{Always, []Right{{alter, cluster}, {clusterAction, cluster}}, Whole, clusterDenied}},
	Errors:     errorPerItem(addMarkerEntries, visitMarkerErrors, nil),
}

func addMarkerEntries(q *kmsg.WriteTxnMarkersRequest, r *kmsg.WriteTxnMarkersResponse) {
	for _, m := range q.Markers {
		out := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
		for _, t := range m.Topics {
			topic := kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				part := kmsg.WriteTxnMarkersResponseMarkerTopicPartition{Partition: p}
				topic.Partitions = append(topic.Partitions, part)
			}
			out.Topics = append(out.Topics, topic)
		}
		r.Markers = append(r.Markers, out)
	}
}

func visitMarkerErrors(r *kmsg.WriteTxnMarkersResponse, visit Visit) {
	for _, m := range r.Markers {
		for _, t := range m.Topics {
			for i := range t.Partitions {
				visit(&t.Partitions[i].ErrorCode, nil)
			}
		}
	}
}

var describeTransactionsSpec = Spec{
	Key:   api.DescribeTransactions,
	Shape: Shape{List(Text())},
	// The request does not name the topics of a transaction.
	Needs: []Need{
		{Always, []Right{{describe, txn}}, Each, txnDenied},
		{Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
	},
	Authorize: authorizeDescribeTransactions,
	Errors: errorPerItem(
		func(q *kmsg.DescribeTransactionsRequest, r *kmsg.DescribeTransactionsResponse) {
			for _, id := range q.TransactionalIDs {
				s := kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id}
				r.TransactionStates = append(r.TransactionStates, s)
			}
		},
		func(r *kmsg.DescribeTransactionsResponse, visit Visit) {
			for i := range r.TransactionStates {
				visit(&r.TransactionStates[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.DescribeTransactionsResponse) {
			for i, s := range r.TransactionStates {
				id := s.TransactionalID
				r.TransactionStates[i] = kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id}
			}
		}),
	Route: &Route{
		Kind:  config.TransactionCoordinator,
		Split: splitDescribeTransactions,
		Merge: merger(func(all, part *kmsg.DescribeTransactionsResponse) {
			all.TransactionStates = append(all.TransactionStates, part.TransactionStates...)
		}),
		ReadOnly: true,
	},
}

func authorizeDescribeTransactions(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeTransactionsRequest)
	n, ofTopic := s.need(Always, txn), s.need(Unnamed, topic)
	kept, denied := splitAllowed(req.TransactionalIDs, func(id *string) bool { return j.permits(n, *id) })
	rest := *req
	req.TransactionalIDs, rest.TransactionalIDs = kept, denied
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeTransactionsResponse)
		for i := range resp.TransactionStates {
			state := &resp.TransactionStates[i]
			state.Topics, _ = splitAllowed(state.Topics,
				func(t *kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
					return j.permits(ofTopic, t.Topic)
				})
		}
		more := s.reject(&rest, n.Code).(*kmsg.DescribeTransactionsResponse)
		resp.TransactionStates = append(resp.TransactionStates, more.TransactionStates...)
	}
}

// splitDescribeTransactions makes one part for each transactional ID.
func splitDescribeTransactions(req kmsg.Request, place coordinator.Place) (parts []coordinator.Part) {
	q := req.(*kmsg.DescribeTransactionsRequest)
	for i, id := range q.TransactionalIDs {
		part := &kmsg.DescribeTransactionsRequest{Version: q.Version,
			TransactionalIDs: q.TransactionalIDs[i : i+1 : i+1]}
		parts = append(parts, coordinator.Part{Partition: place(id), Request: part})
	}
	return parts
}

var listTransactionsSpec = Spec{
	Key:       api.ListTransactions,
	Shape:     Shape{List(Text()), List(Fixed(8)), Fixed(8).Since(1), Text().Since(2).OrNull(2)},
	Needs:     []Need{{Always, []Right{{describe, txn}}, Filter, errcode.None}},
	Authorize: authorizeListTransactions,
	Errors:    singleError(func(r *kmsg.ListTransactionsResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:      config.TransactionCoordinator,
		AllShards: true,
		Merge: merger(func(all, part *kmsg.ListTransactionsResponse) {
			all.TransactionStates = append(all.TransactionStates, part.TransactionStates...)
			if all.ErrorCode = cmp.Or(all.ErrorCode, part.ErrorCode); all.ErrorCode != 0 {
				all.TransactionStates = nil // a partial list would look complete
			}
		}),
		ReadOnly: true,
	},
}

func authorizeListTransactions(j *Judge, s *Spec, _ kmsg.Request) (kmsg.Response, After) {
	n := s.need(Always, txn)
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ListTransactionsResponse)
		resp.TransactionStates, _ = splitAllowed(resp.TransactionStates,
			func(s *kmsg.ListTransactionsResponseTransactionState) bool {
				return j.permits(n, s.TransactionalID)
			})
	}
}
