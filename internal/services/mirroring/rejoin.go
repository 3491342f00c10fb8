package mirroring

import (
	"cmp"
	"fmt"

	"odradek/core/mirror"
	"odradek/core/record"
)

// RejoinPlan describes how to truncate or recreate the conflicting and stopped topics of a mirror, so that they can be
// mirrored from the source again.
type RejoinPlan struct {
	Name   string         `json:"name"`
	Topics []*RejoinTopic `json:"topics"`
	// Gaps are warnings about local topics that the rejoin leaves unchanged, because the source lacks them.
	Gaps []string `json:"gaps,omitempty"`
}

// RejoinTopic is one topic of a RejoinPlan.
type RejoinTopic struct {
	Name string `json:"name"`
	// Recreate is the reason why the topic must be deleted and copied again. It is empty if a truncation is enough.
	Recreate   string            `json:"recreate"`
	Partitions []RejoinPartition `json:"partitions"`

	id, sourceID record.UUID
	sourceCount  int
	planned      record.UnixMillis
}

// RejoinPartition is one partition of a RejoinTopic.
type RejoinPartition struct {
	Partition int32 `json:"partition"`
	// From is the first local offset that is not known to exist on the source. The records from From to End are saved
	// to a file before the truncation.
	From record.Offset `json:"from"`
	End  record.Offset `json:"end"`
	// Saved is the number of committed records that were saved. Undecided is the number of saved records whose
	// transaction has no commit or abort marker.
	Saved     int64 `json:"saved"`
	Undecided int64 `json:"undecided"`
	Fetches   int   `json:"fetches"` // the number of source fetches needed to find From

	local    mirror.Log
	source   span
	expired  bool // the source's log starts after the local end, so no truncation is needed
	recreate string
}

// planTimeout is how long PlanRejoin waits for the first round, and for leaders.
const planTimeout = 60 * second

// PlanRejoin compares the chosen topics with the source's. It changes nothing.
func PlanRejoin(s *Session, name string, patterns []string) (*RejoinPlan, error) {
	var v *mirrorView
	var gaps []string
	err := s.poll(planTimeout, func() (waitsFor string, err error) {
		if v, err = s.describe(name); err != nil {
			return "", err
		}
		source, err := s.sourceMetadata(&v.Mirror, nil)
		if err != nil {
			return "", err
		}
		for _, topic := range v.newTopics(source) {
			if len(patterns) == 0 || mirror.MatchesTopic(patterns, topic) {
				return cmp.Or(v.Error, "the mirror has not looked at the topic "+topic+" yet"), nil
			}
		}
		for _, t := range v.selectTopics(patterns) {
			if !needsRejoin(t) {
				continue
			}
			if source.topics[t.Name] == nil {
				return "", errorf(NotFound, "the source has no topic %s: delete it here, keep it with odradek mirror "+
					"failover --topic %[1]s, or choose other topics with --topic", t.Name)
			}
			waitsFor = cmp.Or(waitsFor, v.whyUnsettled(t, false))
		}
		local, err := s.metadata(Local, nil)
		if err != nil {
			return "", err
		}
		gaps = s.localTopicsGap(v, source, local)
		return waitsFor, v.requireMatches(patterns)
	})
	if err != nil {
		return nil, err
	}
	plan := &RejoinPlan{Name: name, Topics: []*RejoinTopic{}, Gaps: gaps}
	for _, t := range v.selectTopics(patterns) {
		if needsRejoin(t) {
			topic := &RejoinTopic{Name: t.Name}
			if err := s.planTopic(v, t, topic); err != nil {
				return nil, err
			}
			plan.Topics = append(plan.Topics, topic)
		}
	}
	return plan, nil
}

func needsRejoin(t *mirror.TopicDescription) bool {
	return t.State == mirror.Conflict || t.State == mirror.Stopped
}

// whyUnsettled explains why the offsets of a topic's logs are unknown or, if final is set, why they may still change.
// It returns "" if there is no such reason.
func (v *mirrorView) whyUnsettled(t *mirror.TopicDescription, final bool) string {
	for _, p := range partitionsOf(t.Name, len(t.Epochs)) {
		switch log, ok := v.logs[p]; {
		case !ok:
			return fmt.Sprintf("%v has no leader", p)
		case final && log.HighWatermark < log.End:
			return fmt.Sprintf("%v has records that are not replicated yet", p)
		// If all records of an open transaction are deleted, the last stable offset does not reveal it.
		case final && t.Held && (log.Stable < log.End || log.Transactions > 0):
			return fmt.Sprintf("%v has an open transaction from offset %d; its coordinator ends it after its timeout",
				p, log.Stable)
		}
	}
	return ""
}

// planTopic fills in a topic's plan. It keeps the results of partitions that have not changed since an earlier call.
func (s *Session) planTopic(v *mirrorView, t *mirror.TopicDescription, plan *RejoinTopic) error {
	s.Progress("comparing " + t.Name)
	now := v.now
	sourceTopic, spans, err := s.spans(Source, t.Name)
	if err != nil {
		return err
	}
	earlier := plan.Partitions
	if plan.id != t.ID || plan.sourceID != sourceTopic.id {
		earlier, plan.planned = nil, now
	}
	plan.id, plan.sourceID, plan.sourceCount, plan.Partitions, plan.Recreate = t.ID, sourceTopic.id, len(spans), nil, ""
	if sourceTopic.isRecreated(t.SourceID) {
		plan.Recreate = "the source has recreated the topic"
	} else if len(spans) < len(t.Epochs) {
		plan.Recreate = "the source has fewer partitions"
	}
	for i, at := range partitionsOf(t.Name, len(t.Epochs)) {
		log := v.logs[at]
		p := RejoinPartition{Partition: at.index, From: log.Start, End: log.HighWatermark, local: log}
		switch {
		case i < len(earlier) && earlier[i].End == p.End && earlier[i].local.Start == log.Start &&
			earlier[i].local.Fixed == log.Fixed && earlier[i].local.LeaderEpoch+1 == log.LeaderEpoch:
			p = earlier[i]
		case i < len(spans):
			p.source = spans[i]
			if err := s.planPartition(at, t, &p); err != nil {
				return err
			}
		}
		plan.Partitions, plan.Recreate = append(plan.Partitions, p), cmp.Or(plan.Recreate, p.recreate)
	}
	return nil
}

// planPartition finds the offset at which a partition diverges from the source. A local record counts as matching only
// if it, or a later record, is equal on the source.
func (s *Session) planPartition(at partition, t *mirror.TopicDescription, p *RejoinPartition) error {
	local := span{p.local.Start, p.End}
	x := divergenceSearch{s: s, p: at, sparse: t.Compacted}
	if p.expired = local.end <= p.source.start; p.expired {
		// DeleteRecords can leave the source's log start offset inside a batch, and a partial batch cannot be appended.
		first, err := x.firstBatchOffset(p.source)
		if first < local.end || t.State == mirror.Stopped && !t.Held && local.end > 0 {
			p.recreate = fmt.Sprintf("the source has deleted all offsets that %v has", at)
		}
		return err
	}
	overlap := span{max(local.start, p.source.start), min(local.end, p.source.end)}
	agreed, err := x.bisect(overlap)
	if err == nil && x.sparse {
		agreed, err = x.scan(overlap)
	} else if err == nil && agreed < local.end {
		agreed, err = x.alignToBatch(agreed, overlap.start, [2]span{local, p.source})
	}
	if agreed > overlap.start {
		p.From = agreed
	}
	truncates, compacted := p.From < local.end, false
	if err == nil && x.sparse && !truncates {
		compacted, err = x.hasCompactedRecords(span{local.end, p.source.end})
	}
	switch p.Fetches = x.fetches; {
	case compacted:
		p.recreate = fmt.Sprintf("the source has compacted offsets of %v that are missing here", at)
	case p.From == local.start && local.start > 0:
		p.recreate = fmt.Sprintf("%v does not agree with the source at its log start", at)
	case truncates && x.sparse:
		p.recreate = fmt.Sprintf("%v is compacted", at)
	case truncates && p.From < p.local.Fixed:
		p.recreate = fmt.Sprintf("the diverged records of %v are tiered, backed up, compacted or corrupt", at)
	}
	return err
}

// Rejoin executes a plan, and updates the plan with the results. It saves all committed records that it will remove
// before it removes any record.
func Rejoin(s *Session, plan *RejoinPlan, files Saver) error {
	if len(plan.Topics) == 0 {
		return nil
	}
	v, err := s.makeReadOnly(plan)
	if err != nil {
		return err
	}
	ends := map[partition]record.Offset{}
	for _, t := range plan.Topics {
		if err := s.planTopic(v, v.topic(t.Name), t); err != nil {
			return err
		}
		for i := range t.Partitions {
			p := &t.Partitions[i]
			at := partition{t.Name, p.Partition}
			if err := s.save(at, p, files); err != nil {
				return err
			}
			if ends[at] = p.From; p.expired && t.Recreate == "" {
				ends[at] = p.End
			}
		}
	}
	if err := s.retry(func() error { return s.lowerOffsets(&v.Mirror, ends) }); err != nil {
		return err
	}
	for _, t := range plan.Topics {
		if err := s.truncate(v, t); err != nil {
			return err
		}
	}
	return nil
}

// makeReadOnly makes the plan's topics read-only, and returns a view in which their logs no longer change.
func (s *Session) makeReadOnly(plan *RejoinPlan) (v *mirrorView, err error) {
	before := map[string]record.Offset{}
	err = s.poll(0, func() (waitsFor string, err error) {
		if v, err = s.describe(plan.Name); err != nil {
			return "", err
		}
		var changes []mirror.TopicChange
		for _, planned := range plan.Topics {
			t := v.topic(planned.Name)
			if t == nil || t.ID != planned.id || !needsRejoin(t) {
				return "", errorf(Failed, "the topic %s has changed since the plan: repeat the command", planned.Name)
			}
			if before[t.Name] = cmp.Or(before[t.Name], t.Generation); t.Generation == before[t.Name] ||
				t.State == mirror.Conflict {
				changes = append(changes, changeOf(t))
			}
			waitsFor = cmp.Or(waitsFor, v.whyUnsettled(t, true))
		}
		if len(changes) > 0 {
			return "the topics are becoming read-only", s.alterTopics(&v.Mirror,
				mirror.AlterRequest{Action: mirror.Hold}, changes)
		}
		return waitsFor, nil
	})
	return v, err
}

// truncate asks the controller to truncate a topic. It fails if the topic's mirror state has changed since v was read.
func (s *Session) truncate(v *mirrorView, plan *RejoinTopic) error {
	held := v.topic(plan.Name)
	change := changeOf(held)
	change.SourceID, change.Since, change.Recreate = plan.sourceID, plan.planned, plan.Recreate != ""
	if change.Recreate {
		change.Partitions = int32(plan.sourceCount)
	}
	for _, p := range plan.Partitions {
		// Also truncate partitions without diverged records, because a replica that is down may have some.
		to := p.From
		if p.expired {
			to = p.End
		}
		change.Offsets = append(change.Offsets, mirror.PartitionChange{Partition: p.Partition,
			Seal: mirror.Seal{Copied: to}})
	}
	asked := false
	return s.poll(0, func() (string, error) {
		now, err := s.describe(v.Name)
		if err != nil {
			return "", err
		}
		switch t := now.topic(plan.Name); {
		case t != nil && t.Generation <= held.Generation:
			asked = true
			return "the topic " + plan.Name + " is being truncated", s.alterTopics(&v.Mirror,
				mirror.AlterRequest{Action: mirror.Rejoin}, []mirror.TopicChange{change})
		case t == nil || !asked || t.Held || t.State == mirror.Promoting || t.State == mirror.Promoted:
			return "", errorf(Failed, "the topic %s has changed during the rejoin: repeat the command", plan.Name)
		}
		return "", nil
	})
}
