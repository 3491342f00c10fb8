package mirroring

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// Promotion describes a planned cutover.
type Promotion struct {
	Name   string
	Topics []string  // topic patterns; empty selects all, and stops mirroring new topics and ACLs
	Idle   int64     // how long the source must be unchanged
	Limit  WaitLimit // of the wait for an idle source and a complete copy
	Verify bool      // first compare all records that have been copied
}

// sourceState holds the source's end offsets and committed offsets. They must stop changing before a promotion.
type sourceState struct {
	ends    map[partition]record.Offset
	offsets groupOffsets
}

// describeChange describes how the source has changed since an earlier state, or returns "" if it is unchanged.
func (now *sourceState) describeChange(before *sourceState) (change string) {
	for _, p := range slices.SortedFunc(maps.Keys(now.ends), comparePartitions) {
		if end, ok := before.ends[p]; !ok || end != now.ends[p] {
			return fmt.Sprintf("a producer still writes to %v on the source", p)
		}
	}
	now.offsets.each(func(group string, p partition, c committedOffset) {
		if before.offsets[group][p] != c && change == "" {
			change = fmt.Sprintf("the group %s still commits offsets of %v on the source", group, p)
		}
	})
	before.offsets.each(func(group string, p partition, _ committedOffset) {
		if now.offsets.get(group, p) == absentOffset && change == "" {
			change = fmt.Sprintf("the group %s has just lost its offset of %v on the source", group, p)
		}
	})
	return change
}

// Promote waits until the source is idle and the mirror has all its records and committed offsets, and then makes the
// topics writable. It returns the final status, which reports any write to the source during the cutover.
func Promote(s *Session, p Promotion) (*Status, error) {
	if p.Verify {
		if err := s.verifyCopied(&p); err != nil {
			return nil, err
		}
	}
	var v *mirrorView
	var source *cluster
	var last *sourceState
	var idleSince int64
	var lastChange string
	var gaps []string
	err := s.pollCopy(p.Limit, func(progress *copyProgress) (waitsFor string, err error) {
		began := s.now.Mono
		var state *sourceState
		v, source, state, waitsFor, err = s.inspectPromotion(&p)
		progress.observe(s.now.Mono, v)
		if state == nil {
			return waitsFor, err
		}
		if last == nil {
			idleSince, lastChange = s.now.Mono, "the source has not been idle for long enough"
		} else if change := state.describeChange(last); change != "" {
			idleSince, lastChange = s.now.Mono, change
		}
		if last = state; waitsFor != "" || began < idleSince+p.Idle {
			return cmp.Or(waitsFor, lastChange), nil
		}
		gaps, waitsFor, err = s.finalSync(v, source, state, p.Topics)
		return waitsFor, err
	})
	if err != nil {
		return nil, err
	}
	checked := v
	v, err = s.promote(p.Name, p.Topics, func(t *mirror.TopicDescription) error {
		if was := checked.topic(t.Name); was == nil || was.Generation != t.Generation ||
			len(was.Epochs) != len(t.Epochs) {
			return errorf(Unmet, "the topic %s has changed during the promotion: repeat the command", t.Name)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = s.checkSourceHasNotGrown(v, p.Topics)
	if last != nil { // The survey runs last, so that it does not lengthen the cutover.
		surveyed, err := s.survey(checked, source)
		v.Coverage.Surveyed, v.Coverage.Gaps = err == nil, append(surveyed, gaps...)
	}
	status := v.status()
	status.Gaps = append(status.Gaps, s.deniedWritesGap(v, p.Topics)...)
	return status, err
}

// verifyCopied fails if the selected topics differ from the source's at any offset that both clusters have. The mirror
// itself compares only the last batches, so it can miss that a diverged clone has replaced the source.
func (s *Session) verifyCopied(p *Promotion) error {
	verified := map[string]bool{}
	return s.pollCopy(p.Limit, func(*copyProgress) (string, error) {
		v, err := s.describe(p.Name)
		if err != nil {
			return "", err
		}
		source, err := s.sourceMetadata(&v.Mirror, nil)
		if err != nil {
			return "", err
		}
		for _, t := range v.selectTopics(p.Topics) {
			sourceTopic := source.topics[t.Name]
			isCopy := t.State == mirror.Copying && sourceTopic != nil && !sourceTopic.isRecreated(t.SourceID)
			if !isCopy || verified[t.Name] { // inspectPromotion reports why a topic is no copy
				continue
			}
			err := s.requireEqual(t.Name)
			for n := 0; codeOf(err) == errcode.OffsetOutOfRange && n < 3; n++ {
				err = s.requireEqual(t.Name) // retention has advanced a log start offset
			}
			if err != nil {
				return "", err
			}
			verified[t.Name] = true
		}
		return "", nil
	})
}

func (s *Session) requireEqual(topic string) error {
	s.Progress("comparing " + topic)
	_, local, err := s.spans(Local, topic)
	if err != nil {
		return err
	}
	_, source, err := s.spans(Source, topic)
	if err != nil {
		return err
	}
	retention, err := s.tombstoneRetentions(topic)
	for i := 0; err == nil && i < min(len(local), len(source)); i++ {
		c := Comparison{Topic: topic, Partition: int32(i), From: max(local[i].start, source[i].start)}
		c.To = max(min(local[i].end, source[i].end), c.From)
		err = s.verifyPartition(&c, [2]span{local[i], source[i]}, retention)
		if err == nil && c.FirstDifference != nil {
			return errorf(Unmet, "nothing was promoted, because the clusters differ at offset %d of %s-%d: check that "+
				"the source is the original cluster, or keep this copy with --skip-verify", *c.FirstDifference,
				topic, i)
		}
	}
	return err
}

// inspectPromotion reads the state of both clusters, and returns in waitsFor what still blocks the promotion. The
// returned state is nil after an error, or if none of the selected topics is being copied.
func (s *Session) inspectPromotion(p *Promotion) (v *mirrorView, source *cluster, _ *sourceState, waitsFor string,
	err error) {
	if v, err = s.describe(p.Name); err != nil {
		return nil, nil, nil, "", err
	}
	if source, err = s.sourceMetadata(&v.Mirror, nil); err != nil {
		return nil, nil, nil, "", err
	}
	for _, name := range v.newTopics(source) {
		if len(p.Topics) == 0 || mirror.MatchesTopic(p.Topics, name) {
			return v, source, nil, cmp.Or(v.Error, "the topic "+name+" has not been created yet"), nil
		}
	}
	list, err := v.partitionsToPromote(p.Topics, source)
	if err != nil || len(list) == 0 {
		return v, source, nil, "", err
	}
	offsets, err := s.allOffsets(source, v.Spec.Groups, setOf(slices.Values(list)))
	if err != nil {
		return nil, nil, nil, "", err
	}
	stable, ends := s.listOffsets(source, list, lastStable), s.currentEnds(source, list)
	if err = cmp.Or(stable.err, ends.err); err != nil {
		return nil, nil, nil, "", err
	}
	for _, at := range list {
		l, _ := source.leader(at)
		if waitsFor = v.whyBehind(at,
			copyTarget{end: ends.byPartition[at], epoch: l.epoch}); stable.byPartition[at] < ends.byPartition[at] {
			waitsFor = fmt.Sprintf("%v has an open transaction or an active producer on the source", at)
		} else if log := v.logs[at]; waitsFor == "" && log.End != ends.byPartition[at] {
			waitsFor = fmt.Sprintf("%v ends at offset %d here, but at %d on the source", at, log.End,
				ends.byPartition[at])
		}
		if waitsFor != "" {
			break
		}
	}
	if waitsFor != "" && v.Paused {
		waitsFor += ", and the mirror is paused"
	}
	return v, source, &sourceState{ends.byPartition, offsets.clampTo(ends.byPartition)}, waitsFor, nil
}

// partitionsToPromote returns the source's partitions of the chosen topics that are still being copied.
func (v *mirrorView) partitionsToPromote(patterns []string, source *cluster) (list []partition, err error) {
	for _, t := range v.selectTopics(patterns) {
		sourceTopic, err := source.topic(t.Name)
		switch {
		case t.State == mirror.Stopped || t.State == mirror.Conflict:
			return nil, errorf(Unmet, "cannot promote topic %s (%v): %s", t.Name, t.State, v.topicStatus(t).Reason)
		case t.State != mirror.Copying:
		case err != nil:
			return nil, err
		case sourceTopic.isRecreated(t.SourceID):
			return nil, errorf(Unmet, "cannot promote topic %s: %s", t.Name, recreatedReason)
		default:
			list = append(list, partitionsOf(t.Name, max(len(sourceTopic.leaders), len(t.Epochs)))...)
		}
	}
	return list, v.requireMatches(patterns)
}

// finalSync copies topic configs, ACLs and committed offsets one last time, because no round runs after the promotion.
// It returns the gaps that remain.
func (s *Session) finalSync(v *mirrorView, source *cluster, state *sourceState,
	patterns []string) (gaps []string, waitsFor string, err error) {
	topics, err := s.syncTopics(v, source, true, nil)
	for _, t := range v.selectTopics(patterns) {
		err = cmp.Or(err, topics.failed[t.Name])
	}
	if err != nil {
		return nil, "", err
	}
	if err := s.syncACLs(v, source); err != nil {
		return nil, "", err
	}
	x := offsetCopy{view: v, source: source, ends: state.ends, wanted: state.offsets, mode: finalCopy}
	outcome, err := s.copyOffsets(x)
	if len(outcome.behind) > 0 {
		waitsFor = fmt.Sprintf("the group %s has members in this cluster, so it rejects the source's offsets: stop "+
			"its consumers", outcome.behind[0])
	}
	if err != nil || waitsFor != "" {
		return nil, waitsFor, err
	}
	if v.Coverage.SchemasTopic != "" && len(v.uncopiedSchemas(source)) > 0 {
		gaps, err = s.skipSchemaIDs(v)
	}
	return slices.Concat(gaps, topics.gaps, outcome.gaps()), "", err
}

// checkSourceHasNotGrown fails if the source has records that the promoted topics did not copy. It adds the
// source's end offsets to v.
func (s *Session) checkSourceHasNotGrown(v *mirrorView, patterns []string) error {
	return s.retry(func() error {
		source, err := s.sourceMetadata(&v.Mirror, nil)
		if err != nil {
			return err
		}
		var list []partition
		for _, t := range v.selectTopics(patterns) {
			if sourceTopic := source.topics[t.Name]; sourceTopic != nil {
				list = append(list, partitionsOf(t.Name, len(sourceTopic.leaders))...)
			}
		}
		ends, checked := s.currentEnds(source, list), Report{}
		for p, end := range ends.byPartition { // any order: fills a map
			checked.setSourceEnd(v.topic(p.topic).ID, p.index, end)
		}
		checked.Annotate(&v.Description)
		for _, p := range list {
			if copied := v.topic(p.topic).Partition(p.index).Seal.Copied; ends.byPartition[p] > copied {
				return errorf(Unmet, "the topics are promoted, but the source has grown: it has the offsets %d to %d "+
					"of %v, which were not copied", copied, ends.byPartition[p]-1, p)
			}
		}
		return ends.err
	})
}

// Failover makes the selected topics writable with the records that they have. It does not contact the source. It waits
// until the leader of every partition has sealed the mirrored records.
func Failover(s *Session, name string, topics []string) (*Status, error) {
	var before *mirrorView
	var gaps []string
	if err := s.poll(0, func() (_ string, err error) {
		if before, err = s.describe(name); err != nil {
			return "", err
		}
		if before.failoverLosesSchemas(topics) {
			gaps, err = s.skipSchemaIDs(before)
		}
		return "", cmp.Or(err, s.applyOverrides(before, topics))
	}); err != nil {
		return nil, err
	}
	v, err := s.promote(name, topics, func(*mirror.TopicDescription) error { return nil })
	if err != nil {
		return nil, err
	}
	status := v.status()
	status.Gaps = append(append(before.gaps(), gaps...), s.deniedWritesGap(v, topics)...)
	return status, nil
}

// applyOverrides applies the mirror's config overrides to the selected topics. Rounds does that only while the source
// is reachable. Retention starts at the failover, so without the overrides it could delete records that the operator
// wants to keep.
func (s *Session) applyOverrides(v *mirrorView, patterns []string) error {
	if len(v.Spec.Configs) == 0 {
		return nil
	}
	var changes []mirror.TopicChange
	for _, t := range v.selectTopics(patterns) {
		if t.State == mirror.Copying || t.State == mirror.Stopped && !t.Held {
			changes = append(changes, mirror.TopicChange{Name: t.Name, Generation: t.Generation,
				Configs: v.Spec.Configs})
		}
	}
	return s.alterTopics(&v.Mirror, mirror.AlterRequest{Action: mirror.Sync}, changes)
}

// promote makes the selected read-only topics writable, and waits until all brokers accept writes. It fails if allow
// returns an error for a topic.
func (s *Session) promote(
	name string, patterns []string, allow func(*mirror.TopicDescription) error,
) (*mirrorView, error) {
	var v *mirrorView
	err := s.poll(0, func() (waitsFor string, err error) {
		if v, err = s.describe(name); err != nil {
			return "", err
		}
		if err := v.requireMatches(patterns); err != nil {
			return "", err
		}
		var changes []mirror.TopicChange
		for _, t := range v.selectTopics(patterns) {
			switch t.State {
			case mirror.Copying, mirror.Stopped:
				if err := allow(t); err != nil {
					return "", err
				}
				changes = append(changes, changeOf(t))
			case mirror.Promoting:
				i := slices.IndexFunc(t.Partitions, func(p mirror.Partition) bool { return p.Seal == mirror.Seal{} })
				waitsFor = cmp.Or(waitsFor, fmt.Sprintf("%s-%d needs a leader and enough in-sync replicas to commit "+
					"its last records", t.Name, i))
			case mirror.Promoted:
				if t.Generation > v.oldest {
					waitsFor = cmp.Or(waitsFor, "a broker has not seen the promotion yet")
				}
			}
		}
		if closes := len(patterns) == 0 && !v.Closed; closes || len(changes) > 0 {
			req := mirror.AlterRequest{Action: mirror.Promote, Close: closes}
			return "the topics are being promoted", s.alterTopics(&v.Mirror, req, changes)
		}
		return waitsFor, nil
	})
	return v, err
}
