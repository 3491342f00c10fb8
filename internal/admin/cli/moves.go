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
	"odradek/clientlib/moves"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/units"
)

type moveJSON struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	From      []int32 `json:"from"`
	To        []int32 `json:"to"`
	FromDir   string  `json:"fromDir,omitempty"`
	ToDir     string  `json:"toDir,omitempty"`
	Left      int64   `json:"bytesLeft"`
	Rate      int64   `json:"bytesPerSecond"` // -1 if unknown
	Seconds   int64   `json:"secondsLeft"`    // -1 if unknown
	WaitsFor  string  `json:"waitsFor,omitempty"`
	Blocked   bool    `json:"blocked"` // it cannot complete without intervention
}

// rateSample is the interval between the two surveys from which the copy rates are computed.
const rateSample = time.Second

func clusterMoves() *cobra.Command {
	var cancel, wait bool
	var throttle string
	cmd := onCluster(&cobra.Command{
		Use: "moves [TOPIC-PARTITION...]", Short: "List, cancel or throttle partition reassignments",
		Long: "List all active reassignments between brokers or log directories, including those that other tools " +
			"started. Each row shows the remaining bytes, the rate, the estimated time and what the reassignment is " +
			"waiting for. Blocked reassignments are listed first.\n\n" +
			"The command also removes throttles that odradek commands set for completed reassignments. --cancel " +
			"returns partitions to their original brokers; it does not revert completed reassignments.",
		Example: `  odradek cluster moves
  odradek cluster moves --throttle 200MB
  odradek cluster moves --wait
  odradek cluster moves --cancel orders-7`,

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, names []string) error {
		only, err := parsePartitionNames(names)
		if err != nil {
			return err
		}
		rate, err := moves.ReadThrottle(throttle)
		switch throttling := s.cmd.Flags().Changed("throttle"); {
		case err != nil:
			return usagef("--%w", err)
		case cancel && (wait || throttling):
			return usagef("--cancel cannot be combined with --wait or --throttle")
		case s.isDryRun() && !cancel:
			return usagef("--dry-run applies only to --cancel")
		case len(only) > 0 && (wait || throttling):
			return usagef("--wait and --throttle apply to all reassignments: omit the partition names")
		}
		survey, err := s.mover().Survey(ctx)
		if err == nil && s.cmd.Flags().Changed("throttle") {
			err = s.mover().Throttle(ctx, survey, rate)
		}
		switch {
		case err != nil:
			return err
		case s.isDryRun():
			return s.previewCancellation(ctx, survey, only)
		case cancel:
			return s.cancelMoves(ctx, survey, only)
		case wait:
			if err := s.mover().Wait(ctx, survey.UnderWay(), s.reporter()); err != nil {
				return err
			}
			s.say("all reassignments are complete")
			return nil
		}
		return s.showMoves(ctx, survey, only)
	})
	cmd.Flags().BoolVar(&cancel, "cancel", false,
		"cancel the reassignments of the named partitions (default: all partitions)")
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until the active reassignments are complete")
	cmd.Flags().StringVar(&throttle, "throttle", "", throttleHelp+"; off removes the throttle")
	return cmdclass.WithDryRun(cmd)
}

// parsePartitionNames parses names such as orders-7.
func parsePartitionNames(names []string) (out []clientlib.TopicPartition, err error) {
	for _, name := range names {
		name = strings.TrimSpace(name)
		at := strings.LastIndexAny(name, "-:")
		n, err := strconv.ParseInt(name[at+1:], 10, 32)
		if at < 1 || err != nil {
			return nil, usagef("invalid partition %q: expected TOPIC-PARTITION, such as orders-7", name)
		}
		if tp := (clientlib.TopicPartition{Topic: name[:at], Partition: int32(n)}); !slices.Contains(out, tp) {
			out = append(out, tp)
		}
	}
	return out, nil
}

func (s *session) showMoves(ctx context.Context, survey *moves.Survey, only []clientlib.TopicPartition) (err error) {
	var w moves.Watcher
	m := s.mover()
	list := w.Progress(ctx, m, survey)
	if len(list) > 0 {
		time.Sleep(rateSample)
		if survey, err = m.Survey(ctx); err != nil {
			return err
		}
		list = w.Progress(ctx, m, survey)
	}
	list = slices.DeleteFunc(list, func(p moves.Progress) bool {
		return len(only) > 0 && !slices.Contains(only, p.TopicPartition)
	})
	if err := s.printMoves(list); err != nil {
		return err
	}
	for i := range survey.Brokers {
		if b := &survey.Brokers[i]; b.Silent != nil {
			return fmt.Errorf("the list is incomplete, because broker %d did not report the moves between its log "+
				"directories: %w", b.ID, b.Silent)
		}
	}
	if len(list) > 0 {
		s.say("%s", moves.Sum(list))
	} else {
		s.say("no reassignments in progress")
	}
	if !s.mover().HasLeftovers(ctx, survey) {
		return nil
	}
	if err := s.removeThrottles(ctx); err != nil { // a read-only user may lack the permission
		s.say("odradek: %v", err)
	}
	return nil
}

func (s *session) printMoves(list []moves.Progress) error {
	view := []moveJSON{}
	var lines [][]string
	for _, p := range list {
		view = append(view, moveJSON{p.Topic, p.Partition, some(p.From), some(p.To), p.FromDir, p.ToDir, p.Left, p.Rate,
			p.Seconds, p.WaitsFor, p.Blocked})
		from, to, rate, left := ids(p.From), ids(p.To), s.bytes(p.Rate), known(p.Seconds)
		if p.ToDir != "" {
			from, to = inDir(p.From[0], p.FromDir), inDir(p.To[0], p.ToDir)
		}
		if terminal(s.cmd.OutOrStdout()) && p.Rate > 0 {
			rate += "/s"
		}
		if terminal(s.cmd.OutOrStdout()) && p.Seconds >= 0 {
			left = units.Seconds(float64(p.Seconds))
		}
		lines = append(lines,
			[]string{partitionName(p.Topic, p.Partition), from, to, s.bytes(p.Left), rate, left, p.WaitsFor})
	}
	if s.json() {
		return writeJSON(s.cmd.OutOrStdout(), view)
	}
	return s.showTruncated([]string{"PARTITION", "FROM", "TO", "REMAINING", "RATE", "TIME LEFT", "WAITING FOR"}, lines)
}

// removeThrottles removes the throttles of completed reassignments.
func (s *session) removeThrottles(ctx context.Context) error {
	removed, err := s.mover().RemoveThrottles(ctx)
	if err != nil {
		return fmt.Errorf("could not remove the throttles of completed reassignments: %w", err)
	}
	if removed {
		s.say("removed the throttles of completed reassignments")
	}
	return nil
}

func (s *session) cancelMoves(ctx context.Context, survey *moves.Survey, only []clientlib.TopicPartition) error {
	done, err := s.mover().Cancel(ctx, survey, only...)
	names := []string{}
	var lines [][]string
	for _, tp := range done {
		names, lines = append(names, partitionName(tp.Topic, tp.Partition)),
			append(lines, []string{partitionName(tp.Topic, tp.Partition)})
	}
	for _, tp := range only {
		if err == nil && !slices.Contains(done, tp) {
			s.say("odradek: %s is not being reassigned", partitionName(tp.Topic, tp.Partition))
		}
	}
	if err == nil && len(done)+len(only) == 0 {
		s.say("no reassignments in progress")
	}
	for i := range survey.Brokers {
		if b := &survey.Brokers[i]; len(done) > 0 && b.Cordoned() {
			s.say("broker %d is still cordoned: run odradek broker undrain %d to let it accept new replicas", b.ID,
				b.ID)
		}
	}
	return s.show(names, []string{"CANCELLED"}, lines, errors.Join(err, s.removeThrottles(ctx)))
}

func (s *session) previewCancellation(ctx context.Context, survey *moves.Survey,
	only []clientlib.TopicPartition) error {
	list := slices.DeleteFunc(new(moves.Watcher).Progress(ctx, s.mover(), survey), func(p moves.Progress) bool {
		return len(only) > 0 && !slices.Contains(only, p.TopicPartition)
	})
	s.would("cancel %s and discard the data copied so far", count(int64(len(list)), "reassignment"))
	return s.printMoves(list)
}
