package remote

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
)

// Unpackable returns why a pack cannot hold a range of a leader's log, or "". No pack may cover lost offsets, because
// only a manifest can record them. Unpackable queues the partition, so that the upload of that manifest starts now.
func (h *Host) Unpackable(rep *replica.Replica, from, to record.Offset) string {
	i := slices.IndexFunc(rep.Lost, func(r contract.OffsetRange) bool { return max(r.From, from) < min(r.To, to) })
	if i < 0 {
		return ""
	}
	if p := h.parts[rep.ID]; p != nil {
		h.queue(p)
	}
	lost := rep.Lost[i]
	what := fmt.Sprintf("offsets %d to %d are corrupt on broker %d", lost.From, lost.To-1, h.Self)
	if repairable(rep) {
		return fmt.Sprintf("%s, and no other replica has repaired them; start the other replicas or, if none has "+
			"these records, reassign the partition to broker %d alone, so that the backup continues without them",
			what, h.Self)
	}
	what += ", the only replica"
	if open, first := rep.OpenTransactions(); open > 0 && first < endOfSegmentWith(rep, lost.To-1) {
		return fmt.Sprintf("%s; the backup continues without them when the transaction that began at offset %d has "+
			"ended: see odradek txn list", what, first)
	}
	return what + "; the backup continues without them when their segment has been uploaded"
}

func endOfSegmentWith(rep *replica.Replica, offset record.Offset) record.Offset {
	for _, s := range rep.Segments() {
		if s.Base > offset {
			return s.Base
		}
	}
	return rep.Ends.Log
}

// acceptableLoss returns the corrupt offsets that tier accept-corruption gives up, or nil.
// That applies only to compacted topics, in which DeleteRecords is rejected or would delete current values.
func acceptableLoss(rep *replica.Replica) []contract.OffsetRange {
	if !rep.Compaction.On || rep.Pointer.Tiered || rep.Pointer.Damaged == 0 || repairable(rep) || len(rep.Lost) == 0 {
		return nil
	}
	return slices.Clone(rep.Lost)
}

// lossRemedy returns the advice for offsets that no object has.
func lossRemedy(rep *replica.Replica, lost contract.OffsetRange) string {
	if !rep.LostWithin(lost.From, lost.To) {
		return "restore the objects and run odradek tier verify, look for *.rescued files on the replicas, or accept " +
			"the loss by deleting the records up to there"
	}
	accept := "by deleting the records up to there"
	if rep.Compaction.On && !repairable(rep) {
		accept = "with odradek tier accept-corruption " + rep.Topic
	}
	return "these offsets are corrupt in the leader's log: restore the topic from an earlier restore point, or " +
		"accept the loss " + accept
}
