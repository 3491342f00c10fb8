package tierrules

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/tier/tiermsg"
)

type failureKey struct {
	kind contract.TierKind
	part *partition
}

type failedSince struct {
	latest *job
	since  int64
}

// noteOutcome keeps each failure until the same job succeeds. The broker forgets it earlier if the job is obsolete.
func (c *Checker) noteOutcome(j *job) {
	key, r := failureKey{j.Kind, j.part}, &rules[j.Kind]
	if j.Kind == contract.TierFindTime {
		key.kind = contract.TierRead
	}
	if j.done.Failure == contract.TierUnavailable {
		c.storeFails = true
	} else if j.done.Failure == contract.TierOK && r.access == writes && j.Kind != contract.TierCheckExpiry {
		c.storeFails = false
	}
	switch f := c.failing[key]; {
	case j.dryRun():
	case j.done.Failure == contract.TierUnavailable && f == nil:
		c.failing[key] = &failedSince{j, c.firstFailure(key)}
	case j.done.Failure == contract.TierUnavailable:
		f.latest = j
	case j.Kind != contract.TierFindTime:
		delete(c.failing, key)
	}
}

// firstFailure returns since when a job has failed. The check of a removed replica starts in the step of the removal,
// so its first attempt belongs to the previous state of that partition.
func (c *Checker) firstFailure(key failureKey) int64 {
	since := c.now
	if key.part == nil || key.part.is.Here {
		return since
	}
	for other, f := range c.failing { // any order: a minimum
		if other.kind == key.kind && other.part != nil && other.part.id == key.part.id {
			since = min(since, f.since)
		}
	}
	return since
}

// stillNeeded reports whether a failed job must be repeated, because nothing that caused it has changed.
func (c *Checker) stillNeeded(j *job) bool {
	if j.Kind == contract.TierCheck {
		return true
	}
	if j.started <= c.deadlines.changedAt {
		return false
	}
	p := j.part
	if p == nil { // a check of the owner object can make the other jobs of its class obsolete
		return rules[j.Kind].operation != "" && rules[j.Kind].class != owning
	}
	if was := &j.replica; !p.is.Leading || p.is.Epoch != was.Epoch || !was.Leading || p.is.LogStart != was.LogStart ||
		p.is.LocalStart != was.LocalStart || p.is.Corrupt || was.Corrupt || j.started <= p.settledAt {
		return false
	}
	switch j.Kind {
	case contract.TierUpload: // compaction and the upload lag can postpone it
		return !p.topic.Compacted && p.topic.Tiering.LagMs == 0
	case contract.TierRead:
		return max(j.Offset, p.is.LogStart) < min(p.is.LocalStart, p.pointer.End)
	}
	return slices.Contains(kinds(contract.TierAudit, contract.TierPurge, contract.TierTrim, contract.TierCopy,
		contract.TierAdopt, contract.TierRestore), j.Kind)
}

// allowsFailures reports whether a list has each operation whose failed job is still needed, and only operations that
// are failing, once each and oldest first.
func (c *Checker) allowsFailures(list []tiermsg.Failure) bool {
	ages := map[string]int64{}
	for i, f := range list {
		caused := false
		for key, x := range c.failing { // any order: any match counts
			caused = caused || rules[key.kind].operation == f.Operation && x.latest.done.Reason == f.Reason &&
				0 < f.Ms && f.Ms <= max(c.now-x.since, 1)
		}
		if !caused || ages[f.Operation] != 0 || i > 0 && f.Ms > list[i-1].Ms {
			return false
		}
		ages[f.Operation] = f.Ms
	}
	for key, x := range c.failing { // any order: the result does not depend on it
		if c.stillNeeded(x.latest) && ages[rules[key.kind].operation] < max(c.now-x.latest.ended, 1) {
			return false
		}
	}
	return true
}
