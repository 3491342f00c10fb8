package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
)

// producerIDs hands out the ids of committed blocks (KIP-730). An id is given once in the life of
// the cluster: a block is used only when its record is committed, and what is left of it is lost
// with the incarnation.
type producerIDs struct {
	next, end record.ProducerID // of the block in use
	asking    bool              // the controller is asked for a block
	waiting   []*contract.Request
}

func (h *Host) onInitProducerID(r *contract.Request) {
	req := r.Body.(*kmsg.InitProducerIDRequest)
	p := &h.producing
	switch {
	case req.TransactionalID != nil && *req.TransactionalID == "", (req.ProducerID == -1) != (req.ProducerEpoch == -1):
		h.answerInit(r, record.NoProducer, errcode.InvalidRequest)
	case p.next < p.end:
		h.giveProducerID(r)
	default:
		p.waiting = append(p.waiting, r)
		p.ask(h)
	}
}

// DropWaiting forgets who waits for an id: this node stops.
func (h *Host) DropWaiting() { h.producing.waiting = nil }

// giveProducerID answers while ids are at hand. A transactional id may have one already: its
// coordinator decides.
func (h *Host) giveProducerID(r *contract.Request) {
	if r.Body.(*kmsg.InitProducerIDRequest).TransactionalID != nil {
		h.routeRequest(r)
		return
	}
	h.answerInit(r, h.producing.next, errcode.None)
	h.producing.next++
}

// atHand returns an id that may be taken, or NoProducer: then there will be one soon.
func (p *producerIDs) atHand(h *Host) record.ProducerID {
	if p.next < p.end {
		return p.next
	}
	p.ask(h)
	return record.NoProducer
}

// ask has the controller give this broker a block. Its answer says that the block's record is
// committed.
func (p *producerIDs) ask(h *Host) {
	if p.asking {
		return
	}
	p.asking = true
	req := kmsg.NewPtrAllocateProducerIDsRequest()
	req.BrokerID, req.BrokerEpoch = int32(h.Self), h.lifecycle.Epoch
	if !h.lifecycle.AskController(req, env.Continuation{Kind: env.CallProducerIDs}) {
		h.OnProducerIDs(nil)
	}
}

// OnProducerIDs takes a block of ids, and answers who waits for one.
func (h *Host) OnProducerIDs(resp kmsg.Response) {
	p := &h.producing
	p.asking = false
	r, ok := resp.(*kmsg.AllocateProducerIDsResponse)
	if !ok || r.ErrorCode != 0 || r.ProducerIDLen <= 0 {
		p.refuse(h)
		return
	}
	p.next = record.ProducerID(r.ProducerIDStart)
	p.end = p.next + record.ProducerID(r.ProducerIDLen)
	for len(p.waiting) > 0 && p.next < p.end {
		r := p.waiting[0]
		p.waiting = p.waiting[1:]
		h.giveProducerID(r)
	}
	if len(p.waiting) > 0 {
		p.ask(h)
	}
}

// refuse has those who wait ask again: there is no controller, or it does not know this broker.
func (p *producerIDs) refuse(h *Host) {
	for _, r := range p.waiting {
		h.answerInit(r, record.NoProducer, errcode.CoordinatorLoadInProgress)
	}
	p.waiting = nil
}

func (h *Host) answerInit(r *contract.Request, id record.ProducerID, code errcode.Code) {
	response := r.Body.ResponseKind().(*kmsg.InitProducerIDResponse)
	response.ErrorCode, response.ProducerID, response.ProducerEpoch = int16(code), int64(id), -1
	if code == errcode.None {
		response.ProducerEpoch = 0
	}
	h.Answer(r, response)
}
