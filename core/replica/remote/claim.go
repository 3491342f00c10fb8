package remote

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// claimStage is the progress of a claim, by which an operator makes this cluster the owner of the store.
type claimStage uint8

const (
	unclaimed  claimStage = iota // no claim is in progress
	surveying                    // the store is being compared with the metadata
	committing                   // the new token is being committed and written to the store
	confirming                   // waiting for any other running cluster to write the conflict object
)

// surveyAttempts is how often a claim tries to read the store.
const surveyAttempts = 3

// claim is the state of the latest Claim or Compare on this broker.
type claim struct {
	stage    claimStage
	options  tiermsg.Options
	dryRun   bool
	attempts int
	token    record.UUID
	survey   tiermsg.Survey
}

// beginClaim makes this cluster the owner of its store ID or, in a dry run, only surveys the store.
func (h *Host) beginClaim(options tiermsg.Options, dryRun bool) {
	o := &h.owner
	if dryRun && o.claim.stage != unclaimed || h.Committed.TierStore().ID.IsZero() {
		return
	}
	o.claim, o.retry = claim{stage: surveying, options: options, dryRun: dryRun}, backoff{}
	o.wake()
}

// claimJob returns the next job of a claim. exclusive is set while no other job may use the owner object.
func (h *Host) claimJob() (job *contract.TierJob, exclusive bool) {
	switch c, store := &h.owner.claim, h.Committed.TierStore(); {
	case c.stage == surveying:
		return &contract.TierJob{Kind: contract.TierSurvey, Point: h.Committed.Backup().Number}, true
	case c.stage == committing && store.Has(c.token) && store.Claim.IsZero():
		c.stage, c.survey.Error = unclaimed, "the active controller runs an earlier release: upgrade it first"
		return nil, false
	case c.stage == committing && store.Has(c.token):
		return &contract.TierJob{Kind: contract.TierOwn, Token: c.token, All: true}, true
	default:
		return nil, c.stage == committing
	}
}

func (h *Host) onSurveyed(done *contract.TierDone) {
	c, store, b := &h.owner.claim, h.Committed.TierStore(), h.Committed.Backup()
	failed := done.Failure != contract.TierOK
	if c.attempts++; failed && c.attempts < surveyAttempts {
		h.retryOwner()
		return
	}
	c.stage, c.survey = unclaimed, tiermsg.Survey{Empty: !failed && done.Count == 0 && store.Claimed}
	// A directory that does not exist yet cannot be distinguished from one that is not mounted, so the operator must
	// decide.
	if failed && !c.options.AllowEmpty {
		c.survey.Error = done.Reason
		return
	}
	if c.survey.Empty = c.survey.Empty || failed; done.Point > b.Number {
		c.survey.LaterPoints = tiermsg.Points{First: b.Number + 1, Last: done.Point}
	}
	h.findUnknown(&c.survey, done.Streams)
	if c.dryRun || c.survey.Empty && !c.options.AllowEmpty {
		return
	}
	c.stage, c.token, c.survey.Empty = committing, h.NewUUID(), false
	req, scope := h.nextRequest(), scopeOf(c.options)
	req.Token, req.After, req.Claim, req.Ahead = c.token, record.UUID{}, true, done.Point
	req.Fresh, req.SetKeys, req.Keys = done.Count == 0, !failed, keyIDs(done.Keys)
	if done.UnknownKey || !failed && h.dropsKey(req.Keys) {
		scope |= tier.Rekeyed
	}
	h.startReview(scope)
}

// findUnknown reports the partitions with objects that no leader will review.
func (h *Host) findUnknown(s *tiermsg.Survey, stored []stream.ID) {
	for _, id := range stored {
		t, exists := h.Committed.TopicByID(id.Topic)
		switch pointer := h.Committed.TierPointer(id.Topic, id.Partition); {
		case exists && (pointer.Sequence == 0 || !pointer.InUse() && !h.Config.Tier.BacksUp(t.Name)):
			s.UnknownPartitions = append(s.UnknownPartitions, fmt.Sprint(t.Name, "-", id.Partition))
		case !exists && !h.Committed.HasTombstone(id.Topic) && !slices.Contains(s.UnknownTopics, id.Topic):
			s.UnknownTopics = append(s.UnknownTopics, id.Topic)
		}
	}
}

func scopeOf(o tiermsg.Options) tier.Scope {
	if o.KeepLogEnd {
		return tier.ByClaim | tier.Behind
	}
	return tier.ByClaim | tier.Behind | tier.Extends
}

// startReview requests an audit of every partition before it uses the store again. If it replaces an unfinished review,
// it inherits the scope of that review, except that only the operator decides whether logs are extended.
func (h *Host) startReview(scope tier.Scope) {
	req, store := h.nextRequest(), h.Committed.TierStore()
	if h.reviewIsPending() && scope&tier.ByClaim != 0 {
		scope |= store.Scope &^ tier.Extends
	} else if h.reviewIsPending() {
		scope |= store.Scope
	}
	req.Review, req.Scope = h.Random.Uint64()|1, req.Scope|scope
}

func (h *Host) reviewIsPending() bool {
	for t := range h.Committed.Topics() {
		for i := range t.Partitions {
			if p := h.Committed.TierPointer(t.ID, int32(i)); p.InUse() && p.Review != h.Committed.TierStore().Review {
				return true
			}
		}
	}
	return false
}

// ReportDamage records that an object of a restore point is missing. Set review if the affected partition is unknown,
// so that all partitions are audited.
func (h *Host) ReportDamage(point int64, review bool) {
	req := h.nextRequest()
	if req.Damaged = max(req.Damaged, point); review {
		h.startReview(0)
	}
}
