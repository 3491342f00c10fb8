package remote

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// maxProposals bounds the pointers of one request.
const maxProposals = 1000

// The delays before a request is sent again, in milliseconds.
const (
	resendMs    = 50
	resendMaxMs = 2000
)

// outbox holds the changes that the controller has not accepted yet. One request is in flight at a time. A leader never
// withdraws a proposed pointer within its leader epoch, because an earlier request may still arrive. It resends the
// same pointer until the metadata image contains that sequence number.
type outbox struct {
	parts []*partitionState
	next  tiermsg.AlterTierRequest // all changes other than pointers
	dirty bool                     // next is not empty
	sent  *tiermsg.AlterTierRequest
	retry backoff
	// sentIsObsolete is set if sent refers to an earlier store ID.
	sentIsObsolete bool
	// refusal is why the controller has rejected the latest request.
	refusal string
	since   int64 // when the oldest uncommitted request was sent, or 0
}

func (h *Host) propose(p *partitionState, next tier.Pointer) {
	p.lead.proposal, p.lead.accepted = &next, false
	updateStartInTier(p)
	h.outbox.parts = append(h.outbox.parts, p)
}

// nextRequest returns the request that is sent next, for the caller to modify.
func (h *Host) nextRequest() *tiermsg.AlterTierRequest {
	h.outbox.dirty = true
	return &h.outbox.next
}

// SendStep sends a step of a restore point. It replaces a step that has not been sent yet.
func (h *Host) SendStep(step tiermsg.Step) { h.nextRequest().Step = step }

// SendOldest reports the oldest restore point to the controller.
func (h *Host) SendOldest(oldest, at int64) {
	r := h.nextRequest()
	r.SetOldest, r.Oldest, r.OldestAt = true, oldest, at
}

// SendTick advances the clock by which restore points expire. A tick that is lost is not repeated.
func (h *Host) SendTick(t tier.Tick) { h.nextRequest().Tick = t }

// Flush sends the changes that other components have added since Work was called.
func (h *Host) Flush() {
	if h.active() {
		h.checkOwnership()
		h.sendOutbox()
	}
}

func (h *Host) sendOutbox() {
	o := &h.outbox
	if !o.dirty && len(o.parts) == 0 && o.sent == nil {
		o.since = 0
	}
	if !o.dirty && len(o.parts) == 0 || o.sent != nil || h.NowMs() < o.retry.until {
		return
	}
	req := o.next
	req.BrokerID, req.BrokerEpoch = h.Self, h.lifecycle.Epoch
	n := min(len(o.parts), h.Config.Limits.Of(maxProposals))
	for _, p := range o.parts[:n] {
		if p.lead.proposal != nil && !p.lead.accepted && !slices.ContainsFunc(req.Pointers,
			func(x tiermsg.Proposal) bool { return x.Stream == p.rep.ID }) {
			req.Pointers = append(req.Pointers, tiermsg.Proposal{Stream: p.rep.ID, LeaderEpoch: p.epoch,
				Pointer: *p.lead.proposal, Extends: p.rep.Extending})
		}
	}
	if o.parts = o.parts[n:]; !o.dirty && len(req.Pointers) == 0 {
		h.sendOutbox()
		return
	}
	o.since = cmp.Or(o.since, h.NowMs()+1)
	body := req // the request owns its body
	o.sent, o.next, o.dirty = &req, tiermsg.AlterTierRequest{}, false
	if req.BrokerEpoch == 0 || !h.lifecycle.AskController(&body, env.Continuation{Kind: env.CallAlterTier}) {
		h.OnAltered(nil)
	}
}

// OnAltered handles the controller's response, which is nil if the request failed.
func (h *Host) OnAltered(resp kmsg.Response) {
	o := &h.outbox
	sent, obsolete := o.sent, o.sentIsObsolete
	o.sent, o.sentIsObsolete = nil, false
	r, _ := resp.(*tiermsg.AlterTierResponse)
	ok := r != nil && r.ErrorCode == errcode.None && len(r.Results) == len(sent.Pointers)
	if o.refusal = ""; r != nil && !ok {
		o.refusal = "the controller has refused the change: " + r.ErrorCode.String() + " " + r.Message
	}
	if ok {
		o.since = 0
	}
	again := !ok
	for i := range sent.Pointers {
		x := &sent.Pointers[i]
		p := h.parts[x.Stream]
		switch {
		case p == nil || p.epoch != x.LeaderEpoch || p.lead.proposal == nil || *p.lead.proposal != x.Pointer:
		case ok && r.Results[i] == errcode.None:
			p.lead.accepted, p.problem = true, ""
		default:
			p.problem, o.parts, again = o.refusal, append(o.parts, p), true
		}
	}
	if ok && sent.Verify && !obsolete {
		h.onVerified(r.Tokens)
	}
	if !ok && !obsolete {
		h.restoreUnsent(sent)
	}
	if !again {
		o.retry = backoff{}
		return
	}
	wait := min(int64(resendMs)<<min(o.retry.failures, 10), resendMaxMs)
	o.retry = backoff{o.retry.failures + 1, h.NowMs() + wait}
	h.after(timerOutbox, wait)
}

// restoreUnsent queues the changes of a failed request again, unless later changes have replaced them.
func (h *Host) restoreUnsent(sent *tiermsg.AlterTierRequest) {
	next := &h.outbox.next
	if !sent.Token.IsZero() && (next.Token.IsZero() || sent.Claim && !next.Claim) {
		h.nextRequest()
		next.Token, next.After, next.Claim, next.Fresh = sent.Token, sent.After, sent.Claim, sent.Fresh
	}
	if sent.Review != 0 {
		h.nextRequest()
		next.Review, next.Scope = cmp.Or(next.Review, sent.Review), next.Scope|sent.Scope
	}
	if sent.SetKeys && !next.SetKeys {
		h.nextRequest()
		next.SetKeys, next.Keys = true, sent.Keys
	}
	if sent.Ahead != 0 || sent.Damaged != 0 {
		h.nextRequest()
		next.Ahead, next.Damaged = max(next.Ahead, sent.Ahead), max(next.Damaged, sent.Damaged)
	}
	if sent.Claimed {
		h.nextRequest().Claimed = true
	}
	if sent.Verify {
		h.nextRequest().Verify = true
	}
	if len(sent.Dropped) > 0 {
		h.nextRequest().Dropped = slices.Concat(sent.Dropped, h.outbox.next.Dropped)
	}
	if sent.Step.Kind != tiermsg.NoStep && h.outbox.next.Step.Kind == tiermsg.NoStep {
		h.SendStep(sent.Step)
	}
	if sent.SetOldest && !h.outbox.next.SetOldest {
		h.SendOldest(sent.Oldest, sent.OldestAt)
	}
}

// stalledMs is how long a change may stay uncommitted before the status reports it as stalled.
const stalledMs = 2000

// stalled returns why this broker's changes are not committed, or "".
func (h *Host) stalled() string {
	if o := &h.outbox; o.since != 0 && h.NowMs()-o.since > stalledMs {
		return cmp.Or(o.refusal, "the controller does not respond: see odradek cluster health")
	}
	return ""
}

// Refusal returns why the controller has rejected this broker's latest change, or "".
func (h *Host) Refusal() string { return h.outbox.refusal }
