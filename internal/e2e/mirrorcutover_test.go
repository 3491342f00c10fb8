package e2e

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// listedClients are the clients of docs/develop/clients.md, and Odradek's own.
var listedClients = []string{"franz-go", "sarama", "kafka-go", "confluent-kafka-go", "confluent-kafka", "kcat", "java",
	"kafkajs", "kafka-python", "aiokafka", "ours"}

// cutover moves the consumer group of one client between two clusters.
type cutover struct {
	t           *testing.T
	client, dir string
	nodes       map[string]*testcluster.Node
	end         int64 // the number of records so far
}

func (c *cutover) start(name string) {
	path, err := binary()
	if err != nil {
		c.t.Fatal(err)
	}
	nodes, err := testcluster.Processes(path, testcluster.Config{Nodes: 1, Dir: filepath.Join(c.dir, name),
		ClusterID: name + strings.Repeat("A", 18), Settings: []string{"mirror.sources.dir=" + c.dir,
			"mirror.sync.interval.ms=200", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0",
			"group.min.session.timeout.ms=1000"}})
	if err == nil {
		c.t.Cleanup(nodes.Kill)
		file := filepath.Join(c.dir, name+".properties")
		err = os.WriteFile(file, []byte("bootstrap.servers="+nodes[0].Clients), 0o600)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	c.nodes[name] = nodes[0]
	c.restart(name)
}

func (c *cutover) restart(name string) { (&node{Node: c.nodes[name], t: c.t}).run() }

// run runs commands on a cluster, with five lines as their input. It returns the output of the last one.
func (c *cutover) run(on string, lines ...string) (output string) {
	c.t.Helper()
	for _, line := range lines {
		cmd := exec.CommandContext(c.t.Context(), c.nodes[on].Binary,
			strings.Fields(line+" --timeout 1m --config "+on+".properties")...)
		cmd.Dir, cmd.Stdin = c.dir, strings.NewReader("1\n2\n3\n4\n5\n")
		out, err := cmd.CombinedOutput()
		if output = string(out); err != nil {
			c.t.Fatalf("%s on %s: %v\n%s", line, on, err, out)
		}
	}
	return output
}

func (c *cutover) produce(on string) {
	c.run(on, "produce orders")
	c.end += 5
}

// consume checks that the client receives exactly the five records that its group has left, waits at the log end, and
// then receives exactly five new ones. It leaves five more for the next cluster.
func (c *cutover) consume(on string) {
	c.t.Helper()
	brokers, from := []string{c.nodes[on].Clients}, c.end-5
	g := newGroupChecker(c.t, brokers, "orders", "billing")
	m := g.join(c.client)
	g.until("the client reads the old records on "+on, func() bool { return m.count >= 5 })
	c.produce(on)
	g.until("the client reads the new records on "+on, func() bool { return m.count >= 10 })
	g.mu.Lock()
	got, count := slices.Sorted(maps.Keys(g.read[0])), m.count
	g.mu.Unlock()
	if count != 10 || len(got) != 10 || got[0] != from || got[9] != c.end-1 {
		c.t.Fatalf("on %s, the client got %d records at %v, want %d to %d", on, count, got, from, c.end-1)
	}
	need.Eventually(c.t, "the group has no lag", func() bool {
		return strings.Contains(c.run(on, "group describe billing"), fmt.Sprintf("\t%d\t%[1]d\t0", c.end))
	})
	m.kill()
	c.produce(on)
}

// TestMirrorCutover follows the procedures of docs/operations/mirroring.md with each client: a migration from east to
// west, and then a failover to east and a failback.
func TestMirrorCutover(t *testing.T) {
	need.Long(t)
	for _, client := range listedClients {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			memberProgram(t, client)
			c := &cutover{t: t, client: client, dir: t.TempDir(), nodes: map[string]*testcluster.Node{}}
			c.start("east")
			c.start("west")
			c.run("east", "topic create orders -p 1")
			c.produce("east")
			c.consume("east")

			promote := []string{"mirror status east --wait", "mirror verify --source east.properties",
				"mirror promote east --source east.properties --idle 200ms", "mirror delete east"}
			c.run("west", "mirror create east --topic *")
			c.run("west", promote...)
			c.consume("west")

			c.awaitEmptyGroup("east")
			c.run("east", "mirror create west --topic *", "mirror rejoin west --source west.properties --save a --yes",
				"mirror status west --wait")
			_ = c.nodes["west"].Kill() // the restart fails if it still runs
			c.run("east", "mirror failover west --yes", "mirror delete west")
			c.consume("east")

			c.restart("west")
			c.awaitEmptyGroup("west")
			c.run("west", "mirror create east --topic *", "mirror rejoin east --source east.properties --save b --yes")
			c.run("west", promote...)
			c.consume("west")
		})
	}
}

func (c *cutover) awaitEmptyGroup(on string) {
	need.Eventually(c.t, "its member ends", func() bool { return strings.Contains(c.run(on, "group list"), "Empty") })
}
