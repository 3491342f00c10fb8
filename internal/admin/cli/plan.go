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
	"odradek/clientlib/moves"
	"odradek/internal/admin/cli/planview"
	"odradek/internal/base/units"
)

// moveFlags holds the flags shared by all commands that move replicas.
type moveFlags struct {
	throttle string
	undo     string
	noWait   bool
	dry      bool

	rate int64 // the parsed throttle, in bytes per second
}

const moveHelp = "\n\n" +
	"The command waits for the reassignments to complete, elects the planned leaders and removes its throttles. If " +
	"you interrupt it, the brokers continue the reassignments. Run odradek cluster moves to follow them and to " +
	"remove the throttles afterwards.\n\n" +
	"Before it starts, the command saves the current assignment to an undo file. To roll back, run odradek cluster " +
	"balance --apply FILE."

const throttleHelp = "limit on reassignment traffic to and from each broker, in bytes per second, such as 50MB"

// withMoveFlags adds the moveFlags to a command, and sets run as its action.
func withMoveFlags(
	cmd *cobra.Command, f *moveFlags, run func(context.Context, *session, []string) error,
) *cobra.Command {
	cmd.Long += moveHelp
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

// chooseThrottle selects the default throttle for a change, unless --throttle was given.
func (f *moveFlags) chooseThrottle(ctx context.Context, s *session, survey *moves.Survey, c *moves.Change) (err error) {
	if strings.TrimSpace(f.throttle) == "" {
		f.rate, err = s.mover().UsualThrottle(ctx, survey, c)
	}
	return err
}

// notFound attaches exitNotFound to a moves.ErrNotFound error.
func notFound(err error) error {
	if errors.Is(err, moves.ErrNotFound) {
		return coded{err, exitNotFound}
	}
	return err
}

func (s *session) mover() *moves.Mover {
	return &moves.Mover{Admin: s.admin(), Note: func(text string) { s.say("odradek: %s", text) }}
}

// linesShown is the maximum number of moves printed on a terminal. Piped output is complete.
const linesShown = 20

// showTruncated prints a table, limited to linesShown rows on a terminal.
func (s *session) showTruncated(headings []string, lines [][]string) error {
	more := len(lines) - linesShown
	if out := s.cmd.OutOrStdout(); terminal(out) && more > 0 {
		lines = lines[:linesShown]
		defer fmt.Fprintf(out, "… and %d more: use | cat or -o json to see all rows\n", more)
	}
	return s.show(nil, headings, lines, nil)
}

// bytes formats a size with a unit on a terminal, and as a plain number in piped output.
func (s *session) bytes(n int64) string {
	if n < 0 || !terminal(s.cmd.OutOrStdout()) {
		return known(n)
	}
	return units.Size(n)
}

func partitionName(topic string, partition int32) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

func inDir(broker int32, dir string) string {
	if dir == "" {
		return "-"
	}
	return fmt.Sprintf("%d:%s", broker, dir)
}

// printPlan prints the moves to stdout. It prints the warnings, the replicas that cannot move, and the estimated size
// and duration to stderr.
func (s *session) printPlan(ctx context.Context, f *moveFlags, survey *moves.Survey, c *moves.Change) (err error) {
	if err := f.chooseThrottle(ctx, s, survey, c); err != nil {
		return err
	}
	throttle := f.rate
	if s.json() {
		err = writeJSON(s.cmd.OutOrStdout(), planview.JSON(survey, c, throttle))
	} else {
		err = s.printPlanTables(c)
	}
	for _, warning := range c.Warnings {
		s.say("odradek: %s", warning)
	}
	s.printStuck(c.Stuck)
	if n := len(c.Moves) + len(c.Dirs); n > 0 {
		estimate := "the reassignments are not throttled: use --throttle to limit their rate"
		if throttle > 0 {
			estimate = fmt.Sprintf("about %s at %s/s per broker", units.Seconds(float64(c.Takes(throttle))),
				units.Size(throttle))
		}
		if strings.TrimSpace(f.throttle) == "" {
			estimate += " (change the rate with --throttle RATE or --throttle off)"
		}
		s.say("%s, %s to copy, %s", count(int64(n), "reassignment"), units.Size(c.Copied()), estimate)
	}
	return err
}

func (s *session) printStuck(list []balance.Stuck) {
	for _, stuck := range list {
		s.say("odradek: %s cannot be moved from broker %d: %v", partitionName(stuck.Topic, stuck.Partition),
			stuck.Broker,
			stuck.Why)
	}
}

func (s *session) printPlanTables(c *moves.Change) error {
	headings, lines := planview.Moves(c, ids, inDir, s.bytes)
	out := s.cmd.OutOrStdout()
	if err := s.showTruncated(headings, lines); err != nil || !terminal(out) {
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
	for i, before := range c.Before {
		after := c.After[i]
		lines = append(lines,
			[]string{fmt.Sprint(before.Broker), formatChange(units.Size(before.Bytes), units.Size(after.Bytes)),
				formatChange(before.Replicas, after.Replicas), formatChange(before.Leaders, after.Leaders),
				formatChange(units.Size(before.Rate)+"/s", units.Size(after.Rate)+"/s")}[:len(headings)])
	}
	if len(lines) > 0 {
		defer fmt.Fprintln(out)
	}
	return s.show(nil, headings, lines, nil)
}

func formatChange[T comparable](before, after T) string {
	if before == after {
		return fmt.Sprint(before)
	}
	return fmt.Sprint(before, " → ", after)
}

// executePlan prints a plan and applies it, unless this is a dry run.
func (s *session) executePlan(ctx context.Context, f *moveFlags, survey *moves.Survey, c *moves.Change) error {
	if err := s.printPlan(ctx, f, survey, c); err != nil || f.dry {
		return err
	}
	if err := s.saveUndo(survey, c, &undoFile{path: f.undo}); err != nil {
		return err
	}
	return s.move(ctx, f, survey, c, func() error { return s.mover().Wait(ctx, c, s.reporter()) })
}

// move starts the moves of a change and, without --no-wait, waits for them to complete.
func (s *session) move(
	ctx context.Context, f *moveFlags, survey *moves.Survey, c *moves.Change, wait func() error,
) error {
	if c.Empty() {
		return s.removeThrottles(ctx) // left over from an interrupted run
	}
	notice := "the reassignments continue in the background: run odradek cluster moves to follow them"
	if f.rate > 0 {
		notice += " and to remove their throttles afterwards"
	}
	err := s.mover().Apply(ctx, survey, c, f.rate)
	if errors.Is(err, moves.ErrNoThrottle) {
		err = fmt.Errorf("%w; use --throttle off to reassign without a throttle", err)
	}
	if err == nil && !f.noWait {
		err = wait()
	}
	if err == nil && f.noWait || ctx.Err() != nil {
		s.say("%s", notice)
	}
	return err
}

// progressInterval is the time between two progress lines.
const progressInterval = 10 * time.Second

// reporter returns a callback that prints progress periodically, and each new cause of a blocked reassignment at once.
func (s *session) reporter() func([]moves.Progress) {
	last, reported := time.Now(), map[string]bool{}
	return func(list []moves.Progress) {
		blocked := map[string]bool{}
		for _, p := range list {
			cause, _, _ := strings.Cut(p.WaitsFor, ", for ") // ignore the duration when comparing causes
			cause, _, _ = strings.Cut(cause, ": in ")
			if p.Blocked && !blocked[cause] && !reported[cause] {
				s.say("odradek: the reassignment of %s is blocked: %s", partitionName(p.Topic, p.Partition), p.WaitsFor)
			}
			blocked[cause] = blocked[cause] || p.Blocked
		}
		if reported = blocked; time.Since(last) >= progressInterval && len(list) > 0 {
			last = time.Now()
			s.say("%s", moves.Sum(list))
		}
	}
}
