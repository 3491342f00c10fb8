package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"odradek/internal/testkit/testcluster"
)

// mirrorCheck passes two clusters that mirror each other between the current build and an earlier release. Its methods
// do nothing after the first error.
type mirrorCheck struct {
	dir, program string
	east, west   *node
	westBrokers  []*node           // the other nodes of west
	values       map[string]string // the expected records of each topic
	err          error
}

// checkMirror tests format 3. Each side must continue the topics that the other has copied or promoted. Both clusters
// can assign the same producer IDs, so a record is lost if a promoted topic remembers the source's producers.
func checkMirror(ctx context.Context, r *run) error {
	old, errOld := r.released.program(ctx, ".")
	current, errNew := r.today.program(ctx, ".")
	if err := errors.Join(errOld, errNew); err != nil {
		return err
	}
	for i, c := range []struct {
		name      string
		westNodes int
		run       func(*mirrorCheck)
	}{
		{"upgrade", 1, func(m *mirrorCheck) { m.begin(ctx, old); m.finish(ctx, current) }},
		{"rollback", 1, func(m *mirrorCheck) { m.begin(ctx, current); m.finish(ctx, old) }},
		{"crash and rollback", 1, func(m *mirrorCheck) { m.crashAndRollBack(ctx, current, current, old) }},
		{"upgrade, crash and rollback", 1, func(m *mirrorCheck) { m.crashAndRollBack(ctx, old, current, old) }},
		{"upgraded controller", 2, func(m *mirrorCheck) { m.promoteDuringUpgrade(ctx, current, old, current) }},
		{"upgraded broker", 2, func(m *mirrorCheck) { m.promoteDuringUpgrade(ctx, old, current, current) }},
	} {
		if !r.latest && c.name != "upgrade" {
			continue
		}
		m := &mirrorCheck{dir: filepath.Join(r.work, fmt.Sprint("mirror", i)), values: map[string]string{}}
		nodes := append(m.newCluster("east", 1), m.newCluster("west", c.westNodes)...)
		if m.err != nil {
			return m.err
		}
		m.east, m.west, m.westBrokers = nodes[0], nodes[1], nodes[2:]
		c.run(m)
		nodes.Kill()
		if m.err != nil {
			r.broken("mirror", "%s: %v", c.name, m.err)
		}
	}
	return nil
}

func (m *mirrorCheck) newCluster(name string, size int) testcluster.Cluster {
	var voters []int
	if size > 1 {
		voters = []int{1}
	}
	nodes, err := testcluster.Processes("", testcluster.Config{Nodes: size, Voters: voters,
		Dir:       filepath.Join(m.dir, name),
		ClusterID: name + strings.Repeat("A", 18), Settings: []string{"mirror.sources.dir=" + m.dir,
			"mirror.sync.interval.ms=200", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0"}})
	if err != nil {
		m.err = err
		return nil
	}
	m.err = errors.Join(m.err, os.MkdirAll(m.dir, 0o755),
		os.WriteFile(filepath.Join(m.dir, name+".properties"), []byte("bootstrap.servers="+nodes[0].Clients), 0o600))
	return nodes
}

// begin leaves one topic that is promoted, and one that is being copied.
func (m *mirrorCheck) begin(ctx context.Context, program string) {
	m.serve(ctx, program)
	m.run(ctx, m.east, "topic create promoted copying -p 1")
	m.produce(ctx, m.east, "promoted", "copying", "copying")
	m.run(ctx, m.east, "consume copying --group g --from earliest -n 1")
	m.run(ctx, m.west, "mirror create east --topic *")
	m.run(ctx, m.west, "mirror status east --wait")
	m.run(ctx, m.west, "mirror promote east --topic promoted --source east.properties --idle 100ms")
	if m.err == nil {
		m.err = endAll(syscall.SIGTERM, m.east, m.west)
	}
}

// finish completes the migration, and fails back.
func (m *mirrorCheck) finish(ctx context.Context, program string) {
	m.serve(ctx, program)
	m.produce(ctx, m.west, "promoted")
	m.produce(ctx, m.east, "copying")
	m.promote(ctx, m.west, "east")
	m.expect(ctx, m.west, "consume copying --group g -n 1", "1\n")
	m.run(ctx, m.east, "mirror create west --topic *")
	m.run(ctx, m.east, "mirror rejoin west --source west.properties --save saved --yes")
	m.promote(ctx, m.east, "west")
	m.expect(ctx, m.east, "consume copying --group g -n 1", "2\n")
}

func (m *mirrorCheck) promote(ctx context.Context, n *node, source string) {
	m.run(ctx, n, "mirror promote "+source+" --idle 100ms --source "+source+".properties")
	m.run(ctx, n, "mirror verify --source "+source+".properties")
	m.run(ctx, n, "mirror delete "+source)
	for _, topic := range []string{"copying", "promoted"} {
		m.produce(ctx, n, topic)
		m.expect(ctx, n, "consume "+topic+" --from earliest", m.values[topic])
	}
}

func (m *mirrorCheck) serve(ctx context.Context, program string) {
	if m.err == nil {
		m.program, m.err = program, errors.Join(serve(ctx, program, m.east), serve(ctx, program, m.west))
	}
}

// produce writes the next number to each topic, with a new idempotent producer.
func (m *mirrorCheck) produce(ctx context.Context, n *node, topics ...string) {
	for _, topic := range topics {
		m.run(ctx, n, "produce "+topic, m.nextValue(topic))
	}
}

// nextValue adds a line to the expected records of a topic, and returns it.
func (m *mirrorCheck) nextValue(topic string) string {
	value := fmt.Sprintln(strings.Count(m.values[topic], "\n"))
	m.values[topic] += value
	return value
}

func (m *mirrorCheck) expect(ctx context.Context, n *node, line, want string) {
	if got := m.run(ctx, n, line); m.err == nil && got != want {
		m.err = fmt.Errorf("odradek %s prints %q, expected %q", line, got, want)
	}
}

func (m *mirrorCheck) run(ctx context.Context, n *node, line string, input ...string) string {
	if m.err != nil {
		return ""
	}
	var log strings.Builder
	cmd := exec.CommandContext(ctx, m.program, strings.Fields(line+" --timeout 1m --bootstrap "+n.Clients)...)
	cmd.Dir, cmd.Stdin, cmd.Stderr = m.dir, strings.NewReader(strings.Join(input, "")), &log
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+m.dir)
	out, err := cmd.Output()
	if err != nil {
		m.err = fmt.Errorf("odradek %s: %w: %s", line, err, &log)
	}
	return string(out)
}
