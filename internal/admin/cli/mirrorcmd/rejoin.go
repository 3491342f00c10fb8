package mirrorcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/retention/live"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/services/mirroring"
)

func rejoin(read ReadSource) subcommand.Command {
	cmd := &cobra.Command{Use: "rejoin NAME", Short: "Save and remove diverged records, and copy the topics again",
		Long: "Turn the conflicting and stopped topics of a mirror into copies of the source. The command makes each " +
			"topic read-only, finds the first offset that differs, saves the committed records from there on to " +
			"TOPIC-PARTITION.jsonl in --save, lowers the committed offsets, and truncates the topic. A topic that " +
			"cannot be truncated is deleted and copied again. Stop this cluster's consumers first.",
		Example: "  odradek mirror rejoin west --source west.properties --save diverged --dry-run\n" +
			"  odradek mirror rejoin west --source west.properties --save diverged --yes",

		Annotations: cmdclass.Destructive.Annotations()}
	from, topics, confirm := &sourceFlag{read: read}, topicFlag{}, confirmation{}
	from.add(cmd)
	dir := cmd.Flags().String("save", "", "directory for the removed records (required)")
	topics.add(cmd, "rejoin")
	confirm.add(cmd)
	return commandWithMirrorName(cmd, func(ctx context.Context, s *subcommand.Session, name string) error {
		if *dir == "" {
			return subcommand.Usagef("--save is missing: name a directory for the records that the rejoin removes")
		}
		if err := topics.check(); err != nil {
			return err
		}
		source, err := from.connect()
		if err != nil {
			return err
		}
		defer source.Close()
		var plan *mirroring.RejoinPlan
		if err := run(ctx, s, source, func(m *mirroring.Session) (err error) {
			plan, err = mirroring.PlanRejoin(m, name, topics)
			return err
		}); err != nil {
			return err
		}
		logGaps(s, plan.Gaps)
		if err := requireUnprotected(ctx, s, plan); err != nil {
			return err
		}
		if summary := summarize(s, plan); confirm.dryRun || len(plan.Topics) == 0 {
			s.Log("nothing was changed: %s", summary)
			return showRejoin(s, plan, false)
		} else if err := confirm.ask(ctx, s, summary); err != nil {
			return err
		}
		files, err := newSaver(*dir)
		if err != nil {
			return err
		}
		defer files.discard()
		err = run(ctx, s, source, func(m *mirroring.Session) error { return mirroring.Rejoin(m, plan, files) })
		for _, path := range files.saved { // also after an error, because a retry skips the finished topics
			s.Log("saved %s", path)
		}
		if err != nil {
			return err
		}
		return showRejoin(s, plan, true)
	})
}

// summarize prints the topics that are copied again, and returns a summary of the plan.
func summarize(s *subcommand.Session, plan *mirroring.RejoinPlan) string {
	if len(plan.Topics) == 0 {
		return "the mirror has no conflicting or stopped topics"
	}
	offsets, recreated := int64(0), 0
	for _, t := range plan.Topics {
		if t.Recreate != "" {
			recreated++
			s.Log("topic %s must be deleted and copied again, because %s", t.Name, t.Recreate)
		}
		for _, p := range t.Partitions {
			offsets += int64(p.End - p.From)
		}
	}
	return fmt.Sprintf("the rejoin makes %s read-only, saves and removes %s, and deletes %s",
		plural(len(plan.Topics), "topic"), plural(offsets, "offset"), plural(recreated, "topic"))
}

func showRejoin(s *subcommand.Session, plan *mirroring.RejoinPlan, done bool) error {
	var lines [][]string
	for _, t := range plan.Topics {
		for _, p := range t.Partitions {
			action, saved := "keep", "-"
			if t.Recreate != "" {
				action = "recreate"
			} else if p.From < p.End {
				action = "truncate"
			}
			if done {
				saved = fmt.Sprint(p.Saved + p.Undecided)
			}
			lines = append(lines, []string{t.Name, fmt.Sprint(p.Partition), action, fmt.Sprint(p.From),
				fmt.Sprint(p.End), saved})
		}
	}
	return s.Show(plan, []string{"TOPIC", "PARTITION", "ACTION", "FROM", "END", "SAVED"}, lines, nil)
}

// requireUnprotected returns an error if the controller would reject the rejoin of a topic, also in a dry run.
func requireUnprotected(ctx context.Context, s *subcommand.Session, plan *mirroring.RejoinPlan) error {
	var names []string
	for _, t := range plan.Topics {
		names = append(names, t.Name)
	}
	protected, err := live.Protected(ctx, s.Client, "AlterMirror", names)
	for _, name := range names {
		if protected[name] != nil {
			return fmt.Errorf("nothing was changed, because a rejoin can truncate a topic: %w", protected[name])
		}
	}
	return err
}
