package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// A broker that has just started may belong to a clone of a cluster that is still running and accepts the same tokens.
// The broker therefore waits until the store contains a token that was committed after its start. It then waits long
// enough for the original cluster to detect that token and write the conflict object. A claim starts the same wait.

const (
	// The coordinator reads the owner object at an interval within these bounds.
	minWatchMs, maxWatchMs = 100, 5000
	// maxReactionMs bounds the part of the wait that allows for slow requests of the previous owner.
	maxReactionMs = 10_000
)

// ownershipWait tracks the wait that proves that no other cluster uses the store.
type ownershipWait struct {
	// This process has seen the cluster's first use of the store, so there is no previous owner.
	isFirstOwner    bool
	claim           record.UUID   // tier.Store.Claim
	inheritedTokens []record.UUID // the tokens that a previous owner may also accept
	newTokenSeenAt  int64         // when a newer token was first read from the store, or 0
	conflictFreeMs  int64         // how long no conflict has appeared since then
	surveyed        bool          // the store has no restore point that is later than the metadata
}

func (h *Host) beginOwnershipWait() {
	store := h.Committed.TierStore()
	h.owner.tenure = ownershipWait{isFirstOwner: len(store.Tokens) == 0, claim: store.Claim,
		inheritedTokens: store.Tokens}
}

// followClaim restarts the wait when the metadata image contains a new claim.
func (h *Host) followClaim() {
	o, store := &h.owner, h.Committed.TierStore()
	if store.Claim.IsZero() || store.Claim == o.tenure.claim {
		return
	}
	o.tenure = ownershipWait{claim: store.Claim,
		inheritedTokens: store.Tokens[:max(slices.Index(store.Tokens, store.Claim), 0)]}
	o.apply(doubted)
	o.requestCheck()
}

func (h *Host) isFresh(token record.UUID) bool {
	return !slices.Contains(h.owner.tenure.inheritedTokens, token)
}

func (h *Host) watchMs() int64 { return min(max(h.Config.Tier.IntervalMs, minWatchMs), maxWatchMs) }

// ownershipWaitIsOver reports whether the wait for a previous owner has ended. Writes destroy no data, so their wait is
// only long enough for a healthy previous owner to react.
func (h *Host) ownershipWaitIsOver(forDeletion bool) bool {
	t, wait := &h.owner.tenure, 2*h.watchMs()
	if c := &h.Config.Tier; forDeletion {
		wait = max(wait, 2*min(c.IntervalMs, tokenMs)) + min(c.TimeoutMs, maxReactionMs)
	}
	return t.isFirstOwner || t.surveyed && t.conflictFreeMs >= wait
}

// IsNewOwner reports whether this broker must still wait before its first write.
func (h *Host) IsNewOwner() bool {
	h.followClaim()
	return !h.ownershipWaitIsOver(false)
}

// needsSurvey reports whether the next check also looks for restore points that are newer than the metadata. This
// search must happen after the new token is written, because a previous owner then writes no more restore points.
func (h *Host) needsSurvey() bool {
	t := &h.owner.tenure
	return !t.isFirstOwner && t.newTokenSeenAt != 0 && !t.surveyed
}

// observe handles a check that has found one of this cluster's tokens and no conflict.
func (h *Host) observe(r *runningJob, done *contract.TierDone) {
	o, t := &h.owner, &h.owner.tenure
	if t.newTokenSeenAt == 0 {
		return
	}
	if !h.isFresh(done.Token) && !h.ownershipWaitIsOver(true) { // a delayed write has put an earlier token back
		t.newTokenSeenAt, t.conflictFreeMs = 0, 0
		return
	}
	t.conflictFreeMs = max(t.conflictFreeMs, o.latest.startedAt-t.newTokenSeenAt+1)
	if !r.all {
		return
	}
	if t.surveyed = done.Point <= h.Committed.Backup().Number; !t.surveyed {
		h.nextRequest().Ahead = done.Point // the controller ignores it if this broker's metadata image is only lagging
	}
}

// NoteFork logs that the metadata was older than the restore points in the store.
func (h *Host) NoteFork(after, last int64) {
	h.Note(contract.NoteBackupForked, env.Number("after", after), env.Number("last", last), env.Text("meaning",
		"the store has restore points that the metadata does not know; they stay for backup.retention.ms"))
}
