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

// survey is what a cluster says of itself. It only reads.
type survey struct {
	admin *clientlib.Admin
	own   scenario.Rehearsal
	// leftOut has what is set in the cluster and in no world, by name alone: a value may be a
	// secret.
	leftOut map[string]bool
}

func (s *survey) take(ctx context.Context, wanted map[string]int16) error {
	if err := s.takeLevels(ctx, wanted); err != nil {
		return err
	}
	first, err := s.takeNodes(ctx)
	if err != nil {
		return err
	}
	inherited, err := s.takeSettings(ctx, first)
	if err != nil {
		return err
	}
	if err := s.takeTopics(ctx); err != nil {
		return err
	}
	if len(s.own.Topics) == 0 {
		s.own.Topics = []scenario.RehearsedTopic{inherited}
	}
	return s.own.Check()
}

// takeLevels raises what is wanted, or else all that this program can run: the cluster's nodes may
// not have this program yet.
func (s *survey) takeLevels(ctx context.Context, wanted map[string]int16) error {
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
			s.leftOut[f.Name] = true
		}
	}
	for _, f := range image.Supported() {
		l := scenario.Level{Name: f.Name, From: now[f.Name], To: cmp.Or(wanted[f.Name], now[f.Name])}
		if len(wanted) == 0 {
			l.To = max(f.Max, l.From)
		}
		if slices.Contains(scenario.RehearsedFeatures, f.Name) {
			s.own.Levels = append(s.own.Levels, l)
		}
	}
	return nil
}

// takeNodes returns the broker with the lowest number.
func (s *survey) takeNodes(ctx context.Context) (first int32, err error) {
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
		s.own.Nodes = append(s.own.Nodes, roles[id])
	}
	return first, nil
}

// ofEachNode begin the keys that say who and where a node is. Nobody expects a world to have these.
var ofEachNode = []string{"node.id", "broker.id", "process.roles", "listener", "advertised.", "admin.listener",
	"inter.broker.listener.name", "controller.listener.names", "controller.quorum.voters", "log.dir",
	"controller.quorum.bootstrap.servers"}

// inheritedAs are the keys of brokers from which a topic has those of scenario.RehearsedTopicKeys.
var inheritedAs = map[string]string{"log.cleanup.policy": "cleanup.policy", "compression.type": "compression.type",
	"log.flush.interval.messages": "flush.messages", "log.flush.interval.ms": "flush.ms",
	"log.message.timestamp.type": "message.timestamp.type", "min.insync.replicas": "min.insync.replicas"}

// takeSettings takes those of one broker, and returns the topic that it would make if told nothing.
func (s *survey) takeSettings(ctx context.Context, broker int32) (scenario.RehearsedTopic, error) {
	t := scenario.RehearsedTopic{Name: "a new topic", Partitions: 1, Replicas: 1, Configs: map[string]string{}}
	entries, err := s.admin.Configs(ctx, clientlib.Resource{Broker: true, Name: fmt.Sprint(broker)})
	s.own.Settings, s.own.Dirs = map[string]string{}, 1
	for _, e := range entries {
		var value string
		if e.Value != nil {
			value = *e.Value
		}
		number, _ := strconv.Atoi(value) // 0 where it is none
		switch {
		case value != "" && slices.Contains(scenario.RehearsedNodeKeys, e.Name):
			s.own.Settings[e.Name] = value
		case value != "" && inheritedAs[e.Name] != "":
			t.Configs[inheritedAs[e.Name]] = value
		case e.Name == "num.partitions":
			t.Partitions = int32(max(number, 1))
		case e.Name == "default.replication.factor":
			t.Replicas = max(number, 1)
		case e.Name == "log.dirs":
			s.own.Dirs = 1 + strings.Count(value, ",")
		case e.Default || slices.ContainsFunc(ofEachNode, func(p string) bool { return strings.HasPrefix(e.Name, p) }):
		default:
			s.leftOut[e.Name] = true
		}
	}
	return t, err
}

// topicsAtOnce bounds the configs that are in memory together.
const topicsAtOnce = 1000

// takeTopics takes one topic of each kind.
func (s *survey) takeTopics(ctx context.Context) error {
	all, err := s.admin.Topics(ctx)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(t clientlib.Topic) bool { return t.Internal || len(t.Partitions) == 0 })
	kinds := map[string]bool{}
	for some := range slices.Chunk(all, topicsAtOnce) {
		var names []string
		for _, t := range some {
			names = append(names, t.Name)
		}
		values, err := s.admin.TopicValues(ctx, names)
		if err != nil && clientlib.Code(err) != errcode.UnknownTopicOrPartition { // else it was deleted meanwhile
			return err
		}
		for _, t := range some {
			if values[t.Name] == nil {
				continue
			}
			own := s.topicOf(&t, values[t.Name])
			if kind := fmt.Sprint(own.Replicas, own.Configs); !kinds[kind] {
				kinds[kind], s.own.Topics = true, append(s.own.Topics, own)
			}
		}
	}
	return nil
}

func (s *survey) topicOf(t *clientlib.Topic, values map[string]string) scenario.RehearsedTopic {
	own := scenario.RehearsedTopic{Name: t.Name, Partitions: int32(len(t.Partitions)),
		Replicas: len(t.Partitions[0].Replicas), Configs: map[string]string{}}
	for name, value := range values {
		if slices.Contains(scenario.RehearsedTopicKeys, name) {
			own.Configs[name] = value
		} else if key, known := config.Find(config.TopicKeys, name); known && value != key.Default {
			s.leftOut[name] = true
		}
	}
	return own
}
