package leader

import (
	"odradek/core/record"
	"odradek/core/replica"
)

// reorderingMs is how long after a leader change a client's batches may arrive out of order.
const reorderingMs = 5000

// mayHaveOvertaken reports whether a batch with a gap before it may have overtaken one that the previous leader
// rejected. librdkafka would react to OUT_OF_ORDER_SEQUENCE_NUMBER by renumbering its batches, which stores duplicates.
// After a retriable error, it sends them again in order.
func (l *Leader) mayHaveOvertaken(rep *replica.Replica, b *record.Batch) bool {
	a := rep.Assigned()
	return a.LeaderEpoch > 0 && len(a.Replicas) > 1 &&
		l.NowMs()-rep.LeadingSinceMs() < reorderingMs && rep.Producers.SkipsAhead(b) && !l.lifecycle.Isolated()
}
