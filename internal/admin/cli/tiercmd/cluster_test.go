package tiercmd_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli"
	"odradek/internal/testkit/testcluster"
)

// waitTimeout limits each wait, so that a failing test does not hang.
const waitTimeout = time.Minute

// cluster runs commands against nodes in this process.
type cluster struct {
	t     *testing.T
	nodes testcluster.LocalCluster
	dir   string // the data directory of the nodes
	store string // the directory of tier.url
	admin *clientlib.Admin
}

// start starts nodes that use the directory store as their object store. If store is empty, they use none.
func start(t *testing.T, nodes int, store string, settings ...string) *cluster {
	return startIn(t, t.TempDir(), nodes, store, settings...)
}

func startIn(t *testing.T, dir string, nodes int, store string, settings ...string) *cluster {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	set := []string{"auto.create.topics.enable=false", "offsets.topic.num.partitions=2",
		"group.initial.rebalance.delay.ms=0", "log.retention.check.interval.ms=50", "broker.session.timeout.ms=20000"}
	if store != "" {
		set = append(set, "tier.url=file://"+store, "remote.log.storage.system.enable=true", "tier.segment.bytes=4096",
			"remote.log.manager.task.interval.ms=50", "remote.log.manager.task.retry.backoff.ms=20",
			"remote.log.manager.task.retry.backoff.max.ms=100", "backup.interval.ms=3600000")
	}
	c := &cluster{t: t, dir: dir, store: store}
	c.nodes = testcluster.InProcess(t, testcluster.Config{Nodes: nodes, Dir: c.dir, Settings: append(set, settings...)})
	client, err := clientlib.New(clientlib.Config{Bootstrap: c.nodes.Node(1).Address()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	c.admin = client.Admin()
	return c
}

// exec runs a command line, and returns its exit code. FROM stands for --from with the cluster's tier.url.
func (c *cluster) exec(ctx context.Context, line, stdin string, stdout, stderr io.Writer) int {
	args := strings.Fields(strings.ReplaceAll(line, "FROM", "--from file://"+c.store))
	if !strings.HasPrefix(line, "backup list") {
		args = append(args, "--bootstrap", c.nodes.Node(1).Address())
		if !slices.Contains(args, "--timeout") {
			args = append(args, "--timeout", "60s")
		}
	}
	root := &cobra.Command{Use: "odradek", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(append(cli.Commands(), cli.Storage()...)...)
	root.SetArgs(args)
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(stdout)
	root.SetErr(stderr)
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	fmt.Fprintln(stderr, err)
	var coded interface{ ExitCode() int }
	if errors.As(err, &coded) {
		return coded.ExitCode()
	}
	return 1
}

func (c *cluster) try(line string) (code int, stdout, stderr string) {
	var out, log strings.Builder
	code = c.exec(c.t.Context(), line, "", &out, &log)
	return code, out.String(), log.String()
}

// expect runs a command, and checks its exit code and that stderr contains the text. It returns stdout.
func (c *cluster) expect(code int, text, line string) string {
	c.t.Helper()
	got, stdout, stderr := c.try(line)
	if got != code || !strings.Contains(stderr, text) {
		c.t.Fatalf("%s: exit code %d, want %d and %q\n%s%s", line, got, code, text, stdout, stderr)
	}
	return stdout
}

func (c *cluster) run(line string) string {
	c.t.Helper()
	return c.expect(0, "", line)
}

func decode[T any](c *cluster, line string) (v T) {
	c.t.Helper()
	if err := json.Unmarshal([]byte(c.run(line+" -o json")), &v); err != nil {
		c.t.Fatalf("%s: %v", line, err)
	}
	return v
}

func (c *cluster) createRestorePoint() clientlib.RestorePoint {
	c.t.Helper()
	return decode[clientlib.RestorePoint](c, "backup create")
}

// produce writes batches of ten records, each of which fills about half a segment.
func (c *cluster) produce(topic string, partition, batches int) {
	c.t.Helper()
	for i := range batches {
		var input, log strings.Builder
		for j := range 10 {
			fmt.Fprintf(&input, "%s:%d:%d:%0180d\n", topic, partition, i*10+j, time.Now().UnixNano())
		}
		line := fmt.Sprintf("produce %s --partition %d -X compression.type=none", topic, partition)
		if c.exec(c.t.Context(), line, input.String(), io.Discard, &log) != 0 {
			c.t.Fatal(log.String())
		}
	}
}

// records returns the partition, offset and value of each record, sorted.
func (c *cluster) records(topic string) []string {
	c.t.Helper()
	lines := strings.Fields(c.run("consume " + topic + ` --exit --format %p/%o/%v\n`))
	slices.Sort(lines)
	return lines
}

func (c *cluster) waitUntil(what string, reached func() bool) {
	c.t.Helper()
	for end := time.Now().Add(waitTimeout); !reached(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			_, status, log := c.try("tier status -o json")
			c.t.Fatalf("timed out waiting for %s\n%s%s", what, status, log)
		}
	}
}

type status struct {
	Topic                                                           string
	LogStart, LocalStart, TierEnd, LogEnd                           int64
	StoredBytes, PendingBytes, BorrowedBytes, LocalBytes, Partition int64
}

// waitUntilTiered waits until the first segments of a partition exist only in the object store, and no upload is
// pending.
func (c *cluster) waitUntilTiered(topic string) (s status) {
	c.t.Helper()
	c.waitUntil("tiering of "+topic, func() bool {
		list := decode[[]status](c, "tier status "+topic)
		if len(list) > 0 {
			s = list[0]
		}
		return s.LocalStart > 0 && s.LocalStart == s.TierEnd && s.PendingBytes == 0
	})
	return s
}

// findFiles returns the files below a directory whose names end with a suffix, sorted.
func findFiles(t *testing.T, dir, suffix string) (paths []string) {
	if err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, suffix) {
			paths = append(paths, path)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return paths
}

const (
	backup = "backup.enable=true"
	tiered = " -c remote.storage.enable=true -c local.retention.bytes=1"
)
