package leader

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
)

// rejectReadOnly returns the error of a client's write to a topic that a mirror owns.
func (l *Leader) rejectReadOnly(rep *replica.Replica) (errcode.Code, string) {
	t := l.Committed.Mirrored(rep.ID.Topic)
	if !t.ReadOnly() {
		return errcode.None, ""
	}
	return errcode.PolicyViolation, fmt.Sprintf("the topic is a read-only copy in the mirror %s: produce to the "+
		"source, or run odradek mirror promote", t.Mirror)
}

// ignoresMarker reports whether a marker from a local transaction coordinator must not be appended. The producer IDs in
// a read-only topic belong to the source cluster, unless a rejoin is waiting for the topic's local transactions to end.
func (l *Leader) ignoresMarker(rep *replica.Replica, id record.ProducerID) bool {
	t := l.Committed.Mirrored(rep.ID.Topic)
	if !t.ReadOnly() {
		return id == record.ResetProducer
	}
	e, known := rep.Producers.Lookup(id)
	return !t.Held || !known || !e.Open
}

// Seal ends the copied records of a promoted partition. If the source has used transactions in it, or the ID of a local
// producer, Seal aborts the open transactions and appends a reset marker. Other partitions get no batch, because some
// consumers cannot skip a marker or an empty batch. Seal is called before anything else is appended. After an unclean
// election or a power loss, a leader may have to repeat it long after the promotion.
func (l *Leader) Seal(rep *replica.Replica) {
	t := l.Committed.Mirrored(rep.ID.Topic)
	if t == nil || !rep.Leading() || rep.Extending || rep.Mirroring().IsSealed() {
		return
	}
	p := t.Partition(rep.ID.Partition)
	needsSeal := t.State == mirror.Promoting
	if p.Seal != (mirror.Seal{}) {
		last := rep.Epochs.At(rep.Ends.Log - 1)
		// The second case is a replica that had copied more than the leader of the promotion.
		needsSeal = rep.Ends.Log < p.Seal.End && last <= p.Seal.Epoch || last != record.NoEpoch && last < p.Fence
	}
	if !needsSeal || rep.Assigned().LeaderEpoch < p.Fence {
		return
	}
	if slices.ContainsFunc(rep.Producers.Entries(), isTransactional) ||
		l.mayCollide(rep, t, l.Committed.NextProducerID()) {
		l.resetProducers(rep, math.MaxInt64)
	}
	rep.Mirroring().Sealed(rep.Ends.Log)
}

func isTransactional(e producer.Entry) bool {
	return (e.Open || e.Marked) && e.ID != record.ResetProducer
}

// forgetSourceProducer removes the copied batches from the state of a producer ID that is about to write to a promoted
// partition. Separate ranges of IDs do not cover a producer that returns after a rejoin has truncated its batches, or a
// client that chooses its own ID.
func (l *Leader) forgetSourceProducer(rep *replica.Replica, id record.ProducerID) {
	p := l.Committed.Mirrored(rep.ID.Topic).Partition(rep.ID.Partition)
	if p.Seal == (mirror.Seal{}) {
		return
	}
	l.replica.ForgetBatches(rep, id, rep.CopiedEnd(p))
}

// mayCollide reports whether a copied batch may have the ID of a local producer. Only a marker in the log then keeps an
// earlier release, or a node without mirror.Feature, from dropping that producer's batch as a duplicate.
// next is the cluster's next producer ID after the promotion.
func (l *Leader) mayCollide(rep *replica.Replica, t *mirror.Topic, next record.ProducerID) bool {
	if m := l.Committed.Mirror(t.Mirror); m != nil && !m.KeepsLowestProducer {
		return rep.Ends.Log > 0 && mirror.SharedIDsEnd(next) > 0
	}
	return rep.HasSharedProducerID(next)
}

// resetProducers aborts at most the given number of open transactions, and appends a reset marker.
func (l *Leader) resetProducers(rep *replica.Replica, aborts int64) {
	for _, e := range rep.Producers.Entries() {
		if e.Open && aborts > 0 {
			abort := record.NewMarker(e.ID, e.Epoch, record.Marker{CoordinatorEpoch: e.CoordinatorEpoch}, l.Now.Wall)
			l.replica.AppendTo(rep, &abort)
			aborts--
		}
	}
	reset := record.NewReset(l.Now.Wall)
	l.replica.AppendTo(rep, &reset)
}

// committedSeal returns the seal that the leader reports while its topic is being promoted. It returns the zero value
// until the sealed log is committed.
func (l *Leader) committedSeal(rep *replica.Replica) mirror.Seal {
	l.Seal(rep)
	end := rep.Mirroring().SealEnd
	if !rep.Mirroring().IsSealed() || rep.HighWatermark() < end {
		return mirror.Seal{}
	}
	// An earlier leader may have appended markers too. All of them have the fence epoch or a later one.
	_, copied := rep.EpochEnd(l.Committed.Mirrored(rep.ID.Topic).Partition(rep.ID.Partition).Fence - 1)
	if copied == record.NoOffset { // the log has no batch
		copied = end
	}
	return mirror.Seal{Copied: copied, End: max(end, copied+1), Epoch: rep.Assigned().LeaderEpoch}
}
