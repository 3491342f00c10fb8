package rehearse

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/sim/scenario"
)

// survey collects the description of a cluster. It sends only read requests.
type survey struct {
	admin *clientlib.Admin
	spec  scenario.Rehearsal
	// ignored holds the properties that are set in the cluster but not simulated. It holds only names, because a value
	// may be a secret.
	ignored map[string]bool
}

func (s *survey) read(ctx context.Context, wanted map[string]int16) error {
	if err := s.readLevels(ctx, wanted); err != nil {
		return err
	}
	first, err := s.readNodes(ctx)
	if err != nil {
		return err
	}
	inherited, err := s.readSettings(ctx, first)
	if err != nil {
		return err
	}
	if err := s.readTopics(ctx); err != nil {
		return err
	}
	if len(s.spec.Topics) == 0 {
		s.spec.Topics = []scenario.RehearsedTopic{inherited}
	}
	return s.spec.Check()
}

// readLevels determines the feature upgrades: the requested ones or, by default, the highest levels that this binary
// supports. The cluster's nodes may not run this binary yet.
func (s *survey) readLevels(ctx context.Context, wanted map[string]int16) error {
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if name == image.KRaftFeature {
			return fmt.Errorf("%s cannot be rehearsed on a model of your cluster; to test it on generated clusters, "+
				"run odradek sim --profile voters --seeds 0-999", name)
		}
		if !slices.Contains(scenario.RehearsedFeatures, name) {
			return fmt.Errorf("unknown feature %s: must be one of %s", name,
				strings.Join(scenario.RehearsedFeatures, ", "))
		}
	}
	has, err := s.admin.Features(ctx)
	if err != nil {
		return err
	}
	now := map[string]int16{}
	for _, f := range has.List {
		if now[f.Name] = f.Level; f.Level > 0 && !slices.Contains(scenario.RehearsedFeatures, f.Name) {
			s.ignored[f.Name] = true
		}
	}
	for _, f := range image.Supported() {
		l := scenario.Level{Name: f.Name, From: now[f.Name], To: cmp.Or(wanted[f.Name], now[f.Name])}
		if len(wanted) == 0 {
			l.To = max(f.Max, l.From)
		}
		if slices.Contains(scenario.RehearsedFeatures, f.Name) {
			s.spec.Levels = append(s.spec.Levels, l)
		}
	}
	return nil
}

// readNodes records the roles of the nodes, and returns the lowest broker ID.
func (s *survey) readNodes(ctx context.Context) (first int32, err error) {
	cluster, err := s.admin.Cluster(ctx)
	if err != nil {
		return 0, err
	}
	quorum, err := s.admin.Quorum(ctx)
	if err != nil {
		return 0, err
	}
	roles := map[int32]scenario.Roles{}
	for _, v := range quorum.Voters {
		roles[v.ID] = scenario.Roles{Voter: true}
	}
	for i, b := range cluster.Brokers {
		if roles[b.ID] = (scenario.Roles{Voter: roles[b.ID].Voter, Broker: true}); i == 0 || b.ID < first {
			first = b.ID
		}
	}
	for _, id := range slices.Sorted(maps.Keys(roles)) {
		s.spec.Nodes = append(s.spec.Nodes, roles[id])
	}
	return first, nil
}

// perNodePrefixes match the properties that define a node's identity and location. They are not reported as ignored,
// because no user expects a simulation to use them.
var perNodePrefixes = []string{"node.id", "broker.id", "process.roles", "listener", "advertised.", "admin.listener",
	"inter.broker.listener.name", "controller.listener.names", "controller.quorum.voters", "log.dir",
	"controller.quorum.bootstrap.servers"}

// inheritedAs maps broker properties to the topic properties in scenario.RehearsedTopicKeys whose defaults they set.
var inheritedAs = map[string]string{"log.cleanup.policy": "cleanup.policy", "compression.type": "compression.type",
	"log.flush.interval.messages": "flush.messages", "log.flush.interval.ms": "flush.ms",
	"log.message.timestamp.type": "message.timestamp.type", "min.insync.replicas": "min.insync.replicas"}

// readSettings records the properties of one broker, and returns the topic that it would create by default.
func (s *survey) readSettings(ctx context.Context, broker int32) (scenario.RehearsedTopic, error) {
	t := scenario.RehearsedTopic{Name: "a new topic", Partitions: 1, Replicas: 1, Configs: map[string]string{}}
	entries, err := s.admin.Configs(ctx, clientlib.Resource{Broker: true, Name: fmt.Sprint(broker)})
	s.spec.Settings, s.spec.Dirs = map[string]string{}, 1
	for _, e := range entries {
		var value string
		if e.Value != nil {
			value = *e.Value
		}
		number, _ := strconv.Atoi(value) // The result is 0 for a value that is not a number.
		switch {
		case value != "" && slices.Contains(scenario.RehearsedNodeKeys, e.Name):
			s.spec.Settings[e.Name] = value
		case value != "" && inheritedAs[e.Name] != "":
			t.Configs[inheritedAs[e.Name]] = value
		case e.Name == "num.partitions":
			t.Partitions = int32(max(number, 1))
		case e.Name == "default.replication.factor":
			t.Replicas = max(number, 1)
		case e.Name == "log.dirs":
			s.spec.Dirs = 1 + strings.Count(value, ",")
		case e.Default ||
			slices.ContainsFunc(perNodePrefixes, func(p string) bool { return strings.HasPrefix(e.Name, p) }):
		default:
			s.ignored[e.Name] = true
		}
	}
	return t, err
}

// topicsPerRequest limits the number of topic configurations in memory.
const topicsPerRequest = 1000

// readTopics records one topic for each distinct replication factor and configuration.
func (s *survey) readTopics(ctx context.Context) error {
	all, err := s.admin.Topics(ctx)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(t clientlib.Topic) bool { return t.Internal || len(t.Partitions) == 0 })
	kinds := map[string]bool{}
	for chunk := range slices.Chunk(all, topicsPerRequest) {
		var names []string
		for _, t := range chunk {
			names = append(names, t.Name)
		}
		values, err := s.admin.TopicValues(ctx, names)
		// Ignore a topic that was deleted in the meantime.
		if err != nil && clientlib.Code(err) != errcode.UnknownTopicOrPartition {
			return err
		}
		for _, t := range chunk {
			if values[t.Name] == nil {
				continue
			}
			topic := s.topicOf(&t, values[t.Name])
			if kind := fmt.Sprint(topic.Replicas, topic.Configs); !kinds[kind] {
				kinds[kind], s.spec.Topics = true, append(s.spec.Topics, topic)
			}
		}
	}
	return nil
}

func (s *survey) topicOf(t *clientlib.Topic, values map[string]string) scenario.RehearsedTopic {
	topic := scenario.RehearsedTopic{Name: t.Name, Partitions: int32(len(t.Partitions)),
		Replicas: len(t.Partitions[0].Replicas), Configs: map[string]string{}}
	for name, value := range values {
		if slices.Contains(scenario.RehearsedTopicKeys, name) {
			topic.Configs[name] = value
		} else if key, known := config.Find(config.TopicKeys, name); known && value != key.Default {
			s.ignored[name] = true
		}
	}
	return topic
}
