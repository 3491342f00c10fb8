package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib/health"
)

type healthJSON struct {
	Healthy  bool          `json:"healthy"`
	Brokers  int           `json:"brokers"`
	Problems []string      `json:"problems"` // each partition by itself
	Troubles []troubleJSON `json:"troubles"` // by their causes, the worst first
}

type troubleJSON struct {
	Urgency string `json:"urgency"` // now, soon; watch: it counts as healthy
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
	}, func(ctx context.Context, s *session, _ []string) error {
		s.waits = wait
		until := time.Now().Add(s.config.client.Timeout)
		for {
			found, err := s.look(ctx)
			over := !wait || time.Now().After(until)
			switch {
			case err != nil && (over || codeOf(err) != exitUnreachable):
				return err
			case err == nil && (found.Faults() == 0 || over):
				return s.printHealth(found, partitions)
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

const healthPause = 200 * time.Millisecond

// look looks at the whole cluster. What is wrong in one place hides nothing of the others.
func (s *session) look(ctx context.Context) (*health.Report, error) {
	l := health.Looker{Client: s.client, Patience: min(s.config.client.Timeout, quorumPatience), Hidden: true}
	return l.Look(ctx)
}

func (s *session) printHealth(found *health.Report, partitions bool) error {
	out := s.cmd.OutOrStdout()
	switch {
	case s.json():
		if err := writeJSON(out, healthOf(found)); err != nil {
			return err
		}
	case found.Healthy():
		fmt.Fprintf(out, "healthy\t%s\n", count(int64(len(found.Cluster.Brokers)), "broker"))
		for i := range found.Troubles {
			s.say("odradek: %s", sentence(&found.Troubles[i]))
		}
	case terminal(out):
		drawTroubles(out, found)
	default:
		for i := range found.Troubles {
			if found.Troubles[i].Urgency != health.Watch {
				fmt.Fprintln(out, sentence(&found.Troubles[i]))
			}
		}
	}
	if partitions && !s.json() {
		for _, line := range found.Singly() {
			fmt.Fprintln(out, line)
		}
	}
	if found.Faults() > 0 {
		return errUnhealthy
	}
	return incompleteCheck(found)
}

// incompleteCheck returns an error if missing permissions prevented some checks.
func incompleteCheck(found *health.Report) error {
	if err := found.Denied(); err != nil {
		return fmt.Errorf("the check is incomplete: %w", err)
	}
	return nil
}

func healthOf(found *health.Report) healthJSON {
	told := healthJSON{Healthy: found.Healthy(), Brokers: len(found.Cluster.Brokers), Problems: []string{},
		Troubles: []troubleJSON{}}
	for i := range found.Troubles {
		t := &found.Troubles[i]
		one := troubleJSON{Urgency: t.Urgency.String(), Text: t.Text, Effect: t.Effect, Next: t.Next}
		if !t.Since.IsZero() {
			one.Since = t.Since.UTC().Format(time.RFC3339)
		}
		told.Troubles = append(told.Troubles, one)
		if t.Urgency != health.Watch {
			told.Problems = append(told.Problems, t.Text)
		}
	}
	told.Problems = append(told.Problems, found.Singly()...)
	return told
}

// sentence is a trouble on one line.
func sentence(t *health.Trouble) string {
	text := t.Text
	if t.Effect != "" {
		text += "; " + t.Effect
	}
	return text
}

// drawTroubles writes what is wrong for a person: each trouble with what follows from it below.
func drawTroubles(out io.Writer, found *health.Report) {
	fmt.Fprintf(out, "%s   as of %s\n\n", found.Summary(), found.At.Format(time.TimeOnly))
	for i := range found.Troubles {
		t := &found.Troubles[i]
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
