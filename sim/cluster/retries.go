package cluster

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// retryState is the state of a client that retries a batch whose stored original a fault has corrupted.
type retryState struct {
	conn         *serverConn
	correlations []int32 // of its retries on conn
	rejected     bool
}

// noteRetries records the batches of a request that repeat a corrupt batch on the connection's node.
func (c *serverConn) noteRetries(r *contract.Request) {
	for i := range r.Produce.Partitions {
		sent := &r.Produce.Partitions[i]
		id, b := stream.ID{Topic: sent.TopicID, Partition: sent.Partition}, &sent.Batch
		if id.Partition < 0 {
			continue
		}
		p := c.n.ledgerOf(id)
		if p == nil || !p.HurtHere(c.n) || !b.Idempotent() {
			continue
		}
		if slices.ContainsFunc(c.n.W.Tracker.Log(id, "").All, func(e *oracle.Entry) bool {
			overlaps := func(s oracle.Span) bool { return s.From < e.Next && e.BaseOffset < s.To }
			return e.ProducerID == b.ProducerID && e.ProducerEpoch == b.ProducerEpoch &&
				e.BaseSequence == b.BaseSequence && slices.ContainsFunc(p.Damaged, overlaps)
		}) {
			if p.retries == nil {
				p.retries = map[string]retryState{}
			}
			s := p.retries[r.ClientID]
			if s.conn != c {
				s.correlations = nil
			}
			p.retries[r.ClientID] = retryState{c, append(s.correlations, r.Correlation), s.rejected}
		}
	}
}

// noteRetryResults records whether the node has rejected such a batch. It does that once it has found the corruption.
func (c *serverConn) noteRetryResults(r *contract.Reply) {
	for i := range r.Produce.Partitions {
		x := &r.Produce.Partitions[i]
		p := c.n.W.Ledger.OraclePartition(x.Topic, max(x.Partition, 0))
		if p == nil {
			continue
		}
		for client, s := range p.retries { // any order: the clients are independent
			if s.conn == c && slices.Contains(s.correlations, r.Correlation) {
				s.rejected = s.rejected || x.Err == errcode.KafkaStorageError
				p.retries[client] = s
			}
		}
	}
}

// BlocksRetry reports whether a client retries a batch whose stored original is corrupt and has not been repaired. The
// leader can neither acknowledge that batch nor append it again, so only delivery.timeout.ms ends the retries.
func (p *partLedger) BlocksRetry(client string) bool { return p.retries[client].rejected }
