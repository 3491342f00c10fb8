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

	"odradek/clientlib/balance"
	"odradek/clientlib/internal/planview"
	"odradek/clientlib/moves"
	"odradek/clientlib/units"
)

// moving are the flags of every command that moves replicas.
type moving struct {
	throttle string
	undo     string
	noWait   bool
	dry      bool

	rate int64 // of throttle
}

const movingHelp = "\n\n" +
	"The command waits for the reassignments to complete, elects the planned leaders and removes its throttles. If " +
	"you interrupt it, the brokers continue the reassignments. Run odradek cluster moves to follow them and to " +
	"remove the throttles afterwards.\n\n" +
	"Before it starts, the command saves the current assignment to an undo file. To roll back, run odradek cluster " +
	"balance --apply FILE."

const throttleHelp = "limit on reassignment traffic to and from each broker, in bytes per second, such as 50MB"

// onMoves gives a command the flags of moving.
func onMoves(cmd *cobra.Command, f *moving, run func(context.Context, *session, []string) error) *cobra.Command {
	cmd.Long += movingHelp
	cmd.Flags().StringVar(&f.throttle, "throttle", "", throttleHelp+", or off (default: "+
		units.Size(moves.LeastUsualThrottle)+", more if producers write to the moving partitions)")
	cmd.Flags().StringVar(&f.undo, "undo-file", "",
		"file in which to save the current replica assignment, so that you can roll back (default: before-TIME.json)")
	cmd.Flags().BoolVar(&f.noWait, "no-wait", false, "exit as soon as the reassignments have started")
	cmd.Flags().BoolVar(&f.dry, "dry-run", false, "print the plan without applying it")
	return onCluster(cmd, func(ctx context.Context, s *session, args []string) (err error) {
		if f.rate, err = moves.ReadThrottle(f.throttle); err != nil {
			return usagef("--%w", err)
		}
		return notFound(run(ctx, s, args))
	})
}

// chooseThrottle gives a change the usual throttle, unless the command line has said what it wants.
func (f *moving) chooseThrottle(ctx context.Context, s *session, look *moves.Survey, c *moves.Change) (err error) {
	if strings.TrimSpace(f.throttle) == "" {
		f.rate, err = s.mover().UsualThrottle(ctx, look, c)
	}
	return err
}

// notFound gives the error of what there is not its exit code.
func notFound(err error) error {
	if errors.Is(err, moves.ErrNotFound) {
		return coded{err, exitNotFound}
	}
	return err
}

func (s *session) mover() *moves.Mover {
	return &moves.Mover{Admin: s.admin(), Note: func(text string) { s.say("odradek: %s", text) }}
}

// linesShown is how many moves a person is shown; a pipe gets all.
const linesShown = 20

// someOf writes a table of which a person needs only the beginning.
func (s *session) someOf(headings []string, lines [][]string) error {
	more := len(lines) - linesShown
	if out := s.cmd.OutOrStdout(); terminal(out) && more > 0 {
		lines = lines[:linesShown]
		defer fmt.Fprintf(out, "… and %d more: use | cat or -o json to see all rows\n", more)
	}
	return s.show(nil, headings, lines, nil)
}

// bytes writes a size for a person, or as a number for a pipe.
func (s *session) bytes(n int64) string {
	if n < 0 || !terminal(s.cmd.OutOrStdout()) {
		return known(n)
	}
	return units.Size(n)
}

func named(topic string, partition int32) string { return topic + "-" + strconv.Itoa(int(partition)) }

func inDir(broker int32, dir string) string {
	if dir == "" {
		return "-"
	}
	return fmt.Sprintf("%d:%s", broker, dir)
}

// printPlan writes the moves as data, and says what they amount to at which throttle, and what cannot
// move.
func (s *session) printPlan(ctx context.Context, f *moving, look *moves.Survey, c *moves.Change) (err error) {
	if err := f.chooseThrottle(ctx, s, look, c); err != nil {
		return err
	}
	throttle := f.rate
	if s.json() {
		err = writeJSON(s.cmd.OutOrStdout(), planview.JSON(look, c, throttle))
	} else {
		err = s.drawPlan(c)
	}
	for _, warning := range c.Warnings {
		s.say("odradek: %s", warning)
	}
	s.sayStuck(c.Stuck)
	if n := len(c.Moves) + len(c.Dirs); n > 0 {
		takes := "the reassignments are not throttled: use --throttle to limit their rate"
		if throttle > 0 {
			takes = fmt.Sprintf("about %s at %s/s per broker", units.Seconds(float64(c.Takes(throttle))),
				units.Size(throttle))
		}
		if strings.TrimSpace(f.throttle) == "" {
			takes += " (change the rate with --throttle RATE or --throttle off)"
		}
		s.say("%s, %s to copy, %s", count(int64(n), "reassignment"), units.Size(c.Copied()), takes)
	}
	return err
}

func (s *session) sayStuck(list []balance.Stuck) {
	for _, stuck := range list {
		s.say("odradek: %s cannot be moved from broker %d: %v", named(stuck.Topic, stuck.Partition), stuck.Broker,
			stuck.Why)
	}
}

func (s *session) drawPlan(c *moves.Change) error {
	headings, lines := planview.Moves(c, ids, inDir, s.bytes)
	out := s.cmd.OutOrStdout()
	if err := s.someOf(headings, lines); err != nil || !terminal(out) {
		return err
	}
	if len(lines) > 0 {
		fmt.Fprintln(out)
	}
	headings = []string{"BROKER", "SIZE", "REPLICAS", "LEADERS"}
	busy := slices.ContainsFunc(c.Before, func(l balance.Load) bool { return l.Rate > 0 })
	if lines = nil; busy {
		headings = append(headings, "BYTES IN")
	}
	for i, was := range c.Before {
		is := c.After[i]
		lines = append(lines, []string{fmt.Sprint(was.Broker), becomes(units.Size(was.Bytes), units.Size(is.Bytes)),
			becomes(was.Replicas, is.Replicas), becomes(was.Leaders, is.Leaders),
			becomes(units.Size(was.Rate)+"/s", units.Size(is.Rate)+"/s")}[:len(headings)])
	}
	if len(lines) > 0 {
		defer fmt.Fprintln(out)
	}
	return s.show(nil, headings, lines, nil)
}

func becomes[T comparable](was, is T) string {
	if was == is {
		return fmt.Sprint(was)
	}
	return fmt.Sprint(was, " → ", is)
}

// carryOut prints a plan and, unless that is all that is wanted, carries it out.
func (s *session) carryOut(ctx context.Context, f *moving, look *moves.Survey, c *moves.Change) error {
	if err := s.printPlan(ctx, f, look, c); err != nil || f.dry {
		return err
	}
	if err := s.saveUndo(look, c, &undoFile{path: f.undo}); err != nil {
		return err
	}
	return s.move(ctx, f, look, c, func() error { return s.mover().Wait(ctx, c, s.reporter()) })
}

// move begins the moves of a change, and waits for their end.
func (s *session) move(ctx context.Context, f *moving, look *moves.Survey, c *moves.Change, wait func() error) error {
	if c.Empty() {
		return s.tidy(ctx) // of an earlier run, which was interrupted
	}
	goesOn := "the reassignments continue in the background: run odradek cluster moves to follow them"
	if f.rate > 0 {
		goesOn += " and to remove their throttles afterwards"
	}
	err := s.mover().Apply(ctx, look, c, f.rate)
	if errors.Is(err, moves.ErrNoThrottle) {
		err = fmt.Errorf("%w; use --throttle off to reassign without a throttle", err)
	}
	if err == nil && !f.noWait {
		err = wait()
	}
	if err == nil && f.noWait || ctx.Err() != nil {
		s.say("%s", goesOn)
	}
	return err
}

// reportPause is between two lines about how moves get on.
const reportPause = 10 * time.Second

// reporter tells who waits how it goes, and at once what stands in the way.
func (s *session) reporter() func([]moves.Progress) {
	last, told := time.Now(), map[string]bool{}
	return func(list []moves.Progress) {
		blocked := map[string]bool{}
		for _, p := range list {
			cause, _, _ := strings.Cut(p.WaitsFor, ", for ") // how long is no news
			cause, _, _ = strings.Cut(cause, ": in ")
			if p.Blocked && !blocked[cause] && !told[cause] {
				s.say("odradek: the reassignment of %s is blocked: %s", named(p.Topic, p.Partition), p.WaitsFor)
			}
			blocked[cause] = blocked[cause] || p.Blocked
		}
		if told = blocked; time.Since(last) >= reportPause && len(list) > 0 {
			last = time.Now()
			s.say("%s", moves.Sum(list))
		}
	}
}
