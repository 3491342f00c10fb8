package mirroring

import (
	"cmp"
	"slices"
	"strconv"

	"odradek/core/image"
	"odradek/core/mirror"
)

// copiedConfigs are the topic configs whose effective values are copied from the source. If only explicit values were
// copied, a shorter local default retention would delete records after a promotion.
var copiedConfigs = []string{"cleanup.policy", "compression.type", "delete.retention.ms", "max.compaction.lag.ms",
	"max.message.bytes", "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type",
	"min.compaction.lag.ms", "retention.bytes", "retention.ms"}

// configsFor returns the configs of a mirrored topic.
func configsFor(spec *mirror.Spec, source map[string]string) (configs []mirror.Config) {
	values := map[string]string{}
	if both, ok := source["message.timestamp.difference.max.ms"]; ok { // the only timestamp limit before Kafka 3.6
		values["message.timestamp.after.max.ms"], values["message.timestamp.before.max.ms"] = both, both
	}
	for _, name := range copiedConfigs {
		if value, ok := source[name]; ok {
			values[name] = value
		}
	}
	for _, c := range spec.Configs {
		values[c.Name] = c.Value
	}
	for _, name := range sortedKeys(values) {
		configs = append(configs, mirror.Config{Name: name, Value: values[name]})
	}
	return configs
}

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

// syncTopics creates new topics and partitions. If all is set, it also updates the configs of all topics that are being
// copied. It reports whether it requested any change. If img is not nil, it is used to skip requests that would change
// nothing.
func (s *Session) syncTopics(v *mirrorView, source *cluster, all bool, img *image.Image) (changed bool, first error) {
	names := slices.DeleteFunc(v.newTopics(source), func(name string) bool { return otherMirror(img, v, name) != "" })
	var unselected []mirror.TopicChange
	for _, t := range v.selectTopics(nil) {
		switch sourceTopic := source.topics[t.Name]; {
		case t.State == mirror.Conflict && (sourceTopic == nil || !v.Spec.Selects(t.Name)):
			unselected = append(unselected, changeOf(t))
		case t.State != mirror.Copying || sourceTopic == nil || sourceTopic.isRecreated(t.SourceID):
		case all || len(sourceTopic.leaders) > len(t.Epochs):
			names = append(names, t.Name)
		}
	}
	configs, first := s.topicConfigs(Source, names)
	var changes []mirror.TopicChange
	for _, name := range names {
		sourceTopic, t := source.topics[name], v.topic(name)
		change := mirror.TopicChange{Name: name, SourceID: sourceTopic.id, Partitions: int32(len(sourceTopic.leaders)),
			Replicas: sourceTopic.replicas, Configs: configsFor(&v.Spec, configs[name])}
		if t != nil {
			change.Generation = t.Generation
		}
		if configs[name] != nil && (t == nil || img == nil || len(sourceTopic.leaders) > len(t.Epochs) ||
			t.SourceID.IsZero() && !sourceTopic.id.IsZero() || lacksConfigs(img, &change)) {
			changes = append(changes, change)
		}
	}
	if len(changes) > 0 {
		first = cmp.Or(s.alterTopics(&v.Mirror, mirror.AlterRequest{Action: mirror.Sync}, changes), first)
	}
	if len(unselected) > 0 {
		first = cmp.Or(first, s.alterTopics(&v.Mirror, mirror.AlterRequest{Action: mirror.Release}, unselected))
	}
	return len(changes)+len(unselected) > 0, first
}

func lacksConfigs(img *image.Image, change *mirror.TopicChange) bool {
	return slices.ContainsFunc(change.Configs, func(c mirror.Config) bool {
		return !slices.Contains(img.Config(image.ResourceTopic, change.Name), image.ConfigEntry(c))
	})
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
