package tierrules

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
)

const tokenMs = 10 * 60 * 1000

// ownership is what a broker has learned from the owner object.
type ownership struct {
	// The process may have seen the cluster's first use of the store. It has certainly seen it unless the first token
	// was committed in the step in which the broker became ready.
	first, certainlyFirst bool

	inherited []record.UUID // the tokens that a previous owner may accept too
	freshAt   int64         // when the broker first found another token, or 0
	provenMs  int64         // how long after that a check without a conflict has started

	token             record.UUID // as last read or written
	checked           bool
	checkedAt         int64
	absent, foreign   bool // the store has no owner object; the controller does not know the token
	conflict, blocked bool
	unreported        bool // the broker must write the conflict object
	suspect           bool // a job has failed since the latest write
	replaced          bool // the store ID has changed while the process ran

	survey     bool           // the operator may wait for a survey
	surveyDue  bool           // no attempt at that survey has ended
	claimed    bool           // the operator's claim on this broker may be unfinished
	allowEmpty bool           // the request has that option
	found      tiermsg.Survey // the result of the latest survey

	mayClaim     bool // a claim has surveyed the store, and has not proposed its token yet
	claimToken   record.UUID
	claimWritten bool // the owner object has had that token
}

func (c *Checker) watchMs() int64 { return min(max(c.cfg.IntervalMs, 100), 5000) }

// waitMs returns how long a new owner waits for a previous one to react.
func (c *Checker) waitMs(a access) int64 {
	if a == deletes {
		return 2*max(c.watchMs(), min(c.cfg.IntervalMs, tokenMs)) + min(c.cfg.TimeoutMs, 10_000)
	}
	return 2 * c.watchMs()
}

// validMs returns how long a check of the owner object remains valid.
func (c *Checker) validMs(a access) int64 {
	if a == deletes {
		return min(max(c.cfg.IntervalMs, 1000), tokenMs)
	}
	return tokenMs
}

func (c *Checker) recentlyChecked(a access) bool {
	return c.owner.checked && c.now-c.owner.checkedAt <= c.validMs(a)
}

func (c *Checker) owns(a access) bool {
	return c.recentlyChecked(a) && (c.owner.first || c.owner.provenMs >= c.waitMs(a))
}

func (c *Checker) beginOwnership(inherited []record.UUID, first bool) {
	o := &c.owner
	o.inherited, o.first, o.freshAt, o.provenMs, o.checked = inherited, first, 0, 0, false
	o.certainlyFirst = first && len(c.img.TierStore().Tokens) == 0
	c.awaitOwnership()
}

// awaitOwnership suspends the deadlines of jobs that need the ownership of the store.
func (c *Checker) awaitOwnership() {
	if c.deadlines.ownedAt = c.now + c.watchMs(); !c.owner.certainlyFirst {
		c.deadlines.ownedAt += c.waitMs(deletes)
	}
}

func (c *Checker) followOwner() {
	was, is := c.before.TierStore(), c.img.TierStore()
	switch {
	case is.ID != was.ID && !was.ID.IsZero():
		c.owner = ownership{replaced: true}
		c.beginOwnership(is.Tokens, len(is.Tokens) == 0)
	case is.Claim != was.Claim:
		c.beginOwnership(is.Tokens[:max(slices.Index(is.Tokens, is.Claim), 0)], false)
	case is.Newest() != was.Newest() || is.Review != was.Review || is.Claimed != was.Claimed:
		c.awaitOwnership()
	}
}

func (c *Checker) onOwnerResult(j *job) {
	o, done, store := &c.owner, &j.done, c.img.TierStore()
	ok := done.Failure == contract.TierOK
	switch {
	case ok && (j.Kind == contract.TierUpload || j.Kind == contract.TierPack):
		o.suspect = false
	case rules[j.Kind].class != owning || j.Store != store.ID:
	case j.Kind == contract.TierSurvey:
		o.survey, o.surveyDue = o.survey && !ok, false
		o.found, o.mayClaim = c.surveyOf(done), o.mayClaim || o.claimed
	case done.UnknownKey || done.Failure == contract.TierMissing && j.Kind == contract.TierCheck || done.Conflict:
		o.checked, o.blocked, o.conflict = false, true, o.conflict || done.Conflict
	case !ok:
	case j.Kind == contract.TierConflict:
		o.foreign, o.unreported = false, false
	case j.Kind == contract.TierCheck && done.Token.IsZero():
		o.checked, o.absent, o.blocked = false, true, o.blocked || j.claimed
	case j.Kind == contract.TierCheck && !store.Has(done.Token):
		o.checked, o.token = false, done.Token
	default:
		if o.token = j.Token; j.Kind == contract.TierCheck {
			o.token, c.coordinator.keys = done.Token, done.Keys
			if o.freshAt != 0 {
				o.provenMs = max(o.provenMs, j.started-o.freshAt)
			}
			o.claimed = o.claimed && !(o.claimWritten && o.provenMs > c.waitMs(deletes) && !store.Claim.IsZero())
		} else {
			o.unreported = false
			o.claimWritten = o.claimWritten || j.All && j.Token == o.claimToken && !o.survey && !o.mayClaim
		}
		o.checked, o.checkedAt, o.absent, o.conflict, o.blocked = true, c.now, false, false, false
		if o.freshAt == 0 && !slices.Contains(o.inherited, o.token) {
			o.freshAt = c.now
			c.awaitOwnership()
		}
	}
	if o.blocked {
		c.deadlines.failedAt = c.now
	}
	if rules[j.Kind].class == owning && (!o.checked || o.token != store.Newest() || !o.first && o.freshAt == 0) {
		c.awaitOwnership()
	}
}

func (c *Checker) onVerified(resp *tiermsg.AlterTierResponse) {
	if o := &c.owner; !slices.Contains(resp.Tokens, o.token) {
		o.foreign, o.conflict, o.blocked, c.deadlines.failedAt = true, true, true, c.now
		o.unreported = !o.claimed && !o.survey
	}
}

func (c *Checker) mayOwn(j *job) {
	o, store := &c.owner, c.img.TierStore()
	if j.All {
		c.require(o.claimed && store.Has(j.Token), j, "only a committed claim removes the conflict object")
		return
	}
	c.require(c.coordinates(c.img) && j.Token == store.Newest() &&
		(o.absent || c.recentlyChecked(deletes) && o.token != j.Token), j,
		"the coordinator writes the newest token once, after it has checked the owner object")
}

func (c *Checker) mayWriteConflict(j *job) {
	c.require(c.owner.foreign, j, "the controller does not know the token in the store")
}

func (c *Checker) maySurvey(j *job) {
	c.require(c.owner.survey, j, "the operator has requested a claim or a comparison")
}
