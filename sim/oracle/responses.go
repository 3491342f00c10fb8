package oracle

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// responseSlack is how long after the client's timeout the core may respond if it was not paused. It is short because
// timeouts need no disk I/O.
const responseSlack = 200 * clock.Millisecond

// lossySlack is the additional delay allowed while packets between nodes are lost. A forwarded request completes only
// when the other node's response arrives.
const lossySlack = clock.Second

// Responses checks the responses of one broker process.
type Responses struct {
	findings
	singleNode bool // the cluster has a single node
	logs       *Logs
	replicas   *Replicas

	// Stable returns the last stable offset of a log, which the reference model checks.
	Stable func(stream.ID) record.Offset
}

// NewResponses returns the response checker of a process. It queries the given oracles for the state of the logs.
func NewResponses(run Run, logs *Logs, replicas *Replicas) *Responses {
	return &Responses{findings: findings{run}, singleNode: logs.singleNode, logs: logs, replicas: replicas}
}

// Conditions describes the conditions of a process at one point in time.
type Conditions struct {
	Now clock.Time
	// These are the times until which the process is paused, its disk is slow, and packets between nodes are lost.
	Paused, Slow, Lossy clock.Time
	Forwarding          clock.Time // when a forwarded request last made progress on a slow link
	Stopping            bool
	Core                Core
	Image               *image.Image // the published metadata, or nil
}

// Conn is the oracle's state of a connection: the requests that the core has received and not yet responded to.
type Conn struct {
	Name     string
	requests []request
	fetch    fetchRequest
}

// request is a request in flight.
type request struct {
	correlation int32
	arrivedAt   clock.Time
	timeoutMs   int32 // 0 means no timeout
	request     *contract.Request
}

// look returns the state of a replica, or false if the node has none.
func (m *Conditions) look(topic string, partition int32) (LogState, bool) {
	t, ok := m.Image.Topic(topic)
	if !ok {
		return LogState{}, false
	}
	return m.Core.Look(stream.ID{Topic: t.ID, Partition: partition})
}

// leads reports whether the node serves a partition as its leader.
func (m *Conditions) leads(topic string, partition int32) bool {
	s, ok := m.look(topic, partition)
	return ok && s.Leading && !s.Failed
}

// failed reports whether the node has a replica of the partition in an offline log directory.
func (m *Conditions) failed(topic string, partition int32) bool {
	s, ok := m.look(topic, partition)
	return ok && s.Failed
}

// Asked records a request that the core has just received.
func (a *Responses) Asked(c *Conn, m *Conditions, r *contract.Request) {
	if m.Image == nil {
		return
	}
	h := request{correlation: r.Correlation, arrivedAt: m.Now, request: r}
	switch b := r.Body.(type) {
	case *kmsg.CreateTopicsRequest:
		h.timeoutMs = b.TimeoutMillis
	case *kmsg.DeleteTopicsRequest:
		h.timeoutMs = b.TimeoutMillis
	case *kmsg.CreatePartitionsRequest:
		h.timeoutMs = b.TimeoutMillis
	case nil:
		if r.Produce == nil || r.Produce.Acks == 0 {
			return
		}
		h.timeoutMs = r.Produce.TimeoutMs
	default:
		return
	}
	c.requests = append(c.requests, h)
}

// checkTimeout verifies that a request is not still pending long after its own timeout (oracle L4). It runs when the
// core responds or the connection closes.
func (a *Responses) checkTimeout(c *Conn, m *Conditions, h *request) {
	due := h.arrivedAt + clock.Time(h.timeoutMs)*clock.Millisecond
	if !a.singleNode && h.request.Produce == nil {
		// The request is forwarded once there is a controller, where its timeout starts again, as in Kafka.
		due = max(due, m.Forwarding) + clock.Time(h.timeoutMs)*clock.Millisecond
	}
	if m.Lossy > h.arrivedAt {
		due += lossySlack
	}
	if h.timeoutMs > 0 && m.Now > due+responseSlack && m.Paused < h.arrivedAt && !m.Stopping {
		a.failStuck("L4",
			"%s: %v request #%d should have received a response by its timeout, but is still waiting %s later",
			c.Name, h.request.Key, h.correlation, m.Now-due)
	}
}

// Closed checks the requests that were pending on a connection that has closed.
func (a *Responses) Closed(c *Conn, m *Conditions) {
	a.checkFetchTime(c, m)
	for i := range c.requests {
		a.checkTimeout(c, m, &c.requests[i])
	}
	c.requests = nil
}

// Answered checks a response of the core before it is sent.
func (a *Responses) Answered(c *Conn, m *Conditions, r *contract.Reply, extents [][]byte) {
	if r.Fetch != nil {
		a.checkFetchResponse(c, m, r, extents)
	}
	for i := range c.requests {
		if h := c.requests[i]; h.correlation == r.Correlation {
			c.requests = append(c.requests[:i], c.requests[i+1:]...)
			a.checkTimeout(c, m, &h)
			a.checkResponse(c, m, &h, r)
			return
		}
	}
}

func (a *Responses) checkResponse(c *Conn, m *Conditions, h *request, r *contract.Reply) {
	if r.Body != nil || h.request.Produce == nil {
		return
	}
	for i := range r.Produce.Partitions {
		// A transactional batch may wait for its verification, which does not depend on the directory.
		if p := &r.Produce.Partitions[i]; p.Err == errcode.RequestTimedOut && m.failed(p.Topic, p.Partition) &&
			!a.exempt(h.request.Produce.TransactionalID != "", mark.ExemptOfflineTransaction) {
			a.fail("refused", "%s: a produce request to %s-%d returned %v, but should have failed immediately "+
				"because the partition's log directory is offline", c.Name, p.Topic, p.Partition, p.Err)
		}
	}
}
