package icebergcmd_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli"
	"odradek/internal/services/iceberg/host"
	"odradek/internal/services/iceberg/manage"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

const raw = " -c odradek.iceberg.mode=raw"

// lakehouse runs nodes and their Iceberg writers in this process. Node 1 is the only controller.
type lakehouse struct {
	*testing.T
	nodes   testcluster.LocalCluster
	dir     string // of the namespace
	stops   []func()
	metrics *prometheus.Registry // of node 1
}

func start(t *testing.T, nodes int, settings ...string) *lakehouse {
	return startAdjusted(t, nodes, func(int, *runtime.Options) {}, settings...)
}

func startAdjusted(t *testing.T, nodes int, adjust func(id int, o *runtime.Options), settings ...string) *lakehouse {
	t.Parallel()
	root := t.TempDir()
	l := &lakehouse{T: t, dir: filepath.Join(root, "odradek"), metrics: prometheus.NewRegistry()}
	l.nodes = testcluster.InProcess(t, testcluster.Config{Nodes: nodes, Voters: []int{1}, Settings: append([]string{
		"iceberg.url=file://" + root, "iceberg.commit.interval.ms=200", "log.retention.check.interval.ms=50",
		"transaction.state.log.num.partitions=1", "min.insync.replicas=1", "auto.create.topics.enable=false",
		"log.cleaner.backoff.ms=50", "broker.session.timeout.ms=20000"}, settings...)}, adjust)
	for i, node := range l.nodes {
		lake, err := host.Open(node.Config())
		l.check(err)
		collector, stop, err := lake.Start(node.Node, slog.New(slog.DiscardHandler))
		l.check(err)
		l.stops = append(l.stops, stop)
		if t.Cleanup(stop); i == 0 {
			l.metrics.MustRegister(collector)
		}
	}
	return l
}

func (l *lakehouse) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l *lakehouse) clientConfig() clientlib.Config {
	return clientlib.Config{Bootstrap: l.nodes.Node(1).Address()}
}

// try runs a command, and returns its exit code, its standard output and its standard error.
func (l *lakehouse) try(line string, input ...string) (code int, stdout, stderr string) {
	var out, log testcluster.Output
	root := &cobra.Command{SilenceUsage: true}
	root.AddCommand(append(cli.Commands(), cli.Iceberg())...)
	if !strings.Contains(line, "--timeout") {
		line += " --timeout 2m"
	}
	root.SetArgs(strings.Fields(line + " --bootstrap " + l.clientConfig().Bootstrap))
	root.SetIn(strings.NewReader(strings.Join(input, "\n")))
	root.SetOut(&out)
	root.SetErr(&log)
	var coded interface{ ExitCode() int }
	if err := root.ExecuteContext(l.Context()); errors.As(err, &coded) {
		code = coded.ExitCode()
	} else if err != nil {
		code = 1
	}
	return code, out.String(), log.String()
}

func (l *lakehouse) run(line string, input ...string) string {
	l.Helper()
	code, out, log := l.try(line, input...)
	if code != 0 {
		l.Fatalf("%s: exit code %d\n%s", line, code, out+log)
	}
	return out
}

// await repeats a command until it exits with a code and prints a text.
func (l *lakehouse) await(line string, want int, text string) {
	l.Helper()
	var last string
	need.Eventually(l, fmt.Sprintf("%s exits with %d and prints %q", line, want, text), func() bool {
		code, out, log := l.try(line)
		out += log
		if out != last {
			l.Logf("%s: exit code %d\n%s", line, code, out)
		}
		last = out
		return code == want && strings.Contains(out, text)
	})
}

// expectRows waits for the table of the topic t, and verifies it.
func (l *lakehouse) expectRows(want int64) (s manage.Status) {
	l.Helper()
	l.await("iceberg status t", 0, "running")
	l.check(json.Unmarshal([]byte(l.run("iceberg status t --wait -o json")), &s))
	if l.await("iceberg verify t", 0, "equal"); s.Rows != want || s.Lag() != 0 {
		l.Fatalf("got %+v, want %d rows", s, want)
	}
	return s
}

// block makes the store fail for a table that does not exist yet.
func (l *lakehouse) block(table string) (unblock func()) {
	path := filepath.Join(l.dir, table)
	l.check(errors.Join(os.MkdirAll(l.dir, 0o755), os.WriteFile(path, nil, 0o600)))
	return func() { l.check(os.Remove(path)) }
}

func (l *lakehouse) gauge(name string) (sum float64) {
	families, err := l.metrics.Gather()
	l.check(err)
	for _, f := range families {
		for _, m := range f.Metric {
			if f.GetName() == "odradek_iceberg_"+name {
				sum += m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

// awaitLocalStart waits until node 1 has deleted the local records of the topic t below an offset.
func (l *lakehouse) awaitLocalStart(offset int64) {
	l.Helper()
	need.Eventually(l, "retention applies", func() bool {
		look, err := l.nodes.Node(1).Inspect(l.Context())
		l.check(err)
		for _, p := range look.Partitions {
			if p.Topic == "t" {
				return int64(p.LocalStart) >= offset
			}
		}
		return false
	})
}
