package drill

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

// newLongLivedProducer returns a transactional producer whose ID does not expire and that has several epochs left. It
// returns nil if the run allows no such producer.
func (d *Drill) newLongLivedProducer() *txnProducer {
	p := d.newTxnProducer(d.newName(), d.config().Transactions.MaxTimeoutMs)
	if h := &d.w.Opt.Hardships; p == nil || p.epoch > math.MaxInt16-5 || h.Expires || h.Forgets {
		return nil
	}
	return p
}

// checkEpochBump verifies that a producer can bump its own epoch and retry that request, and that a retry of an earlier
// bump is rejected (KIP-360).
func checkEpochBump(d *Drill) {
	p := d.newLongLivedProducer()
	if p == nil {
		return
	}
	bump := func(epoch int16) kmsg.Request {
		req := initRequest(*p.transactionalID, d.config().Transactions.MaxTimeoutMs)
		req.Version, req.ProducerID, req.ProducerEpoch = 4, p.id, epoch
		return req
	}
	for _, from := range []int16{p.epoch, p.epoch, p.epoch + 1} {
		resp := call[*kmsg.InitProducerIDResponse](d, p.to, bump(from))
		d.expectEqual("producer ID and epoch after a bump", []any{resp.ProducerID, resp.ProducerEpoch},
			[]any{p.id, from + 1})
	}
	d.expectError("the epoch before the previous one", errcode.ProducerFenced, p.to, bump(p.epoch))
}

// checkImplicitTransaction uses transaction protocol 2, in which a write adds its partition to the transaction, and
// each commit or abort bumps the epoch.
func checkImplicitTransaction(d *Drill) {
	p, t, partition := d.newLongLivedProducer(), d.mainTopic, d.anyPartition()
	if p == nil || d.image().Feature(image.TransactionVersion) < 2 {
		return
	}
	to, offset := d.leader(t.name, partition), len(t.values[partition])
	first, late := p.request(t.name, partition, 0, "implicit"), p.request(t.name, partition, 1, "late")
	end := p.end(d.rng.IntN(2) == 0)
	first.Version, late.Version, end.Version = 12, 12, 5
	d.do(step{to: to, req: first})
	t.values[partition] = append(t.values[partition], "implicit")
	d.describeTransaction(p, partition, offset)
	d.expectEqual("epoch after a transaction", call[*kmsg.EndTxnResponse](d, p.to, end).ProducerEpoch, p.epoch+1)
	d.awaitMarker(partition, offset, latencyBound)
	d.sleep(latencyBound) // wait for the coordinator's last record
	d.writesNothing("a repeated EndTxn", *p.transactionalID, func() {
		d.expectEqual("epoch after a repeated EndTxn", call[*kmsg.EndTxnResponse](d, p.to, end).ProducerEpoch,
			p.epoch+1)
	})
	d.expectError("a record of a transaction that has ended", errcode.InvalidProducerEpoch, to, late)
	d.readAll(t, partition)
}

// checkPendingOffsets verifies that if two transactions hold the same offset, the abort of one does not affect the
// other.
func checkPendingOffsets(d *Drill) {
	aborting, committing, m := d.newLongLivedProducer(), d.newLongLivedProducer(), d.newMember()
	if aborting == nil || committing == nil || m == nil {
		return
	}
	d.commitInTransaction(aborting, m)
	d.commitInTransaction(committing, m)
	d.do(step{to: aborting.to, req: aborting.end(false)})
	d.sleep(latencyBound)
	d.expectError("an offset of an open transaction", errcode.UnstableOffsetCommit, m.to,
		&kmsg.OffsetFetchRequest{Version: 7, Group: m.group, RequireStable: true,
			Topics: []kmsg.OffsetFetchRequestTopic{{Topic: d.mainTopic.name, Partitions: []int32{0}}}})
	d.do(step{to: committing.to, req: committing.end(true)})
	d.sleep(latencyBound)
	d.expectEqual("offsets after one of two transactions has committed", d.committed(m), []int64{1})
}
