package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// A cluster that was cloned or restored from disk images has the store ID of its original. To detect that, the store
// coordinator commits a random token when it takes over and every ten minutes, and writes it to the owner object. A
// broker that reads a token which its cluster never committed writes the conflict object. That stops the uploads and
// deletions of both clusters.

const (
	tokenMs = 10 * 60 * 1000
	// minCheckMs is the least time for which a check of the owner object allows deletions.
	minCheckMs = 1000
)

const (
	conflictProblem = "another cluster uses the same store ID, or this cluster's metadata was restored from an " +
		"earlier copy. Uploads and deletions have stopped: stop the other cluster, then run: odradek tier claim"
	ownerlessProblem = "the store has no owner object, so tier.url does not name the location that this cluster " +
		"has used. Uploads and deletions have stopped: correct tier.url or, if it is right, run: odradek tier claim"
)

// owner is what this broker knows about the ownership of the store.
type owner struct {
	changed bool // tendOwner should look
	wanted  bool // a job waits for a check
	busy    bool // a job is running, or the controller is verifying a token
	retry   backoff

	checked   bool // the latest check has found this cluster to be the owner
	checkedAt int64
	claimed   bool        // tier.Store.Claimed when that check began
	seen      record.UUID // the token that it has read
	absent    bool        // it has found no owner object, and none was ever written
	conflict  bool
	foreign   bool // the conflict object is to be written
	problem   string

	proposed  record.UUID // a token that is on its way to the image
	rotatedAt int64       // 0: not since this broker became the coordinator
	claiming  bool
	claim     record.UUID
}

// Owns reports whether this broker may write to the store, or delete from it. If it cannot tell, it starts a check.
func (h *Host) Owns(deletes bool) bool {
	o, valid := &h.owner, int64(tokenMs)
	if deletes {
		valid = min(max(h.Config.Tier.IntervalMs, minCheckMs), tokenMs)
	}
	if o.checked && h.NowMs()-o.checkedAt <= valid {
		return true
	}
	o.wanted, o.changed = true, true
	return false
}

// Claim makes this cluster the owner of its store ID.
func (h *Host) Claim() {
	o := &h.owner
	o.claiming, o.claim, o.changed, o.retry = true, h.NewUUID(), true, backoff{}
	h.change().Token = o.claim
}

func (h *Host) tendOwner() {
	o := &h.owner
	if !o.changed || o.busy {
		return
	}
	o.changed = false
	store := h.Committed.TierStore()
	if store.ID.IsZero() {
		*o = owner{wanted: o.wanted, claiming: o.claiming, claim: o.claim}
		return
	}
	if o.absent && store.Claimed {
		o.absent, o.retry = false, backoff{}
	}
	if wait := o.retry.until - h.NowMs(); wait > 0 {
		h.after(timerOwner, wait)
		return
	}
	var job *contract.TierJob
	switch {
	case o.claiming && slices.Contains(store.Tokens, o.claim):
		job = &contract.TierJob{Kind: contract.TierOwn, Token: o.claim, All: true}
	case o.claiming:
	case o.foreign:
		job = &contract.TierJob{Kind: contract.TierConflict}
	case h.Coordinator() == h.Self:
		job = h.rotateToken()
	default:
		o.rotatedAt = 0
	}
	if job == nil && !o.claiming && (o.wanted && !o.absent || o.problem != "") {
		job, o.claimed = &contract.TierJob{Kind: contract.TierCheck}, store.Claimed
	}
	if job != nil {
		o.busy = true
		h.start(job, &running{})
	}
}

// rotateToken does the coordinator's next step. It commits a new token only after the store has the previous one, and
// overwrites the owner object only after it has checked it.
func (h *Host) rotateToken() *contract.TierJob {
	o, store := &h.owner, h.Committed.TierStore()
	var newest record.UUID
	if n := len(store.Tokens); n > 0 {
		newest = store.Tokens[n-1]
	}
	if slices.Contains(store.Tokens, o.proposed) {
		o.proposed = record.UUID{}
	}
	written := o.checked && o.seen == newest
	switch {
	case !o.proposed.IsZero():
	case newest.IsZero(), written && (o.rotatedAt == 0 || h.NowMs()-o.rotatedAt >= tokenMs):
		o.proposed, o.rotatedAt = h.NewUUID(), h.NowMs()+1
		h.change().Token = o.proposed
	case written:
		if !store.Claimed {
			h.change().Claimed = true
		}
	case o.absent || h.Owns(true):
		return &contract.TierJob{Kind: contract.TierOwn, Token: newest}
	}
	return nil
}

func (h *Host) onOwnerJob(r *running, done *contract.TierDone) {
	o := &h.owner
	o.busy, o.changed = false, true
	switch {
	case done.Failure == contract.TierMissing && r.kind == contract.TierCheck:
		h.disown("the owner object is corrupt. Uploads and deletions have stopped: run odradek tier claim")
	case done.Failure != contract.TierOK:
		h.fail(&o.retry)
	case r.kind == contract.TierOwn:
		if r.all && r.token == o.claim {
			o.claiming = false
		}
		o.seen, o.foreign = r.token, false
		h.own()
		if !h.Committed.TierStore().Claimed {
			h.change().Claimed = true
		}
	case r.kind == contract.TierConflict:
		o.foreign = false
		h.fail(&o.retry)
	case done.Conflict:
		o.conflict = true
		h.disown(conflictProblem)
	case done.Token.IsZero() && o.claimed:
		h.disown(ownerlessProblem)
	case done.Token.IsZero():
		o.absent, o.checked = true, false
	case slices.Contains(h.Committed.TierStore().Tokens, done.Token):
		o.seen = done.Token
		h.own()
	default: // this broker's metadata may only be late
		o.seen, o.busy, o.checked = done.Token, true, false
		h.change().Verify = true
	}
}

// onVerified takes the tokens that the cluster had committed after this broker read the owner object.
func (h *Host) onVerified(tokens []record.UUID) {
	o := &h.owner
	if o.busy, o.changed = false, true; slices.Contains(tokens, o.seen) {
		h.own()
		return
	}
	o.conflict, o.foreign = true, !o.claiming
	h.disown(conflictProblem)
	o.retry = backoff{}
}

func (h *Host) own() {
	o, g := &h.owner, &h.gate
	o.checked, o.checkedAt, o.wanted, o.absent, o.conflict, o.problem = true, h.NowMs(), false, false, false, ""
	o.retry, h.deletions.changed = backoff{}, true
	g.waiting, g.unowned = append(g.waiting, g.unowned...), nil
}

func (h *Host) disown(problem string) {
	o := &h.owner
	if o.checked = false; o.problem != problem {
		o.problem = problem
		h.Note(contract.NoteStoreBlocked, env.Text("reason", problem))
	}
	h.fail(&o.retry)
}
