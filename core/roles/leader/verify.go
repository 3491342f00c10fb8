package leader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// A partition leader has no record of whether the transaction of a batch is still open. A late batch would start a
// transaction that never ends, and would block all read_committed consumers (KIP-890). The first batch of each
// transaction therefore waits until the coordinator has verified it.

const (
	verifyBytesMax = 32 << 20 // the total size of the waiting batches
	// If the previous transaction is still completing, which is usually brief, the verification is retried with
	// exponential backoff.
	verifyRetryMs      = 2
	verifyMaxBackoffMs = 20  // the maximum backoff
	verifyTimeoutMs    = 100 // the total time for retries
)

// verifications holds the node's pending transaction verifications.
type verifications struct {
	open    map[verifyKey]*verification
	retries map[uint64]*verification // by timer
	bytes   int64
	out     env.Bundles[*verification]
	// firstRejectedSequences holds the first rejected sequence of each producer that has no state here. Later batches
	// must not overtake it.
	firstRejectedSequences map[verifyKey]int32
}

type verifyKey struct {
	partition stream.ID
	producer  record.ProducerID
	epoch     int16
}

// verification is one query to a coordinator, with the requests that wait for it.
type verification struct {
	verifyKey
	rep           *replica.Replica // the replica at the time of the query; it may have been recreated since
	id            string           // the transactional ID
	addPartition  bool             // the coordinator should add the partition if necessary
	until         contract.Instant
	backoffMs     int64        // the next backoff in milliseconds
	led           record.Epoch // leader epoch of the partition
	markerWritten bool         // a marker was written in the meantime, so the result may be stale
	bytes         int64
	waits         []pendingWrite // in order
}

// pendingWrite is a produced batch or a TxnOffsetCommit that is waiting for verification.
type pendingWrite struct {
	batch   *record.Batch
	produce uint64 // the ID of the Produce request
	index   int32  // the index of the partition in that request

	commit *contract.Request
}

// VerifyCommit verifies for a TxnOffsetCommit that the producer's transaction includes a partition of
// __consumer_offsets. Unless it returns an error, the result is delivered to replica.Coordinators.
func (l *Leader) VerifyCommit(rep *replica.Replica, id string, by coordinator.Producer, adds bool, size int64,
	r *contract.Request) errcode.Code {
	return l.verify(rep, id, by, adds, size, pendingWrite{commit: r})
}

func (l *Leader) verify(rep *replica.Replica, id string, by coordinator.Producer, adds bool, size int64,
	w pendingWrite) errcode.Code {
	a := &l.verifying
	if a.bytes > 0 && a.bytes+size > l.Config.Limits.Bytes(verifyBytesMax) { // a single batch may have any size
		l.NoteLimit(limit.Reached{Name: "bytes that wait for a transaction coordinator", Value: verifyBytesMax,
			Remedy: "check with odradek cluster health that __transaction_state is online, or lower batch.size"})
		return errcode.NotEnoughReplicas
	}
	key := verifyKey{rep.ID, by.ID, by.Epoch}
	v, pending := a.open[key]
	// A query from an earlier leader epoch is valid only for the writes of that epoch.
	pending = pending && v.rep == rep && v.led == rep.Assigned().LeaderEpoch
	if !pending {
		if a.open == nil {
			a.open, a.retries, a.firstRejectedSequences = map[verifyKey]*verification{}, map[uint64]*verification{},
				map[verifyKey]int32{}
		}
		v = &verification{verifyKey: key, rep: rep, id: id, addPartition: adds, backoffMs: verifyRetryMs,
			led: rep.Assigned().LeaderEpoch, until: l.Now.Mono + verifyTimeoutMs*1_000_000}
		a.open[key] = v
	}
	v.bytes += size
	a.bytes += size
	v.waits = append(v.waits, w)
	if !pending {
		l.sendVerification(v)
	}
	return errcode.None
}

// sendVerification queues a query for the transaction's coordinator.
func (l *Leader) sendVerification(v *verification) {
	leader, ok := l.coordinatorOf(v)
	if !ok {
		l.retryVerify(v) // the result must arrive in a later Step
		return
	}
	l.verifying.out.Add(leader, v)
}

func (l *Leader) retryVerify(v *verification) {
	id := l.NewID()
	l.verifying.retries[id] = v
	l.After(env.Key(env.TimerVerify, id), v.backoffMs)
	v.backoffMs = min(2*v.backoffMs, verifyMaxBackoffMs)
}

func (l *Leader) VerifyDue(id uint64) {
	v, ok := l.verifying.retries[id]
	if !ok {
		return
	}
	delete(l.verifying.retries, id)
	if l.Now.Mono >= v.until {
		l.completeVerification(v, errcode.CoordinatorNotAvailable)
		return
	}
	l.sendVerification(v)
}

// SendVerifications sends the queries that this Step has queued.
func (l *Leader) SendVerifications() {
	if len(l.verifying.out.Called) == 0 {
		return
	}
	env.SendBundles(l.Env, &l.verifying.out, l.verificationBundling())
}

func (l *Leader) verificationBundling() *env.Bundled[*verification] {
	return &env.Bundled[*verification]{Kind: env.CallVerify, Lane: contract.LaneVerify, Pack: packVerifications,
		Done: l.applyVerificationResults, Recipient: l.coordinatorOf,
		Together: func(a, b *verification) bool { return a.id == b.id }}
}

// OnVerified handles a coordinator's response to a bundle of queries.
func (l *Leader) OnVerified(bundle uint64, resp kmsg.Response) {
	env.EndBundle(l.Env, &l.verifying.out, l.verificationBundling(), bundle, resp)
}

// packVerifications builds one request from queries. It groups them by transactional ID, which must not appear twice.
func packVerifications(items []*verification) (kmsg.Request, int) {
	req := &kmsg.AddPartitionsToTxnRequest{Version: 5}
	for n, v := range items {
		i := slices.IndexFunc(req.Transactions,
			func(t kmsg.AddPartitionsToTxnRequestTransaction) bool { return t.TransactionalID == v.id })
		if i < 0 {
			i = len(req.Transactions)
			req.Transactions = append(req.Transactions,
				kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: v.id, ProducerID: int64(v.producer),
					ProducerEpoch: v.epoch, VerifyOnly: !v.addPartition})
		}
		t := &req.Transactions[i]
		if t.ProducerID != int64(v.producer) || t.ProducerEpoch != v.epoch || t.VerifyOnly == v.addPartition {
			return req, n // two producers share the ID; the second waits for the next request
		}
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: v.rep.Topic,
			Partitions: []int32{v.partition.Partition}})
	}
	return req, len(items)
}

// applyVerificationResults applies a coordinator's response to each query.
func (l *Leader) applyVerificationResults(items []*verification, resp kmsg.Response) {
	codes := map[string]map[partitionName]errcode.Code{}
	if r, ok := resp.(*kmsg.AddPartitionsToTxnResponse); ok {
		for _, t := range r.Transactions {
			of := map[partitionName]errcode.Code{}
			for _, topic := range t.Topics {
				for _, p := range topic.Partitions {
					of[partitionName{topic.Topic, p.Partition}] = errcode.Code(p.ErrorCode)
				}
			}
			codes[t.TransactionalID] = of
		}
	}
	for _, v := range items {
		code, answered := codes[v.id][partitionName{v.rep.Topic, v.partition.Partition}]
		if !answered {
			code = errcode.NetworkException
		}
		if code == errcode.ConcurrentTransactions && v.addPartition && l.Now.Mono < v.until {
			l.retryVerify(v)
			continue
		}
		l.completeVerification(v, code)
	}
}

type partitionName struct {
	topic     string
	partition int32
}

// completeVerification resumes the requests that were waiting for a verification.
func (l *Leader) completeVerification(v *verification, code errcode.Code) {
	if l.verifying.open[v.verifyKey] == v {
		delete(l.verifying.open, v.verifyKey)
	}
	l.verifying.bytes -= v.bytes
	switch rep := l.replica.Replicas[v.partition]; {
	case rep != v.rep || rep.Assigned().LeaderEpoch != v.led:
		code = errcode.NotLeaderOrFollower
	case code == errcode.None && v.markerWritten:
		code = errcode.NotEnoughReplicas // retriable, so that the client triggers a fresh verification
	}
	switch code {
	case errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable, errcode.NotCoordinator,
		errcode.NetworkException, errcode.UnknownTopicOrPartition, errcode.OperationNotAttempted:
		code = errcode.NotEnoughReplicas
	}
	for i := range v.waits {
		if w := &v.waits[i]; w.commit != nil {
			l.replica.CommitVerified(w.commit, code)
		} else {
			l.batchVerified(v.rep, w.batch, code, w.produce, w.index)
		}
	}
}

// transactionEnded invalidates the verifications that were started before a marker. In transaction version 2, a batch
// with the marker's epoch belongs to the next transaction.
func (l *Leader) transactionEnded(rep *replica.Replica, by coordinator.Producer, byEpoch bool) {
	for _, epoch := range []int16{by.Epoch - 1, by.Epoch} {
		key := verifyKey{rep.ID, by.ID, epoch}
		delete(l.verifying.firstRejectedSequences, key)
		if v := l.verifying.open[key]; v != nil && (epoch < by.Epoch || !byEpoch) {
			v.markerWritten = true
		}
	}
}
