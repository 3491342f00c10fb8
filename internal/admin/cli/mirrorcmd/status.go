package mirrorcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/core/record"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
)

func status() subcommand.Command {
	cmd := &cobra.Command{Use: "status [NAME]", Short: "Describe mirrors and their topics",
		Long: "Print the state and the lag of a mirror's topics, or a summary of all mirrors. Everything that the " +
			"source committed before the recovery point is on the copying topics. Warnings name the state of the " +
			"source that this cluster lacks.\n\n" +
			"The exit code is 10 if a mirror has an error, a stopped or conflicting topic, or a source that has " +
			"grown since the promotion.",
		Example: "  odradek mirror status\n  odradek mirror status east --wait --timeout 1h",
		Args:    cobra.MaximumNArgs(1),
		Annotations: cmdclass.Routine.Annotations(Waits,
			"time limit for --wait; progress extends only the default")}
	wait := cmd.Flags().Bool("wait", false, "wait for a new recovery point or, after the promotion, a new check of "+
		"the source")
	action := func(ctx context.Context, s *subcommand.Session, args []string) error {
		name := strings.Join(args, "")
		all, err := host.Describe(ctx, s.Client, name, 0)
		if err != nil {
			return err
		}
		for i := 0; i < len(all) && *wait && err == nil; i++ {
			err = run(ctx, s, nil, func(m *mirroring.Session) error {
				latest, err := mirroring.AwaitRecoveryPoint(m, all[i].Name, waitLimit(s))
				all[i] = cmp.Or(latest, all[i])
				return err
			})
		}
		var shown error
		if name == "" {
			shown = showAll(s, all)
		} else {
			shown = showOne(s, all[0])
		}
		return cmp.Or(shown, err, problems(all...))
	}
	return subcommand.Command{Command: cmd, Arguments: "at most one mirror name", Action: action}
}

// shownProblems is how many problems an error message lists.
const shownProblems = 10

func problems(all ...*mirroring.Status) error {
	var lines []string
	for _, m := range all {
		for _, p := range m.Problems() {
			lines = append(lines, "mirror "+m.Name+": "+p)
		}
	}
	if more := len(lines) - shownProblems; more > 0 {
		lines = append(lines[:shownProblems], fmt.Sprintf("and %d more", more))
	}
	if len(lines) == 0 {
		return nil
	}
	return unmetConditionError("%s", strings.Join(lines, "\n"))
}

func timestamp(t *record.UnixMillis) string {
	if t == nil {
		return "-"
	}
	return subcommand.Timestamp(int64(*t))
}

func lagText(lag int64, known bool) string {
	if !known {
		return "unknown"
	}
	return fmt.Sprint(lag)
}

func showAll(s *subcommand.Session, all []*mirroring.Status) error {
	var lines [][]string
	for _, m := range all {
		lines = append(lines, []string{m.Name, m.State(), fmt.Sprint(len(m.Topics)), lagText(m.Lag(), m.LagKnown()),
			timestamp(m.RecoveryPoint)})
		for _, gap := range m.Gaps {
			s.Log("warning: mirror %s: %s", m.Name, gap)
		}
	}
	if len(all) == 0 {
		s.Log("the cluster has no mirrors")
	}
	return s.Show(all, []string{"MIRROR", "STATE", "TOPICS", "LAG", "RECOVERY-POINT"}, lines, nil)
}

func logGaps(s *subcommand.Session, gaps []string) {
	for _, gap := range gaps {
		s.Log("warning: %s", gap)
	}
}

// showOne prints the status of a mirror, and its gaps except for those that the command has already logged.
func showOne(s *subcommand.Session, m *mirroring.Status, logged ...string) error {
	logGaps(s, slices.DeleteFunc(slices.Clone(m.Gaps), func(gap string) bool { return slices.Contains(logged, gap) }))
	s.Log("note: %s", mirroring.Unchecked)
	var lines [][]string
	for i := range m.Topics {
		t := &m.Topics[i]
		lines = append(lines, []string{t.Name, t.State, fmt.Sprint(len(t.Partitions)), lagText(t.Lag(), t.LagKnown()),
			timestamp(t.RecoveryPoint)})
	}
	if m.Paused {
		s.Log("the mirror is paused: continue with odradek mirror resume %s", m.Name)
	} else if m.Waiting != "" {
		s.Log("the next recovery point waits: %s", m.Waiting)
	}
	return s.Show(m, []string{"TOPIC", "STATE", "PARTITIONS", "LAG", "RECOVERY-POINT"}, lines, nil)
}

func verify(read ReadSource) subcommand.Command {
	cmd := &cobra.Command{Use: "verify", Short: "Compare the records of two clusters",
		Long: "Compare every record and transaction marker of the mirrored topics, and of other topics that both " +
			"clusters have. The command waits for a running mirror to copy the source's current records. Without a " +
			"mirror, it expects all topics of the source. On a compacted topic, it accepts a missing record only " +
			"if a later one supersedes it, or if it is aborted or an expired tombstone.\n\n" +
			"The exit code is 10 if a record differs, or if a topic, a partition or a record is missing.",
		Example: "  odradek mirror verify --source east.properties --topic 'orders*'", Args: cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations()}
	from, topics := &sourceFlag{read: read}, topicFlag{}
	from.add(cmd)
	topics.add(cmd, "compare")
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		if err := topics.check(); err != nil {
			return err
		}
		source, err := from.connect()
		if err != nil {
			return err
		}
		defer source.Close()
		var v mirroring.Verification
		err = run(ctx, s, source, func(m *mirroring.Session) (err error) {
			v, err = mirroring.Verify(m, topics)
			return cmp.Or(err, v.Err())
		})
		if n := len(v.Unmirrored); n > 0 {
			s.Log("not compared: this cluster lacks %s of the source, such as %s, which no mirror selects",
				plural(n, "topic"), v.Unmirrored[0])
		}
		var lines [][]string
		for _, c := range v.Partitions {
			lines = append(lines, []string{c.Topic, fmt.Sprint(c.Partition), fmt.Sprint(c.From), fmt.Sprint(c.To),
				resultText(c)})
		}
		return s.Show(v.Partitions, []string{"TOPIC", "PARTITION", "FROM", "TO", "RESULT"}, lines, err)
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}

func resultText(c mirroring.Comparison) string {
	switch {
	case c.FirstDifference != nil:
		return fmt.Sprintf("differs at %d", *c.FirstDifference)
	case c.Incomplete != "":
		return "incomplete: " + c.Incomplete
	case c.From == c.To:
		return "no common offsets"
	case c.To < c.SourceEnd:
		return fmt.Sprintf("equal, but the source ends at %d", c.SourceEnd)
	case c.To < c.End:
		return fmt.Sprintf("equal, but this cluster ends at %d", c.End)
	}
	return "equal"
}
