package shards

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/record"
)

// pendingTxn is a transaction whose records a load has replayed, but not its marker.
type pendingTxn struct {
	by       coordinator.Producer
	from, to record.Offset
}

// trackPending updates the pending transactions with a transactional batch.
func (s *Shard) trackPending(b *record.Batch, by coordinator.Producer) {
	i := slices.IndexFunc(s.pendingTxns, func(t pendingTxn) bool { return t.by.ID == by.ID })
	switch {
	case i >= 0 && b.Control():
		s.pendingTxns = slices.Delete(s.pendingTxns, i, i+1)
	case i >= 0:
		s.pendingTxns[i].to = b.NextOffset()
	case !b.Control():
		s.pendingTxns = append(s.pendingTxns, pendingTxn{by, b.BaseOffset, b.NextOffset()})
	}
}

// onSkipped handles the corrupt ranges that a read has skipped on its way to an offset. Recovery excludes corrupt bytes
// from the end of a segment, so a read passes their offsets without an error, like compacted ones.
func (h *Host) onSkipped(s *Shard, to record.Offset) {
	for _, lost := range s.Rep.Lost {
		if !lost.Undecided() && max(lost.From, s.loadedTo) < min(lost.To, to) {
			h.onLostRange(s, lost)
		}
	}
}

// onLostRange logs a corrupt range that the load skips, and discards the transactions that may have ended in it.
func (h *Host) onLostRange(s *Shard, lost contract.OffsetRange) {
	h.Note(s.of.damaged, env.Number("partition", s.Rep.ID.Partition), env.Number("from", lost.From),
		env.Number("to", lost.To), env.Text("meaning", s.of.lost))
	h.discardPending(s)
}

// discardPending discards and logs the records of each transaction whose marker may be in a corrupt range that the load
// skips. They would otherwise take the outcome of their producer's next transaction, or stay pending forever.
func (h *Host) discardPending(s *Shard) {
	s.pendingTxns = slices.DeleteFunc(s.pendingTxns, func(t pendingTxn) bool {
		if e, ok := s.Rep.Producers.Lookup(t.by.ID); ok && e.Open && e.TxnFirst <= t.from {
			return false // its marker has not been written yet
		}
		s.Machine.Mark(s.loadedTo, t.by, false)
		h.Note(s.of.damaged, env.Number("partition", s.Rep.ID.Partition), env.Number("from", t.from),
			env.Number("to", t.to), env.Text("meaning", "the offset commits of a transaction in this range are lost, "+
				"because the corrupt range may have held its marker"))
		return true
	})
}
