package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/internal/admin/cli/streamsview"
	"odradek/internal/admin/queues"
	"odradek/internal/base/input/cmdclass"
)

type describedGroupJSON struct {
	Group       string            `json:"group"`
	State       string            `json:"state"`
	Type        string            `json:"type"`
	Assignor    string            `json:"assignor"`
	Coordinator string            `json:"coordinator"`
	Members     []groupMemberJSON `json:"members"`
	Offsets     []groupOffsetJSON `json:"offsets"`

	Rebalance *groupRebalanceJSON  `json:"rebalance"` // null if there was none, or the coordinator does not report it
	Statuses  []streamsview.Status `json:"statuses,omitempty"`
}

type groupMemberJSON struct {
	Member     string              `json:"member"`
	InstanceID string              `json:"instanceId"` // empty: a dynamic member
	Host       string              `json:"host"`
	ClientID   string              `json:"clientId"`
	Partitions []groupAssignedJSON `json:"partitions"`
	Streams    *streamsview.Member `json:"streams,omitempty"`
}

type groupAssignedJSON struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

type groupOffsetJSON struct {
	Topic      string   `json:"topic"`
	Partition  int32    `json:"partition"`
	Offset     int64    `json:"offset"`     // -1 if no offset is committed
	End        int64    `json:"end"`        // -1 if unknown
	Lag        int64    `json:"lag"`        // in records; -1: unknown
	LagSeconds *float64 `json:"lagSeconds"` // age of the oldest unconsumed record; null if unknown
	Metadata   string   `json:"metadata"`
	Member     string   `json:"member"` // empty if the partition is unassigned
	Host       string   `json:"host"`
	ClientID   string   `json:"clientId"`

	Share *queues.DetailJSON `json:"share,omitempty"`
}

func (o *groupOffsetJSON) age() string {
	if o.LagSeconds == nil {
		return "-"
	}
	return strconv.FormatFloat(*o.LagSeconds, 'f', 1, 64)
}

func groupDescribe() *cobra.Command {
	var all, members, state, offsets, verbose bool
	cmd := groupsFlag(onCluster(&cobra.Command{
		Use: "describe GROUP...", Short: "Describe the offsets, lag and members of groups",
		Long: "For each partition, print the committed offset, the log end offset, the consumer lag and the assigned " +
			"member with its host and client ID. LAG-SECONDS is the age of the oldest unconsumed record, or - if it " +
			"is unknown. It requires the READ permission on the topic.\n\n" +
			"For share groups, print the start offset, the lag, the acquired and delayed records, and the age and " +
			"holder of the oldest unfinished record.\n\n" +
			"For streams groups, also print statuses such as a missing topic, and with --members the tasks.\n\n" +
			"Use --members to list the members and --state to summarize the group. JSON output includes all " +
			"three views.\n\n" +
			"During a rebalance, the command also prints the cause, the members that the group is waiting for and " +
			"the remaining timeout. With --state, it prints the cause of the last rebalance.",
		Example: `  odradek group describe billing
  odradek group describe billing --members --verbose
  odradek group describe --all-groups --state
  odradek group describe billing -o json`,
		Args: args(cobra.ArbitraryArgs, "one or more group names"), Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		if members && state || offsets && (members || state) {
			return usagef("specify only one of --members, --state and --offsets")
		}
		ids, err := s.groupsToDescribe(ctx, given, all)
		if err != nil {
			return err
		}
		groups, err := s.admin().DescribeGroups(ctx, ids...)
		list := []describedGroupJSON{}
		for i := range groups {
			list = append(list, describedGroup(&groups[i]))
		}
		if s.json() || !members && !state {
			err = errors.Join(err, s.addOffsets(ctx, groups, list), s.printGroupSummaries(ctx, list))
			if err == nil && len(list) == 1 && len(list[0].Offsets) == 0 {
				s.noteHiddenResources(ctx, kmsg.ACLResourceTypeTopic)
			}
		}
		for i := range groups {
			if len(groups[i].Members) == 0 && !s.json() {
				s.say("odradek: group %s has no active members", groups[i].ID)
			}
			if !s.json() {
				s.printRebalance(&groups[i], state)
				for _, status := range groups[i].Statuses {
					s.say("odradek: group %s has the status %s: %s", groups[i].ID, status.Name, status.Detail)
				}
			}
		}
		switch {
		case members && !all && streamsview.Only(groups):
			headings, lines := streamsview.Table(groups, verbose)
			return s.show(list, headings, lines, err)
		case members:
			return s.showMembers(list, verbose, err)
		case state:
			return s.showStates(list, err)
		case !all && !slices.ContainsFunc(list, func(g describedGroupJSON) bool { return !g.isShareGroup() }):
			return s.showShareOffsets(list, err)
		}
		return s.showOffsets(list, err)
	}))
	flags := cmd.Flags()
	flags.BoolVar(&all, "all-groups", false, "describe all consumer, share and streams groups")
	flags.BoolVar(&members, "members", false, "show the members and their partition counts")
	flags.BoolVar(&state, "state", false, "show the state, coordinator and assignor")
	flags.BoolVar(&offsets, "offsets", false, "show the offsets and lag (the default view)")
	flags.BoolVar(&verbose, "verbose", false, "with --members, list the partitions assigned to each member")
	return cmd
}

// groupsToDescribe returns the given groups, or all groups if all is set.
func (s *session) groupsToDescribe(ctx context.Context, given []string, all bool) (ids []string, err error) {
	if !all {
		return groupArgs(s.cmd, given)
	}
	groups, err := s.admin().Groups(ctx)
	if err == nil {
		err = s.admin().CheckCoordinators(ctx, clientlib.GroupsTopic)
	}
	if err == nil && len(groups) == 0 {
		s.noteHiddenResources(ctx, kmsg.ACLResourceTypeGroup)
	}
	types := []string{"", "classic", "consumer", clientlib.ShareGroupType, clientlib.StreamsGroupType}
	for _, g := range groups {
		if slices.Contains(types, g.Type) {
			ids = append(ids, g.ID)
		}
	}
	return ids, err
}

func describedGroup(g *clientlib.DescribedGroup) describedGroupJSON {
	d := describedGroupJSON{Group: g.ID, State: g.State, Type: g.Type, Assignor: g.Assignor, Coordinator: g.Coordinator,
		Members: []groupMemberJSON{}, Offsets: []groupOffsetJSON{}, Rebalance: groupRebalance(g.Progress)}
	d.Statuses = streamsview.Statuses(g)
	for _, m := range g.Members {
		out := groupMemberJSON{m.ID, m.InstanceID, m.Host, m.ClientID, []groupAssignedJSON{},
			streamsview.MemberOf(m.Streams)}
		for _, tp := range m.Assignment {
			out.Partitions = append(out.Partitions, groupAssignedJSON(tp))
		}
		d.Members = append(d.Members, out)
	}
	return d
}

func (s *session) showOffsets(list []describedGroupJSON, err error) error {
	var lines [][]string
	for _, g := range list {
		for _, o := range g.Offsets {
			lines = append(lines, []string{g.Group, o.Topic, fmt.Sprint(o.Partition), known(o.Offset), known(o.End),
				known(o.Lag), o.age(), dashIfEmpty(o.Member), dashIfEmpty(o.Host), dashIfEmpty(o.ClientID)})
		}
	}
	return s.show(list, []string{"GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG",
		"LAG-SECONDS",
		"CONSUMER-ID", "HOST", "CLIENT-ID"}, lines, err)
}

func dashIfEmpty(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

func (s *session) showMembers(list []describedGroupJSON, verbose bool, err error) error {
	headings := []string{"GROUP", "CONSUMER-ID", "GROUP-INSTANCE-ID", "HOST", "CLIENT-ID", "#PARTITIONS"}
	if verbose {
		headings = append(headings, "ASSIGNMENT")
	}
	var lines [][]string
	for _, g := range list {
		for _, m := range g.Members {
			line := []string{g.Group, m.Member, dashIfEmpty(m.InstanceID), m.Host, m.ClientID,
				strconv.Itoa(len(m.Partitions))}
			if verbose {
				line = append(line, dashIfEmpty(formatAssignment(m.Partitions)))
			}
			lines = append(lines, line)
		}
	}
	return s.show(list, headings, lines, err)
}

// formatAssignment formats partitions as Kafka's tool does: orders(0,1), payments(2).
func formatAssignment(list []groupAssignedJSON) string {
	var out []string
	for i := 0; i < len(list); {
		var numbers []string
		topic := list[i].Topic
		for ; i < len(list) && list[i].Topic == topic; i++ {
			numbers = append(numbers, fmt.Sprint(list[i].Partition))
		}
		out = append(out, topic+"("+strings.Join(numbers, ",")+")")
	}
	return strings.Join(out, ", ")
}

func (s *session) showStates(list []describedGroupJSON, err error) error {
	var lines [][]string
	for _, g := range list {
		lines = append(lines,
			[]string{g.Group, g.Coordinator, dashIfEmpty(g.Assignor), g.State, strconv.Itoa(len(g.Members))})
	}
	return s.show(list, []string{"GROUP", "COORDINATOR", "ASSIGNMENT-STRATEGY", "STATE", "#MEMBERS"}, lines, err)
}
