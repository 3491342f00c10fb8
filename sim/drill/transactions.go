package drill

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
)

// txnProducer is a transactional producer. It uses the requests of transaction protocol 1, which every
// transaction.version accepts.
type txnProducer struct {
	producer
	to route
}

func initRequest(id string, timeoutMs int32) *kmsg.InitProducerIDRequest {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, timeoutMs
	return req
}

// newTxnProducer initializes a transactional producer. It returns nil if the transactional ID has no coordinator that
// can store it.
func (d *Drill) newTxnProducer(id string, timeoutMs int32) *txnProducer {
	to := d.coordinator(config.TransactionsTopic, id)
	if to == nil {
		return nil
	}
	resp := call[*kmsg.InitProducerIDResponse](d, to, initRequest(id, timeoutMs))
	return &txnProducer{producer{&id, resp.ProducerID, resp.ProducerEpoch, map[string]int32{}}, to}
}

func (p *txnProducer) add(topic string, partition int32) *kmsg.AddPartitionsToTxnRequest {
	return &kmsg.AddPartitionsToTxnRequest{TransactionalID: *p.transactionalID, ProducerID: p.id,
		ProducerEpoch: p.epoch,
		Topics:        []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{partition}}}}
}

func (p *txnProducer) end(commit bool) *kmsg.EndTxnRequest {
	return &kmsg.EndTxnRequest{TransactionalID: *p.transactionalID, ProducerID: p.id, ProducerEpoch: p.epoch,
		Commit: commit}
}

func (d *Drill) lastStable(partition int32) int64 {
	req := listOffsetsRequest(d.mainTopic.name, partition, latest)
	req.IsolationLevel = 1
	return d.listOffset(req)
}

// begin opens a transaction with one record, and returns the record's partition and offset.
func (d *Drill) begin(p *txnProducer) (partition int32, offset int) {
	partition = d.anyPartition()
	offset = len(d.mainTopic.values[partition])
	d.do(step{to: p.to, req: p.add(d.mainTopic.name, partition)})
	d.produce(&p.producer, d.mainTopic, partition)
	return partition, offset
}

// awaitMarker waits until read_committed consumers can read past a transaction that has ended.
func (d *Drill) awaitMarker(partition int32, offset int, bound Time) {
	for ended := d.w.Now; d.lastStable(partition) <= int64(offset); d.sleep(pollInterval / 4) {
		if d.stableAt < never && d.w.Now > max(ended, d.stableAt)+bound {
			d.fail("deadline", "%s after a transaction has ended, it still blocks read_committed consumers of %s-%d",
				d.w.Now-ended, d.mainTopic.name, partition)
		}
	}
	// A coordinator repeats a marker if it has not received the response.
	for d.awaitStable(); len(d.mainTopic.values[partition]) < int(d.lastStable(partition)); {
		d.mainTopic.values[partition] = append(d.mainTopic.values[partition], "")
	}
}

func checkTransaction(d *Drill) {
	d.awaitStable()
	p, t := d.newTxnProducer(d.newName(), d.config().Transactions.MaxTimeoutMs), d.mainTopic
	if p == nil {
		return
	}
	long := initRequest(*p.transactionalID, d.config().Transactions.MaxTimeoutMs+1)
	d.expectError("a timeout above transaction.max.timeout.ms", errcode.InvalidTxnTimeout, p.to, long)
	d.expectError("no open transaction", errcode.InvalidTxnState, p.to, p.end(true))
	early := d.anyPartition()
	stray := p.request(t.name, early, 0, "x")
	stray.Version = 11 // earlier versions get INVALID_TXN_STATE
	d.expectError("a partition that is not in the transaction", errcode.TransactionAbortable,
		d.leader(t.name, early), stray)

	partition, offset := d.begin(p)
	d.expectEqual("last stable offset during a transaction", d.lastStable(partition), offset)
	d.describeTransaction(p, partition, offset)
	impostor, future := *p, *p
	impostor.id, future.epoch = p.id+1, p.epoch+1
	d.expectError("a wrong producer ID", errcode.InvalidProducerIDMapping, p.to, impostor.end(true))
	d.expectError("a wrong producer epoch", errcode.ProducerFenced, p.to, future.end(true))
	d.expectError("a wrong producer epoch", errcode.ProducerFenced, p.to, future.add(t.name, partition))
	commit := d.rng.IntN(2) == 0
	m := d.newMember()
	if m != nil {
		d.commitInTransaction(p, m)
	}
	d.do(step{to: p.to, req: p.end(commit)})
	d.awaitMarker(partition, offset, latencyBound)
	d.sleep(latencyBound) // wait for the other markers, and for the coordinator's last record
	d.expectError("the opposite outcome", errcode.InvalidTxnState, p.to, p.end(!commit))

	fetch := fetchRequest(t.name, partition, offset)
	fetch.IsolationLevel = 1
	fetched := call[*kmsg.FetchResponse](d, d.leader(t.name, partition), fetch).Topics[0].Partitions[0]
	d.expectEqual("the fetch lists an aborted transaction", len(fetched.AbortedTransactions) > 0, !commit)
	if m != nil {
		d.expectEqual("the group has the transaction's offset", len(d.committed(m)) > 0, commit)
	}
}

// commitInTransaction adds the first offset of a group to a transaction.
func (d *Drill) commitInTransaction(p *txnProducer, m *member) {
	d.do(step{to: p.to, req: &kmsg.AddOffsetsToTxnRequest{TransactionalID: *p.transactionalID, ProducerID: p.id,
		ProducerEpoch: p.epoch, Group: m.group}})
	d.do(step{to: m.to, req: &kmsg.TxnOffsetCommitRequest{TransactionalID: *p.transactionalID, ProducerID: p.id,
		ProducerEpoch: p.epoch, Group: m.group, Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: d.mainTopic.name,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}}}}}})
	d.expectEqual("offsets of an open transaction", d.committed(m), []int64{})
}

// describeTransaction verifies that both the coordinator and the partition leader report an open transaction.
func (d *Drill) describeTransaction(p *txnProducer, partition int32, offset int) {
	id := *p.transactionalID
	state := call[*kmsg.DescribeTransactionsResponse](d, p.to,
		&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}}).TransactionStates[0]
	d.expectEqual("state in DescribeTransactions", state.State, "Ongoing")
	d.expectEqual("topics in DescribeTransactions", len(state.Topics), 1)
	listed := call[*kmsg.ListTransactionsResponse](d, p.to, &kmsg.ListTransactionsRequest{}).TransactionStates
	d.expectEqual("the transaction is in ListTransactions", slices.ContainsFunc(listed,
		func(t kmsg.ListTransactionsResponseTransactionState) bool { return t.TransactionalID == id }), true)
	var starts []int64
	for _, active := range call[*kmsg.DescribeProducersResponse](d, d.leader(d.mainTopic.name, partition),
		&kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: d.mainTopic.name,
			Partitions: []int32{partition}}}}).Topics[0].Partitions[0].ActiveProducers {
		if active.CurrentTxnStartOffset >= 0 {
			starts = append(starts, active.CurrentTxnStartOffset)
		}
	}
	d.expectEqual("open transactions in DescribeProducers", starts, []int{offset})
}

// transactDuringFailure verifies that a commit marker reaches its partition although a node fails while the commit is
// in flight.
func (d *Drill) transactDuringFailure() {
	p := d.newTxnProducer(d.newName(), d.config().Transactions.MaxTimeoutMs)
	if p == nil || d.w.Opt.Hardships.Expires { // an ID that expires during the failover rejects the retry
		d.failSoon()
		return
	}
	partition, offset := d.begin(p)
	d.failSoon()
	d.do(step{to: p.to, req: p.end(true)})
	d.awaitMarker(partition, offset, responseBound)
}

// checkFencing verifies that producer IDs are unique, and a new instance of a producer fences the old one in every
// request version.
func checkFencing(d *Drill) {
	d.awaitStable()
	timeout := d.config().Transactions.MaxTimeoutMs
	old, other := d.newTxnProducer(d.newName(), timeout), d.newTxnProducer(d.newName(), timeout)
	if old == nil || other == nil {
		return
	}
	d.expectEqual("two new producers have the same ID", old.id == other.id || other.id == d.newProducer().id, false)
	successor := d.newTxnProducer(*old.transactionalID, timeout)
	if old.epoch == math.MaxInt16-1 { // the epochs of this producer ID are exhausted
		d.expectEqual("a successor after the last epoch has a new ID and epoch 0",
			successor.id != old.id && successor.epoch == 0, true)
		return
	}
	d.expectEqual("ID and epoch of a producer's successor", []any{successor.id, successor.epoch},
		[]any{old.id, old.epoch + 1})
	for _, req := range []kmsg.Request{old.end(true), old.add(d.mainTopic.name, 0)} {
		req.SetVersion(int16(d.rng.IntN(4)))
		want := errcode.ProducerFenced
		if req.GetVersion() < 2 {
			want = errcode.InvalidProducerEpoch
		}
		d.do(step{to: old.to, req: req, keepVersion: true, want: want, why: "the epoch of a fenced producer"})
	}
}
