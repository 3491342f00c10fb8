package iceberg

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib/schema"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// hangTimeout ends a wait that hangs. No test depends on its exact value.
const hangTimeout = 3 * time.Minute

// cluster is a set of broker processes, each with a schema registry.
type cluster struct {
	t        *testing.T
	nodes    testcluster.Cluster
	registry *schema.Client
}

func startCluster(t *testing.T, size int, l *lake, settings ...string) *cluster {
	nodes, err := testcluster.Processes(binary, testcluster.Config{Nodes: size, Dir: t.TempDir(),
		Settings: slices.Concat(l.settings, []string{"iceberg.commit.interval.ms=500",
			"transaction.state.log.num.partitions=1"}, settings)})
	check(t, err)
	ports, err := freeport.Ports(size)
	check(t, err)
	var urls []string
	for i, n := range nodes {
		address := fmt.Sprint("127.0.0.1:", ports[i])
		n.Flags, urls = []string{"--set", "schema.registry.listener=" + address}, append(urls, "http://"+address)
	}
	t.Cleanup(func() {
		nodes.Kill()
		for i := 0; i < size && t.Failed(); i++ {
			t.Logf("node %d:\n%s", i+1, nodes[i].Tail())
		}
	})
	check(t, nodes.Start(t.Context(), hangTimeout))
	registry, err := schema.NewClient(schema.ClientConfig{URL: strings.Join(urls, ",")})
	check(t, err)
	return &cluster{t, nodes, registry}
}

func (c *cluster) addresses() (addresses []string) {
	for _, n := range c.nodes {
		if n.Running() {
			addresses = append(addresses, n.Clients)
		}
	}
	return addresses
}

// command runs a command of the binary, and returns all its output.
func (c *cluster) command(args ...string) (string, error) {
	out, err := exec.CommandContext(c.t.Context(), binary, append(args, "--timeout", hangTimeout.String(),
		"--bootstrap", strings.Join(c.addresses(), ","))...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("odradek %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

// run is like command, but fails the test on an error.
func (c *cluster) run(args ...string) string {
	c.t.Helper()
	out, err := c.command(args...)
	check(c.t, err)
	return out
}

// retry repeats an operation that can fail during a change of leaders.
func (c *cluster) retry(what string, operation func() error) {
	c.t.Helper()
	var last string
	need.Eventually(c.t, what, func() bool {
		err := operation()
		if err != nil && err.Error() != last {
			last = err.Error()
			c.t.Logf("waiting until %s: %s", what, last)
		}
		return err == nil
	})
}

func (c *cluster) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.addresses()...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(200*time.Millisecond))...)
	check(c.t, err)
	c.t.Cleanup(client.Close)
	return client
}

// register adds a schema and its imports to the registry, regardless of compatibility.
func (c *cluster) register(subject string, source schema.Source) (registered schema.Schema) {
	s := schema.Schema{Type: source.Type, Text: source.Text}
	for _, imported := range source.Imports {
		c.register(imported.Name, schema.Source{Type: source.Type, Text: imported.Text})
		s.References = append(s.References, schema.Reference{Name: imported.Name, Subject: imported.Name, Version: 1})
	}
	c.retry("the schema is registered", func() error {
		err := c.registry.Do(c.t.Context(), "PUT", "/config", map[string]string{"compatibility": "NONE"}, new(any))
		if err == nil {
			registered, err = c.registry.Register(c.t.Context(), subject, s, false)
		}
		return err
	})
	return registered
}
