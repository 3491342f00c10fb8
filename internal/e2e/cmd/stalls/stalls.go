// Package stalls measures produce latency during disruptive operations. Start reading at scenario.run. The operations
// are in disturb.go.
package stalls

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
)

// scenarioTimeout ends a run that hangs.
const scenarioTimeout = 10 * time.Minute

// scenario is a cluster size and the disturbances to run on it.
type scenario struct {
	nodes        int
	partitions   int
	disturbances []disturbance

	cluster *brokers.Cluster
	admin   *kadm.Client
	client  *kgo.Client // the client behind admin
	dir     string
}

// disturbance is an operation that must not stall producers.
type disturbance struct {
	name string
	do   func(*scenario, context.Context) error
}

// run starts the nodes, and produces during each disturbance. It reports whether the maximum latency exceeded that of
// an idle cluster by at most maxExtra.
func (s *scenario) run(ctx context.Context, binary, parent, only string, maxExtra time.Duration) (bool, error) {
	var err error
	if s.dir, err = os.MkdirTemp(parent, "stage"); err != nil {
		return false, err
	}
	defer os.RemoveAll(s.dir)
	places := brokers.Loopback(s.nodes, s.dir)
	if s.nodes == 1 { // send the log to a pipe that is never read
		unread, err := unreadPipe(filepath.Join(s.dir, "log"))
		if err != nil {
			return false, err
		}
		defer unread.Close()
		places[0].Enter = []string{"sh", "-c", `exec "$@" >` + unread.Name() + ` 2>&1`, "sh"}
	}
	s.cluster, err = brokers.StartCluster(binary, s.dir, places, nil)
	defer s.cluster.End()
	if err != nil {
		return false, err
	}
	if s.client, err = kgo.NewClient(kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond)); err != nil {
		return false, err
	}
	defer s.client.Close()
	s.admin = kadm.NewClient(s.client)
	s.admin.SetTimeoutMillis(120_000)
	w, err := newWriter(ctx, s)
	if err != nil {
		return false, err
	}
	defer w.end()
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(out, "%d node(s), while\tlongest\tmedian\trecords\ttook\t\n", s.nodes)
	quiet, err := w.during(ctx, func() error { return pause(ctx, 3*time.Second) })
	if err != nil {
		return false, err
	}
	quiet.print(out, "nothing else goes on")
	ok := true
	for _, d := range s.disturbances {
		selected := strings.Contains(d.name, only)
		got, err := w.during(ctx, func() error { return d.do(s, ctx) })
		if err != nil {
			_ = out.Flush()
			return false, fmt.Errorf("%s: %w", d.name, err)
		}
		if !selected { // it ran only because later disturbances need it
			continue
		}
		got.print(out, d.name)
		ok = ok && (maxExtra == 0 || got.longest <= quiet.longest+maxExtra)
	}
	return ok, out.Flush()
}

// unreadPipe creates a named pipe that is open but never read.
func unreadPipe(path string) (*os.File, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
