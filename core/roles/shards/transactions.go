package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/txn"
)

// transactionKind coordinates transactional IDs.
var transactionKind = coordinatorKind{
	newMachine: func(h *Host) coordinator.Machine { return txn.New(h.transactionConfig()) },
	example:    &txn.Shard{},
	diskFloor:  logdir.TransactionFloor,

	ownerLogKey: "transactional-id",
	waiting:     "transaction coordinator requests",
	damaged:     contract.NoteTransactionsDamaged,
	lost:        "a transaction whose commit was stored in the corrupt range may be aborted",
	unreadable:  contract.NoteTransactionsUnreadable,
	unserved:    "the transactional IDs stored in this partition are unavailable",
	notCreated:  contract.NoteNoTransactions,
	noService:   "transactions are unavailable",

	intercept:      (*Host).interceptTransactionRequest,
	precheck:       (*Host).unknownPartitions,
	nextProducerID: (*Host).nextProducerID,
	send:           (*Host).sendMarker,
}

func (h *Host) transactionConfig() txn.Config {
	t := &h.Config.Transactions
	return txn.Config{MaxTimeoutMs: t.MaxTimeoutMs, ExpiryCheckMs: t.ExpiryCheckMs,
		FirstEpoch: t.FirstEpoch, Limits: h.Config.Limits,
		MaxOpen:        max(h.Config.Limits.Of(txn.DefaultMaxOpen), 2), // with 1, producers starve each other
		TimeoutCheckMs: t.TimeoutCheckMs, Budget: h.GroupBudget()}
}

func (h *Host) interceptTransactionRequest(r *contract.Request) bool {
	switch r.Key {
	case api.InitProducerID:
		h.onInitProducerID(r)
	case api.AddOffsetsToTxn:
		h.onAddOffsetsToTxn(r)
	case api.ListTransactions:
		if len(h.byKind[config.TransactionCoordinator].Shards) > 0 {
			return false
		}
		resp, _ := txn.CheckFilters(r.Body.(*kmsg.ListTransactionsRequest))
		h.Answer(r, resp)
	default:
		return false
	}
	return true
}

// unknownPartitions rejects a single transaction that adds partitions which do not exist.
func (h *Host) unknownPartitions(body kmsg.Request) kmsg.Response {
	if q, ok := body.(*kmsg.AddPartitionsToTxnRequest); ok && (q.Version < 4 || len(q.Transactions) == 1) {
		return txn.Unknown(h.Committed, q)
	}
	return nil
}

// nextProducerID allocates no ID for an empty, idle coordinator.
func (h *Host) nextProducerID(s *Shard) record.ProducerID {
	if s.Rep.Ends.Log == 0 && s.currentToken == 0 {
		return record.NoProducer
	}
	return h.producing.atHand(h)
}

// onAddOffsetsToTxn creates __consumer_offsets if necessary, because a producer may commit offsets for a group that has
// never had a member.
func (h *Host) onAddOffsetsToTxn(r *contract.Request) {
	if _, made := h.Committed.Topic(config.GroupsTopic); made {
		h.routeRequest(r)
		return
	}
	if f, answer := h.lifecycle.Send(r, h.CreateCoordinators(config.GroupsTopic), lifecycle.AutoCreateTimeoutMs,
		env.Continuation{Kind: env.ForwardGroupsTopic}); f != nil {
		h.OnGroupsTopicMade(r, answer)
	}
}

// OnGroupsTopicMade resumes an AddOffsetsToTxn request after the attempt to create the topic.
func (h *Host) OnGroupsTopicMade(r *contract.Request, answer kmsg.Response) {
	h.CoordinatorsMade(config.GroupsTopic, answer)
	h.routeRequest(r)
}
