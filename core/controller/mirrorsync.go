package controller

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
)

// syncMirrored creates and updates local topics so that they match the source cluster's topics. It skips each topic
// that causes an error, and returns the first of these errors.
func (s *State) syncMirrored(img *image.Image, m *mirror.Mirror,
	changes []mirror.TopicChange) (records []image.Record, first *Problem) {
	fail := func(topic string, p *Problem) {
		first = cmp.Or(first, problem(p.Code, "cannot mirror topic %.249s: %s", topic, p.Message))
	}
	var configs kmsg.IncrementalAlterConfigsRequest
	names := map[string]bool{}
	for i := range changes {
		change := &changes[i]
		var topicRecords []image.Record
		var p *Problem
		normalizedName := strings.ReplaceAll(change.Name, ".", "_")
		switch t, ok := findMirrored(img, m, change); {
		case ok && t.state.State == mirror.Copying:
			topicRecords, p = s.growMirrored(img, t)
			configs.Resources = append(configs.Resources, changedConfigs(img, change)...)
		// A failover sets its config overrides while the topic is stopped.
		case ok && t.state.State == mirror.Stopped && !t.state.Held:
			configs.Resources = append(configs.Resources, changedConfigs(img, change)...)
		case change.Generation != 0 || !m.Accepts(change.Name):
		case t.Topic != nil:
			topicRecords = s.markConflict(t)
		case names[normalizedName]:
			p = problem(errcode.InvalidTopicException, "its name differs from another one only in '.' and '_'")
		default:
			names[normalizedName] = true
			if topicRecords, p = s.createMirrored(img, m, s.mirroredTopicRequest(img, m, change), change); p == nil &&
				s.Config.IgnoreCase {
				p = checkCase(img, records, change.Name)
			}
		}
		if p != nil {
			fail(change.Name, p)
		} else {
			records = append(records, topicRecords...)
		}
	}
	if records = s.prependEnableTier(img, records); len(configs.Resources) == 0 {
		return records, first
	}
	altered, response := s.alterIncrementally(s.newElection(img, records...).img, &configs, true)
	for _, r := range response.Resources {
		if r.ErrorCode != 0 {
			fail(r.ResourceName, &Problem{errcode.Code(r.ErrorCode), *r.ErrorMessage})
		}
	}
	return append(records, altered...), first
}

// checkReadOnlyConfigs rejects a client's change of the cleanup policy of a read-only mirrored topic. Compaction would
// remove records that the source still has, and the mirror would not copy them again.
func checkReadOnlyConfigs(img *image.Image, records []image.Record) *Problem {
	for _, r := range records {
		c, ok := r.(*image.ConfigRecord)
		if !ok || c.ResourceType != image.ResourceTopic || c.Name != "cleanup.policy" {
			continue
		}
		if t, ok := img.Topic(c.ResourceName); ok && img.Mirrored(t.ID).ReadOnly() {
			return problem(errcode.PolicyViolation, "the topic %s is a read-only copy in the mirror %s: change "+
				"cleanup.policy on the source, or after the promotion", t.Name, img.Mirrored(t.ID).Mirror)
		}
	}
	return nil
}

// markConflict returns the record that marks an existing local topic as conflicting with a source topic of the same
// name. It returns nil if the topic already belongs to a mirror.
func (s *State) markConflict(t mirroredTopic) []image.Record {
	next := mirror.Topic{Mirror: t.mirror.Name, State: mirror.Conflict, Generation: s.Next}
	if t.state != nil {
		if t.state.State != mirror.Released {
			return nil
		}
		next.Partitions = t.state.Partitions
	}
	return []image.Record{&image.MirrorTopicRecord{TopicID: t.ID, Topic: next}}
}

// mirroredTopicRequest returns the CreateTopics entry for a new mirrored topic. By default, the topic has as many
// replicas as on the source if there are enough brokers, and at least the default number.
func (s *State) mirroredTopicRequest(img *image.Image, m *mirror.Mirror,
	change *mirror.TopicChange) *kmsg.CreateTopicsRequestTopic {
	replicas, placer := change.Replicas, newPlacer(img, s.Random)
	for replicas > 1 && placer.check(replicas) != nil {
		replicas--
	}
	create := &kmsg.CreateTopicsRequestTopic{Topic: change.Name, NumPartitions: change.Partitions,
		ReplicationFactor: cmp.Or(m.Spec.Replicas, max(replicas, s.Config.DefaultFactor(img, s.voters())))}
	for _, c := range change.Configs {
		create.Configs = append(create.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: c.Name, Value: &c.Value})
	}
	return create
}

// growMirrored adds the partitions that the source topic has gained. It also stores the source's topic ID if none is
// stored yet.
func (s *State) growMirrored(img *image.Image, t mirroredTopic) (records []image.Record, p *Problem) {
	if int(t.change.Partitions) > len(t.Partitions) {
		records, p = s.morePartitions(img, t.Topic, &kmsg.CreatePartitionsRequestTopic{Count: t.change.Partitions})
		s.avoidUnfitInNewPartitions(img, records)
	}
	if t.state.SourceID.IsZero() && !t.change.SourceID.IsZero() {
		next := *t.state
		next.SourceID = t.change.SourceID
		records = append(records, &image.MirrorTopicRecord{TopicID: t.ID, Topic: next})
	}
	return records, p
}

func changedConfigs(img *image.Image, change *mirror.TopicChange) []kmsg.IncrementalAlterConfigsRequestResource {
	r := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic,
		ResourceName: change.Name}
	for _, c := range change.Configs {
		if !slices.Contains(img.Config(image.ResourceTopic, change.Name), image.ConfigEntry(c)) {
			r.Configs = append(r.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: c.Name,
				Op: kmsg.IncrementalAlterConfigOpSet, Value: &c.Value})
		}
	}
	if len(r.Configs) == 0 {
		return nil
	}
	return []kmsg.IncrementalAlterConfigsRequestResource{r}
}
