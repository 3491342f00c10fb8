package tierrules

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
)

// This file derives from the results of audits, sweeps and surveys what the status must report.

// finding is what a broker has found in the objects of a partition.
type finding struct {
	claim                 record.UUID // an adoption is reported until the first audit after another claim
	adopted               contract.OffsetRange
	expiring, unknownFrom record.Offset
}

// losses holds the lost offsets that each of a leader's audits has found, starting with the latest result that it
// has certainly accepted.
type losses struct {
	audits   [][]contract.OffsetRange
	required bool // the status must report the result of one of these audits
}

// mayBeOutdated reports whether the pointer or the log may have changed during an audit. The leader may then discard
// the result and repeat the audit.
func (c *Checker) mayBeOutdated(j *job) bool {
	p := j.part
	return max(p.pointer.Sequence, p.lead.proposed) != j.Pointer.Sequence || c.outbox.sent != nil ||
		c.now <= c.deadlines.controllerAt ||
		j.Review != nil && j.done.Audit.Adopted.To > j.Review.End && p.is.End != j.Review.End
}

// noteFindings applies the result of a leader's successful job.
func (c *Checker) noteFindings(j *job, p *partition) {
	a, lost, claim := &j.done.Audit, &p.lead.losses, c.img.TierStore().Claim
	lost.required = lost.required && (j.Pointer.Damaged > 0 || j.done.Pointer.Sequence == 0)
	if j.Kind != contract.TierAudit && j.Kind != contract.TierSweep {
		return
	}
	earlier := p.findings
	if j.Kind == contract.TierSweep {
		p.findings = nil
	} else if c.mayBeOutdated(j) {
		lost.audits = append(lost.audits, j.done.Lost)
	} else {
		p.findings, *lost = nil, losses{[][]contract.OffsetRange{j.done.Lost}, true}
	}
	for _, f := range earlier {
		if j.Kind == contract.TierAudit && (f.claim != claim || a.Adopted.From < a.Adopted.To) {
			f = finding{claim: claim, adopted: a.Adopted, expiring: a.Expiring}
		}
		if f.unknownFrom = a.UnknownFrom; !slices.Contains(p.findings, f) {
			p.findings = append(p.findings, f)
		}
	}
}

// allows reports whether a list has exactly the lost offsets at or above the log start.
func (l *losses) allows(list []tiermsg.Range, start record.Offset) bool {
	return len(list) == 0 && !l.required || slices.ContainsFunc(l.audits, func(lost []contract.OffsetRange) bool {
		var want []tiermsg.Range
		for _, r := range lost {
			if r.To > start {
				want = append(want, tiermsg.Range{From: max(r.From, start), To: r.To})
			}
		}
		return slices.Equal(list, want)
	})
}

// surveyOf compares the result of a survey with the metadata.
func (c *Checker) surveyOf(done *contract.TierDone) (s tiermsg.Survey) {
	if done.Failure != contract.TierOK {
		return tiermsg.Survey{Error: done.Reason}
	}
	s.Empty = done.Count == 0 && c.img.TierStore().Claimed
	if known := c.img.Backup().Number; done.Point > known {
		s.LaterPoints = tiermsg.Points{First: known + 1, Last: done.Point}
	}
	for _, id := range done.Streams {
		t, exists := c.img.TopicByID(id.Topic)
		pointer := c.img.TierPointer(id.Topic, id.Partition)
		if exists && (pointer.Sequence == 0 || !pointer.InUse() && !c.cfg.BacksUp(t.Name)) {
			s.UnknownPartitions = append(s.UnknownPartitions, fmt.Sprint(t.Name, "-", id.Partition))
		} else if !exists && !c.img.HasTombstone(id.Topic) && !slices.Contains(s.UnknownTopics, id.Topic) {
			s.UnknownTopics = append(s.UnknownTopics, id.Topic)
		}
	}
	return s
}

// allowsSurvey reports whether a response has the result of the latest survey, or no result while another one runs.
func (c *Checker) allowsSurvey(r *tiermsg.ManageTierResponse) bool {
	o, s := &c.owner, &r.Survey
	ignoredClaim := !o.claimToken.IsZero() && c.img.TierStore().Claim.IsZero() // by a controller of an earlier release
	is := func(want *tiermsg.Survey) bool {
		return (o.allowEmpty || s.Empty == want.Empty && (s.Error == want.Error || ignoredClaim)) &&
			s.LaterPoints == want.LaterPoints && slices.Equal(s.UnknownTopics, want.UnknownTopics) &&
			slices.Equal(s.UnknownPartitions, want.UnknownPartitions)
	}
	return is(&o.found) || o.survey && r.Claiming && is(&tiermsg.Survey{})
}
