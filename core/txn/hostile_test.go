package txn

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// This file has the hostile steps of TestRandomTransactions, and the results that it requires at its end.

// openTransaction is a partition to which a producer may have written, and which has no marker yet.
type openTransaction struct {
	topicPartition
	producer int64
}

// add adds a partition to a client's transaction, in the way of the client's version.
func (w *randomRun) add(c *client, partition int32) (code errcode.Code) {
	topic := "beta"
	if c.version == 5 {
		topic = "alpha"
		code = w.b.addAsBroker(c.id, c.producer, false, topic, partition)
	} else {
		code = w.b.add(c.id, c.producer, topic, partition)
	}
	if code == none {
		w.open[openTransaction{topicPartition{topic, partition}, int64(c.producer.ID)}] = true
	}
	return code
}

// reply responds to the oldest marker. A partition that reports a newer producer epoch has no open transaction either.
func (w *randomRun) reply(code errcode.Code) {
	if c := w.b.calls[0]; code == none || code == errcode.InvalidProducerEpoch {
		producer := c.Body.(*kmsg.WriteTxnMarkersRequest).Markers[0].ProducerID
		delete(w.open, openTransaction{topicPartition{c.Topic, c.Partition}, producer})
	}
	w.b.reply(code)
}

// repeat sends an earlier request again, and may change its fields.
func (w *randomRun) repeat() {
	if len(w.b.requests) == 0 {
		return
	}
	q := w.b.requests[rapid.IntRange(0, len(w.b.requests)-1).Draw(w.t, "request")]
	if !rapid.Bool().Draw(w.t, "changed") {
		w.b.ask(q)
		return
	}
	id := rapid.SampledFrom(w.clients).Draw(w.t, "ID of").id
	older := rapid.Int16Range(0, 1).Draw(w.t, "epochs back")
	switch q := q.(type) {
	case *kmsg.InitProducerIDRequest:
		w.b.ask(&kmsg.InitProducerIDRequest{Version: rapid.Int16Range(0, 5).Draw(w.t, "version"), TransactionalID: &id,
			ProducerID: q.ProducerID, ProducerEpoch: max(q.ProducerEpoch-older, -1),
			TransactionTimeoutMillis: rapid.Int32Range(0, 60_000).Draw(w.t, "timeout")})
	case *kmsg.EndTxnRequest:
		w.b.ask(&kmsg.EndTxnRequest{Version: rapid.Int16Range(0, 5).Draw(w.t, "version"), TransactionalID: id,
			ProducerID: q.ProducerID, ProducerEpoch: q.ProducerEpoch - older, Commit: rapid.Bool().Draw(w.t, "commit")})
	case *kmsg.AddPartitionsToTxnRequest:
		t, _ := singleTransaction(q)
		w.b.ask(&kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: t.ProducerID,
			ProducerEpoch: t.ProducerEpoch - older, Group: "g"})
	}
}

// deliver writes all markers, while the given time passes.
func (w *randomRun) deliver(ms int64) {
	w.b.advance(ms)
	for w.b.commit(); len(w.b.calls) > 0; {
		w.reply(none)
	}
}

// requireEnded lets only the timers run. Each partition must get its marker, and each request its response.
func (w *randomRun) requireEnded() {
	for range 3 {
		w.deliver(61_000)
	}
	if unanswered := int(w.b.token) - len(w.b.responses); len(w.open) > 0 || unanswered > 0 {
		w.t.Fatalf("after all timeouts, %v have no marker, and %d requests have no response", w.open, unanswered)
	}
	list := w.b.ask(&kmsg.ListTransactionsRequest{DurationFilterMillis: -1}).(*kmsg.ListTransactionsResponse)
	for _, x := range list.TransactionStates {
		if !slices.Contains([]string{"Empty", "CompleteCommit", "CompleteAbort"}, x.TransactionState) {
			w.t.Fatalf("after all timeouts, %s is %s", x.TransactionalID, x.TransactionState)
		}
	}
}

// requireCommits restarts each client. It must commit a transaction long before any earlier one times out.
func (w *randomRun) requireCommits() {
	for _, c := range w.clients {
		retry := func(what string, send func() errcode.Code) {
			code := send()
			for try := 0; code != none; try++ {
				if w.deliver(500); try == 3 {
					w.t.Fatalf("%s of %s fails with %v", what, c.id, code)
				}
				code = send()
			}
		}
		c.producer = coordinator.NoProducer
		retry("InitProducerId", func() (code errcode.Code) { c.producer, code = w.b.initialize(c.id); return code })
		retry("AddPartitionsToTxn", func() errcode.Code { return w.add(c, 0) })
		retry("EndTxn", func() errcode.Code { _, code := w.b.end(c.version, c.id, c.producer, true); return code })
		w.deliver(0)
	}
	if len(w.open) > 0 {
		w.t.Fatalf("every client has committed, but %v have no marker", w.open)
	}
}
