package drill

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/sim/requests"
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
	req := requests.ListOffsets(d.mainTopic.name, partition, latest)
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

// checkTransaction verifies that the markers of a transaction follow its end at once.
func checkTransaction(d *Drill) {
	p := d.newTxnProducer(d.newName(), d.config().Transactions.MaxTimeoutMs)
	if p == nil {
		return
	}
	partition, offset := d.begin(p)
	commit := d.rng.IntN(2) == 0
	m := d.newMember()
	if m != nil {
		d.commitInTransaction(p, m)
	}
	d.do(step{to: p.to, req: p.end(commit)})
	d.awaitMarker(partition, offset, latencyBound)
}

// commitInTransaction adds the first offset of a group to a transaction.
func (d *Drill) commitInTransaction(p *txnProducer, m *member) {
	d.do(step{to: p.to, req: &kmsg.AddOffsetsToTxnRequest{TransactionalID: *p.transactionalID, ProducerID: p.id,
		ProducerEpoch: p.epoch, Group: m.group}})
	d.do(step{to: m.to, req: &kmsg.TxnOffsetCommitRequest{TransactionalID: *p.transactionalID, ProducerID: p.id,
		ProducerEpoch: p.epoch, Group: m.group, Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: d.mainTopic.name,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}}}}}})
	d.committed(m) // the reference model checks that it has no offset yet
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
