package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib/health"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

type healthJSON struct {
	Healthy  bool          `json:"healthy"`
	Brokers  int           `json:"brokers"`
	Problems []string      `json:"problems"` // includes one entry per affected partition
	Troubles []troubleJSON `json:"troubles"` // grouped by cause, most severe first
}

type troubleJSON struct {
	Urgency string `json:"urgency"` // now, soon or watch; watch counts as healthy
	Text    string `json:"text"`
	Effect  string `json:"effect,omitempty"`
	Since   string `json:"since,omitempty"` // RFC 3339
	Next    string `json:"next,omitempty"`
}

func clusterHealth() *cobra.Command {
	var wait, partitions bool
	cmd := onCluster(&cobra.Command{
		Use: "health", Short: "Check the health of a cluster and list its problems",
		Long: "Check that every broker responds, the controller quorum has a leader and its followers are connected, " +
			"no partition is offline or under-replicated, and every log directory is online and has free disk space. " +
			"With tiered storage or backup, also check the object store and the age of the backup. " +
			"Problems are grouped by cause, most severe first.\n\n" +
			"The command exits with code 10 if the cluster is not healthy, and with code 3 if no broker is " +
			"reachable. It needs the DESCRIBE permission on the cluster and on all topics. Without that, it exits " +
			"with code 4, unless it finds a problem anyway.",
		Example: `  odradek cluster health
  odradek cluster health --wait --timeout 60s     # wait until the cluster is healthy
  odradek cluster health --partitions             # list offline and under-replicated partitions
  odradek cluster health -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		s.waits = wait
		until := time.Now().Add(s.config.client.Timeout)
		for {
			check := s.checkHealthAndLag
			if wait && time.Until(until) > lagInterval { // only the last report is printed
				check = s.checkHealth
			}
			report, err := check(ctx)
			last := !wait || time.Now().After(until)
			switch {
			case err != nil && (last || codeOf(err) != exitUnreachable):
				return err
			case err == nil && (report.Faults() == 0 || last):
				return s.printHealth(report, partitions)
			}
			select {
			case <-time.After(healthPause):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	})
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until the cluster is healthy or --timeout expires")
	cmd.Flags().BoolVar(&partitions, "partitions", false, "list each offline or under-replicated partition")
	return cmd
}

const (
	healthPause = 200 * time.Millisecond
	lagInterval = 2 * time.Second
)

// checkHealth checks the whole cluster. One failed check does not prevent the others.
func (s *session) checkHealth(ctx context.Context) (*health.Report, error) {
	return s.healthChecker().Check(ctx)
}

// checkHealthAndLag is checkHealth, but takes the time to measure whether out-of-sync brokers are catching up.
func (s *session) checkHealthAndLag(ctx context.Context) (*health.Report, error) {
	checker := s.healthChecker()
	checker.LagInterval = min(s.config.client.Timeout, lagInterval)
	if !s.waits { // --wait has used up the timeout
		checker.LagLimit = min(s.config.client.Timeout, health.StallTime)
	}
	return checker.Check(ctx)
}

func (s *session) healthChecker() *health.Checker {
	return &health.Checker{Client: s.client, Patience: min(s.config.client.Timeout, quorumPatience), Hidden: true}
}

func (s *session) printHealth(report *health.Report, partitions bool) error {
	out := s.cmd.OutOrStdout()
	switch {
	case s.json():
		if err := writeJSON(out, healthOf(report)); err != nil {
			return err
		}
	case report.Healthy():
		fmt.Fprintf(out, "healthy\t%s\n", count(int64(len(report.Cluster.Brokers)), "broker"))
		for i := range report.Troubles {
			s.say("odradek: %s", formatTrouble(&report.Troubles[i]))
		}
	case terminal(out):
		printTroubles(out, report)
	default:
		for i := range report.Troubles {
			if report.Troubles[i].Urgency != health.Watch {
				fmt.Fprintln(out, formatTrouble(&report.Troubles[i]))
			}
		}
	}
	if partitions && !s.json() {
		for _, line := range report.Singly() {
			fmt.Fprintln(out, line)
		}
	}
	if report.Faults() > 0 {
		return fmt.Errorf("%w; for the steps to recover, run %s", errUnhealthy, trouble.DiagnoseCommand)
	}
	return incompleteCheck(report)
}

// incompleteCheck returns an error if missing permissions prevented some checks.
func incompleteCheck(report *health.Report) error {
	if err := report.Denied(); err != nil {
		return fmt.Errorf("the check is incomplete: %w", err)
	}
	return nil
}

func healthOf(report *health.Report) healthJSON {
	view := healthJSON{Healthy: report.Healthy(), Brokers: len(report.Cluster.Brokers), Problems: []string{},
		Troubles: []troubleJSON{}}
	for i := range report.Troubles {
		t := &report.Troubles[i]
		entry := troubleJSON{Urgency: t.Urgency.String(), Text: t.Text, Effect: t.Effect, Next: t.Next}
		if !t.Since.IsZero() {
			entry.Since = t.Since.UTC().Format(time.RFC3339)
		}
		view.Troubles = append(view.Troubles, entry)
		if t.Urgency != health.Watch {
			view.Problems = append(view.Problems, t.Text)
		}
	}
	view.Problems = append(view.Problems, report.Singly()...)
	return view
}

// formatTrouble formats a problem and its effect on one line.
func formatTrouble(t *health.Trouble) string {
	text := t.Text
	if t.Effect != "" {
		text += "; " + t.Effect
	}
	return text
}

// printTroubles prints the problems for a terminal, each followed by its effect and the next step.
func printTroubles(out io.Writer, report *health.Report) {
	fmt.Fprintf(out, "%s   as of %s\n\n", report.Summary(), report.At.Format(time.TimeOnly))
	for i := range report.Troubles {
		t := &report.Troubles[i]
		fmt.Fprintf(out, "%-9s %s\n", health.Severity(t.Urgency), t.Text)
		if t.Effect != "" {
			fmt.Fprintf(out, "%-9s %s\n", "", t.Effect)
		}
		more := ""
		if !t.Since.IsZero() {
			more = fmt.Sprintf("since %s", t.Since.Format(time.DateTime))
		}
		if t.Next != "" {
			more += map[bool]string{true: "   "}[more != ""] + "→ " + t.Next
		}
		if more != "" {
			fmt.Fprintf(out, "%-9s %s\n", "", more)
		}
	}
}
