// Package icebergcmd implements odradek iceberg. The brokers do the work.
package icebergcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/core/icebergmsg"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/services/iceberg/manage"
)

// DefaultWait is how long status --wait waits, unless --timeout is set.
const DefaultWait = 5 * time.Minute

// Commands returns the subcommands of odradek iceberg.
func Commands() []subcommand.Command { return []subcommand.Command{status(), verify(), resume()} }

func onTopic(cmd *cobra.Command, action func(context.Context, *subcommand.Session, string) error) subcommand.Command {
	return subcommand.Command{Command: cmd, Arguments: "the name of one topic",
		Action: func(ctx context.Context, s *subcommand.Session, args []string) error {
			topic := strings.Join(args, "")
			if err := config.CheckTopicName(topic); err != nil && len(args) > 0 {
				return subcommand.Usagef("%w", err)
			}
			err := action(ctx, s, topic)
			if errors.Is(err, manage.ErrNoTable) {
				return subcommand.NotFoundf("%w", err)
			}
			return err
		}}
}

func status() subcommand.Command {
	cmd := &cobra.Command{Use: "status [TOPIC]", Short: "Describe the Iceberg tables of topics",
		Long: "Print the state, the lag and the location of a topic's table, or of all tables. A table has every " +
			"record that was committed before the time in COMPLETE-THROUGH.\n\n" +
			"The exit code is 10 if a table is failing or stopped, or if --wait times out.",
		Example: "  odradek iceberg status\n  odradek iceberg status orders --wait",
		Args:    cobra.MaximumNArgs(1), Annotations: cmdclass.Routine.Annotations()}
	wait := cmd.Flags().Bool("wait", false, "wait until the table has all records that are committed now")
	return onTopic(cmd, func(ctx context.Context, s *subcommand.Session, topic string) error {
		start, limit := time.Now(), DefaultWait
		if f := cmd.Flags().Lookup("timeout"); f.Changed {
			limit, _ = time.ParseDuration(f.Value.String()) // the flag has validated it
		}
		all, err := manage.Describe(ctx, s.Client, topic)
		if err != nil {
			return err
		}
		waiting, cancel := context.WithDeadline(ctx, start.Add(limit))
		defer cancel()
		var lines [][]string
		for i := range all {
			t := &all[i]
			timedOut := *wait && !manage.Await(waiting, s.Client, t, start)
			switch {
			case t.State != manage.Running:
				err = cmp.Or(err, subcommand.Unmetf("the table of %s is %s: %s", t.Topic, t.State, t.Reason))
			case timedOut:
				err = cmp.Or(err, subcommand.Unmetf("the table of %s is not complete after %s: %s", t.Topic, limit,
					cmp.Or(t.Reason, "raise --timeout, test the store with odradek doctor, "+
						"or look for open transactions with odradek txn list")))
			case t.Reason != "":
				s.Log("note: %s: %s", t.Topic, t.Reason)
			}
			for _, note := range t.Notes {
				s.Log("note: %s: %s", t.Topic, note)
			}
			lines = append(lines, statusLine(t))
		}
		var result any = all
		if len(all) == 0 {
			s.Log("no topic has an Iceberg table: set %s on a topic", config.IcebergModeKey)
		} else if topic != "" {
			result = all[0]
		}
		return cmp.Or(ctx.Err(), s.ShowInFull(result,
			[]string{"TOPIC", "STATE", "LAG", "BAD-RECORDS", "COMPLETE-THROUGH", "LOCATION"}, lines), err)
	})
}

func statusLine(t *manage.Status) []string {
	lag, through := int64(-1), int64(-1)
	if len(t.Partitions) > 0 {
		lag = t.Lag()
	}
	if t.CompleteThrough != nil {
		through = *t.CompleteThrough
	}
	return []string{t.Topic, t.State, subcommand.Number(lag), fmt.Sprint(t.BadRecords), subcommand.Timestamp(through),
		t.Location}
}

func verify() subcommand.Command {
	cmd := &cobra.Command{Use: "verify TOPIC", Short: "Compare the rows of a table with the records of its topic",
		Long: "Make a broker compare every row with the retained log. It ignores differences that compaction, " +
			"retention or odradek iceberg resume explains. If another engine has deleted or updated rows, it " +
			"counts the missing and altered rows from before that statement as edited. It cannot tell them from lost " +
			"rows, so state their number with --edited. --timeout does not limit the comparison.\n\n" +
			"The exit code is 10 if more rows are edited, if any other row is missing, repeated or altered, or if " +
			"the comparison is incomplete.",
		Example: "  odradek iceberg verify orders", Args: cobra.ExactArgs(1),

		Annotations: cmdclass.Routine.Annotations()}
	edited := cmd.Flags().Uint64("edited", 0, "number of rows that your statements have deleted or updated")
	return onTopic(cmd, func(ctx context.Context, s *subcommand.Session, topic string) error {
		var partitions []manage.Comparison
		whole, err := manage.Run(ctx, s.Client, icebergmsg.Verify, topic, &partitions)
		if err != nil {
			return err
		}
		var lines [][]string
		for _, c := range partitions {
			var findings []string
			if c.FirstDifference != nil {
				findings = append(findings, fmt.Sprintf("differs at %d: %s", *c.FirstDifference, c.Difference))
			}
			if c.Incomplete != "" {
				findings = append(findings, "incomplete: "+c.Incomplete)
			}
			problem := strings.Join(findings, "; ")
			if problem != "" && err == nil {
				err = subcommand.Unmetf("the table does not match %s-%d (%s)", topic, c.Partition, problem)
			}
			lines = append(lines, []string{topic, fmt.Sprint(c.Partition), fmt.Sprint(c.From), fmt.Sprint(c.To),
				cmp.Or(problem, "equal") + describeEdits(c)})
		}
		err = cmp.Or(err, checkEdits(partitions, *edited))
		return s.Show(whole, []string{"TOPIC", "PARTITION", "FROM", "TO", "RESULT"}, lines, err)
	})
}

// checkEdits returns an error if more rows count as edited than the user has accounted for.
func checkEdits(partitions []manage.Comparison, expected uint64) error {
	var found uint64
	for _, c := range partitions {
		found += uint64(c.Edited)
	}
	if found <= expected {
		return nil
	}
	return subcommand.Unmetf("rows that are missing or altered: %d, of which --edited accounts for %d; if the "+
		"statements of another engine have changed them, pass the number of changed rows as --edited", found, expected)
}

func describeEdits(c manage.Comparison) string {
	if c.FirstEdited == nil {
		return ""
	}
	return fmt.Sprintf("; edited rows: %d, the first at %d", c.Edited, *c.FirstEdited)
}

func resume() subcommand.Command {
	cmd := &cobra.Command{Use: "resume TOPIC", Short: "Resume a stopped table after a restore or a failover",
		Long: "Print the difference between a stopped table and its topic, and start the table's next generation. " +
			"Each partition continues after the last record that both have, or else at the log start. No row is " +
			"deleted. Do not run this command on a clone, which would take the table over from the original.",
		Example: "  odradek iceberg resume orders --dry-run\n  odradek iceberg resume orders --yes",
		Args:    cobra.ExactArgs(1), Annotations: cmdclass.Destructive.Annotations()}
	dryRun := cmd.Flags().Bool("dry-run", false, "print the difference without changing the table")
	yes := cmd.Flags().BoolP("yes", "y", false, "resume without a prompt")
	return onTopic(cmd, func(ctx context.Context, s *subcommand.Session, topic string) error {
		action := icebergmsg.PlanResume
		if *yes && !*dryRun {
			action = icebergmsg.Resume
		}
		var plan manage.Plan
		whole, err := manage.Run(ctx, s.Client, action, topic, &plan)
		if err != nil {
			return err
		}
		if err := showPlan(s, topic, whole, &plan); err != nil || plan.Reason == "" {
			return err
		}
		summary := fmt.Sprintf("the table of %s would continue with generation %d", topic, plan.Generation)
		if *dryRun {
			s.Log("dry run: %s", summary)
			return nil
		}
		if !*yes {
			if err := s.Confirm(ctx, summary); err != nil {
				return err
			}
			if _, err := manage.Run(ctx, s.Client, icebergmsg.Resume, topic, &plan); err != nil {
				return err
			}
		}
		s.Log("the table of %s continues with generation %d", topic, plan.Generation)
		return nil
	})
}

func showPlan(s *subcommand.Session, topic string, asJSON any, plan *manage.Plan) error {
	if plan.Reason == "" {
		s.Log("the table of %s is not stopped, so nothing was changed", topic)
	} else {
		s.Log("the table of %s has stopped: %s", topic, plan.Reason)
	}
	for _, warning := range plan.Warnings {
		s.Log("odradek: warning: %s", warning)
	}
	if len(plan.Warnings) > 0 {
		s.Log("odradek: check those offsets among the rows with _kafka_generation %d, or start a new table with "+
			"odradek.iceberg.table", plan.Generation)
	}
	var lines [][]string
	for _, p := range plan.Partitions {
		var line []string
		for _, n := range []int64{p.Partition, p.Previous, p.Start, p.End, p.LastShared, p.Next} {
			line = append(line, subcommand.Number(n))
		}
		lines = append(lines, line)
	}
	return s.Show(asJSON, []string{"PARTITION", "TABLE-END", "LOG-START", "LOG-END", "LAST-SHARED", "NEXT"}, lines, nil)
}
