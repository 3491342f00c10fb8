package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// A broker that has just started cannot tell whether it is a copy, whose original still runs and accepts the same
// tokens. It therefore waits until the store has a token that was committed after its start, and then until the
// original would have noticed that token and written the conflict object. A claim starts the same wait.

const (
	// The coordinator reads the owner object at an interval within these bounds.
	minWatchMs, maxWatchMs = 100, 5000
	// maxReactionMs bounds the part of the wait that allows for slow requests of the previous owner.
	maxReactionMs = 10_000
)

// tenure is this broker's evidence that no other cluster uses the store.
type tenure struct {
	first     bool          // this process has seen the cluster's first use of the store, so there is no previous owner
	claim     record.UUID   // tier.Store.Claim
	inherited []record.UUID // the tokens that a previous owner may know
	since     int64         // when the store was first seen with another token; 0: not yet
	observed  int64         // for how long after that no conflict has appeared
	surveyed  bool          // the store has no restore point that is later than the metadata
}

func (h *Host) beginTenure() {
	store := h.Committed.TierStore()
	h.owner.tenure = tenure{first: len(store.Tokens) == 0, claim: store.Claim, inherited: store.Tokens}
}

// followClaim begins a new tenure when the image has a new claim.
func (h *Host) followClaim() {
	o, store := &h.owner, h.Committed.TierStore()
	if store.Claim.IsZero() || store.Claim == o.tenure.claim {
		return
	}
	o.tenure = tenure{claim: store.Claim, inherited: store.Tokens[:max(slices.Index(store.Tokens, store.Claim), 0)]}
	o.checked, o.wanted, o.changed = false, true, true
}

func (h *Host) isFresh(token record.UUID) bool {
	return !slices.Contains(h.owner.tenure.inherited, token)
}

func (h *Host) watchMs() int64 { return min(max(h.Config.Tier.IntervalMs, minWatchMs), maxWatchMs) }

// settled reports whether the wait is over. Writes destroy nothing, so they wait only for a previous owner that is
// healthy.
func (h *Host) settled(deletes bool) bool {
	t, wait := &h.owner.tenure, 2*h.watchMs()
	if c := &h.Config.Tier; deletes {
		wait = max(wait, 2*min(c.IntervalMs, tokenMs)) + min(c.TimeoutMs, maxReactionMs)
	}
	return t.first || t.surveyed && t.observed >= wait
}

// IsNewOwner reports whether this broker must still wait before its first write.
func (h *Host) IsNewOwner() bool {
	h.followClaim()
	return !h.settled(false)
}

// needsSurvey reports whether the next check also looks for later restore points. That must follow the new token, after
// which a previous owner writes no point.
func (h *Host) needsSurvey() bool {
	t := &h.owner.tenure
	return !t.first && t.since != 0 && !t.surveyed
}

// observe takes a check that has found one of this cluster's tokens and no conflict.
func (h *Host) observe(r *running, done *contract.TierDone) {
	o, t := &h.owner, &h.owner.tenure
	if t.since == 0 {
		return
	}
	if !h.isFresh(done.Token) && !h.settled(true) { // a delayed write has put an earlier token back
		t.since, t.observed = 0, 0
		return
	}
	t.observed = max(t.observed, o.startedAt-t.since+1)
	if !r.all {
		return
	}
	if t.surveyed = done.Point <= h.Committed.Backup().Number; !t.surveyed {
		h.change().Ahead = done.Point // the controller ignores it if this broker's image is only late
	}
}

// NoteFork logs that the metadata was older than the restore points in the store.
func (h *Host) NoteFork(after, last int64) {
	h.Note(contract.NoteBackupForked, env.Number("after", after), env.Number("last", last), env.Text("meaning",
		"the store has restore points that the metadata does not know; they stay for backup.retention.ms"))
}
