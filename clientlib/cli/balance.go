package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib/balance"
	"odradek/clientlib/moves"
)

// sampleMost bounds --sample.
const sampleMost = time.Hour

func sampleFlag(cmd *cobra.Command, into *time.Duration) *cobra.Command {
	cmd.Flags().DurationVar(into, "sample", 10*time.Second,
		"for how long it is measured what partitions get; 0: not at all")
	return cmd
}

// sampled looks at a cluster for a while.
func (s *session) sampled(ctx context.Context, sample time.Duration) (*moves.Survey, error) {
	if sample < 0 || sample > sampleMost {
		return nil, usagef("--sample %v: want 0 to %v", sample, sampleMost)
	}
	if sample >= time.Second {
		s.say("measuring the load for %v", sample)
	}
	look, err := s.mover().LookBusy(ctx, sample)
	if err != nil {
		return nil, err
	}
	for i := range look.Brokers {
		if b := &look.Brokers[i]; b.Away() {
			s.say("odradek: broker %d is away: its partitions stay where they are", b.ID)
		}
	}
	if n := len(look.Moving); n > 0 {
		s.say("odradek: %s under way already, counted as ended: odradek cluster moves shows them",
			count(int64(n), "move"))
	}
	return look, nil
}

func clusterBalance() *cobra.Command {
	var f moving
	var apply bool
	var sample time.Duration
	cmd := onMoves(&cobra.Command{
		Use: "balance [PLAN.json]", Short: "Plan moves that make brokers equally full and busy, and carry them out",
		Long: `Prints a plan that gives brokers the same bytes, bytes a second, replicas and leaders: what moves, how
long that takes at the throttle, and what each broker has before and after. Nothing moves without --apply.
No partition comes to lie in fewer racks, and no disk gets over 85 % full.

With a file, that is the plan: one that -o json wrote, or one for kafka-reassign-partitions.`,
		Example: `  odradek cluster balance --throttle 50MB
  odradek cluster balance --apply --throttle 50MB
  odradek cluster balance -o json > plan.json
  odradek cluster balance --apply plan.json`,
		Args: args(cobra.MaximumNArgs(1), "at most the file of a plan"),
	}, &f, func(ctx context.Context, s *session, files []string) error {
		f.dry = f.dry || !apply
		var look *moves.Survey
		var c *moves.Change
		var err error
		if len(files) == 1 {
			look, c, err = s.planFrom(ctx, files[0])
		} else if look, err = s.sampled(ctx, sample); err == nil {
			c = &moves.Change{Plan: balance.Even(look.Cluster())}
		}
		if err == nil {
			err = s.carryOut(ctx, &f, look, c)
		}
		switch {
		case err != nil:
		case c.Empty() && len(files) == 1:
			s.say("nothing to move: the partitions lie as %s says", files[0])
		case c.Empty():
			s.say("nothing to move: no move would make the brokers more even by enough")
		case f.dry:
			s.say("nothing is moved yet: --apply does it")
		case !f.noWait:
			s.say("all moves have ended")
		}
		return err
	})
	cmd.Flags().BoolVar(&apply, "apply", false, "carry the plan out")
	return sampleFlag(cmd, &sample)
}

// planFrom reads the file of a plan, and holds it against the cluster.
func (s *session) planFrom(ctx context.Context, path string) (*moves.Survey, *moves.Change, error) {
	text, err := readText(path, moves.FileMost)
	if err != nil {
		return nil, nil, usage{err}
	}
	file, err := moves.ReadFile(text)
	if err != nil {
		return nil, nil, usagef("%s: %w", path, err)
	}
	look, err := s.mover().Look(ctx)
	if err != nil {
		return nil, nil, err
	}
	c, err := look.Given(file)
	if err != nil {
		return nil, nil, worded{err, path + ": " + err.Error() + "; nothing is moved"}
	}
	return look, c, nil
}
