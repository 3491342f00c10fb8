package sharecheck

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// These are the acknowledgement types of share consumers.
const (
	ackGap     = 0
	ackAccept  = 1
	ackRelease = 2
	ackReject  = 3
	ackRenew   = 4
)

type ackSet uint8

func (s ackSet) has(kind int8) bool { return s&(1<<kind) != 0 }

type sessionID struct{ group, member string }

type requestID struct {
	conn        contract.ConnID
	correlation int32
}

// Request is a share consumer's request that has no response yet.
type Request struct {
	sessionID
	Partitions  []*Acks // the partitions that the request names
	arrivedAt   clock.Time
	strictLimit int64
	batchSize   int64
}

// Acks holds a request's acknowledgements for one partition, and what their result must be.
type Acks struct {
	ID      stream.ID
	Batches []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch
	// Epoch is the leader epoch for which the broker has loaded the state, or -1 if that state is unknown.
	Epoch int32

	Malformed  bool
	Invalid    bool // the member does not hold a record, or renews a lock although renewal is disabled
	Doubtful   bool // the member may have lost a record
	Unacquired bool // the leader has never delivered one of the records

	offsets []ack
}

// ack is the acknowledgement of one offset. Offsets that were below the start offset when the request arrived have no
// ack.
type ack struct {
	leader *leaderState
	offset int64
	kind   int8
	held   *lock // nil if the member did not hold the record
}

func (c *Checker) onRequest(proc *process, r *contract.Request, replies []contract.Reply) {
	req := &Request{arrivedAt: c.now}
	c.Arrived = req
	add := func(topic record.UUID, index int32) *Acks {
		req.Partitions = append(req.Partitions, &Acks{ID: stream.ID{Topic: topic, Partition: index}, Epoch: -1})
		return req.Partitions[len(req.Partitions)-1]
	}
	switch body := r.Body.(type) {
	case *kmsg.ShareFetchRequest:
		if req.batchSize = int64(body.BatchSize); body.ShareAcquireMode == 1 {
			req.strictLimit = int64(body.MaxRecords)
		}
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				add(t.TopicID, p.Partition).Batches = p.AcknowledgementBatches
			}
		}
		if isValid(body.GroupID, body.MemberID) && !rejects(replies, r) {
			c.admit(proc, r, sessionID{*body.GroupID, *body.MemberID}, body.ShareSessionEpoch, body.IsRenewAck)
		}
	case *kmsg.ShareAcknowledgeRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				acks := add(t.TopicID, p.Partition)
				for _, b := range p.AcknowledgementBatches {
					acks.Batches = append(acks.Batches, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch(b))
				}
			}
		}
		if isValid(body.GroupID, body.MemberID) && !rejects(replies, r) {
			c.admit(proc, r, sessionID{*body.GroupID, *body.MemberID}, body.ShareSessionEpoch, body.IsRenewAck)
		}
	case *kmsg.ShareGroupHeartbeatRequest:
		req.group, proc.requests[requestID{r.Conn, r.Correlation}] = body.GroupID, req
	case *kmsg.AlterShareGroupOffsetsRequest:
		c.resets[body.GroupID]++
	case *kmsg.DeleteShareGroupOffsetsRequest:
		c.resets[body.GroupID]++
	case *kmsg.DeleteGroupsRequest:
		for _, group := range body.Groups {
			c.resets[group]++
		}
	}
}

// isValid reports whether a request names a session. A node that is stopping ignores one that does not.
func isValid(group, member *string) bool { return group != nil && member != nil }

// rejects reports whether a step rejects its request as a whole. The reference model demands the cause.
func rejects(replies []contract.Reply, r *contract.Request) bool {
	return slices.ContainsFunc(replies, func(reply contract.Reply) bool {
		fetch, _ := reply.Body.(*kmsg.ShareFetchResponse)
		ack, _ := reply.Body.(*kmsg.ShareAcknowledgeResponse)
		return reply.Conn == r.Conn && (fetch != nil && fetch.ErrorCode != 0 || ack != nil && ack.ErrorCode != 0)
	})
}

// admit applies the request that has arrived to its session and to the locks.
func (c *Checker) admit(proc *process, r *contract.Request, id sessionID, epoch int32, renews bool) {
	req := c.Arrived
	req.sessionID, proc.requests[requestID{r.Conn, r.Correlation}] = id, req
	for _, acks := range req.Partitions {
		previous := int64(-1)
		for _, b := range acks.Batches {
			n := int64(len(b.AcknowledgeTypes))
			acks.Malformed = acks.Malformed || b.FirstOffset < previous || b.LastOffset < b.FirstOffset ||
				n != 1 && n != b.LastOffset-b.FirstOffset+1 || slices.ContainsFunc(b.AcknowledgeTypes,
				func(kind int8) bool { return kind < ackGap || kind > ackRenew || kind == ackRenew && !renews })
			previous = b.LastOffset
		}
		// Without a stored start offset, the offsets may be below the one that the leader has chosen.
		if l := c.leader(proc, id.group, acks.ID); l != nil && l.generation.start >= 0 && !acks.Malformed {
			c.addAcks(l, id.member, acks)
		}
	}
	if epoch == 0 {
		proc.sessions[id] = r.Conn
	} else if epoch == -1 {
		c.endSession(proc, id)
	}
}

// addAcks applies the acknowledgements of a partition, unless one of them is invalid.
func (c *Checker) addAcks(l *leaderState, member string, acks *Acks) {
	var held []ack
	previous := int64(-1)
	for _, b := range acks.Batches {
		for o := b.FirstOffset; o <= b.LastOffset; previous, o = o, o+1 {
			kind := b.AcknowledgeTypes[min(int(o-b.FirstOffset), len(b.AcknowledgeTypes)-1)]
			a, k := ack{leader: l, offset: o, kind: kind}, l.locks[o]
			if k != nil && k.member == member && (o < l.generation.start || l.superseded() ||
				!l.released(o, k.count) && !l.generation.isUndeliverable(o)) {
				a.held, held = k, append(held, ack{l, o, kind, k})
			}
			if o < l.start && l.known() { // the leader ignores it
				continue
			}
			acks.Unacquired = acks.Unacquired || k == nil
			acks.Doubtful = acks.Doubtful || a.held == nil || o == previous || o < l.generation.start || k.written ||
				k.ackedAt != 0 || k.orphanedAt != 0 || c.now >= k.deadline
			if o >= l.generation.start { // a superseded leader still has the locks below that offset
				acks.Invalid = acks.Invalid || l.known() && (a.held == nil || c.now >= k.latest ||
					kind == ackRenew && l.partition.group.NoRenewal)
				c.reachIf(a.held == nil, mark.ShareAckNotHeld)
				acks.offsets = append(acks.offsets, a)
			}
		}
	}
	if l.known() {
		acks.Epoch = l.epoch
	}
	for _, a := range held {
		if acks.Invalid {
			return
		}
		if l.generation.history(a.offset).acks |= 1 << a.kind; a.kind == ackRenew {
			a.held.latest = c.now + l.partition.group.Lock
		} else if a.held.ackedAt == 0 && a.held.orphanedAt == 0 {
			a.held.ackedAt = c.run.Event()
		}
	}
}

// Unstored reports whether the acknowledgements may be waiting for the share coordinator.
func (acks *Acks) Unstored() bool {
	return len(acks.Batches) > 0 && !acks.Malformed && !acks.Invalid && (acks.Epoch < 0 || acks.Doubtful ||
		slices.ContainsFunc(acks.offsets, func(a ack) bool { return a.kind != ackRenew && a.held.storedAt == 0 }))
}

func (c *Checker) endSession(proc *process, id sessionID) {
	delete(proc.sessions, id)
	for p, l := range proc.leaders { // any order: leaders are independent
		for _, held := range l.locks { // any order: locks are independent
			if p.group.ID == id.group && held.member == id.member && held.orphanedAt == 0 {
				held.orphanedAt = c.run.Event()
			}
		}
	}
}

func (c *Checker) onReply(proc *process, s *oracle.Step, r *contract.Reply) {
	id := requestID{r.Conn, r.Correlation}
	switch resp := r.Body.(type) {
	case *kmsg.ShareFetchResponse:
		c.onFetched(proc, s.Wall, proc.requests[id], resp)
	case *kmsg.ShareAcknowledgeResponse:
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				c.onAcknowledged(proc, proc.requests[id], stream.ID{Topic: t.TopicID, Partition: result.Partition},
					result.ErrorCode)
			}
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		if resp.Assignment != nil && c.tracks(proc.requests[id].group) {
			c.onAssigned(proc.requests[id].group, resp.Assignment)
		}
	default:
		return
	}
	delete(proc.requests, id)
}

func (c *Checker) onAssigned(group string, assignment *kmsg.ShareGroupHeartbeatResponseAssignment) {
	for _, t := range assignment.TopicPartitions {
		for _, index := range t.Partitions {
			if g := c.partition(group, index).current(); g != nil {
				g.assigned = true
			}
		}
	}
}

// onAcknowledged verifies that an acknowledgement succeeds only if the member holds the record's lock, and only after
// the resulting state change is committed.
func (c *Checker) onAcknowledged(proc *process, req *Request, id stream.ID, code int16) {
	at := slices.IndexFunc(req.Partitions, func(acks *Acks) bool { return acks.ID == id })
	if at < 0 || code != 0 {
		return
	}
	for _, a := range req.Partitions[at].offsets {
		switch l, p := a.leader, a.leader.partition; {
		case a.held == nil:
			c.fail("H1", p, "node %d let %s acknowledge offset %d, which it does not hold", proc.node, req.member,
				a.offset)
		case a.kind == ackRenew:
			a.held.deadline = req.arrivedAt + p.group.Lock
		case !l.generation.isUndeliverable(a.offset) && (a.kind != ackRelease || !l.released(a.offset, a.held.count)):
			c.fail("H2", p, "node %d confirmed acknowledgement type %d of offset %d, but the committed state is %+v",
				proc.node, a.kind, a.offset, l.generation.at(a.offset))
		case a.kind == ackReject && p.group.DeadLetters && !l.generation.history(a.offset).archiving:
			c.fail("H6", p, "node %d confirmed the rejection of offset %d without storing it as archiving", proc.node,
				a.offset)
		}
	}
}

// CheckConfirmed is called when a client reports that it has accepted or rejected a record. It verifies that this
// result is committed.
func (c *Checker) CheckConfirmed(group string, index int32, offset int64) {
	p := c.partition(group, index)
	for _, g := range p.generations {
		if g.isUndeliverable(offset) {
			return
		}
	}
	// A leader ignores offsets below its start offset, which may not be stored yet after a reset.
	if c.reachIf(len(p.generations) > 1 && p.generations[len(p.generations)-1].start < 0 &&
		(p.group.OffsetReset != "earliest" || offset < p.source.deletedBelow), mark.ExemptShareReset) {
		return
	}
	c.fail("H2", p, "a client reported that offset %d is finished, but that was never committed", offset)
}
