package leader

import (
	"fmt"
	"math"

	"odradek/core/errcode"
	"odradek/core/mirror"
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

// Seal aborts the source cluster's open transactions in a promoted partition and clears its producer state, unless the
// log already has a reset marker for that. Seal is called before anything else is appended. After an unclean election
// or a power loss, a leader may have to repeat it long after the promotion.
func (l *Leader) Seal(rep *replica.Replica) {
	t := l.Committed.Mirrored(rep.ID.Topic)
	if t == nil || !rep.Leading() || rep.Extending || rep.Mirroring().SealEnd > 0 {
		return
	}
	p := t.Partition(rep.ID.Partition)
	needsSeal := t.State == mirror.Promoting
	if p.Seal != (mirror.Seal{}) {
		needsSeal = rep.Ends.Log < p.Seal.End && rep.Epochs.At(rep.Ends.Log-1) <= p.Seal.Epoch
	}
	if needsSeal && rep.Assigned().LeaderEpoch >= p.Fence {
		l.resetProducers(rep, math.MaxInt64)
		rep.Mirroring().Sealed(rep.Ends.Log)
	}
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
// until the reset marker is committed.
func (l *Leader) committedSeal(rep *replica.Replica) mirror.Seal {
	l.Seal(rep)
	end := rep.Mirroring().SealEnd
	if end == 0 || rep.HighWatermark() < end {
		return mirror.Seal{}
	}
	// An earlier leader may have appended markers too. All of them have the fence epoch or a later one.
	_, copied := rep.EpochEnd(l.Committed.Mirrored(rep.ID.Topic).Partition(rep.ID.Partition).Fence - 1)
	return mirror.Seal{Copied: copied, End: end, Epoch: rep.Assigned().LeaderEpoch}
}
