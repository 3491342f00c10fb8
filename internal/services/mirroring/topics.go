package mirroring

import (
	"cmp"
	"slices"
	"strconv"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
)

// tombstonesOverride returns the mirror's override of delete.retention.ms, or topicMs if there is none. The copier
// cannot rely on the topic config, because a resumed topic receives the override only several rounds later, and would
// be stopped again in the meantime.
func tombstonesOverride(spec *mirror.Spec, topicMs int64) int64 {
	for _, c := range spec.Configs {
		if c.Name == "delete.retention.ms" {
			if ms, err := strconv.ParseInt(c.Value, 10, 64); err == nil {
				return ms
			}
		}
	}
	return topicMs
}

// newTopics returns the source topics that match the mirror's patterns but are not mirrored yet.
func (v *mirrorView) newTopics(source *cluster) (names []string) {
	for _, name := range sortedKeys(source.topics) {
		if v.Accepts(name) && v.topic(name) == nil {
			names = append(names, name)
		}
	}
	return names
}

// topicSync is the result of syncTopics.
type topicSync struct {
	changed bool        // a change was requested
	failed  topicErrors // the topics that could not be created or updated
	gaps    []string    // the configs that the topics lack
}

// syncTopics creates new topics and partitions. If all is set, it also updates the configs of all topics that are being
// copied. It does not create a topic that it may not read, because that topic would hold back the recovery point. If
// img is not nil, it is used to skip the topics of other mirrors.
func (s *Session) syncTopics(v *mirrorView, source *cluster, all bool, img *image.Image) (result topicSync, err error) {
	added := slices.DeleteFunc(v.newTopics(source), func(name string) bool { return otherMirror(img, v, name) != "" })
	var existing []string
	var unselected, changes []mirror.TopicChange
	for _, t := range v.selectTopics(nil) {
		switch sourceTopic := source.topics[t.Name]; {
		case t.State == mirror.Conflict && (sourceTopic == nil || !v.Spec.Selects(t.Name)):
			unselected = append(unselected, changeOf(t))
		case t.State != mirror.Copying || sourceTopic == nil || sourceTopic.isRecreated(t.SourceID):
		case all || len(sourceTopic.leaders) > len(t.Epochs):
			existing = append(existing, t.Name)
		}
	}
	result.failed, err = s.unreadableTopics(source, added)
	if err != nil {
		return result, err
	}
	names, lacking := slices.Concat(added, existing), map[string][]string{}
	configs, sourceErrs := s.describeConfigs(Source, proto.Any(), names)
	local, localErrs := s.describeConfigs(Local, v.newestBroker, existing)
	for _, name := range names {
		if codeOf(localErrs[name]) == errcode.TopicAuthorizationFailed {
			delete(localErrs, name) // a promotion does not require this permission, and then sets all configs
		}
		if err := cmp.Or(result.failed[name], sourceErrs[name], localErrs[name]); err != nil {
			result.failed[name] = err
			continue
		}
		sourceTopic, t := source.topics[name], v.topic(name)
		plan := planConfigs(&v.Spec, name, configs[name], local[name])
		for _, setting := range plan.lacking {
			lacking[setting] = append(lacking[setting], name)
		}
		change := mirror.TopicChange{Name: name, SourceID: sourceTopic.id, Partitions: int32(len(sourceTopic.leaders)),
			Replicas: sourceTopic.replicas, Configs: plan.changes(local[name])}
		if t != nil {
			change.Generation = t.Generation
		}
		if t == nil || len(change.Configs) > 0 || len(sourceTopic.leaders) > len(t.Epochs) ||
			t.SourceID.IsZero() && !sourceTopic.id.IsZero() {
			changes = append(changes, change)
		}
	}
	result.changed, result.gaps = len(changes)+len(unselected) > 0, configGaps(lacking)
	err = s.applyTopicChanges(&v.Mirror, changes, result.failed)
	if len(unselected) > 0 {
		err = cmp.Or(err, s.alterTopics(&v.Mirror, mirror.AlterRequest{Action: mirror.Release}, unselected))
	}
	return result, err
}

// applyTopicChanges adds the topics that the controller rejects to failed. A response has only the first error, so the
// function finds these topics by bisection. It returns errors that do not depend on a topic.
func (s *Session) applyTopicChanges(m *mirror.Mirror, changes []mirror.TopicChange, failed topicErrors) error {
	if len(changes) == 0 {
		return nil
	}
	err := s.alterTopics(m, mirror.AlterRequest{Action: mirror.Sync}, changes)
	if !slices.Contains([]errcode.Code{errcode.InvalidTopicException, errcode.InvalidConfig, errcode.InvalidPartitions,
		errcode.PolicyViolation, errcode.InvalidRequest, errcode.TopicAlreadyExists}, codeOf(err)) {
		return err
	}
	if len(changes) == 1 {
		failed[changes[0].Name] = err
		return nil
	}
	half := len(changes) / 2
	return cmp.Or(s.applyTopicChanges(m, changes[:half], failed), s.applyTopicChanges(m, changes[half:], failed))
}

// otherMirror returns the name of another mirror that has a topic, or "". img may be nil.
func otherMirror(img *image.Image, v *mirrorView, topic string) string {
	if img == nil {
		return ""
	}
	if t, ok := img.Topic(topic); ok {
		if state := img.Mirrored(t.ID); state != nil && state.Mirror != v.Name {
			return state.Mirror
		}
	}
	return ""
}
