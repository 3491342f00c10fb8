package txn

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/record"
)

// Before version 5, nothing in an EndTxn request identifies its transaction. A request that the client has given up and
// retried on a new connection could therefore end the next one (design record 149).

// rejectionsPerTxn bounds the memory of a transaction, and the retries of a client with a large pool of connections.
const rejectionsPerTxn = 16

// connections recognizes such a request by its connection.
type connections struct {
	added    uint64   // on which the producer last added to a transaction
	rejected []uint64 // on which an EndTxn has been rejected since then
}

// rejects reports whether an EndTxn on a connection may belong to an earlier transaction. A client sends nothing more
// on a connection that it has given up, so the second request is accepted.
func (c *connections) rejects(conn uint64) bool {
	if conn >= c.added || slices.Contains(c.rejected, conn) || len(c.rejected) == rejectionsPerTxn {
		return false
	}
	c.rejected = append(c.rejected, conn)
	return true
}

// noteConnection records the connection of a request with which the current producer adds to a transaction.
func (s *Shard) noteConnection(r *coordinator.Request) {
	var t *transaction
	var producer coordinator.Producer
	switch q := r.Body.(type) {
	case *kmsg.AddPartitionsToTxnRequest: // the versions that brokers send have no ID in this field
		t, producer = s.ids[q.TransactionalID], coordinator.Producer{ID: record.ProducerID(q.ProducerID),
			Epoch: q.ProducerEpoch}
	case *kmsg.AddOffsetsToTxnRequest:
		t, producer = s.ids[q.TransactionalID], coordinator.Producer{ID: record.ProducerID(q.ProducerID),
			Epoch: q.ProducerEpoch}
	}
	if t != nil && producer == (coordinator.Producer{ID: t.producer, Epoch: t.epoch}) {
		// This request can be a delayed one too, so it never lowers the number.
		t.conns = connections{added: max(t.conns.added, r.Conn)}
	}
}
