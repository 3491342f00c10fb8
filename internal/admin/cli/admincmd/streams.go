package admincmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/trouble"
)

// internalTopicName matches what follows the application ID and a hyphen in the name of an internal topic.
var internalTopicName = lazyregexp.New(`.-(changelog|repartition|subscription-(registration|response)-topic)$|` +
	`KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$`)

// Topology returns odradek group topology.
func Topology() subcommand.Command {
	cmd := &cobra.Command{
		Use: "topology GROUP", Short: "List the subtopologies of a streams group and their topics",
		Long: "List the topics of each subtopology that the coordinator stores for a streams group. The role of a " +
			"topic is source, repartition-source, repartition-sink or changelog.",
		Example: "  odradek group topology wordcount",
		Args:    cobra.ExactArgs(1),

		Annotations: cmdclass.Routine.Annotations(),
	}
	action := func(ctx context.Context, s *subcommand.Session, args []string) error {
		topics, err := s.Admin().StreamsTopology(ctx, args[0])
		var lines [][]string
		for _, t := range topics {
			lines = append(lines, []string{t.Subtopology, t.Role, t.Topic})
		}
		return s.Show(append([]clientlib.TopologyTopic{}, topics...), []string{"SUBTOPOLOGY", "ROLE", "TOPIC"}, lines,
			err)
	}
	return subcommand.Command{Command: cmd, Arguments: "a group name", Action: action}
}

// DeleteInternalTopics returns odradek group delete-internal-topics.
func DeleteInternalTopics() subcommand.Command {
	cmd := &cobra.Command{
		Use:   "delete-internal-topics APPLICATION-ID",
		Short: "Delete the changelog and repartition topics of a Kafka Streams application",
		Long: "Delete the internal topics of a stopped Kafka Streams application, and with them its state. The " +
			"command prints the topics and asks for confirmation.\n\n" +
			"It recognizes the topics by their names, such as APPLICATION-ID-counts-changelog, and omits the " +
			"application's input topics and those that may belong to another group. If a name also fits an " +
			"application with a similar ID, you must name each topic with --topic.",
		Example: "  odradek group delete-internal-topics wordcount --dry-run\n" +
			"  odradek group delete-internal-topics wordcount --topic wordcount-counts-changelog",
		Args: cobra.ExactArgs(1),

		Annotations: cmdclass.Destructive.Annotations(),
	}
	var guard subcommand.Guard
	guard.AddFlags(cmd)
	only := cmd.Flags().StringArray("topic", nil, "delete only this internal topic (repeatable)")
	action := func(ctx context.Context, s *subcommand.Session, args []string) error {
		names, err := internalTopics(ctx, s, args[0])
		if err != nil {
			return err
		}
		for _, name := range *only {
			if !slices.Contains(names, name) {
				return subcommand.NotFoundf("%s is not an internal topic of %s: --dry-run without --topic lists them",
					name, args[0])
			}
		}
		names = slices.DeleteFunc(names,
			func(name string) bool { return len(*only) > 0 && !slices.Contains(*only, name) })
		if err := s.Show(append([]string{}, names...), []string{"TOPIC"}, column(names), nil); err != nil {
			return err
		}
		if len(names) == 0 {
			s.Log("nothing to delete: %s has no internal topics", args[0])
			return nil
		}
		if len(*only) == 0 {
			if err := checkOwnership(ctx, s, args[0], names); err != nil {
				return err
			}
		}
		count := trouble.Plural(len(names), "topic")
		if allowed, err := guard.Allows(ctx, s, "the plan permanently deletes "+count); !allowed {
			return err
		}
		if err := requireStopped(ctx, s, args[0]); err != nil { // it may have started during the prompt
			return err
		}
		deleted, err := s.Admin().DeleteTopics(ctx, names...)
		s.Log("deleted %d of %s", len(deleted), count)
		return err
	}
	return subcommand.Command{Command: cmd, Arguments: "an application ID", Action: action}
}

// requireStopped returns an error if the application's group has active members.
func requireStopped(ctx context.Context, s *subcommand.Session, application string) error {
	groups, err := s.Admin().DescribeGroups(ctx, application)
	if clientlib.Code(err) == errcode.GroupIDNotFound {
		return nil
	}
	if err == nil && len(groups[0].Members) > 0 {
		return fmt.Errorf("%s has %s: stop all instances, and wait until odradek group describe %[1]s --state prints "+
			"Empty", application, trouble.Plural(len(groups[0].Members), "active member"))
	}
	return err
}

func internalTopics(ctx context.Context, s *subcommand.Session, application string) (names []string, _ error) {
	if err := requireStopped(ctx, s, application); err != nil {
		return nil, err
	}
	groups, groupsErr := s.Admin().Groups(ctx)
	topics, err := s.Admin().Topics(ctx)
	if err = cmp.Or(err, groupsErr, clientlib.GroupsTopic.CheckIn(topics)); err != nil {
		return nil, err
	}
	foreign, err := foreignTopics(ctx, s.Admin(), application, groups)
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		rest, hasPrefix := strings.CutPrefix(t.Name, application+"-")
		if !hasPrefix || !internalTopicName().MatchString(rest) {
			continue
		}
		if owner := slices.IndexFunc(groups, func(g clientlib.ListedGroup) bool {
			return len(g.ID) > len(application) && strings.HasPrefix(t.Name, g.ID+"-")
		}); owner >= 0 {
			foreign[t.Name] = "may belong to the group " + groups[owner].ID
		}
		if reason := foreign[t.Name]; reason != "" {
			s.Log("odradek: omitting %s, which %s; odradek topic delete can delete it", t.Name, reason)
		} else {
			names = append(names, t.Name)
		}
	}
	return names, s.RequireVisibleTopics(ctx, len(topics))
}

// foreignTopics returns the topics that are not internal topics of the application, even if their names look like it.
// The map's values are the reasons.
func foreignTopics(ctx context.Context, admin *clientlib.Admin, application string, groups []clientlib.ListedGroup) (
	map[string]string, error) {
	const isInput = "is an input of the application"
	reasons := map[string]string{}
	offsets, err := admin.GroupOffsets(ctx, application)
	if err != nil && clientlib.Code(err) != errcode.GroupIDNotFound {
		return nil, err
	}
	for _, o := range offsets {
		if strings.HasSuffix(o.Topic, "-changelog") { // Kafka Streams commits no offsets for its own changelogs
			reasons[o.Topic] = isInput
		}
	}
	for _, g := range groups {
		if g.Type != "streams" || !strings.HasPrefix(application+"-", g.ID+"-") {
			continue
		}
		topology, err := admin.StreamsTopology(ctx, g.ID)
		if err != nil {
			return nil, err
		}
		for _, t := range topology {
			if g.ID == application && t.Role == "source" {
				reasons[t.Topic] = isInput
			} else if g.ID != application && t.Role != "source" {
				reasons[t.Topic] = "is in the topology of the group " + g.ID
			}
		}
	}
	return reasons, nil
}
