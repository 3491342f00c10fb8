package oracle

import (
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
)

// Holder describes the transaction whose first record blocks read_committed consumers, according to its coordinator's
// committed log.
type Holder struct {
	ID        string // transactional ID, or "" if no transaction starts at the offset
	Open      bool   // it has been neither committed nor aborted
	TimeoutMs int32
	Decisions int // number of transactions that its producer has ended
}

// Holder returns the transaction that starts at an offset of a node's log.
func (l *Txns) Holder(node record.NodeID, id stream.ID, at record.Offset) Holder {
	if !slices.ContainsFunc(l.logs, func(p *txnLog) bool { return p.ID == id }) {
		return Holder{}
	}
	batches := l.tracker.Log(id, "").Replica(node, at+1)
	k := len(batches) - 1
	if k < 0 || batches[k].BaseOffset != at || batches[k].Attributes&record.AttrTransactional == 0 ||
		batches[k].Control() {
		return Holder{}
	}
	producer := batches[k].ProducerID
	h := Holder{ID: l.owners[producer], Decisions: len(l.ended[producer])}
	if v := l.lastState[h.ID]; v != nil && v.State == txnOngoing && record.ProducerID(v.ProducerID) == producer {
		h.Open, h.TimeoutMs = true, v.TimeoutMillis
	}
	return h
}
