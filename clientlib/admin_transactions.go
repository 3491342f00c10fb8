package clientlib

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

const transactionalIDNotFound errcode.Code = 105

// ListedTransaction is a transactional id as its coordinator lists it.
type ListedTransaction struct {
	ID          string
	State       string // Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort, …
	ProducerID  int64
	Coordinator int32
}

// Open reports whether a transaction keeps consumers with ReadCommitted from reading on.
func (t *ListedTransaction) Open() bool {
	return t.State == "Ongoing" || strings.HasPrefix(t.State, "Prepare")
}

// Transactions lists the transactional ids of all brokers. Where a broker does not answer, what the others said is returned with the error.
func (a *Admin) Transactions(ctx context.Context) ([]ListedTransaction, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var out []ListedTransaction
	err = inParallel(cluster.Brokers, func(b Broker) error {
		resp, broker, err := ask(ctx, a, kmsg.NewPtrListTransactionsRequest(), proto.Broker(b.ID),
			func(r *kmsg.ListTransactionsResponse) errcode.Code { return passingForGroups(r.ErrorCode) })
		if err == nil {
			err = refusal("ListTransactions", "", -1, broker, resp.ErrorCode, nil)
		}
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		for _, t := range resp.TransactionStates {
			out = append(out, ListedTransaction{t.TransactionalID, t.TransactionState, t.ProducerID, b.ID})
		}
		return nil
	})
	slices.SortFunc(out, func(a, b ListedTransaction) int { return cmp.Compare(a.ID, b.ID) })
	return out, err
}

// DescribedTransaction is a transactional id as its coordinator knows it.
type DescribedTransaction struct {
	ID            string
	State         string
	ProducerID    int64
	ProducerEpoch int16
	Timeout       time.Duration    // after which the coordinator aborts it
	Begun         time.Time        // zero: none is open
	Partitions    []TopicPartition // that are in it
	Coordinator   string           // host:port
}

// DescribeTransactions describes transactional ids, in the order given. One that does not exist is an error.
func (a *Admin) DescribeTransactions(ctx context.Context, ids ...string) ([]DescribedTransaction, error) {
	described := perCoordinator(ctx, a, proto.TxnCoordinator, ids,
		func(ids []string, to proto.Target) (map[string]outcomeOf[DescribedTransaction], error) {
			req := kmsg.NewPtrDescribeTransactionsRequest()
			req.TransactionalIDs = ids
			resp, broker, err := askOnce[*kmsg.DescribeTransactionsResponse](ctx, a, req, to)
			if err != nil {
				return nil, err
			}
			out := map[string]outcomeOf[DescribedTransaction]{}
			for i := range resp.TransactionStates {
				t := &resp.TransactionStates[i]
				out[t.TransactionalID] = outcomeOf[DescribedTransaction]{describedTransaction(t, broker),
					refusal("DescribeTransactions "+t.TransactionalID, "", -1, broker, t.ErrorCode, nil)}
			}
			return out, nil
		})
	return inOrder(ids, described)
}

func describedTransaction(told *kmsg.DescribeTransactionsResponseTransactionState, broker string) DescribedTransaction {
	id := told.TransactionalID
	t := DescribedTransaction{ID: id, State: told.State, ProducerID: told.ProducerID, ProducerEpoch: told.ProducerEpoch,
		Timeout: time.Duration(told.TimeoutMillis) * time.Millisecond, Coordinator: broker}
	if told.StartTimestamp >= 0 {
		t.Begun = time.UnixMilli(told.StartTimestamp)
	}
	for _, topic := range told.Topics {
		for _, p := range topic.Partitions {
			t.Partitions = append(t.Partitions, TopicPartition{topic.Topic, p})
		}
	}
	slices.SortFunc(t.Partitions, TopicPartition.compare)
	return t
}

// FenceProducer aborts the open transaction of a transactional id, if there is one, and ends the producer that has the id: it gets ErrFenced.
func (a *Admin) FenceProducer(ctx context.Context, id string) error {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis, req.ProducerID, req.ProducerEpoch = &id, a.brokerTimeout(ctx), -1, -1
	resp, broker, err := ask(ctx, a, req, proto.Coordinator(proto.TxnCoordinator, id), func(r *kmsg.InitProducerIDResponse) errcode.Code {
		return errcode.Code(r.ErrorCode) // CONCURRENT_TRANSACTIONS: it is being aborted, which passes
	})
	if err != nil {
		return err
	}
	return refusal("InitProducerId "+id, "", -1, broker, resp.ErrorCode, nil)
}

// HangingTransactions are open transactions that no coordinator knows of, so that nobody will end them: of the producers of the given partitions,
// those that have written nothing for longer than since.
func (a *Admin) HangingTransactions(ctx context.Context, since time.Duration, partitions ...TopicPartition) ([]ActiveProducer, error) {
	producers, failed := a.Producers(ctx, partitions...)
	before := time.Now().Add(-since).UnixMilli()
	producers = slices.DeleteFunc(producers, func(p ActiveProducer) bool { return p.TxnStart < 0 || p.LastTimestamp > before })
	if len(producers) == 0 {
		return nil, failed
	}
	listed, err := a.Transactions(ctx)
	if err != nil { // who does not answer may know of one
		return nil, err
	}
	var ids []string
	for i := range listed {
		if listed[i].Open() && slices.ContainsFunc(producers, func(p ActiveProducer) bool { return p.ID == listed[i].ProducerID }) {
			ids = append(ids, listed[i].ID)
		}
	}
	known, err := a.DescribeTransactions(ctx, ids...)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(producers, func(p ActiveProducer) bool {
		return slices.ContainsFunc(known, func(t DescribedTransaction) bool {
			return t.ProducerID == p.ID && slices.Contains(t.Partitions, p.TopicPartition)
		})
	}), failed
}

// AbortTransaction has a partition's leader end an open transaction that no coordinator knows of, as HangingTransactions and Producers tell it. One that a coordinator knows is aborted by
// FenceProducer: else it would be half of a transaction.
func (a *Admin) AbortTransaction(ctx context.Context, of ActiveProducer) error {
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	topic := kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: of.Topic, Partitions: []int32{of.Partition}}
	req.Markers = []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: of.ID, ProducerEpoch: int16(of.Epoch), CoordinatorEpoch: max(of.CoordinatorEpoch, 0),
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{topic}}}
	code := func(r *kmsg.WriteTxnMarkersResponse) int16 {
		if len(r.Markers) == 1 && len(r.Markers[0].Topics) == 1 && len(r.Markers[0].Topics[0].Partitions) == 1 {
			return r.Markers[0].Topics[0].Partitions[0].ErrorCode
		}
		return int16(errcode.UnknownServerError)
	}
	resp, broker, err := ask(ctx, a, req, proto.Leader(of.Topic, of.Partition), func(r *kmsg.WriteTxnMarkersResponse) errcode.Code { return errcode.Code(code(r)) })
	if err != nil {
		return err
	}
	return refusal("WriteTxnMarkers", of.Topic, of.Partition, broker, code(resp), nil)
}
