package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/queues"
	"odradek/internal/base/input/cmdclass"
)

func groupRedrive() *cobra.Command {
	var r queues.Redrive
	cmd := groupsFlag(onCluster(&cobra.Command{
		Use: "redrive GROUP", Short: "Republish the dead letters of a share group",
		Long: "Republish a share group's dead letters to their source partitions, or to another topic. Every group " +
			"that reads the target receives the copies. If a dead letter has no key and value, the command reads " +
			"them from the source offset.\n\nThe command stores its progress in the consumer group GROUP.redrive, " +
			"so the next run handles only newer dead letters. It exits with 1 if it had to skip any.",
		Example: "  odradek group redrive workers --dry-run\n  odradek group redrive workers --to jobs-retry",
		Args:    args(cobra.ArbitraryArgs, "a group name"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) (err error) {
		r.Group, err = oneGroup(s.cmd, given)
		if err = cmp.Or(err, rejectEmptyFlags(s.cmd, "to")); err != nil {
			return err
		}
		r.OnSkip = func(l *clientlib.Consumed, cause string) {
			s.say("odradek: skipping offset %d of %s-%d: %s", l.Offset, l.Topic, l.Partition, cause)
		}
		done, err := r.Run(ctx, s.client, s.config.client.Timeout)
		switch {
		case err != nil && done.Republished == 0:
			return err
		case r.DryRun:
			s.say("odradek: dry run: nothing was republished; all groups that read the target would receive the copies")
		case done.Republished > 0:
			s.say("odradek: all groups that read the target topic receive the copies")
		}
		if err == nil && done.Skipped > 0 {
			err = fmt.Errorf("skipped %s, which %s still contains", count(done.Skipped, "dead letter"), done.Topic)
		}
		return s.show(done, []string{"GROUP", "DEAD-LETTER-TOPIC", "REPUBLISHED", "SKIPPED"},
			[][]string{{r.Group, done.Topic, fmt.Sprint(done.Republished), fmt.Sprint(done.Skipped)}}, err)
	}))
	cmd.Flags().StringVar(&r.To, "to", "", "republish to this topic instead of the source topics")
	cmd.Flags().BoolVar(&r.DryRun, "dry-run", false, "count the dead letters without republishing them")
	return cmd
}
