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

// ListedTransaction is an entry of a ListTransactions response.
type ListedTransaction struct {
	ID          string
	State       string // Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort, …
	ProducerID  int64
	Coordinator int32
}

// Open reports whether the transaction is unfinished, and therefore blocks ReadCommitted consumers.
func (t *ListedTransaction) Open() bool {
	return t.State == "Ongoing" || strings.HasPrefix(t.State, "Prepare")
}

// Transactions lists the transactional IDs of all brokers. If a broker fails, Transactions returns the results of the
// other brokers together with the error.
func (a *Admin) Transactions(ctx context.Context) ([]ListedTransaction, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var out []ListedTransaction
	err = inParallel(cluster.Brokers, func(b Broker) error {
		resp, broker, err := ask(ctx, a, kmsg.NewPtrListTransactionsRequest(), proto.Broker(b.ID),
			func(r *kmsg.ListTransactionsResponse) errcode.Code { return retriableCoordinatorError(r.ErrorCode) })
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

// DescribedTransaction is the coordinator's view of a transactional ID.
type DescribedTransaction struct {
	ID            string
	State         string
	ProducerID    int64
	ProducerEpoch int16
	Timeout       time.Duration    // the coordinator aborts a transaction that is open for longer
	Begun         time.Time        // zero if no transaction is open
	Partitions    []TopicPartition // the partitions of the open transaction
	Coordinator   string           // host:port
}

// DescribeTransactions describes transactional IDs, in the order given. An ID that does not exist is an error.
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

func describedTransaction(
	reported *kmsg.DescribeTransactionsResponseTransactionState, broker string,
) DescribedTransaction {
	id := reported.TransactionalID
	t := DescribedTransaction{ID: id, State: reported.State, ProducerID: reported.ProducerID,
		ProducerEpoch: reported.ProducerEpoch,
		Timeout:       time.Duration(reported.TimeoutMillis) * time.Millisecond, Coordinator: broker}
	if reported.StartTimestamp >= 0 {
		t.Begun = time.UnixMilli(reported.StartTimestamp)
	}
	for _, topic := range reported.Topics {
		for _, p := range topic.Partitions {
			t.Partitions = append(t.Partitions, TopicPartition{topic.Topic, p})
		}
	}
	slices.SortFunc(t.Partitions, TopicPartition.compare)
	return t
}

// FenceProducer aborts the open transaction of a transactional ID, if there is one, and fences the producer that uses
// the ID. That producer then gets ErrFenced.
func (a *Admin) FenceProducer(ctx context.Context, id string) error {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis, req.ProducerID, req.ProducerEpoch = &id, a.brokerTimeout(ctx), -1, -1
	resp, broker, err := ask(ctx, a, req, proto.Coordinator(proto.TxnCoordinator, id), func(r *kmsg.InitProducerIDResponse) errcode.Code {
		return errcode.Code(r.ErrorCode) // CONCURRENT_TRANSACTIONS lasts until the abort completes
	})
	if err != nil {
		return err
	}
	return refusal("InitProducerId "+id, "", -1, broker, resp.ErrorCode, nil)
}

// HangingTransactions finds open transactions in the given partitions that no coordinator knows of, and that will
// therefore never complete. It considers only producers that have been idle for longer than since.
func (a *Admin) HangingTransactions(ctx context.Context, since time.Duration, partitions ...TopicPartition) ([]ActiveProducer, error) {
	producers, failed := a.Producers(ctx, partitions...)
	before := time.Now().Add(-since).UnixMilli()
	producers = slices.DeleteFunc(producers, func(p ActiveProducer) bool { return p.TxnStart < 0 || p.LastTimestamp > before })
	if len(producers) == 0 {
		return nil, failed
	}
	listed, err := a.Transactions(ctx)
	if err == nil {
		err = a.CheckCoordinators(ctx, TransactionsTopic)
	}
	if err != nil { // the missing coordinator may own one of them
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

// AbortTransaction makes a partition's leader abort a hanging transaction, as returned by HangingTransactions or
// Producers. If a coordinator knows the transaction, use FenceProducer instead: an abort in only one partition would
// break its atomicity.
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
