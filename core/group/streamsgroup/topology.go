package streamsgroup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// These limits apply to each group. They are needed because the coordinator configures a topology and assigns its tasks
// within one step of the core, and because all tasks of a member must fit into one record.
const (
	MaxSubtopologies = 1_000
	MaxTopics        = 20_000 // counts each reference in a subtopology or a copartition group
	MaxTasks         = 50_000
)

// Topology is the Kafka Streams processing topology that the members of a group run. Its lists keep the client's order,
// because Apache Kafka compares the lists of a stored topology with those of a member in order.
type Topology struct {
	Epoch         int32
	Subtopologies []Subtopology
}

// Subtopology is a part of a topology that is connected to the other parts only by topics.
type Subtopology struct {
	ID                 string
	Sources            []string
	SourcePatterns     []string
	Changelogs         []InternalTopic
	RepartitionSinks   []string
	RepartitionSources []InternalTopic
	Copartitions       []Copartition
}

// InternalTopic is a topic that the coordinator creates.
type InternalTopic struct {
	Name       string
	Partitions int32 // 0 means that the count is derived from the topology
	Replicas   int16 // 0 means the cluster's default
	Configs    []KeyValue
}

// KeyValue is a config or a client tag.
type KeyValue struct{ Key, Value string }

// Copartition lists topics that need the same partition count, as indexes into the lists of their subtopology.
type Copartition struct{ Sources, SourcePatterns, RepartitionSources []int16 }

// TopologyOf converts the topology of a heartbeat. The result shares memory with the request.
func TopologyOf(q *kmsg.StreamsGroupHeartbeatRequestTopology) *Topology {
	t := &Topology{Epoch: q.Epoch}
	for _, s := range q.Subtopologies {
		sub := Subtopology{ID: s.SubtopologyID, Sources: s.SourceTopics,
			SourcePatterns: s.SourceTopicRegex, Changelogs: internalTopics(s.StateChangelogTopics),
			RepartitionSinks:   s.RepartitionSinkTopics,
			RepartitionSources: internalTopics(s.RepartitionSourceTopics)}
		for _, c := range s.CopartitionGroups {
			sub.Copartitions = append(sub.Copartitions,
				Copartition{c.SourceTopics, c.SourceTopicRegex, c.RepartitionSourceTopics})
		}
		t.Subtopologies = append(t.Subtopologies, sub)
	}
	return t
}

func internalTopics(infos []kmsg.TopicInfo) (list []InternalTopic) {
	for _, info := range infos {
		t := InternalTopic{Name: info.Topic, Partitions: info.NumPartitions, Replicas: info.ReplicationFactor}
		for _, c := range info.Configs {
			t.Configs = append(t.Configs, KeyValue{c.Key, c.Value})
		}
		list = append(list, t)
	}
	return list
}

// Equal reports whether two topologies differ at most in the order of their subtopologies and copartition groups.
func (t *Topology) Equal(other *Topology) bool {
	return t.Epoch == other.Epoch && slices.EqualFunc(t.inOrder(), other.inOrder(), Subtopology.equal)
}

func (s Subtopology) equal(o Subtopology) bool {
	return s.ID == o.ID && slices.Equal(s.Sources, o.Sources) && slices.Equal(s.SourcePatterns, o.SourcePatterns) &&
		slices.Equal(s.RepartitionSinks, o.RepartitionSinks) &&
		slices.EqualFunc(s.Changelogs, o.Changelogs, InternalTopic.equal) &&
		slices.EqualFunc(s.RepartitionSources, o.RepartitionSources, InternalTopic.equal) &&
		slices.Equal(sortedCopartitions(s.Copartitions), sortedCopartitions(o.Copartitions))
}

func (t InternalTopic) equal(o InternalTopic) bool {
	return t.Name == o.Name && t.Partitions == o.Partitions && t.Replicas == o.Replicas &&
		slices.Equal(t.Configs, o.Configs)
}

// sortedCopartitions returns copartition groups in a form that depends neither on their order nor on that of their
// indexes. Instances of one application can send them in different orders.
func sortedCopartitions(groups []Copartition) []string {
	sorted := func(indexes []int16) []int16 { return slices.Sorted(slices.Values(indexes)) }
	texts := make([]string, len(groups))
	for i, c := range groups {
		texts[i] = fmt.Sprint(sorted(c.Sources), sorted(c.SourcePatterns), sorted(c.RepartitionSources))
	}
	slices.Sort(texts)
	return texts
}

// inOrder returns the subtopologies in the order in which Kafka Streams numbers them.
func (t *Topology) inOrder() []Subtopology {
	return slices.SortedFunc(slices.Values(t.Subtopologies), func(a, b Subtopology) int {
		return cmp.Or(cmp.Compare(len(a.ID), len(b.ID)), strings.Compare(a.ID, b.ID))
	})
}

// Inputs returns the topics that the subtopology's tasks read.
func (s *Subtopology) Inputs() []string { return slices.Concat(s.Sources, names(s.RepartitionSources)) }

// Topics returns the sorted names of all topics that the topology mentions.
func (t *Topology) Topics() []string {
	var all []string
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		all = append(all, slices.Concat(s.Inputs(), s.RepartitionSinks, names(s.Changelogs))...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Readers maps each input topic to the ID of the subtopology that reads it.
func (t *Topology) Readers() map[string]string {
	readers := map[string]string{}
	for i := range t.Subtopologies {
		for _, name := range t.Subtopologies[i].Inputs() {
			readers[name] = t.Subtopologies[i].ID
		}
	}
	return readers
}

func names(topics []InternalTopic) (list []string) {
	for _, t := range topics {
		list = append(list, t.Name)
	}
	return list
}

// Invalid returns the reason why the topology cannot run on any cluster, or "" if it is valid. It does not check topic
// names.
func (t *Topology) Invalid() string {
	if t.Epoch < 0 {
		return fmt.Sprintf("The topology epoch is %d, but it must not be negative.", t.Epoch)
	}
	if n := len(t.Subtopologies); n > MaxSubtopologies {
		return fmt.Sprintf("The topology has %d subtopologies, and the limit is %d. Split the application.", n,
			MaxSubtopologies)
	}
	seen, mentions := map[string]bool{}, 0
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		if seen[s.ID] {
			return fmt.Sprintf("The topology has two subtopologies with the ID %s.", s.ID)
		}
		if why := s.invalid(); why != "" {
			return why
		}
		seen[s.ID] = true
		mentions += len(s.Sources) + len(s.Changelogs) + len(s.RepartitionSinks) + len(s.RepartitionSources)
		for _, c := range s.Copartitions {
			mentions += max(len(c.Sources)+len(c.RepartitionSources), 1)
		}
	}
	if mentions > MaxTopics {
		return fmt.Sprintf("The topology mentions topics %d times, and the limit is %d. Split the application.",
			mentions, MaxTopics)
	}
	return ""
}

func (s *Subtopology) invalid() string {
	for _, t := range s.Changelogs {
		if t.Partitions != 0 {
			return fmt.Sprintf("Changelog topic %s must have an undefined partition count, but it is set to %d.",
				t.Name, t.Partitions)
		}
	}
	for _, t := range s.RepartitionSources {
		if t.Partitions < 0 || t.Partitions > MaxTasks {
			return fmt.Sprintf("Repartition topic %s has the partition count %d. Use 1 to %d, or 0 to derive it.",
				t.Name, t.Partitions, MaxTasks)
		}
	}
	outside := func(indexes []int16, n int) bool {
		return slices.ContainsFunc(indexes, func(i int16) bool { return i < 0 || int(i) >= n })
	}
	for _, c := range s.Copartitions {
		if outside(c.Sources, len(s.Sources)) || outside(c.SourcePatterns, len(s.SourcePatterns)) ||
			outside(c.RepartitionSources, len(s.RepartitionSources)) {
			return fmt.Sprintf("A copartition group of subtopology %s has an index that refers to no topic.", s.ID)
		}
	}
	return ""
}
