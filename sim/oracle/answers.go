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

// answerLate is how much later than the client's timeout the core may answer, where it was not
// paused: deadlines need no disk.
const answerLate = 200 * clock.Millisecond

// lossyLate is how much later that may be where packets between nodes are lost: what another node
// carries out is answered when its answer is there.
const lossyLate = clock.Second

// Answers judges what one process answers.
type Answers struct {
	findings
	rules    Rules
	alone    bool // there is no other node
	logs     *Logs
	replicas *Replicas
	txns     *Txns // nil: the world is not about transactions
	sessions map[sessionPart]ends

	// Stable returns the last stable offset below an end, in runs that have transactions but no Txns. It may be nil.
	Stable func(id stream.ID, end record.Offset) record.Offset
}

// NewAnswers returns a judge of what a process answers. It asks the judges of logs what they know.
func NewAnswers(run Run, logs *Logs, replicas *Replicas, txns *Txns) *Answers {
	return &Answers{findings: findings{run}, rules: logs.rules, alone: logs.alone, logs: logs, replicas: replicas,
		txns: txns, sessions: map[sessionPart]ends{}}
}

// Moment is how things stand with a process.
type Moment struct {
	Now clock.Time
	// Until then the process does nothing, its disk is slow, and packets between nodes are lost.
	Paused, Slow, Lossy clock.Time
	Forwarding          clock.Time // when a forwarded request last made progress on a slow link
	Stopping            bool
	Unheard             bool // the controller has not answered it for long: others may lead what it leads
	Released            bool // as of a Step
	Core                Core
	Image               *image.Image // that is published; nil: none is
}

// Conn is what is remembered of a connection: the requests that the core has got and not answered.
type Conn struct {
	Name     string
	requests []request
	fetch    fetchRequest
}

// request is one of them, with what its partitions were when it came.
type request struct {
	correlation int32
	at          clock.Time
	timeoutMs   int32 // 0: none
	request     *contract.Request
	parts       []partState
	unheard     bool
	controls    bool // the node was the active controller then
	image       *image.Image
}

// partState is how a partition stood that a request names.
type partState struct {
	topic     string
	partition int32
	serves    bool // it is here, and led
	start     record.Offset
	local     record.Offset // where the local log begins
	epoch     record.Epoch
}

// look returns the state of a replica; false if the node has none.
func (m *Moment) look(topic string, partition int32) (LogState, bool) {
	t, ok := m.Image.Topic(topic)
	if !ok {
		return LogState{}, false
	}
	return m.Core.Look(stream.ID{Topic: t.ID, Partition: partition})
}

func (m *Moment) part(topic string, partition int32) partState {
	p := partState{topic: topic, partition: partition}
	t, ok := m.Image.Topic(topic)
	if !ok || partition < 0 || int(partition) >= len(t.Partitions) {
		return p
	}
	s, ok := m.look(topic, partition)
	p.serves, p.start, p.epoch = ok && s.Leading && !s.Failed, s.LogStart-s.Remote, t.Partitions[partition].LeaderEpoch
	p.local = s.LogStart
	return p
}

// failed reports whether a partition is here and its directory was given up.
func (m *Moment) failed(topic string, partition int32) bool {
	s, ok := m.look(topic, partition)
	return ok && s.Failed
}

// Asked notes a request that the core has just got.
func (a *Answers) Asked(c *Conn, m *Moment, r *contract.Request) {
	if m.Image == nil {
		return
	}
	h := request{correlation: r.Correlation, at: m.Now, request: r, unheard: m.Unheard}
	switch b := r.Body.(type) {
	case *kmsg.CreateTopicsRequest:
		h.timeoutMs, h.controls, h.image = b.TimeoutMillis, m.Core.Quorum().Active, m.Image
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

// checkTimeout: a request is not answered, or given up by its client, long after its own timeout
// (L4).
func (a *Answers) checkTimeout(c *Conn, m *Moment, h *request) {
	due := h.at + clock.Time(h.timeoutMs)*clock.Millisecond
	if !a.alone && h.request.Produce == nil {
		// It is sent on to the controller, as soon as there is one, and its time begins anew there,
		// as with Kafka.
		due = max(due, m.Forwarding) + clock.Time(h.timeoutMs)*clock.Millisecond
	}
	if m.Lossy > h.at {
		due += lossyLate
	}
	if h.timeoutMs > 0 && m.Now > due+answerLate && m.Paused < h.at && !m.Stopping {
		a.stuck("L4",
			"%s: %v request #%d should have received a response by its timeout, but is still waiting %s later",
			c.Name, h.request.Key, h.correlation, m.Now-due)
	}
}

// Closed looks at what nobody waits for any more.
func (a *Answers) Closed(c *Conn, m *Moment) {
	a.checkFetchTime(c, m)
	for i := range c.requests {
		a.checkTimeout(c, m, &c.requests[i])
	}
	c.requests = nil
}

// Answered looks at an answer of the core before anybody else does.
func (a *Answers) Answered(c *Conn, m *Moment, r *contract.Reply, extents [][]byte) {
	if r.Fetch != nil {
		a.answeredFetch(c, m, r, extents)
	}
	for i := range c.requests {
		if h := c.requests[i]; h.correlation == r.Correlation {
			c.requests = append(c.requests[:i], c.requests[i+1:]...)
			a.checkTimeout(c, m, &h)
			a.checkAnswer(c, m, &h, r)
			return
		}
	}
}

func (a *Answers) checkAnswer(c *Conn, m *Moment, h *request, r *contract.Reply) {
	switch b := r.Body.(type) {
	case *kmsg.CreateTopicsResponse:
		a.checkPlacement(c, m, h, b)
	case *kmsg.ListOffsetsResponse:
		a.checkLatest(m, h, b)
		for i := range b.Topics {
			for j := range b.Topics[i].Partitions {
				p := &b.Topics[i].Partitions[j]
				a.checkRefusal(c, m, h, b.Topics[i].Topic, p.Partition, errcode.Code(p.ErrorCode))
				a.checkListCode(c, errcode.Code(p.ErrorCode), h.request.Body.GetVersion())
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for i := range b.Topics {
			for j := range b.Topics[i].Partitions {
				p := &b.Topics[i].Partitions[j]
				a.checkRefusal(c, m, h, b.Topics[i].Topic, p.Partition, errcode.Code(p.ErrorCode))
				a.checkLowWatermark(m, b.Topics[i].Topic, p)
			}
		}
	case nil:
		for i := range r.Produce.Partitions {
			p := &r.Produce.Partitions[i]
			a.checkRefusal(c, m, h, p.Topic, p.Partition, p.Err)
			if p.Err == errcode.RequestTimedOut && m.failed(p.Topic, p.Partition) {
				a.broken("refused", "%s: a produce request to %s-%d returned %v, but should have failed immediately "+
					"because the partition's log directory is offline", c.Name,
					p.Topic, p.Partition, p.Err)
			}
			if p.Err == errcode.NotLeaderOrFollower {
				a.checkHint(m, p.Topic, p.Partition, p.CurrentLeader, p.CurrentEpoch, r.Produce.Nodes)
			}
		}
	}
}

// checkRefusal: nobody is told that a partition is not led here, unknown, or on a failed disk,
// while it has been served from the request to the answer.
func (a *Answers) checkRefusal(c *Conn, m *Moment, h *request, topic string, partition int32, code errcode.Code) {
	switch produce := h.request.Produce != nil; code {
	case errcode.NotLeaderOrFollower:
		if produce && (h.unheard || m.Unheard) {
			return // a successor may know more of the producer
		}
	case errcode.UnknownTopicOrPartition:
		if !a.alone {
			// The connection looked at the image before: of several nodes one hears of a topic
			// later than its clients.
			return
		}
	case errcode.KafkaStorageError:
		if produce {
			return // a full disk takes no records
		}
	default:
		return
	}
	now := m.part(topic, partition)
	asked, _ := h.request.Body.(*kmsg.ListOffsetsRequest)
	lookup := asked != nil && code == errcode.NotLeaderOrFollower && readsRecords(timestampOf(asked, topic, partition))
	for _, was := range h.parts {
		trimmed := was.local != now.local
		if was.local = now.local; was == now && was.serves && !a.exempt(lookup && trimmed, mark.ExemptLookupRace) {
			a.broken("refused",
				"%s: %v for %s-%d returned %v although the partition was available during the whole request",
				c.Name, h.request.Key, topic, partition, code)
		}
	}
}

// checkListCode: who asks for offsets of which a new leader is not sure yet is told so by the code
// that its version knows.
func (a *Answers) checkListCode(c *Conn, code errcode.Code, version int16) {
	if code == errcode.OffsetNotAvailable && version < 5 || code == errcode.LeaderNotAvailable && version >= 5 {
		a.broken("refused", "%s: ListOffsets v%d returned the error %v, which a broker must not return to a client "+
			"of that request version",
			c.Name, version, code)
	}
}

// checkLowWatermark: the low watermark that a DeleteRecords tells is where the log begins; of
// several replicas it is the least, and the leader's may be above it by now. So may be that of a
// lone node to which several strangers talk.
func (a *Answers) checkLowWatermark(m *Moment, topic string, p *kmsg.DeleteRecordsResponseTopicPartition) {
	now := m.part(topic, p.Partition)
	if errcode.Code(p.ErrorCode) != errcode.None || !now.serves {
		return
	}
	if at := int64(now.start); at < p.LowWatermark || a.alone && a.rules.Deletes && at > p.LowWatermark {
		a.broken("trimmed",
			"%s-%d: the log start offset is %d, which does not match the low watermark %d that DeleteRecords returned",
			topic, p.Partition, at, p.LowWatermark)
	}
}

// latestOffset is the timestamp with which ListOffsets asks for the end of what is committed.
const latestOffset = -1

// readsRecords reports whether a ListOffsets timestamp is a time, or -3 for the record with the highest one.
func readsRecords(timestamp int64) bool { return timestamp >= 0 || timestamp == -3 }

// checkLatest looks at each latest offset that a leader tells.
func (a *Answers) checkLatest(m *Moment, h *request, b *kmsg.ListOffsetsResponse) {
	asked, ok := h.request.Body.(*kmsg.ListOffsetsRequest)
	if !ok || a.alone {
		return
	}
	for i := range b.Topics {
		t, known := m.Image.Topic(b.Topics[i].Topic)
		for j := range b.Topics[i].Partitions {
			told := &b.Topics[i].Partitions[j]
			if !known || errcode.Code(told.ErrorCode) != errcode.None ||
				timestampOf(asked, t.Name, told.Partition) != latestOffset {
				continue
			}
			epoch := record.Epoch(math.MaxInt32)
			for _, was := range h.parts { // what was looked up may be older than the answer
				if was.topic == t.Name && was.partition == told.Partition {
					epoch = min(epoch, was.epoch)
				}
			}
			id := stream.ID{Topic: t.ID, Partition: told.Partition}
			now, _ := leaderEpoch(m.Image, id)
			a.replicas.toldLatest(a.logs.node.Name, id, record.Offset(told.Offset), min(epoch, now))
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

// checkHint: who is told that another leads is told who does, by the metadata that are published,
// and where that one is (KIP-951).
func (a *Answers) checkHint(m *Moment, topic string, partition int32, leader record.NodeID, epoch record.Epoch,
	at []api.Node) {
	if topic == stream.MetadataName { // the metadata do not know who leads their own log
		return
	}
	want, wantEpoch := record.NoNode, record.NoEpoch
	if t, ok := m.Image.Topic(topic); ok && int(partition) < len(t.Partitions) {
		want, wantEpoch = t.Partitions[partition].Leader, t.Partitions[partition].LeaderEpoch
	}
	where := 0
	for _, n := range at {
		if n.ID == want && n.Host != "" && n.Port > 0 {
			where++
		}
	}
	b, known := m.Image.Broker(want)
	if leader != want || epoch != wantEpoch || known && !b.Fenced && where != 1 {
		a.broken("hint", "%s-%d: wrong leader hint: the response names leader %d in epoch %d with endpoints %v, "+
			"expected leader %d in epoch %d", topic, partition,
			leader, epoch, at, want, wantEpoch)
	}
}
