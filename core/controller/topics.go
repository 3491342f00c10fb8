// Package controller turns requests about topics, brokers and producer ids into metadata records. It reads the working image and changes nothing:
// the root appends the records and replays them (generate, append, Replay).
package controller

import (
	"cmp"
	"fmt"
	"sort"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/core/stream"
)

// MaxRecords bounds one atomic batch of metadata (Kafka's limit of a controller result).
const MaxRecords = 10000

// State is what the controller needs besides the image.
type State struct {
	Self         record.NodeID
	Incarnation  record.UUID
	ClusterID    string
	Config       *config.Node
	NewID        func() record.UUID // from the core's own randomness
	Random       *prng.Source
	Sessions     *Sessions
	KRaftVersion int16          // level of kraft.version, which the quorum keeps
	Quorum       Quorum         // nil: the voters are those of Config
	Asker        access.Subject // of the request that is decided
	Mutations    Mutations      // its quota; nil: it has none
	Tokens       *TokenIndex
	Wall         record.UnixMillis
	Now          int64         // monotonic time
	Next         record.Offset // of the record that is written next
	Stale        StaleReplicas // that the decision has found
	GraceMs      int64         // by which the load of this node extends all sessions
}

// CreateTopics returns the records that make the topics of req and the reply that holds once they are committed. Topics with an error get no records.
func (s *State) CreateTopics(img *image.Image, req *kmsg.CreateTopicsRequest) ([]image.Record, *kmsg.CreateTopicsResponse) {
	var records []image.Record
	response := req.ResponseKind().(*kmsg.CreateTopicsResponse)
	counts, policy := map[string]int{}, s.Config.TopicPolicy()
	for i := range req.Topics {
		counts[req.Topics[i].Topic]++
	}
	for i := range req.Topics {
		t := &req.Topics[i]
		out := kmsg.NewCreateTopicsResponseTopic()
		out.Topic = t.Topic
		if counts[t.Topic] == 0 {
			continue // named before, and answered once
		}
		made, problem := s.createTopic(img, t, &out, len(records))
		if problem == nil && s.Config.IgnoreCase {
			problem = checkCase(img, records, t.Topic)
		}
		if problem == nil {
			problem = checkPolicy(policy, img, t.Topic, made)
		}
		if problem == nil {
			problem = checkIceberg(img, t.Topic, records, made)
		}
		if counts[t.Topic] > 1 {
			made, problem = nil, &Problem{errcode.InvalidRequest, "Duplicate topic name."}
			counts[t.Topic] = 0
		}
		if problem == nil && !req.ValidateOnly {
			problem = s.checkMutationQuota(int(out.NumPartitions))
		}
		if problem != nil {
			out = kmsg.NewCreateTopicsResponseTopic()
			out.Topic, out.ErrorCode, out.ErrorMessage = t.Topic, int16(problem.Code), &problem.Message
			out.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // empty, not null, as Kafka's
		} else if !req.ValidateOnly {
			records = append(records, made...)
		}
		response.Topics = append(response.Topics, out)
	}
	s.avoidUnfitInNewPartitions(img, records)
	return s.prependEnableTier(img, records), response
}

// Problem says why a topic cannot be made.
type Problem struct {
	Code    errcode.Code
	Message string
}

func problem(code errcode.Code, format string, args ...any) *Problem {
	return &Problem{code, fmt.Sprintf(format, args...)}
}

func (s *State) createTopic(img *image.Image, t *kmsg.CreateTopicsRequestTopic, out *kmsg.CreateTopicsResponseTopic, already int) ([]image.Record, *Problem) {
	if t.Topic == stream.MetadataName {
		return nil, problem(errcode.InvalidRequest, "Creation of internal topic %s is prohibited.", t.Topic)
	}
	if p := checkName(img, t.Topic); p != nil {
		return nil, p
	}
	if why := config.TopicBlocked(img, t.Topic); why != "" {
		return nil, problem(errcode.PolicyViolation, "%s", why)
	}
	entries, p := s.newTopicConfigs(img, t)
	if p != nil {
		return nil, p
	}
	partitions, factor := t.NumPartitions, t.ReplicationFactor
	if len(t.ReplicaAssignment) > 0 {
		if partitions != -1 || factor != -1 {
			return nil, problem(errcode.InvalidRequest,
				"specify either a replica assignment or a partition count and replication factor, not both")
		}
		if p := checkAssignment(img, t.ReplicaAssignment); p != nil {
			return nil, p
		}
		partitions, factor = int32(len(t.ReplicaAssignment)), int16(len(t.ReplicaAssignment[0].Replicas))
	} else if factor, p = s.chooseFactor(img, t, entries); p != nil {
		return nil, p
	}
	if partitions == -1 {
		partitions = s.Config.NumPartitions
	}
	switch {
	case factor <= 0:
		return nil, problem(errcode.InvalidReplicationFactor, "the replication factor must be positive, not %d", factor)
	case partitions <= 0:
		return nil, problem(errcode.InvalidPartitions, "the number of partitions must be positive, not %d", partitions)
	case already+int(partitions)+len(t.Configs)+1 > MaxRecords:
		return nil, problem(errcode.PolicyViolation, config.TooManyPartitions)
	}
	id := s.NewID()
	placed, wrong := s.placeTopic(img, t, id, partitions, factor)
	if wrong != nil {
		return nil, wrong
	}
	out.TopicID, out.NumPartitions, out.ReplicationFactor = id, partitions, factor
	out.Configs = describeConfigs(s.Config, entries, int(factor))
	return append(topicRecords(t.Topic, id, entries), placed...), nil
}

// newTopicConfigs validates the configs of a new topic. As in Kafka, their errors precede those of the partitions.
func (s *State) newTopicConfigs(img *image.Image, t *kmsg.CreateTopicsRequestTopic) ([]config.Entry, *Problem) {
	entries := make([]config.Entry, 0, len(t.Configs))
	for _, kv := range t.Configs {
		if kv.Value == nil {
			return nil, problem(errcode.InvalidConfig, "Null value not supported for topic configs: %s", kv.Name)
		}
		entries = append(entries, config.Entry{Key: kv.Name, Value: *kv.Value})
	}
	if err := config.CheckTopic(s.Config, entries); err != nil {
		return nil, problem(errcode.InvalidConfig, "%s", config.KafkaText(err))
	}
	return entries, cmp.Or(checkValidationSupport(img, nil, entries), s.checkTiering(img, t.Topic, nil, entries))
}

// placeTopic makes the partitions of a new topic: where the request says, or where they fit.
func (s *State) placeTopic(img *image.Image, t *kmsg.CreateTopicsRequestTopic, id record.UUID, partitions int32, factor int16) ([]image.Record, *Problem) {
	records := make([]image.Record, partitions)
	for i := range t.ReplicaAssignment {
		a := &t.ReplicaAssignment[i]
		r, wrong := assigned(img, id, a.Partition, a.Replicas)
		if wrong != nil {
			return nil, wrong
		}
		records[a.Partition] = r
	}
	if len(t.ReplicaAssignment) > 0 {
		return records, nil
	}
	placer := newPlacer(img, s.Random)
	if wrong := placer.check(factor); wrong != nil {
		return nil, wrong
	}
	fit := s.Sessions.Fitness(img)
	placer.avoidUnfit(fit.OfNew, int(factor))
	for i := range records {
		records[i], _ = partitionRecord(img, id, int32(i), placer.place(int(factor)))
	}
	return records, nil
}

// topicRecords makes a topic in Kafka's order: TopicRecord, its ConfigRecords, before its PartitionRecords.
func topicRecords(name string, id record.UUID, entries []config.Entry) []image.Record {
	records := []image.Record{&image.TopicRecord{Name: name, ID: id}}
	for _, e := range entries {
		value := e.Value
		records = append(records, &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: name, Name: e.Key, Value: &value})
	}
	return records
}

// checkName also refuses a name that is taken, or that differs from a taken one only in '.' and '_': both make the same metric name.
func checkName(img *image.Image, name string) *Problem {
	if err := config.CheckTopicName(name); err != nil {
		return problem(errcode.InvalidTopicException, "%v", err)
	}
	if _, ok := img.Topic(name); ok {
		return problem(errcode.TopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	if !strings.ContainsAny(name, "._") {
		return nil
	}
	flat := strings.ReplaceAll(name, ".", "_")
	for t := range img.Topics() {
		if strings.ReplaceAll(t.Name, ".", "_") == flat {
			return problem(errcode.InvalidTopicException, "Topic '%s' collides with existing topic: %s", name, t.Name)
		}
	}
	return nil
}

func checkAssignment(img *image.Image, list []kmsg.CreateTopicsRequestTopicReplicaAssignment) *Problem {
	seen := make([]bool, len(list))
	factor := 0
	for i := range list {
		a := &list[i]
		if a.Partition < 0 || int(a.Partition) >= len(list) || seen[a.Partition] {
			return problem(errcode.InvalidReplicaAssignment,
				"the replica assignment must list each partition from 0 to %d exactly once", len(list)-1)
		}
		seen[a.Partition] = true
		if wrong := checkReplicas(img, a.Replicas, factor); wrong != nil {
			return wrong
		}
		factor = len(a.Replicas)
	}
	return nil
}

// describeConfigs lists the new topic's configs as CreateTopics 5 and later return them.
func describeConfigs(node *config.Node, entries []config.Entry, replicas int) []kmsg.CreateTopicsResponseTopicConfig {
	var out []kmsg.CreateTopicsResponseTopicConfig
	settings := config.TopicSettings(node, entries)
	config.ShowDefault(settings, config.MinInsync, config.DefaultMinInsync(replicas))
	for _, s := range settings {
		c := kmsg.NewCreateTopicsResponseTopicConfig()
		value := s.Value()
		c.Name, c.Value, c.Source = s.Key.Name, &value, int8(s.Synonyms[0].Source)
		out = append(out, c)
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Name < out[j].Name })
	return out
}

// deletionDisabled refuses each topic, whether it exists or not.
func deletionDisabled(asked []kmsg.DeleteTopicsRequestTopic,
	response *kmsg.DeleteTopicsResponse) *kmsg.DeleteTopicsResponse {
	code := errcode.TopicDeletionDisabled
	if response.Version < 3 { // their clients do not know that code
		code = errcode.InvalidRequest
	}
	for _, t := range asked {
		response.Topics = append(response.Topics, kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID,
			ErrorCode: int16(code)})
	}
	return response
}

// DeleteTopics returns, where delete.topic.enable allows it, the records that remove the topics of req and the reply that holds once they are committed.
func (s *State) DeleteTopics(img *image.Image, req *kmsg.DeleteTopicsRequest) ([]image.Record, *kmsg.DeleteTopicsResponse) {
	var records []image.Record
	response := req.ResponseKind().(*kmsg.DeleteTopicsResponse)
	asked := namedTopics(req)
	if !s.Config.DeleteTopics {
		return nil, deletionDisabled(asked, response)
	}
	d, guard := countDeletions(img, asked), s.newGuard(img)
	for i := range asked {
		out := d.answer(img, &asked[i])
		if out == nil {
			continue
		}
		if t, ok := img.TopicByID(out.TopicID); ok && out.ErrorCode == int16(errcode.None) {
			p := guard.checkDeletion(t.Name)
			if p == nil { // a rejected deletion uses no quota
				p = s.checkMutationQuota(len(t.Partitions))
			}
			if p != nil {
				out.ErrorCode, out.ErrorMessage = int16(p.Code), &p.Message
			}
		}
		if out.ErrorCode == int16(errcode.None) {
			records = append(records, &image.RemoveTopicRecord{TopicID: out.TopicID})
		}
		response.Topics = append(response.Topics, *out)
	}
	return records, response
}
