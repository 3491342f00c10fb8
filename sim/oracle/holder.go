package oracle

import (
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
)

// Holder is the transaction whose first record keeps readers of what is committed from going on, as
// the committed log of its coordinator has it.
type Holder struct {
	ID        string // transactional id; "": no transaction begins there
	Open      bool   // it is not decided yet
	TimeoutMs int32
	Decisions int // of its producer so far
}

// Holder returns whose transaction begins at an offset of a node's log.
func (l *Txns) Holder(node record.NodeID, id stream.ID, at record.Offset) Holder {
	i := slices.IndexFunc(l.logs, func(p *txnLog) bool { return p.id == id })
	if i < 0 {
		return Holder{}
	}
	batches := l.logs[i].has[node]
	k, found := slices.BinarySearchFunc(batches, at, byBase)
	if !found || batches[k].Attributes&record.AttrTransactional == 0 || batches[k].Control() {
		return Holder{}
	}
	producer := batches[k].ProducerID
	h := Holder{ID: l.owners[producer], Decisions: len(l.ended[producer])}
	if v := l.last[h.ID]; v != nil && v.State == txnOngoing && record.ProducerID(v.ProducerID) == producer {
		h.Open, h.TimeoutMs = true, v.TimeoutMillis
	}
	return h
}
