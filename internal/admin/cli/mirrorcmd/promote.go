package mirrorcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/core/mirror"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/services/mirroring"
)

func promote(read ReadSource) subcommand.Command {
	cmd := &cobra.Command{Use: "promote NAME", Short: "Make mirrored topics writable without losing records",
		Long: "Compare all copied records with the source's, and fail with exit code 10 if they differ. " +
			"Wait until the source's log ends and committed offsets have been constant for --idle, no transaction " +
			"is open, and the mirror has all records and offsets. Then make the topics writable. Without --topic, " +
			"the mirror also stops copying new topics and ACLs.\n\n" +
			"If the wait exceeds --timeout, the topics stay read-only, and the exit code is 10.",
		Example: "  odradek mirror promote east --source east.properties",
		Annotations: cmdclass.Destructive.Annotations(Waits,
			"time limit for the wait; progress extends only the default")}
	from, topics, idle := &sourceFlag{read: read}, topicFlag{}, time.Duration(0)
	cmdclass.WithDryRun(cmd)
	from.add(cmd)
	topics.add(cmd, "promote")
	cmd.Flags().Var(quantity.DurationFlag(&idle, 10*time.Second), "idle", "time for which the source must be unchanged")
	skipVerify := cmd.Flags().Bool("skip-verify", false,
		"do not compare the records, which shortens the cutover if odradek mirror verify has just passed")
	return commandWithMirrorName(cmd, func(ctx context.Context, s *subcommand.Session, name string) error {
		limit := waitLimit(s)
		if timeout := cmp.Or(limit.Total, limit.Stall); idle < 0 || timeout > 0 && int64(idle) >= timeout {
			return subcommand.Usagef("invalid --idle %v: it must be at least 0 and shorter than --timeout", idle)
		}
		if err := topics.check(); err != nil {
			return err
		}
		source, err := from.connect()
		if err != nil {
			return err
		}
		defer source.Close()
		if cmdclass.IsDryRun(cmd) {
			return previewPromotion(ctx, s, name, topics)
		}
		var result *mirroring.Status
		err = run(ctx, s, source, func(m *mirroring.Session) (err error) {
			result, err = mirroring.Promote(m, mirroring.Promotion{Name: name, Topics: topics, Idle: int64(idle),
				Limit: limit, Verify: !*skipVerify})
			return err
		})
		if result == nil {
			return err
		}
		return cmp.Or(showOne(s, result), err)
	})
}

func previewPromotion(ctx context.Context, s *subcommand.Session, name string, patterns []string) error {
	current, err := describe(ctx, s, name)
	if err != nil {
		return err
	}
	var names []string
	for _, t := range current.Topics {
		if t.ReadOnly && (len(patterns) == 0 || mirror.MatchesTopic(patterns, t.Name)) {
			names = append(names, t.Name)
		}
	}
	s.Log("dry run: would wait until the source is idle and fully copied, and then make these topics writable: %s",
		cmp.Or(strings.Join(names, ", "), "none"))
	return showOne(s, current)
}

func failover() subcommand.Command {
	cmd := &cobra.Command{Use: "failover NAME", Short: "Make mirrored topics writable without the source",
		Long: "Print the recovery point and the open transactions, ask for confirmation, abort these transactions, " +
			"and make the topics writable. Records and offsets after the recovery point may be missing, and a " +
			"transaction after it can be committed in one partition and aborted in another. Without --topic, the " +
			"mirror also stops copying new topics and ACLs.",
		Example: "  odradek mirror failover east --dry-run\n  odradek mirror failover east --yes",

		Annotations: cmdclass.Destructive.Annotations()}
	var topics topicFlag
	var confirm confirmation
	topics.add(cmd, "make writable")
	confirm.add(cmd)
	return commandWithMirrorName(cmd, func(ctx context.Context, s *subcommand.Session, name string) error {
		if err := topics.check(); err != nil {
			return err
		}
		current, err := describe(ctx, s, name)
		if err != nil {
			return err
		}
		summary, changes := failoverPlan(s, current, topics)
		logged := current.Gaps
		logGaps(s, logged)
		if confirm.dryRun {
			s.Log("dry run: %s", summary)
			return showOne(s, current, logged...)
		}
		if changes {
			if err := confirm.ask(ctx, s, summary); err != nil {
				return err
			}
		}
		if err := run(ctx, s, nil, func(m *mirroring.Session) (err error) {
			current, err = mirroring.Failover(m, name, topics)
			return err
		}); err != nil {
			return err
		}
		return showOne(s, current, logged...)
	})
}

// failoverPlan prints what a failover may lose. It returns a summary, and whether any topic is still read-only.
func failoverPlan(s *subcommand.Session, m *mirroring.Status, patterns []string) (summary string, changes bool) {
	topics, open := 0, 0
	s.Log("recovery point: %s", timestamp(m.RecoveryPoint))
	for i := range m.Topics {
		t := &m.Topics[i]
		if !t.ReadOnly || len(patterns) > 0 && !mirror.MatchesTopic(patterns, t.Name) {
			continue
		}
		if topics++; timestamp(t.RecoveryPoint) != timestamp(m.RecoveryPoint) {
			s.Log("topic %s (%s) has an earlier recovery point: %s", t.Name, t.State, timestamp(t.RecoveryPoint))
		}
		for _, p := range t.Partitions {
			if open += int(p.OpenTransactions); p.OpenTransactions > 0 {
				s.Log("%s-%d has %s", t.Name, p.Partition, plural(int(p.OpenTransactions), "open transaction"))
			}
		}
	}
	return fmt.Sprintf("the failover makes %s writable and aborts %s; what the source has written since the recovery "+
		"point may be missing", plural(topics, "topic"), plural(open, "open transaction")), topics > 0
}
