package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/clientlib/moves"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

func brokerCommand() *cobra.Command {
	return also(group("broker", "Manage brokers and their log directories",
		brokerDrain(), brokerUndrain(), brokerAdd(), brokerRemove(), brokerDirs(), brokerMove(), brokerDemote(),
		brokerPromote()), "brokers")
}

// parseBrokerIDs parses broker IDs that are separated by spaces or commas.
func parseBrokerIDs(given []string) (out []int32, err error) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(given, " "), ",", " ")) {
		id, err := strconv.ParseInt(word, 10, 32)
		if err != nil || id < 0 {
			return nil, usagef("invalid broker ID %q: run odradek cluster status to list the brokers", word)
		}
		if !slices.Contains(out, int32(id)) {
			out = append(out, int32(id))
		}
	}
	if len(out) == 0 && len(given) > 0 {
		return nil, usagef("expected a broker ID: run odradek cluster status to list the brokers")
	}
	return out, nil
}

// surveyBrokers parses broker IDs, surveys the cluster and checks that the brokers exist. If dir is set, exactly one
// broker must be given.
func (s *session) surveyBrokers(ctx context.Context, given []string, dir string) (*moves.Survey, []int32, error) {
	brokers, err := parseBrokerIDs(given)
	if err != nil {
		return nil, nil, err
	}
	if dir != "" && len(brokers) != 1 {
		return nil, nil, usagef("specify exactly one broker with the log directory %s", dir)
	}
	survey, err := s.mover().Survey(ctx)
	for i := 0; err == nil && i < len(brokers); i++ {
		err = notFound(survey.Known(brokers[i]))
	}
	return survey, brokers, err
}

// resolveDir returns a running broker, and the broker's own spelling of the log directory path that the user typed. The
// path is empty if typed is empty.
func resolveDir(survey *moves.Survey, broker int32, typed string) (*moves.Broker, string, error) {
	b, err := survey.Serving(broker)
	if err != nil || typed == "" {
		return b, "", err
	}
	d, err := b.Dir(typed)
	if err != nil {
		return nil, "", notFound(err)
	}
	return b, d.Path, nil
}

// printResult prints the final status line of a broker command, in a form that scripts can parse.
func (s *session) printResult(word string, brokers []int32, dir string) {
	if !s.json() {
		fmt.Fprintf(s.cmd.OutOrStdout(), "%s\t%s\n", word, strings.TrimSpace(trouble.Brokers(brokers)+" "+dir))
	}
}

func brokerDrain() *cobra.Command {
	var d drain
	cmd := withMoveFlags(&cobra.Command{
		Use: "drain ID...", Short: "Move all replicas off brokers, or out of one log directory",
		Long: "Cordon the brokers (cordoned.log.dirs) so that they get no new partitions, then reassign their " +
			"replicas to the least loaded other brokers. You can also drain a broker that is down. When the command " +
			"prints \"drained\", you can stop the broker.\n\n" +
			"If a replica cannot be moved, the command prints the reason and exits with code 1. With --dir, the " +
			"replicas in that log directory move to the other log directories of the same broker.",
		Example: `  odradek broker drain 3 --dry-run
  odradek broker drain 3 --throttle 50MB
  odradek broker drain 3 --dir /disk2/odradek`,
		Args: args(cobra.MinimumNArgs(1), "one or more broker IDs"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, &d.moveFlags, func(ctx context.Context, s *session, given []string) (err error) {
		var survey *moves.Survey
		if survey, d.Brokers, err = s.surveyBrokers(ctx, given, d.Dir); err != nil {
			return err
		}
		if d.Dir != "" {
			if _, d.Dir, err = resolveDir(survey, d.Brokers[0], d.Dir); err != nil {
				return err
			}
		}
		return d.run(ctx, s, survey)
	})
	cmd.Flags().StringVar(&d.Dir, "dir", "",
		"drain only this log directory, by moving its replicas to the broker's other log directories")
	cmd.Flags().BoolVar(&d.FewerRacks, "fewer-racks", false,
		"allow the drain to reduce the number of racks that a partition spans, if no other placement is possible")
	return cmd
}

type drain struct {
	moveFlags
	moves.Drain
}

func (d *drain) run(ctx context.Context, s *session, survey *moves.Survey) error {
	m := s.mover()
	c, err := d.Plan(ctx, m, survey)
	if err != nil {
		return err
	}
	if err := s.printPlan(ctx, &d.moveFlags, survey, c); err != nil || d.dry || c.Empty() && len(c.Stuck) > 0 {
		return errors.Join(err, stuckError(c.Stuck, "nothing was changed"))
	}
	undo := &undoFile{path: d.undo}
	d.Planned = func(survey *moves.Survey, c *moves.Change) error { return s.saveUndo(survey, c, undo) }
	if err := d.Planned(survey, c); err != nil {
		return err
	}
	if err := d.Cordon(ctx, m, survey); err != nil {
		return err
	}
	stuck := c.Stuck
	err = s.move(ctx, &d.moveFlags, survey, c, func() (err error) {
		stuck, err = d.Follow(ctx, m, c, d.rate, s.reporter())
		return err
	})
	switch {
	case err != nil:
		return err
	case len(stuck) > 0:
		if !slices.Equal(stuck, c.Stuck) {
			s.printStuck(stuck)
		}
		return stuckError(stuck,
			fmt.Sprintf("the other replicas are reassigned, and the broker stays cordoned until you run odradek "+
				"broker undrain %d",
				stuck[0].Broker))
	case !d.noWait || c.Empty():
		s.printResult("drained", d.Brokers, d.Dir)
	}
	return nil
}

// stuckError returns the error for a drain that leaves replicas behind, or nil if it leaves none.
func stuckError(stuck []balance.Stuck, rest string) error {
	if len(stuck) == 0 {
		return nil
	}
	if slices.ContainsFunc(stuck, func(s balance.Stuck) bool { return s.Why == balance.NoRack }) {
		rest += "; use --fewer-racks to allow placement in fewer racks"
	}
	return fmt.Errorf("%s cannot be moved: %s", count(int64(len(stuck)), "replica"), rest)
}

func brokerUndrain() *cobra.Command {
	var dir string
	cmd := onCluster(&cobra.Command{
		Use: "undrain ID...", Short: "Cancel the drain of brokers and let them accept new replicas again",
		Long: "Uncordon the brokers so that they accept new replicas, and cancel the reassignments that move " +
			"replicas off them. Replicas that have already moved do not return. To move replicas back, run odradek " +
			"broker add.",
		Example: `  odradek broker undrain 3
  odradek broker undrain 3 --dir /disk2/odradek`,
		Args: args(cobra.MinimumNArgs(1), "one or more broker IDs"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		survey, brokers, err := s.surveyBrokers(ctx, given, dir)
		if err != nil {
			return err
		}
		for _, id := range brokers {
			b, path, err := resolveDir(survey, id, dir)
			if err != nil {
				return err
			}
			cancelled, err := s.mover().Undrain(ctx, survey, b, path)
			if len(cancelled) > 0 {
				s.say("cancelled %s from broker %d", count(int64(len(cancelled)), "reassignment"), id)
			}
			if err != nil {
				return err
			}
			s.printResult("undrained", []int32{id}, path)
		}
		return s.removeThrottles(ctx)
	})
	cmd.Flags().StringVar(&dir, "dir", "",
		"let only this log directory accept new replicas again, instead of the whole broker")
	return cmd
}

func brokerAdd() *cobra.Command {
	var f moveFlags
	var sample time.Duration
	return sampleFlag(withMoveFlags(&cobra.Command{
		Use: "add ID...", Short: "Reassign a share of the replicas to new brokers",
		Long: "Reassign replicas from the most loaded brokers to the named brokers until the load is even. The named " +
			"brokers must be running. No replicas move between the other brokers.",
		Example: `  odradek broker add 7 --dry-run
  odradek broker add 7 8 --throttle 50MB`,
		Args: args(cobra.MinimumNArgs(1), "one or more broker IDs"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, &f, func(ctx context.Context, s *session, given []string) error {
		survey, brokers, err := s.surveyBrokers(ctx, given, "")
		if errors.Is(err, moves.ErrNotFound) {
			return fmt.Errorf("%w; a new broker appears after you start it", err)
		}
		for i := 0; err == nil && i < len(brokers); i++ {
			var b *moves.Broker
			if b, err = survey.Serving(brokers[i]); err == nil && b.Cordoned() {
				err = fmt.Errorf("broker %d is cordoned: run odradek broker undrain %d first", b.ID, b.ID)
			}
		}
		if err == nil {
			survey, err = s.surveyWithRates(ctx, sample)
		}
		if err != nil {
			return err
		}
		c := &moves.Change{Plan: balance.Add(survey.Cluster(), brokers...)}
		if err := s.executePlan(ctx, &f, survey, c); err != nil {
			return err
		}
		if c.Empty() {
			s.say("nothing to reassign: the brokers already have an even share of the replicas, or rack and disk " +
				"space limits prevent further moves")
		} else if !f.dry && !f.noWait {
			s.printResult("added", brokers, "")
		}
		return nil
	}), &sample)
}

func brokerRemove() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "remove ID...", Aliases: []string{"rm"},
		Short: "Unregister brokers that are drained and stopped",
		Long: "Unregister decommissioned brokers, so that health checks no longer report them as offline. The " +
			"command fails if a broker still has replicas or is still running. It exits with code 5 if the broker " +
			"does not exist.",
		Example: `  odradek broker drain 3
  systemctl stop odradek        # on the host of broker 3
  odradek broker remove 3`,
		Args: args(cobra.MinimumNArgs(1), "one or more broker IDs"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		survey, brokers, err := s.surveyBrokers(ctx, given, "")
		if err != nil {
			return err
		}
		q, _, _ := s.quorum(ctx) // used only for the warning below
		for _, id := range brokers {
			if s.isDryRun() {
				if err := s.mover().CheckRemoval(ctx, survey, id); err != nil {
					return err
				}
				s.would("unregister broker %d", id)
				continue
			}
			if err := s.mover().Remove(ctx, survey, id); err != nil {
				return err
			}
			s.printResult("removed", []int32{id}, "")
			if slices.ContainsFunc(q.Voters, func(v clientlib.QuorumReplica) bool { return v.ID == id }) {
				s.say("odradek: node %d is still a voter in the controller quorum: run it as a controller-only node, "+
					"or remove it with odradek quorum remove %d", id, id)
			}
		}
		return nil
	})
	return cmdclass.WithDryRun(cmd)
}
