package tierrules

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/tier/tiermsg"
)

// maxResendMs is the longest delay before a broker repeats an AlterTier request.
const maxResendMs = 2000

// outbox is the state of a broker's AlterTier requests.
type outbox struct {
	sent               *tiermsg.AlterTierRequest // nil unless a request is in flight
	call               contract.CallID
	sentAt, acceptedAt int64
	rejected           bool // the latest response has an error
}

// onAlter checks the changes that a broker asks of the controller.
func (c *Checker) onAlter(call contract.CallID, req *tiermsg.AlterTierRequest) {
	const subject = "an AlterTier request"
	o, x, b := &c.outbox, &c.coordinator, c.img.Backup()
	c.require(o.sent == nil, subject, "one request is in flight at a time")
	o.sent, o.call, o.sentAt = req, call, c.now
	for i := range req.Pointers {
		if p := c.partition(req.Pointers[i].Stream); p != nil && p.is.Epoch == req.Pointers[i].LeaderEpoch {
			p.lead.proposed = req.Pointers[i].Pointer.Sequence
		}
	}
	for _, topic := range req.Dropped {
		empty := false
		for _, j := range c.drops[topic] {
			empty = empty || j.done.Count == 0 && j.started-c.drops[topic][0].ended >= 2*c.cfg.TimeoutMs
		}
		c.require(empty, subject, "a tombstone stays until a second pass, after the grace period, finds no objects")
	}
	if owner := &c.owner; req.Claim && req.Token != owner.claimToken {
		c.require(owner.mayClaim, subject, "a broker claims the store once for each request, after a survey")
		owner.mayClaim, owner.claimToken = false, req.Token
	}
	if step := req.Step; step.Kind == tiermsg.Finish {
		w := &c.last[contract.TierWritePoint]
		c.require(w.Backup != nil && w.Backup.Number == step.Number && w.done.Stored.Partial == step.Partial, subject,
			"a point ends as it was written")
	} else if step.Kind == tiermsg.Begin && step.Number != x.begun {
		c.require(x.begunAt == 0 || c.now-x.begunAt >= c.cfg.BackupIntervalMs || b.Newest.Number != x.begun ||
			b.Number != x.begun || b.NewestIsDamaged() || x.requestedPoint > x.begun, subject,
			"a point follows an intact one after backup.interval.ms, unless the operator requests it")
		if x.begun, x.begunAt = step.Number, c.now; o.acceptedAt == c.now || c.now <= c.deadlines.controllerAt {
			x.begunAt = 0
		}
	}
}

// onAltered compares the controller's response with the cluster's metadata.
func (c *Checker) onAltered(ev *contract.Event) {
	const subject = "an AlterTier response"
	o, req := &c.outbox, c.outbox.sent
	if req == nil || ev.Call != o.call {
		return
	}
	resp, _ := ev.Answer.(*tiermsg.AlterTierResponse)
	o.sent, o.rejected = nil, resp != nil && resp.ErrorCode != errcode.None
	for i := range req.Pointers {
		if p := c.partition(req.Pointers[i].Stream); p != nil && o.rejected {
			p.lead.troubled = true
		}
	}
	if resp == nil || o.rejected {
		c.onAlterFailed()
		return
	}
	if o.acceptedAt = c.now; req.Verify {
		c.onVerified(resp)
	}
	newest := c.process.Newest()
	c.require(req.Token.IsZero() || slices.Contains(resp.Tokens, req.Token) ||
		!req.After.IsZero() && len(resp.Tokens) > 0 && resp.Tokens[len(resp.Tokens)-1] != req.After || c.owner.replaced,
		subject, "it lists the proposed token, unless another one came first")
	c.require(len(resp.Results) == len(req.Pointers), subject, "it has a result for each pointer")
	for i, code := range resp.Results[:min(len(resp.Results), len(req.Pointers))] {
		x := &req.Pointers[i]
		t, exists := newest.TopicByID(x.Stream.Topic)
		committed := newest.TierPointer(x.Stream.Topic, x.Stream.Partition)
		if code != errcode.None {
			c.onAlterFailed()
			c.require(!exists || t.Partitions[x.Stream.Partition].LeaderEpoch != x.LeaderEpoch ||
				committed.Sequence >= x.Pointer.Sequence, subject, "the current leader's next pointer is accepted")
		} else {
			c.require(!exists || committed == x.Pointer || committed.Sequence > x.Pointer.Sequence, subject,
				"an accepted pointer is committed")
		}
	}
}

// onAlterFailed excuses all work until the broker repeats a request that has failed, or that it could not send.
func (c *Checker) onAlterFailed() {
	c.deadlines.controllerAt, c.deadlines.failedAt = c.now+maxResendMs, c.now
}
