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
	"odradek/node/runtime/trouble"
)

func brokerCommand() *cobra.Command {
	return also(group("broker", "Drain, add and remove brokers; move replicas between their directories",
		brokerDrain(), brokerUndrain(), brokerAdd(), brokerRemove(), brokerDirs(), brokerMove()), "brokers")
}

// brokersNamed reads ids, apart or with commas between them.
func brokersNamed(given []string) (out []int32, err error) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(given, " "), ",", " ")) {
		id, err := strconv.ParseInt(word, 10, 32)
		if err != nil || id < 0 {
			return nil, usagef("%q is no id of a broker: odradek cluster status lists them", word)
		}
		if !slices.Contains(out, int32(id)) {
			out = append(out, int32(id))
		}
	}
	if len(out) == 0 && len(given) > 0 {
		return nil, usagef("want the id of a broker: odradek cluster status lists them")
	}
	return out, nil
}

// lookAt reads the ids of brokers, and looks at their cluster. One directory is that of one broker.
func (s *session) lookAt(ctx context.Context, given []string, dir string) (*moves.Survey, []int32, error) {
	brokers, err := brokersNamed(given)
	if err != nil {
		return nil, nil, err
	}
	if dir != "" && len(brokers) != 1 {
		return nil, nil, usagef("%s is a directory of one broker: name one", dir)
	}
	look, err := s.mover().Look(ctx)
	for i := 0; err == nil && i < len(brokers); i++ {
		err = notFound(look.Known(brokers[i]))
	}
	return look, brokers, err
}

// dirOf is the path of a broker's directory as the broker writes it; nothing, if none was typed.
func dirOf(look *moves.Survey, broker int32, typed string) (*moves.Broker, string, error) {
	b, err := look.Serving(broker)
	if err != nil || typed == "" {
		return b, "", err
	}
	d, err := b.Dir(typed)
	if err != nil {
		return nil, "", notFound(err)
	}
	return b, d.Path, nil
}

// verdict is the last word of a command about brokers, for scripts, too.
func (s *session) verdict(word string, brokers []int32, dir string) {
	if !s.json() {
		fmt.Fprintf(s.cmd.OutOrStdout(), "%s\t%s\n", word, strings.TrimSpace(trouble.Brokers(brokers)+" "+dir))
	}
}

func brokerDrain() *cobra.Command {
	var d drain
	cmd := onMoves(&cobra.Command{
		Use: "drain ID...", Short: "Move all replicas away from brokers, or from one of their directories",
		Long: `Keeps new partitions from brokers (cordoned.log.dirs), and moves their replicas to the emptiest others.
A broker that is down can be drained, too. When it says drained, the process may stop. What cannot move
is told with its cause, and the exit code is 1. With --dir the replicas of that directory move to the
other directories of the same broker.`,
		Example: `  odradek broker drain 3 --dry-run
  odradek broker drain 3 --throttle 50MB
  odradek broker drain 3 --dir /disk2/odradek`,
		Args: args(cobra.MinimumNArgs(1), "the ids of brokers"),
	}, &d.moving, func(ctx context.Context, s *session, given []string) (err error) {
		var look *moves.Survey
		if look, d.Brokers, err = s.lookAt(ctx, given, d.Dir); err != nil {
			return err
		}
		if d.Dir != "" {
			if _, d.Dir, err = dirOf(look, d.Brokers[0], d.Dir); err != nil {
				return err
			}
		}
		return d.run(ctx, s, look)
	})
	cmd.Flags().StringVar(&d.Dir, "dir", "", "only this log directory, into the broker's others")
	cmd.Flags().BoolVar(&d.FewerRacks, "fewer-racks", false,
		"let partitions lie in fewer racks than now, where there is no other way")
	return cmd
}

type drain struct {
	moving
	moves.Drain
}

func (d *drain) run(ctx context.Context, s *session, look *moves.Survey) error {
	m := s.mover()
	c, err := d.Plan(ctx, m, look)
	if err != nil {
		return err
	}
	if err := s.printPlan(ctx, &d.moving, look, c); err != nil || d.dry || c.Empty() && len(c.Stuck) > 0 {
		return errors.Join(err, unmovable(c.Stuck, "nothing is changed"))
	}
	undo := &undoFile{path: d.undo}
	d.Planned = func(look *moves.Survey, c *moves.Change) error { return s.saveUndo(look, c, undo) }
	if err := d.Planned(look, c); err != nil {
		return err
	}
	if err := d.Cordon(ctx, m, look); err != nil {
		return err
	}
	stuck := c.Stuck
	err = s.move(ctx, &d.moving, look, c, func() (err error) {
		stuck, err = d.Follow(ctx, m, c, d.rate, s.reporter())
		return err
	})
	switch {
	case err != nil:
		return err
	case len(stuck) > 0:
		if !slices.Equal(stuck, c.Stuck) {
			s.sayStuck(stuck)
		}
		return unmovable(stuck, fmt.Sprintf("the others do, and no new ones come until odradek broker undrain %d",
			stuck[0].Broker))
	case !d.noWait || c.Empty():
		s.verdict("drained", d.Brokers, d.Dir)
	}
	return nil
}

// unmovable is the error of a drain that leaves replicas behind.
func unmovable(stuck []balance.Stuck, rest string) error {
	if len(stuck) == 0 {
		return nil
	}
	if slices.ContainsFunc(stuck, func(s balance.Stuck) bool { return s.Why == balance.NoRack }) {
		rest += "; --fewer-racks allows fewer racks"
	}
	return fmt.Errorf("%s cannot move: %s", count(int64(len(stuck)), "replica"), rest)
}

func brokerUndrain() *cobra.Command {
	var dir string
	cmd := onCluster(&cobra.Command{
		Use: "undrain ID...", Short: "Let brokers take new replicas again",
		Long: `Lets brokers take new replicas again, and cancels the moves that take replicas away from them. What
has left stays where it is: odradek broker add gives a broker its share again.`,
		Example: `  odradek broker undrain 3
  odradek broker undrain 3 --dir /disk2/odradek`,
		Args: args(cobra.MinimumNArgs(1), "the ids of brokers"),
	}, func(ctx context.Context, s *session, given []string) error {
		look, brokers, err := s.lookAt(ctx, given, dir)
		if err != nil {
			return err
		}
		for _, id := range brokers {
			b, path, err := dirOf(look, id, dir)
			if err != nil {
				return err
			}
			cancelled, err := s.mover().Undrain(ctx, look, b, path)
			if len(cancelled) > 0 {
				s.say("%s from broker %d cancelled", count(int64(len(cancelled)), "move"), id)
			}
			if err != nil {
				return err
			}
			s.verdict("undrained", []int32{id}, path)
		}
		return s.tidy(ctx)
	})
	cmd.Flags().StringVar(&dir, "dir", "", "only this log directory")
	return cmd
}

func brokerAdd() *cobra.Command {
	var f moving
	var sample time.Duration
	return sampleFlag(onMoves(&cobra.Command{
		Use: "add ID...", Short: "Give new brokers their share of the replicas",
		Long: `Moves replicas from the fullest brokers to those that are named, until they have their share. They must
be running. Nothing is copied between the others.`,
		Example: `  odradek broker add 7 --dry-run
  odradek broker add 7 8 --throttle 50MB`,
		Args: args(cobra.MinimumNArgs(1), "the ids of brokers"),
	}, &f, func(ctx context.Context, s *session, given []string) error {
		look, brokers, err := s.lookAt(ctx, given, "")
		if errors.Is(err, moves.ErrNotFound) {
			return fmt.Errorf("%w; a new one is there when it has started", err)
		}
		for i := 0; err == nil && i < len(brokers); i++ {
			var b *moves.Broker
			if b, err = look.Serving(brokers[i]); err == nil && b.Cordoned() {
				err = fmt.Errorf("broker %d takes no replicas: odradek broker undrain %d lets it", b.ID, b.ID)
			}
		}
		if err == nil {
			look, err = s.sampled(ctx, sample)
		}
		if err != nil {
			return err
		}
		c := &moves.Change{Plan: balance.Add(look.Cluster(), brokers...)}
		if err := s.carryOut(ctx, &f, look, c); err != nil {
			return err
		}
		if c.Empty() {
			s.say("nothing to move: it has its share, or racks and room allow no more")
		} else if !f.dry && !f.noWait {
			s.verdict("added", brokers, "")
		}
		return nil
	}), &sample)
}

func brokerRemove() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "remove ID...", Aliases: []string{"rm"},
		Short: "Have the cluster forget brokers that are drained and stopped",
		Long: `Ends the registration of brokers that go for good, so that nothing misses them any more. It refuses
while one has replicas, or runs. Exit code 5: there is no such broker.`,
		Example: `  odradek broker drain 3
  systemctl stop odradek        # on its machine
  odradek broker remove 3`,
		Args: args(cobra.MinimumNArgs(1), "the ids of brokers"),
	}, func(ctx context.Context, s *session, given []string) error {
		look, brokers, err := s.lookAt(ctx, given, "")
		if err != nil {
			return err
		}
		q, _, _ := s.quorum(ctx) // only for advice
		for _, id := range brokers {
			if err := s.mover().Remove(ctx, look, id); err != nil {
				return err
			}
			s.verdict("removed", []int32{id}, "")
			if slices.ContainsFunc(q.Voters, func(v clientlib.QuorumReplica) bool { return v.ID == id }) {
				s.say("odradek: node %d is still a voter of the metadata quorum, which misses it: run it as a "+
					"controller alone, or take it out with odradek quorum remove %d", id, id)
			}
		}
		return nil
	})
}
