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

// ignoresMarker reports whether a local coordinator's marker must stay out of a log. The producer IDs of a read-only
// topic are the source's, unless a rejoin is waiting for the topic's local transactions to end.
func (l *Leader) ignoresMarker(rep *replica.Replica, id record.ProducerID) bool {
	t := l.Committed.Mirrored(rep.ID.Topic)
	if !t.ReadOnly() {
		return id == record.ResetProducer
	}
	e, known := rep.Producers.Lookup(id)
	return !t.Held || !known || !e.Open
}

// Seal ends the source's transactions and producers in a promoted partition, unless the log has a reset marker for
// that. It is called before anything else is appended. After an unclean election or a power loss, a leader may have to
// repeat it long after the promotion.
func (l *Leader) Seal(rep *replica.Replica) {
	t := l.Committed.Mirrored(rep.ID.Topic)
	if t == nil || !rep.Leading() || rep.Extending || rep.Mirroring().SealEnd > 0 {
		return
	}
	p := t.Partition(rep.ID.Partition)
	owed := t.State == mirror.Promoting
	if p.Seal != (mirror.Seal{}) {
		owed = rep.Ends.Log < p.Seal.End && rep.Epochs.At(rep.Ends.Log-1) <= p.Seal.Epoch
	}
	if owed && rep.Assigned().LeaderEpoch >= p.Fence {
		l.resetProducers(rep, math.MaxInt64)
		rep.Mirroring().Sealed(rep.Ends.Log)
	}
}

// resetProducers aborts up to a number of open transactions, and appends a reset marker.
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

// committedSeal returns what the leader of a promoting partition reports, or zero if it must wait.
func (l *Leader) committedSeal(rep *replica.Replica) mirror.Seal {
	l.Seal(rep)
	end := rep.Mirroring().SealEnd
	if end == 0 || rep.HighWatermark() < end {
		return mirror.Seal{}
	}
	// An earlier leader may have appended markers too. All of them are in the epochs from the fence on.
	_, copied := rep.EpochEnd(l.Committed.Mirrored(rep.ID.Topic).Partition(rep.ID.Partition).Fence - 1)
	return mirror.Seal{Copied: copied, End: end, Epoch: rep.Assigned().LeaderEpoch}
}
