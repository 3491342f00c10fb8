package mirroring

import (
	"cmp"
	"slices"
	"strconv"

	"odradek/core/image"
	"odradek/core/mirror"
)

// copiedConfigs are the topic properties whose effective values follow the source's. A shorter local default would
// otherwise delete records at the promotion.
var copiedConfigs = []string{"cleanup.policy", "compression.type", "delete.retention.ms", "max.compaction.lag.ms",
	"max.message.bytes", "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type",
	"min.compaction.lag.ms", "retention.bytes", "retention.ms"}

// configsFor returns the configs of a mirrored topic.
func configsFor(spec *mirror.Spec, source map[string]string) (configs []mirror.Config) {
	values := map[string]string{}
	if both, ok := source["message.timestamp.difference.max.ms"]; ok { // the only limit before Kafka 3.6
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

// tombstonesOverride returns the mirror's delete.retention.ms if it has one, and otherwise the topic's. A stopped topic
// gets an override only some rounds after it is resumed, and the copier would stop it again before that.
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

// newTopics returns the source's topics that the mirror should have, and does not.
func (v *view) newTopics(source *cluster) (names []string) {
	for _, name := range sortedKeys(source.topics) {
		if !v.Closed && v.Spec.Selects(name) && v.topic(name) == nil {
			names = append(names, name)
		}
	}
	return names
}

// syncTopics creates new topics and partitions and, with all, updates the configs of all copying topics. It reports
// whether it has asked for a change. img is optional, and saves requests that would change nothing.
func (s *Session) syncTopics(v *view, source *cluster, all bool, img *image.Image) (changed bool, first error) {
	names := slices.DeleteFunc(v.newTopics(source), func(name string) bool { return otherMirror(img, v, name) != "" })
	var unselected []mirror.TopicChange
	for _, t := range v.chosen(nil) {
		switch theirs := source.topics[t.Name]; {
		case t.State == mirror.Conflict && (theirs == nil || !v.Spec.Selects(t.Name)):
			unselected = append(unselected, changeOf(t))
		case t.State != mirror.Copying || theirs == nil || theirs.replaces(t.SourceID):
		case all || len(theirs.leaders) > len(t.Epochs):
			names = append(names, t.Name)
		}
	}
	configs, first := s.topicConfigs(Source, names)
	var changes []mirror.TopicChange
	for _, name := range names {
		theirs, t := source.topics[name], v.topic(name)
		change := mirror.TopicChange{Name: name, SourceID: theirs.id, Partitions: int32(len(theirs.leaders)),
			Replicas: theirs.replicas, Configs: configsFor(&v.Spec, configs[name])}
		if t != nil {
			change.Generation = t.Generation
		}
		if configs[name] != nil && (t == nil || img == nil || len(theirs.leaders) > len(t.Epochs) ||
			t.SourceID.IsZero() && !theirs.id.IsZero() || lacksConfigs(img, &change)) {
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
func otherMirror(img *image.Image, v *view, topic string) string {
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
