package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/tier"
)

// A cluster that was cloned or restored from disk images has the store ID of its original. To detect that, the cluster
// commits a random token whenever a broker starts and every ten minutes, and the store coordinator writes it to the
// owner object. A broker that reads a token which its cluster never committed writes the conflict object. That stops
// the uploads and deletions of both clusters. See tenure.go for how long a new owner waits.

const (
	tokenMs = 10 * 60 * 1000
	// minCheckMs is the least time for which a check of the owner object allows deletions.
	minCheckMs = 1000
)

const (
	conflictProblem = "another cluster uses the same store ID, or this cluster's metadata was restored from an " +
		"earlier copy. Uploads and deletions have stopped. After a restore, run odradek tier claim. After a clone, " +
		"stop it, then run odradek tier claim --keep-log-end"
	ownerlessProblem = "the store has no owner object, so tier.url does not name the location that this cluster " +
		"has used. Uploads and deletions have stopped: mount the store or correct tier.url or, if it is right, run: " +
		"odradek tier claim"
	corruptOwnerProblem = "the owner object is corrupt. Uploads and deletions have stopped: run odradek tier claim"
	lostKeyAdvice       = ". If the key is lost, start a new backup with: odradek tier claim"
)

// Owns reports whether this broker may write to the store or, if forDeletion is set, delete from it. If the latest
// ownership check is too old, Owns starts a new one.
func (h *Host) Owns(forDeletion bool) bool {
	return h.recentlyChecked(forDeletion) && h.ownershipWaitIsOver(forDeletion)
}

func (h *Host) recentlyChecked(forDeletion bool) bool {
	o, valid := &h.owner, int64(tokenMs)
	if h.followClaim(); forDeletion {
		valid = min(max(h.Config.Tier.IntervalMs, minCheckMs), tokenMs)
	}
	if o.state == owned && h.NowMs()-o.latest.confirmedAt <= valid {
		return true
	}
	o.requestCheck()
	return false
}

func (h *Host) checkOwnership() {
	o := &h.owner
	if o.activity != ownerDue {
		return
	}
	o.activity = ownerIdle
	store := h.Committed.TierStore()
	if store.ID.IsZero() {
		o.reset()
		o.tenure.isFirstOwner = true
		return
	}
	if h.followClaim(); o.latest.neverWritten && store.Claimed {
		o.latest.neverWritten, o.retry = false, backoff{}
	}
	if wait := o.retry.until - h.NowMs(); wait > 0 {
		h.after(timerOwner, wait)
		return
	}
	job, exclusive := h.claimJob()
	switch {
	case exclusive:
	case o.state == conflictFound:
		job = &contract.TierJob{Kind: contract.TierConflict}
	default:
		if job = h.rotateToken(); job == nil && h.checkDue() {
			o.latest.expected, o.latest.startedAt = store.Claimed, h.NowMs()
			job = &contract.TierJob{Kind: contract.TierCheck, All: h.needsSurvey(), Point: h.Committed.Backup().Number}
		}
	}
	if job != nil {
		o.activity = ownerBusy
		h.startJob(job, &runningJob{})
	}
}

// checkDue reports whether to read the owner object now. The coordinator does so regularly, to notice a clone.
func (h *Host) checkDue() bool {
	o, period := &h.owner, h.watchMs()
	switch {
	case o.latest.neverWritten:
		return false
	case o.requested || o.state.blocked():
		return true
	case h.Coordinator() != h.Self && h.ownershipWaitIsOver(true) && !h.isFailing(contract.TierCheck):
		return false
	case !o.tenure.isFirstOwner && o.tenure.newTokenSeenAt == 0:
		period = min(period, minCheckMs)
	}
	wait := o.latest.startedAt + period - h.NowMs()
	if wait > 0 && o.state != unchecked {
		h.after(timerOwner, wait)
	}
	return wait <= 0 || o.state == unchecked
}

// rotateToken proposes a new token when one is due, but only after the previous token was written to the store. The
// coordinator always checks the owner object before it overwrites it.
func (h *Host) rotateToken() *contract.TierJob {
	o, store := &h.owner, h.Committed.TierStore()
	newest, leads := store.Newest(), h.Coordinator() == h.Self
	if o.rotation.proposedAfter != nil && *o.rotation.proposedAfter != newest {
		o.rotation.proposedAfter = nil
	}
	written := o.state == owned && o.latest.token == newest
	if h.Resolve(contract.TierConflict); written || !leads {
		h.Resolve(contract.TierOwn)
	}
	if !leads {
		o.rotation.proposedAt = 0
	}
	due := leads && (o.rotation.proposedAt == 0 || h.NowMs()-o.rotation.proposedAt >= tokenMs) || !h.isFresh(newest)
	switch {
	case o.rotation.proposedAfter != nil:
	case leads && newest.IsZero(), written && due:
		o.rotation.proposedAfter, o.rotation.proposedAt = &newest, h.NowMs()+1
		req := h.nextRequest()
		req.Token, req.After = h.NewUUID(), newest
	case !leads:
	case written:
		if !store.Claimed {
			h.nextRequest().Claimed = true
		}
	case o.latest.neverWritten || h.recentlyChecked(true):
		return &contract.TierJob{Kind: contract.TierOwn, Token: newest}
	}
	return nil
}

func (h *Host) onOwnerJob(r *runningJob, done *contract.TierDone) {
	o := &h.owner
	o.activity = ownerDue
	o.apply(jobEnded)
	h.followClaim()
	switch {
	case r.kind == contract.TierSurvey:
		h.onSurveyed(done)
	case done.Failure == contract.TierMissing && r.kind == contract.TierCheck:
		h.blockStore(objectUnreadable, corruptOwnerProblem)
	case done.UnknownKey:
		h.blockStore(objectUnreadable, done.Reason+lostKeyAdvice)
	case done.Failure != contract.TierOK:
		h.retryOwner()
	case r.kind == contract.TierOwn:
		if r.all && r.token == o.claim.token {
			o.claim.stage = confirming
		}
		o.latest.token, o.latest.startedAt = r.token, h.NowMs()
		h.confirmOwnership()
		if !h.Committed.TierStore().Claimed {
			h.nextRequest().Claimed = true
		}
	case r.kind == contract.TierConflict:
		o.apply(conflictSettled)
		h.retryOwner()
	default:
		h.onChecked(r, done)
	}
}

func (h *Host) onChecked(r *runningJob, done *contract.TierDone) {
	o := &h.owner
	switch {
	case done.Conflict:
		h.blockStore(conflictSettled, conflictProblem)
	case done.Token.IsZero() && o.latest.expected:
		h.blockStore(objectUnreadable, ownerlessProblem)
	case done.Token.IsZero():
		o.latest.neverWritten = true
		o.apply(doubted)
	case h.Committed.TierStore().Has(done.Token):
		o.latest.token = done.Token
		h.observe(r, done)
		h.reportKeys(done.Keys)
		h.confirmOwnership()
	default: // the token is unknown, but this broker's metadata may be lagging
		o.latest.token, o.activity = done.Token, ownerBusy
		o.apply(doubted)
		h.nextRequest().Verify = true
	}
}

// onVerified handles the controller's list of the tokens that were committed when it received the verification request,
// which was sent after this broker read the owner object.
func (h *Host) onVerified(tokens []record.UUID) {
	o := &h.owner
	o.activity = ownerDue
	if slices.Contains(tokens, o.latest.token) {
		o.requested = true // the token may belong to a claim, so wait until the metadata image has it
		h.retryOwner()
		return
	}
	event := foreignTokenRead
	if o.claim.stage == surveying || o.claim.stage == committing {
		event = conflictSettled
	}
	h.blockStore(event, conflictProblem)
	o.retry = backoff{}
}

func (h *Host) confirmOwnership() {
	o, g := &h.owner, &h.gate
	o.apply(ownTokenStored)
	o.requested = false
	o.latest.confirmedAt, o.latest.neverWritten = h.NowMs(), false
	if t := &o.tenure; t.newTokenSeenAt == 0 && h.isFresh(o.latest.token) {
		t.newTokenSeenAt = h.NowMs() + 1
	}
	if o.claim.stage == confirming && h.ownershipWaitIsOver(false) {
		o.claim.stage = unclaimed
	}
	o.retry, h.deletions.changed, h.scrubs.changed = backoff{}, true, true
	for _, p := range g.awaitingOwnerCheck {
		p.awaitingOwnerCheck = false
		g.enqueue(p)
	}
	g.awaitingOwnerCheck = nil
}

func (h *Host) blockStore(cause ownerEvent, problem string) {
	o := &h.owner
	o.apply(cause)
	if o.problem != problem {
		o.problem = problem
		h.Note(contract.NoteStoreBlocked, env.Text("reason", problem))
	}
	if o.claim.stage == confirming {
		o.claim.stage = unclaimed
	}
	h.retryOwner()
}

// retryOwner schedules another ownership check. The delay is at most watchMs, because a new owner assumes that this
// cluster detects it within that time.
func (h *Host) retryOwner() {
	retry := &h.owner.retry
	h.increaseBackoff(retry)
	retry.until = min(retry.until, h.NowMs()+h.watchMs())
}

// reportKeys records the IDs of the coordinator's encryption keys in the metadata. If a key was removed, it starts a
// review of all objects.
func (h *Host) reportKeys(keys []contract.KeyUse) {
	o, ids := &h.owner, keyIDs(keys)
	h.scrubs.configured = ids
	if o.rotation.keysSent || h.Coordinator() != h.Self {
		return
	}
	o.rotation.keysSent = true
	if slices.Equal(ids, h.Committed.TierStore().Keys) {
		return
	}
	req := h.nextRequest()
	if req.SetKeys, req.Keys = true, ids; h.dropsKey(ids) {
		h.startReview(tier.Rekeyed)
	}
}

func (h *Host) dropsKey(ids []uint64) bool {
	return slices.ContainsFunc(h.Committed.TierStore().Keys, func(id uint64) bool { return !slices.Contains(ids, id) })
}

func keyIDs(keys []contract.KeyUse) (ids []uint64) {
	for _, k := range keys {
		ids = append(ids, k.ID)
	}
	return ids
}
