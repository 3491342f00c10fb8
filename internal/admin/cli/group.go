package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/internal/admin/cli/admincmd"
	"odradek/internal/admin/queues"
	"odradek/internal/base/input/cmdclass"
)

func groupCommand() *cobra.Command {
	return also(group("group", "Manage consumer, share and streams groups and their offsets",
		groupList(), groupDescribe(), groupReset(), groupDelete(), groupDeleteOffsets(), groupRedrive(),
		wrapSubcommand(admincmd.Topology()), wrapSubcommand(admincmd.DeleteInternalTopics())), "groups")
}

// groupsFlag adds a hidden --group flag as an alternative to positional group arguments.
func groupsFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringArray("group", nil, "consumer group ID, for compatibility with Kafka's tools")
	_ = cmd.Flags().MarkHidden("group")
	cmd.ValidArgsFunction = completeGroups
	return cmd
}

// groupArgs returns the groups from the positional arguments and from --group.
func groupArgs(cmd *cobra.Command, given []string) ([]string, error) {
	flagged, err := cmd.Flags().GetStringArray("group")
	if err != nil {
		return nil, err
	}
	all := append(slices.Clone(given), flagged...)
	if len(all) == 0 {
		return nil, usagef("expected a group name: run odradek group list to list the groups")
	}
	return all, nil
}

func completeGroups(cmd *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	f := &common{timeout: completionTimeout}
	f.bootstrap, _ = cmd.Flags().GetString("bootstrap")
	f.settings, _ = cmd.Flags().GetStringArray("set")
	f.profile, _ = cmd.Flags().GetString("profile")
	s, err := f.connect(cmd)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	defer s.client.Close()
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	s.giveUp = cancel
	list, err := s.admin().Groups(ctx)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	var names []string
	for _, g := range list {
		if !slices.Contains(given, g.ID) {
			names = append(names, g.ID)
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

type listedGroupJSON struct {
	Group        string `json:"group"`
	Type         string `json:"type"`
	State        string `json:"state"`
	ProtocolType string `json:"protocolType"`
	Coordinator  int32  `json:"coordinator"`
	Lag          *int64 `json:"lag,omitempty"` // total over all partitions; present only with --lag
}

func groupList() *cobra.Command {
	var states, types []string
	var withLag bool
	cmd := onCluster(&cobra.Command{
		Use: "list", Short: "List consumer, share and streams groups",
		Long: "List the name, type, state and coordinator of each group. On a terminal, or with --lag, also " +
			"print the total consumer lag in records. The lag includes assigned partitions that have no committed " +
			"offset yet. If the lag of a group is unknown, the command prints - and exits with a non-zero code.",
		Example: `  odradek group list
  odradek group list --lag | sort -t "$(printf '\t')" -k 5 -n
  odradek group list --state Empty -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		err := cmp.Or(checkChoices("state", states, groupStates), checkChoices("type", types, groupTypes))
		if err != nil {
			return err
		}
		all, err := s.admin().Groups(ctx)
		if err == nil {
			err = s.admin().CheckCoordinators(ctx, clientlib.GroupsTopic)
		}
		groups := slices.DeleteFunc(slices.Clone(all), func(g clientlib.ListedGroup) bool {
			return !matchesAny(states, g.State) || !matchesAny(types, g.Type)
		})
		headings := []string{"GROUP", "TYPE", "STATE", "COORDINATOR"}
		var lags map[string]int64
		if withLag || terminal(s.cmd.OutOrStdout()) && !s.json() {
			var failed error
			lags, failed = s.lags(ctx, groups)
			headings, err = append(headings, "LAG"), cmp.Or(err, failed)
		}
		list, lines := []listedGroupJSON{}, [][]string(nil)
		for _, g := range groups {
			view, line := listedGroupJSON{g.ID, g.Type, g.State, g.ProtocolType, g.Coordinator, nil},
				[]string{g.ID, g.Type, g.State, fmt.Sprint(g.Coordinator)}
			if lags != nil {
				n, ok := lags[g.ID]
				if !ok {
					n = -1
				}
				view.Lag, line = &n, append(line, known(n))
			}
			list, lines = append(list, view), append(lines, line)
		}
		if len(lines) == 0 && err == nil {
			s.say("%s", noGroups(len(all)))
		}
		if len(all) == 0 && err == nil {
			s.noteHiddenResources(ctx, kmsg.ACLResourceTypeGroup)
		}
		return s.show(list, headings, lines, err)
	})
	cmd.Flags().BoolVar(&withLag, "lag", false, "add the total consumer lag as the last column (- if unknown)")
	cmd.Flags().StringSliceVar(&states, "state", nil, "list only groups in these states, such as Stable or Empty")
	cmd.Flags().StringSliceVar(&types, "type", nil,
		"list only groups of these types: classic, consumer, share, streams")
	return cmd
}

// matchesAny reports whether word is in wanted, ignoring case. An empty list matches every word.
func matchesAny(wanted []string, word string) bool {
	return len(wanted) == 0 || slices.ContainsFunc(wanted, func(w string) bool { return strings.EqualFold(w, word) })
}

func groupDelete() *cobra.Command {
	cmd := groupsFlag(onCluster(&cobra.Command{
		Use: "delete GROUP...", Short: "Delete consumer groups and their committed offsets",
		Long: "Delete consumer groups or share groups with their offsets, and print the deleted groups. A group " +
			"with active members cannot be deleted.",
		Example: `  odradek group delete billing
  odradek group delete --group billing --group audit`,
		Args: args(cobra.ArbitraryArgs, "one or more group names"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		ids, err := groupArgs(s.cmd, given)
		if err != nil {
			return err
		}
		remove := s.admin().DeleteGroups
		if s.isDryRun() {
			remove = s.previewGroupDeletion
		}
		deleted, err := remove(ctx, ids...)
		lines := [][]string{}
		for _, id := range deleted {
			lines = append(lines, []string{id})
		}
		return s.show(append([]string{}, deleted...), []string{"GROUP"}, lines, err)
	}))
	return cmdclass.WithDryRun(cmd)
}

func groupDeleteOffsets() *cobra.Command {
	var topics []string
	cmd := groupsFlag(onCluster(&cobra.Command{
		Use: "delete-offsets GROUP", Short: "Delete a consumer group's committed offsets for topics",
		Long: "Delete a consumer group's committed offsets for the given topics, and print the affected partitions. " +
			"No member of the group may be subscribed to these topics. A share group must have no members.",
		Example: `  odradek group delete-offsets billing --topic orders
  odradek group delete-offsets billing --topic orders:0,2`,
		Args: args(cobra.ArbitraryArgs, "a group name"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		id, err := oneGroup(s.cmd, given)
		if err != nil {
			return err
		}
		parts, err := s.topicPartitions(ctx, topics)
		if err != nil {
			return err
		}
		if len(parts) == 0 {
			return usagef("missing --topic: specify TOPIC or TOPIC:PARTITION,...")
		}
		offsets, err := queues.OffsetsOf(ctx, s.admin(), id)
		if err != nil {
			return err
		}
		if offsets.Share && strings.Contains(strings.Join(topics, ""), ":") {
			return usagef("a share group's offsets can be deleted only for whole topics: specify --topic TOPIC")
		}
		if s.isDryRun() {
			if _, err := s.admin().DescribeGroups(ctx, id); err != nil {
				return err
			}
			s.would("delete the offsets of group %s for %s, unless a member subscribes to the topic", id,
				count(int64(len(parts)), "partition"))
		} else if err := offsets.Delete(ctx, parts...); err != nil {
			return err
		}
		list, lines := []groupPartitionJSON{}, [][]string(nil)
		for _, tp := range parts {
			list = append(list, groupPartitionJSON{id, tp.Topic, tp.Partition})
			lines = append(lines, []string{id, tp.Topic, fmt.Sprint(tp.Partition)})
		}
		return s.show(list, []string{"GROUP", "TOPIC", "PARTITION"}, lines, nil)
	}))
	cmd.Flags().StringArrayVar(&topics, "topic", nil,
		"topic whose offsets to delete, as TOPIC or TOPIC:PARTITION,... (repeatable)")
	return cmdclass.WithDryRun(cmd)
}

type groupPartitionJSON struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// oneGroup returns the group from a command line that must name exactly one.
func oneGroup(cmd *cobra.Command, given []string) (string, error) {
	ids, err := groupArgs(cmd, given)
	if err != nil {
		return "", err
	}
	if len(ids) != 1 {
		return "", usagef("expected one group, got %d", len(ids))
	}
	return ids[0], nil
}

// topicPartitions resolves values of the form TOPIC or TOPIC:0,1 to partitions.
func (s *session) topicPartitions(ctx context.Context, given []string) (out []clientlib.TopicPartition, err error) {
	var names []string
	var selections [][]int32
	for _, g := range given {
		name, numbers, hasPartitions := strings.Cut(g, ":")
		var wanted []int32
		for text := range strings.SplitSeq(numbers, ",") {
			var n int32
			if _, err := fmt.Sscanf(text, "%d", &n); hasPartitions && (err != nil || fmt.Sprint(n) != text) {
				return nil, usagef("invalid --topic %s: expected TOPIC or TOPIC:PARTITION,...", g)
			}
			if hasPartitions {
				wanted = append(wanted, n)
			}
		}
		names, selections = append(names, name), append(selections, wanted)
	}
	if len(names) == 0 {
		return nil, nil
	}
	topics, err := s.admin().Topics(ctx, slices.Compact(slices.Sorted(slices.Values(names)))...)
	if err != nil {
		return nil, err
	}
	byName := map[string][]clientlib.Topic{}
	for i := range topics {
		byName[topics[i].Name] = topics[i : i+1]
	}
	for i, name := range names {
		parts, err := selectPartitions(byName[name], selections[i])
		if err != nil {
			return nil, err
		}
		out = append(out, parts...)
	}
	return out, nil
}
