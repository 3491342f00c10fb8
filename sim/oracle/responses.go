package oracle

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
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
	rules      Rules
	singleNode bool // the cluster has a single node
	logs       *Logs
	replicas   *Replicas
	txns       *Txns // nil if the scenario does not test transactions
	sessions   map[sessionPart]sessionOffsets

	// Stable returns the last stable offset below an end, in runs that have transactions but no Txns. It may be nil.
	Stable func(id stream.ID, end record.Offset) record.Offset
}

// NewResponses returns the response checker of a process. It queries the given oracles for the state of the logs.
func NewResponses(run Run, logs *Logs, replicas *Replicas, txns *Txns) *Responses {
	return &Responses{findings: findings{run}, rules: logs.rules, singleNode: logs.singleNode, logs: logs,
		replicas: replicas,
		txns:     txns, sessions: map[sessionPart]sessionOffsets{}}
}

// Conditions describes the conditions of a process at one point in time.
type Conditions struct {
	Now clock.Time
	// These are the times until which the process is paused, its disk is slow, and packets between nodes are lost.
	Paused, Slow, Lossy clock.Time
	Forwarding          clock.Time // when a forwarded request last made progress on a slow link
	Stopping            bool
	Unheard             bool // no recent heartbeat response, so other brokers may have taken over its partitions
	Released            bool // the process runs an earlier release, as in Step
	Core                Core
	Image               *image.Image // the published metadata, or nil
}

// Conn is the oracle's state of a connection: the requests that the core has received and not yet responded to.
type Conn struct {
	Name     string
	requests []request
	fetch    fetchRequest
}

// request is a request in flight, with the state of its partitions when it arrived.
type request struct {
	correlation int32
	arrivedAt   clock.Time
	timeoutMs   int32 // 0 means no timeout
	request     *contract.Request
	parts       []partitionState
	noHeartbeat bool
}

// partitionState is the state of a partition that a request names.
type partitionState struct {
	topic     string
	partition int32
	leads     bool // this node leads it
	start     record.Offset
	local     record.Offset // local log start offset
	epoch     record.Epoch
}

// look returns the state of a replica, or false if the node has none.
func (m *Conditions) look(topic string, partition int32) (LogState, bool) {
	t, ok := m.Image.Topic(topic)
	if !ok {
		return LogState{}, false
	}
	return m.Core.Look(stream.ID{Topic: t.ID, Partition: partition})
}

func (m *Conditions) part(topic string, partition int32) partitionState {
	p := partitionState{topic: topic, partition: partition}
	t, ok := m.Image.Topic(topic)
	if !ok || partition < 0 || int(partition) >= len(t.Partitions) {
		return p
	}
	s, ok := m.look(topic, partition)
	p.leads, p.start, p.epoch = ok && s.Leading && !s.Failed, s.LogStart-s.Remote, t.Partitions[partition].LeaderEpoch
	p.local = s.LogStart
	return p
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
	h := request{correlation: r.Correlation, arrivedAt: m.Now, request: r, noHeartbeat: m.Unheard}
	switch b := r.Body.(type) {
	case *kmsg.CreateTopicsRequest:
		h.timeoutMs = b.TimeoutMillis
	case *kmsg.DeleteTopicsRequest:
		h.timeoutMs = b.TimeoutMillis
	case *kmsg.CreatePartitionsRequest:
		h.timeoutMs = b.TimeoutMillis
	case *kmsg.ListOffsetsRequest:
		for i := range b.Topics {
			for j := range b.Topics[i].Partitions {
				h.parts = append(h.parts, m.part(b.Topics[i].Topic, b.Topics[i].Partitions[j].Partition))
			}
		}
	case *kmsg.DeleteRecordsRequest:
		for i := range b.Topics {
			for j := range b.Topics[i].Partitions {
				h.parts = append(h.parts, m.part(b.Topics[i].Topic, b.Topics[i].Partitions[j].Partition))
			}
		}
	case nil:
		if r.Produce == nil || r.Produce.Acks == 0 {
			return
		}
		h.timeoutMs = r.Produce.TimeoutMs
		for i := range r.Produce.Partitions {
			h.parts = append(h.parts, m.part(r.Produce.Partitions[i].Topic, r.Produce.Partitions[i].Partition))
		}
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
	switch b := r.Body.(type) {
	case *kmsg.ListOffsetsResponse:
		a.checkLatest(m, h, b)
		for i := range b.Topics {
			for j := range b.Topics[i].Partitions {
				p := &b.Topics[i].Partitions[j]
				a.checkErrorCode(c, m, h, b.Topics[i].Topic, p.Partition, errcode.Code(p.ErrorCode))
				a.checkListCode(c, errcode.Code(p.ErrorCode), h.request.Body.GetVersion())
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for i := range b.Topics {
			for j := range b.Topics[i].Partitions {
				p := &b.Topics[i].Partitions[j]
				a.checkErrorCode(c, m, h, b.Topics[i].Topic, p.Partition, errcode.Code(p.ErrorCode))
				a.checkLowWatermark(m, b.Topics[i].Topic, p)
			}
		}
	case nil:
		for i := range r.Produce.Partitions {
			p := &r.Produce.Partitions[i]
			a.checkErrorCode(c, m, h, p.Topic, p.Partition, p.Err)
			if p.Err == errcode.RequestTimedOut && m.failed(p.Topic, p.Partition) {
				a.fail("refused", "%s: a produce request to %s-%d returned %v, but should have failed immediately "+
					"because the partition's log directory is offline", c.Name,
					p.Topic, p.Partition, p.Err)
			}
			if p.Err == errcode.NotLeaderOrFollower {
				a.checkHint(m, p.Topic, p.Partition, p.CurrentLeader, p.CurrentEpoch, r.Produce.Nodes)
			}
		}
	}
}

// checkErrorCode verifies that a response does not report a partition as not led, unknown or offline if the node served
// it from the request until the response.
func (a *Responses) checkErrorCode(
	c *Conn, m *Conditions, h *request, topic string, partition int32, code errcode.Code,
) {
	switch produce := h.request.Produce != nil; code {
	case errcode.NotLeaderOrFollower:
		if produce && (h.noHeartbeat || m.Unheard) {
			return // A successor may have newer producer state.
		}
	case errcode.UnknownTopicOrPartition:
		if !a.singleNode {
			// The connection checked an earlier metadata image. In a cluster, a node can learn of a topic later than
			// its clients.
			return
		}
	case errcode.KafkaStorageError:
		if produce {
			return // A full disk rejects records.
		}
	default:
		return
	}
	now := m.part(topic, partition)
	req, _ := h.request.Body.(*kmsg.ListOffsetsRequest)
	lookup := req != nil && code == errcode.NotLeaderOrFollower && readsRecords(timestampOf(req, topic, partition))
	for _, was := range h.parts {
		trimmed := was.local != now.local
		if was.local = now.local; was == now && was.leads && !a.exempt(lookup && trimmed, mark.ExemptLookupRace) {
			a.fail("refused",
				"%s: %v for %s-%d returned %v although the partition was available during the whole request",
				c.Name, h.request.Key, topic, partition, code)
		}
	}
}

// checkListCode verifies that a new leader with uncertain offsets returns the error code that matches the ListOffsets
// version.
func (a *Responses) checkListCode(c *Conn, code errcode.Code, version int16) {
	if code == errcode.OffsetNotAvailable && version < 5 || code == errcode.LeaderNotAvailable && version >= 5 {
		a.fail("refused", "%s: ListOffsets v%d returned the error %v, which a broker must not return to a client "+
			"of that request version",
			c.Name, version, code)
	}
}

// checkLowWatermark verifies that the low watermark in a DeleteRecords response is the log start offset. With several
// replicas it is their minimum, so the leader's may already be higher. The same can happen on a single node with
// several concurrent clients.
func (a *Responses) checkLowWatermark(m *Conditions, topic string, p *kmsg.DeleteRecordsResponseTopicPartition) {
	now := m.part(topic, p.Partition)
	if errcode.Code(p.ErrorCode) != errcode.None || !now.leads {
		return
	}
	if at := int64(now.start); at < p.LowWatermark || a.singleNode && a.rules.Deletes && at > p.LowWatermark {
		a.fail("trimmed",
			"%s-%d: the log start offset is %d, which does not match the low watermark %d that DeleteRecords returned",
			topic, p.Partition, at, p.LowWatermark)
	}
}

// latestOffset is the ListOffsets timestamp that requests the end of the committed records.
const latestOffset = -1

// readsRecords reports whether a ListOffsets timestamp requires a search of the records: a real time, or -3 for the
// highest timestamp.
func readsRecords(timestamp int64) bool { return timestamp >= 0 || timestamp == -3 }

// checkLatest checks each latest offset that a leader returns.
func (a *Responses) checkLatest(m *Conditions, h *request, b *kmsg.ListOffsetsResponse) {
	req, ok := h.request.Body.(*kmsg.ListOffsetsRequest)
	if !ok || a.singleNode {
		return
	}
	for i := range b.Topics {
		t, known := m.Image.Topic(b.Topics[i].Topic)
		for j := range b.Topics[i].Partitions {
			reported := &b.Topics[i].Partitions[j]
			if !known || errcode.Code(reported.ErrorCode) != errcode.None ||
				timestampOf(req, t.Name, reported.Partition) != latestOffset {
				continue
			}
			epoch := record.Epoch(math.MaxInt32)
			for _, was := range h.parts { // The lookup may be older than the response.
				if was.topic == t.Name && was.partition == reported.Partition {
					epoch = min(epoch, was.epoch)
				}
			}
			id := stream.ID{Topic: t.ID, Partition: reported.Partition}
			now, _ := leaderEpoch(m.Image, id)
			a.replicas.checkLatestOffset(a.logs.node.Name, id, record.Offset(reported.Offset), min(epoch, now))
		}
	}
}

func timestampOf(req *kmsg.ListOffsetsRequest, topic string, partition int32) int64 {
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			if p := &req.Topics[i].Partitions[j]; req.Topics[i].Topic == topic && p.Partition == partition {
				return p.Timestamp
			}
		}
	}
	return 0
}

// checkHint verifies that a response that redirects the client names the leader in the published metadata, and includes
// that leader's address (KIP-951).
func (a *Responses) checkHint(m *Conditions, topic string, partition int32, leader record.NodeID, epoch record.Epoch,
	at []api.Node) {
	if topic == stream.MetadataName { // The metadata does not record the leader of its own log.
		return
	}
	want, wantEpoch := record.NoNode, record.NoEpoch
	if t, ok := m.Image.Topic(topic); ok && int(partition) < len(t.Partitions) {
		want, wantEpoch = t.Partitions[partition].Leader, t.Partitions[partition].LeaderEpoch
	}
	endpoints := 0
	for _, n := range at {
		if n.ID == want && n.Host != "" && n.Port > 0 {
			endpoints++
		}
	}
	b, known := m.Image.Broker(want)
	if leader != want || epoch != wantEpoch || known && !b.Fenced && endpoints != 1 {
		a.fail("hint", "%s-%d: wrong leader hint: the response names leader %d in epoch %d with endpoints %v, "+
			"expected leader %d in epoch %d", topic, partition,
			leader, epoch, at, want, wantEpoch)
	}
}
