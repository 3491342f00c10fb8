package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/producer"
	"odradek/core/record"
)

// lateMs is how far a transaction may exceed the maximum timeout before it counts as hanging, as in Kafka.
const lateMs = 5 * 60 * 1000

// Hanging returns the producer whose transaction has been open for longer than its coordinator allows. Such a
// transaction never ends by itself, and blocks read_committed consumers.
func (l *Logs) Hanging(rep *Replica) (producer.Entry, bool) {
	if !rep.Leading() || l.ReadOnly(rep) { // the source ends the transactions of a mirrored topic
		return producer.Entry{}, false
	}
	e, since, ok := rep.Producers.Longest()
	return e, ok && int64(l.Now.Wall-since) > int64(l.Config.Transactions.MaxTimeoutMs)+lateMs
}

// reportHanging logs a hanging transaction once, with instructions for aborting it.
func (l *Logs) reportHanging(rep *Replica) {
	e, hangs := l.Hanging(rep)
	if !hangs {
		rep.loggedHangingOffset = record.NoOffset
		return
	}
	if rep.loggedHangingOffset == e.TxnFirst {
		return
	}
	rep.loggedHangingOffset = e.TxnFirst
	l.Note(contract.NoteTransactionHangs, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("producer", e.ID), env.Number("offset", e.TxnFirst),
		env.Text("meaning", "read_committed consumers cannot read past this offset; abort the transaction with "+
			"odradek txn abort or kafka-transactions.sh abort"))
}
