package leader

import (
	"bytes"

	"odradek/core/api"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// These versions of Produce introduced transaction features.
const (
	produceAbortable     = 11                    // TRANSACTION_ABORTABLE
	produceAddsPartition = api.ProduceBefore + 1 // a write implicitly adds the partition to the transaction
)

// maxRejectedSequences limits the number of producers whose rejected sequence is remembered.
const maxRejectedSequences = 1 << 14

// rejectInvalidTransactions rejects transactional batches that cannot be verified. Without a transactional ID, the
// whole request fails, because authorization depends on that ID. Batches from several producers also fail, because a
// transactional ID has only one producer.
func rejectInvalidTransactions(req *api.ProduceRequest) {
	first, many := record.NoProducer, false
	for i := range req.Partitions {
		if b := &req.Partitions[i].Batch; b.Attributes&record.AttrTransactional != 0 {
			many = many || first != record.NoProducer && b.ProducerID != first
			first = b.ProducerID
		}
	}
	unnamed := first != record.NoProducer && req.TransactionalID == ""
	for i := range req.Partitions {
		switch p := &req.Partitions[i]; {
		case unnamed:
			p.Err = errcode.TxnIDAuthorizationFailed
		case many && p.Err == errcode.None && p.Batch.Attributes&record.AttrTransactional != 0:
			p.Err, p.Message = errcode.InvalidProducerIDMapping,
				"the request contains transactional batches from more than one producer"
		}
	}
}

// needsVerification reports whether a batch belongs to a transaction that is not known to be open in this partition.
// Duplicates and batches of fenced producers need no verification.
func (l *Leader) needsVerification(rep *replica.Replica, pending *delayedProduce, b *record.Batch) bool {
	if b.Attributes&record.AttrTransactional == 0 ||
		!l.NodeConfig().VerifiesTransactions && pending.version < produceAddsPartition ||
		rep.Producers.Continues(b.ProducerID, b.ProducerEpoch) {
		return false
	}
	l.forgetSourceProducer(rep, b.ProducerID)
	v := rep.Producers.Check(b)
	return v.Kind != producer.Duplicate && v.Code != errcode.InvalidProducerEpoch
}

// holdBatch holds a batch until the transaction coordinator has verified it. It returns an error if the batch cannot be
// held.
func (l *Leader) holdBatch(rep *replica.Replica, pending *delayedProduce, b *record.Batch, id uint64,
	index int32) (errcode.Code, string) {
	if code := rep.CanAppend(pending.acks); code != errcode.None {
		return code, ""
	}
	held := *b
	held.Data, held.Frame = bytes.Clone(b.Data), record.NoFrame // the request buffer is released after this Step
	by := coordinator.Producer{ID: b.ProducerID, Epoch: b.ProducerEpoch}
	code := l.verify(rep, pending.transaction, by, pending.version >= produceAddsPartition, int64(len(b.Data)),
		pendingWrite{batch: &held, produce: id, index: index})
	if code != errcode.None {
		return code, "too many batches are waiting for verification by transaction coordinators"
	}
	return errcode.None, ""
}

// batchVerified appends a batch whose transaction is open, or fails it with the verification error.
func (l *Leader) batchVerified(rep *replica.Replica, b *record.Batch, code errcode.Code, id uint64, index int32) {
	pending, ok := l.delayedProduces[id]
	if !ok {
		return // the request has timed out, and the client will retry
	}
	result := &pending.response.Partitions[index]
	key := verifyKey{rep.ID, b.ProducerID, b.ProducerEpoch}
	_, known := rep.Producers.Lookup(b.ProducerID)
	lowest, refused := l.verifying.firstRejectedSequences[key]
	switch {
	case code == errcode.ProducerFenced:
		code = errcode.InvalidProducerEpoch
	case code == errcode.TransactionAbortable && pending.version < produceAbortable:
		code = errcode.InvalidTxnState
	case code == errcode.ConcurrentTransactions && pending.version < produceAddsPartition:
		code = errcode.NotEnoughReplicas
	case code == errcode.None && !known && b.BaseSequence != 0 &&
		(pending.version >= produceAddsPartition || refused && b.BaseSequence > lowest):
		code, result.Message = errcode.OutOfOrderSequenceNumber,
			"the partition has no state for this producer, and the batch does not start at sequence 0"
	}
	if code != errcode.None {
		if !known && (!refused || b.BaseSequence < lowest) &&
			len(l.verifying.firstRejectedSequences) < l.Config.Limits.Of(maxRejectedSequences) {
			l.verifying.firstRejectedSequences[key] = b.BaseSequence
		}
		l.refuseProduce(rep, code, false, result)
	} else {
		delete(l.verifying.firstRejectedSequences, key)
		if l.appendBatch(rep, pending, b, id, index) {
			return
		}
	}
	l.noteResult(pending.version, b, result)
	l.produceAcked(partition.Ack{Produce: id, Index: index, Err: result.Err})
}
