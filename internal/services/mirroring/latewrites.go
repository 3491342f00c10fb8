package mirroring

import (
	"cmp"

	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// After a promotion, the rounds keep checking the source for records that exist only there. The operator relies on
// that check before shutting the source down, so anything that prevents it is reported as an error.

// pausedRound copies nothing, and only checks whether a producer still writes to the source.
func (r *Rounds) pausedRound(s *Session, m *mirror.Mirror) error {
	r.syncs, r.missingSince, r.aclErr, r.failed, r.held = 0, nil, nil, nil, ""
	_, _, err := r.inspect(s, m)
	return err
}

// inspect returns the state of the mirror and the metadata of its source, and updates the source's end offsets.
func (r *Rounds) inspect(s *Session, m *mirror.Mirror) (*mirrorView, *cluster, error) {
	began := r.now.Wall // The check covers only the topics that exist when the source lists them.
	source, err := s.sourceMetadata(m, nil)
	if err != nil {
		return nil, nil, err
	}
	v, err := s.describe(m.Name)
	if err != nil {
		return nil, nil, err
	}
	r.readUncopiedEnds(s, v, source, began)
	return v, source, nil
}

// readUncopiedEnds reads the source's end offsets of the topics that are not being copied. If they grow, a producer is
// still writing to the source.
func (r *Rounds) readUncopiedEnds(s *Session, v *mirrorView, source *cluster, began record.UnixMillis) {
	var list []partition
	report := Report{SourceChecked: began}
	for _, t := range v.selectTopics(nil) {
		if t.State == mirror.Copying || t.State == mirror.Promoted && !v.Spec.Selects(t.Name) {
			continue
		}
		for i, end := range r.ends.SourceEnds[t.ID] {
			report.setSourceEnd(t.ID, int32(i), end)
		}
		if sourceTopic := source.topics[t.Name]; sourceTopic != nil &&
			(t.State != mirror.Promoted || !sourceTopic.isRecreated(t.SourceID)) {
			list = append(list, partitionsOf(t.Name, len(sourceTopic.leaders))...)
		}
	}
	ends := s.currentEnds(source, list)
	for p, end := range ends.byPartition { // any order: fills a map
		report.setSourceEnd(v.topic(p.topic).ID, p.index, end)
	}
	var uncopiedErr error
	if report.UncopiedTopics, uncopiedErr = uncopiedTopics(v, source); uncopiedErr == nil {
		uncopiedErr = s.findHiddenTopic(v, source)
	}
	err := cmp.Or(uncopiedErr, ends.err)
	if err != nil {
		report.SourceChecked = r.ends.SourceChecked
	}
	if r.ends, r.warning = report, nil; !isTemporary(err) {
		r.warning = err
	}
}

// uncopiedTopics returns the topics that the source has created or recreated since the promotion, and an error that
// describes the first one. The mirror has none of their records, so it has no end offsets to compare.
func uncopiedTopics(v *mirrorView, source *cluster) (names []string, first error) {
	for _, t := range v.selectTopics(nil) {
		watched := t.State == mirror.Promoted && v.Spec.Selects(t.Name)
		if sourceTopic := source.topics[t.Name]; watched && sourceTopic != nil && sourceTopic.isRecreated(t.SourceID) {
			names = append(names, t.Name)
			first = cmp.Or(first, errorf(Failed, "the source has recreated the promoted topic %s, and its new "+
				"records are not copied: recover them, and then exclude the topic with odradek mirror alter", t.Name))
		}
	}
	for _, name := range sortedKeys(source.topics) {
		if v.Closed && v.Selects(name) && v.topic(name) == nil {
			names = append(names, name)
			first = cmp.Or(first, errorf(Failed, "the source has the topic %s, which was not copied before the "+
				"promotion: copy it with another mirror, or exclude it with odradek mirror alter", name))
		}
	}
	return names, first
}

// findHiddenTopic returns an error for a promoted topic that the mirror's user may not describe on the source.
func (s *Session) findHiddenTopic(v *mirrorView, source *cluster) error {
	var unlisted []string
	for _, t := range v.selectTopics(nil) {
		if t.State == mirror.Promoted && v.Spec.Selects(t.Name) && source.topics[t.Name] == nil {
			unlisted = append(unlisted, t.Name)
		}
	}
	if len(unlisted) == 0 {
		return nil
	}
	// A listing of all topics omits both deleted topics and those that the user may not describe.
	named, err := s.sourceMetadata(&v.Mirror, unlisted)
	for i := 0; err == nil && i < len(unlisted); i++ {
		if _, err = named.topic(unlisted[i]); codeOf(err) == errcode.UnknownTopicOrPartition {
			err = nil
		}
	}
	return err
}
