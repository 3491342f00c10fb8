package cli

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/internal/admin/cli/admincmd"
	"odradek/internal/admin/cli/recordcmd"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
)

func topicCommand() *cobra.Command {
	return also(group("topic", "Manage topics", topicCreate(), topicList(), topicDescribe(), topicAlter(),
		topicDelete(), wrapTopicSubcommand(admincmd.Partitions()), wrapTopicSubcommand(recordcmd.Offsets()),
		wrapTopicSubcommand(recordcmd.DeleteRecords()), wrapTopicSubcommand(recordcmd.Export()),
		wrapSubcommand(recordcmd.Import())),
		"topics")
}

// pairs reads name=value arguments as they stand.
func pairs(flag string, given []string) ([]clientlib.ConfigValue, error) {
	var out []clientlib.ConfigValue
	for _, g := range given {
		key, value, ok := strings.Cut(g, "=")
		if !ok || key == "" {
			return nil, usagef("invalid %s %s: expected key=value", flag, g)
		}
		out = append(out, clientlib.ConfigValue{Name: key, Value: value})
	}
	return out, nil
}

// assignments reads a configuration as people type it: 7d for a time, a space beside the equals sign, a capital.
func assignments(flag string, given []string) ([]clientlib.ConfigValue, error) {
	out, err := pairs(flag, given)
	for i := range out {
		parsed, err := validate.Config(out[i].Name, out[i].Value)
		if err != nil {
			return nil, usage{err}
		}
		out[i] = parsed
	}
	return out, err
}

// completeTopicKeys offers the configuration keys of topics.
func completeTopicKeys(_ *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	var keys []string
	for i := range config.TopicKeys {
		keys = append(keys, config.TopicKeys[i].Name+"=")
	}
	return keys, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
}

type createdJSON struct {
	Name              string `json:"name"`
	Partitions        int32  `json:"partitions"`
	ReplicationFactor int16  `json:"replicationFactor"`
}

func topicCreate() *cobra.Command {
	var partitions int32
	var replicas int16
	var configs []string
	var unlessThere, dry bool
	var placement string
	cmd := onCluster(&cobra.Command{
		Use: "create NAME...", Short: "Create topics",
		Long: "Create topics and print the name, partition count and replication factor of each. The command exits " +
			"with code 6 if a topic already exists.",
		Example: `  odradek topic create orders -p 6
  odradek topic create orders payments -p 3 -r 3 -c retention.ms=86400000 -c min.insync.replicas=2
  odradek topic create orders --if-not-exists`,
		Args:        args(cobra.MinimumNArgs(1), "one or more topic names"),
		Annotations: cmdclass.Routine.Annotations(configsOfTopic, "too"),
	}, func(ctx context.Context, s *session, names []string) error {
		values, err := assignments("-c", configs)
		if err != nil {
			return err
		}
		if partitions < 0 || replicas < 0 {
			return usagef("-p and -r must be greater than 0")
		}
		assignment, err := parseAssignment(s.cmd, placement)
		if err != nil {
			return err
		}
		s.warnOfCreationMistakes(names, values)
		var topics []clientlib.NewTopic
		for _, name := range names {
			topics = append(topics, clientlib.NewTopic{Name: name, Partitions: partitions, ReplicationFactor: replicas,
				Assignment: assignment, Configs: values})
		}
		made, err := s.admin().CreateTopics(ctx, dry, topics...)
		if dry {
			s.would("create %s", count(int64(len(made)), "topic"))
		}
		if unlessThere {
			err = without(err, errcode.TopicAlreadyExists)
		}
		list := []createdJSON{}
		var lines [][]string
		for _, t := range made {
			list = append(list, createdJSON(t))
			lines = append(lines, []string{t.Name, strconv.Itoa(int(t.Partitions)), strconv.Itoa(int(t.ReplicationFactor))})
		}
		return s.show(list, []string{"NAME", "PARTITIONS", "REPLICAS"}, lines, err)
	})
	topicFlag(cmd)
	cmd.Flags().Int32VarP(&partitions, "partitions", "p", 0,
		"number of partitions (default: the broker's num.partitions)")
	cmd.Flags().Int16VarP(&replicas, "replicas", "r", 0,
		"replication factor (default: the broker's default.replication.factor)")
	cmd.Flags().StringArrayVarP(&configs, "config", "c", nil,
		"topic config as key=value (repeatable), or the path of a client properties file")
	cmd.Flags().StringVar(&placement, "replica-assignment", "",
		"broker IDs of each partition, such as 1:2,2:3, instead of -p and -r; the first is the preferred leader")
	cmd.Flags().BoolVar(&unlessThere, "if-not-exists", false, "succeed if a topic already exists")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "validate the request without creating the topics")
	_ = cmd.RegisterFlagCompletionFunc("config", completeTopicKeys)
	return cmd
}

// show writes what succeeded, and returns err: in JSON where that is wanted, otherwise as rows.
func (s *session) show(asJSON any, headings []string, lines [][]string, err error) error {
	out := s.cmd.OutOrStdout()
	switch {
	case len(lines) == 0 && err != nil:
		return err
	case s.json():
		if writing := writeJSON(out, asJSON); writing != nil {
			return writing
		}
	case len(lines) > 0:
		if writing := s.table(headings, lines); writing != nil {
			return writing
		}
	}
	return err
}

// without leaves one refusal out of joined errors.
func without(err error, code errcode.Code) error {
	if many, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range many.Unwrap() {
			if clientlib.Code(one) != code {
				return err
			}
		}
		return nil
	}
	return err
}

type topicJSON struct {
	Name              string `json:"name"`
	Partitions        int    `json:"partitions"`
	ReplicationFactor int    `json:"replicationFactor"`
	Internal          bool   `json:"internal"`
}

func replicationFactor(t *clientlib.Topic) int {
	if len(t.Partitions) == 0 {
		return 0
	}
	return len(t.Partitions[0].Replicas) - len(t.Partitions[0].Adding)
}

func topicList() *cobra.Command {
	var internal, unhealthy bool
	cmd := onCluster(&cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List topics",
		Long: "List the name, partition count and replication factor of each topic.\n\n" +
			"With --unhealthy, list only topics that have an offline or under-replicated partition, including " +
			"internal topics. Use odradek topic describe to find the partitions, and odradek cluster health to get " +
			"an exit code.",
		Example: `  odradek topic list
  odradek topic list -o json
  odradek topic list --unhealthy
  odradek topic list | cut -f 1`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		topics, err := s.admin().TopicsMoving(ctx)
		list := []topicJSON{}
		var lines [][]string
		for i := range topics {
			t := &topics[i]
			if t.Internal && !internal && !unhealthy || unhealthy && !slices.ContainsFunc(t.Partitions, ill) {
				continue
			}
			row := topicJSON{t.Name, len(t.Partitions), replicationFactor(t), t.Internal}
			list = append(list, row)
			lines = append(lines, []string{t.Name, strconv.Itoa(row.Partitions), strconv.Itoa(row.ReplicationFactor)})
		}
		if err == nil && len(lines) == 0 && !s.json() {
			if unhealthy && len(topics) > 0 {
				s.say("no offline or under-replicated partitions in the %s that you can describe",
					count(int64(len(topics)), "topic"))
			} else {
				s.say("no topics")
			}
		}
		if err == nil && len(topics) == 0 {
			s.noteHiddenResources(ctx, kmsg.ACLResourceTypeTopic)
		}
		return s.show(list, []string{"NAME", "PARTITIONS", "REPLICAS"}, lines, err)
	})
	cmd.Flags().BoolVarP(&internal, "internal", "i", false, "include internal topics")
	cmd.Flags().BoolVar(&unhealthy, "unhealthy", false,
		"list only topics with an offline or under-replicated partition")
	return cmd
}

func ill(p clientlib.Partition) bool { return !p.Healthy() }

func topicDelete() *cobra.Command {
	var ifThere bool
	cmd := onCluster(&cobra.Command{
		Use: "delete NAME...", Aliases: []string{"rm"}, Short: "Delete topics and their records",
		Long: "Delete topics with all their records, and print their names. The command exits with code 5 if a topic " +
			"does not exist. If a topic has an Iceberg table, the broker first completes the table, and keeps the " +
			"topic if it cannot.",
		Example: `  odradek topic delete orders
  odradek topic delete orders payments --if-exists`,
		Args: args(cobra.MinimumNArgs(1), "one or more topic names"), ValidArgsFunction: completeTopics(true),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, names []string) error {
		validate.WarnOfLiterals(s.say, "topic", names...)
		if s.isDryRun() {
			return s.previewTopicDeletion(ctx, names, ifThere)
		}
		users := s.recreationReasons(ctx, names)
		gone, err := s.admin().DeleteTopics(ctx, names...)
		if ifThere {
			err = without(err, errcode.UnknownTopicOrPartition)
		}
		var lines [][]string
		for _, name := range gone {
			lines = append(lines, []string{name})
			if why := users[name]; why != "" {
				defer s.say("odradek: %s is still in use (%s) and auto.create.topics.enable is true: the next client "+
					"request will recreate the topic with the broker defaults", name, why)
			}
		}
		return s.show(append([]string{}, gone...), []string{"DELETED"}, lines, err)
	})
	topicFlag(cmd)
	cmd.Flags().BoolVar(&ifThere, "if-exists", false, "succeed if a topic does not exist")
	return cmdclass.WithDryRun(cmd)
}

func topicAlter() *cobra.Command {
	var partitions int32
	var configs, remove []string
	var flags alterFlags
	cmd := onCluster(&cobra.Command{
		Use: "alter NAME", Short: "Change a topic's configuration or add partitions",
		Long: "Change the named configs of a topic, or increase its partition count. New partitions are assigned to " +
			"the least loaded brokers. After you add partitions, records with the same key may go to a different " +
			"partition than before.\n\n" + deletionHelp,
		Example: `  odradek topic alter orders -c retention.ms=3600000
  odradek topic alter orders --delete retention.ms
  odradek topic alter orders -p 12`,
		Args: args(cobra.ExactArgs(1), "a topic name"), ValidArgsFunction: completeTopics(false),
		Annotations: cmdclass.Destructive.Annotations(configsOfTopic, "too"),
	}, func(ctx context.Context, s *session, names []string) error {
		changes, err := changesOf(configs, remove, nil, nil)
		switch {
		case err != nil:
			return err
		case len(changes) == 0 && partitions == 0:
			return usagef("nothing to change: specify -c key=value, --delete key or -p PARTITIONS")
		}
		if partitions != 0 && (len(changes) > 0 || s.isDryRun()) {
			if err := s.checkGrowthPolicy(ctx, names[0], partitions); err != nil {
				return err
			}
		}
		if len(changes) > 0 {
			if err := s.alterConfigs(ctx, clientlib.TopicResource(names[0]), flags, changes); err != nil {
				return err
			}
		}
		if partitions == 0 {
			return nil
		}
		if s.isDryRun() {
			return s.previewGrowth(ctx, names[0], partitions)
		}
		if err := s.mover().Grow(ctx, names[0], partitions); err != nil {
			return err
		}
		s.say("odradek: keys may now map to different partitions of %s, so new records are not ordered relative to "+
			"older records with the same key", names[0])
		return nil
	})
	topicFlag(cmd)
	cmd.Flags().Int32VarP(&partitions, "partitions", "p", 0, "new total number of partitions")
	cmd.Flags().StringArrayVarP(&configs, "config", "c", nil,
		"topic config as key=value (repeatable), or the path of a client properties file")
	cmd.Flags().StringArrayVar(&remove, "delete", nil, "config key to reset to its default (repeatable)")
	flags.add(cmd)
	_ = cmd.RegisterFlagCompletionFunc("config", completeTopicKeys)
	return cmd
}

// topicID writes an id as Kafka does.
func topicID(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

func ids(list []int32) string {
	text := fmt.Sprint(list)
	return strings.ReplaceAll(text[1:len(text)-1], " ", ",")
}
