package sharecheck

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/sim/clock"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// These are the acknowledgement types of share consumers.
const (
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

// request is a share consumer's request that has no response yet.
type request struct {
	sessionID
	arrivedAt   clock.Time
	strictLimit int64
	acks        []ack
}

// ack is the acknowledgement of one offset. Offsets that were below the start offset when the request arrived have no
// ack.
type ack struct {
	leader *leaderState
	offset int64
	kind   int8
	held   *lock // nil if the member did not hold the record
}

func (c *Checker) onRequest(proc *process, r *contract.Request) {
	var req *request
	var epoch int32
	switch body := r.Body.(type) {
	case *kmsg.ShareFetchRequest:
		req, epoch = &request{sessionID: sessionID{*body.GroupID, *body.MemberID}}, body.ShareSessionEpoch
		if body.ShareAcquireMode == 1 {
			req.strictLimit = int64(body.MaxRecords)
		}
		if epoch == 0 {
			proc.sessions[req.sessionID] = r.Conn
		}
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				for _, b := range p.AcknowledgementBatches {
					c.addAcks(proc, req, p.Partition, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	case *kmsg.ShareAcknowledgeRequest:
		req, epoch = &request{sessionID: sessionID{*body.GroupID, *body.MemberID}}, body.ShareSessionEpoch
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				for _, b := range p.AcknowledgementBatches {
					c.addAcks(proc, req, p.Partition, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	case *kmsg.WriteShareGroupStateRequest:
		c.expectFenced(proc, requestID{r.Conn, r.Correlation}, body)
	case *kmsg.ShareGroupHeartbeatRequest:
		req = &request{sessionID: sessionID{body.GroupID, body.MemberID}}
	case *kmsg.AlterShareGroupOffsetsRequest:
		c.resets[body.GroupID]++
	case *kmsg.DeleteShareGroupOffsetsRequest:
		c.resets[body.GroupID]++
	case *kmsg.DeleteGroupsRequest:
		for _, group := range body.Groups {
			c.resets[group]++
		}
	}
	if req == nil {
		return
	}
	if req.arrivedAt, proc.requests[requestID{r.Conn, r.Correlation}] = c.now, req; epoch == -1 {
		c.endSession(proc, req.sessionID)
	}
}

func (c *Checker) addAcks(proc *process, req *request, partition int32, first, last int64, kinds []int8) {
	l := proc.leaders[c.partition(req.group, partition)]
	if l == nil || l.generation.start < 0 { // the offsets may be below a start offset that is not stored yet
		return
	}
	for o := max(first, l.generation.start); o <= last; o++ {
		a := ack{leader: l, offset: o, kind: kinds[min(int(o-first), len(kinds)-1)]}
		held := l.locks[o]
		if held != nil && held.member == req.member &&
			(l.superseded() || !l.released(o, held.count) && !l.generation.isUndeliverable(o)) {
			a.held = held
			l.generation.history(o).acks |= 1 << a.kind
			if a.kind != ackRenew && held.ackedAt == 0 && held.orphanedAt == 0 {
				held.ackedAt = c.run.Event()
			}
		}
		c.reachIf(a.held == nil, mark.ShareAckNotHeld)
		req.acks = append(req.acks, a)
	}
	for o := first; o <= last && o < l.generation.start; o++ { // a superseded leader still has these locks
		if held := l.locks[o]; held != nil && held.member == req.member && held.ackedAt == 0 && held.orphanedAt == 0 {
			held.ackedAt = c.run.Event()
		}
	}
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
		req := proc.requests[id]
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				c.onAcknowledged(proc, req, c.partition(req.group, result.Partition), result.ErrorCode)
			}
		}
	case *kmsg.WriteShareGroupStateResponse:
		c.checkFenced(proc, id, resp)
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
func (c *Checker) onAcknowledged(proc *process, req *request, p *partition, code int16) {
	for _, a := range req.acks {
		switch l := a.leader; {
		case l.partition != p || code != 0:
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
