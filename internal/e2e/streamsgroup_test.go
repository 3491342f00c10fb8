package e2e

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// fastStreamsGroupSettings are broker properties that make a streams group reassign the tasks of a killed instance as
// quickly as a classic group does.
func fastStreamsGroupSettings() []string {
	return []string{"group.streams.session.timeout.ms=6000", "group.streams.heartbeat.interval.ms=500",
		"group.streams.initial.rebalance.delay.ms=0"}
}

func propertiesFile(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// withBothProtocols runs a test once for each value of group.protocol, which it passes in a properties file.
func withBothProtocols(t *testing.T, test func(t *testing.T, properties string)) {
	for _, protocol := range []string{"classic", "streams"} {
		t.Run(protocol, func(t *testing.T) { test(t, propertiesFile(t, "group.protocol="+protocol)) })
	}
}

// switchableBroker is one node that can run either Apache Kafka or Odradek, with the same directory and address.
type switchableBroker struct {
	*testing.T
	node   *brokers.Broker
	kafka  func() *exec.Cmd
	client *kgo.Client
	app    *program
	logs   testcluster.Output
}

const (
	onKafka   = "Kafka"
	onOdradek = "Odradek"
)

func newSwitchableBroker(t *testing.T, first string) *switchableBroker {
	r, dir := &switchableBroker{T: t, app: javaProgram(t, "JavaOnce")}, t.TempDir()
	path, err := binary()
	r.check(err)
	r.node, err = brokers.StartKafka(java(t), dir, nil)
	r.check(err)
	t.Cleanup(func() {
		if r.node.End(); t.Failed() {
			t.Logf("the node:\n%s\nthe application:\n%s", tail(r.node.Said(), 3000), tail(r.logs.String(), 3000))
		}
	})
	r.kafka = r.node.Substitute
	r.node.Binary, r.node.Properties = path, filepath.Join(dir, "server.properties")
	r.client, err = kgo.NewClient(kgo.SeedBrokers(r.node.Address), kgo.MetadataMinAge(100*time.Millisecond))
	r.check(err)
	t.Cleanup(r.client.Close)
	createTopic(t, r.client, "numbers", 2)
	createTopic(t, r.client, "out", 2)
	if first != onKafka {
		r.switchTo(first)
	}
	return r
}

func (r *switchableBroker) check(err error) {
	if r.Helper(); err != nil {
		r.Fatal(err)
	}
}

func (r *switchableBroker) switchTo(broker string) {
	r.check(r.node.Stop(time.Minute))
	if r.node.Substitute = nil; broker == onKafka {
		r.node.Substitute = r.kafka
	}
	r.check(r.node.Again())
}

// launch starts an instance of the application, and returns its standard input and output.
func (r *switchableBroker) launch(properties ...string) (io.Writer, *bufio.Reader) {
	cmd := r.app.command(r.T, r.node.Address, r.TempDir(),
		propertiesFile(r.T, append(properties, "group.protocol=streams")...))
	cmd.Stderr, cmd.Cancel = &r.logs, nil // the instance runs until the end of the test
	in, _ := cmd.StdinPipe()              // StdinPipe and StdoutPipe fail only after Start
	out, _ := cmd.StdoutPipe()
	r.check(cmd.Start())
	stop := time.AfterFunc(10*time.Minute, func() { _ = cmd.Process.Kill() })
	r.Cleanup(func() {
		stop.Stop()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return in, bufio.NewReader(out)
}

// awaitStable waits until the group is stable with n members, and returns them with their active tasks.
func (r *switchableBroker) awaitStable(n int) (members []string) {
	var last any
	for ctx := deadline(r.T, 3*time.Minute); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		resp, err := (&kmsg.StreamsGroupDescribeRequest{Groups: []string{"once"}}).RequestWith(ctx, r.client)
		if last = err; err != nil || len(resp.Groups) != 1 {
			continue
		}
		if g := resp.Groups[0]; g.State != "Stable" || len(g.Members) != n {
			last = g
			continue
		}
		for _, m := range resp.Groups[0].Members {
			members = append(members, fmt.Sprint(m.MemberID, " ", m.ProcessID, " ", m.Assignment.ActiveTasks))
		}
		slices.Sort(members)
		return members
	}
	r.Fatalf("the group is not stable with %d members: %+v", n, last)
	return nil
}

// TestOutsideStreamsDirectory moves the data directory of a running streams group to the other broker and back. The
// members keep their IDs and tasks, a second instance joins the stored topology, and each record is counted once.
func TestOutsideStreamsDirectory(t *testing.T) {
	need.Long(t)
	for _, order := range [][2]string{{onKafka, onOdradek}, {onOdradek, onKafka}} {
		t.Run(order[0]+"First", func(t *testing.T) {
			r := newSwitchableBroker(t, order[0])
			counts, written := readCounts(t, []string{r.node.Address}, r.logs.String), 0
			count := func() {
				ctx := deadline(t, 3*time.Minute)
				var records []*kgo.Record
				for ; len(records) < 200; written++ {
					records = append(records, kgo.KeyStringRecord(fmt.Sprint(written%8), "x"))
					records[len(records)-1].Topic = "numbers"
				}
				r.check(r.client.ProduceSync(ctx, records...).FirstErr())
				counts.await(ctx, written)
			}
			for i, next := range []string{order[1], order[0]} {
				r.launch()
				r.awaitStable(i + 1)
				count()
				before := r.awaitStable(i + 1)
				r.switchTo(next)
				count()
				if after := r.awaitStable(i + 1); !slices.Equal(before, after) {
					t.Fatalf("the members were %q, and on %s they are %q", before, next, after)
				}
				t.Logf("on %s, %d members have kept their tasks, and %d records were counted once", next, i+1, written)
			}
		})
	}
}

// TestOutsideStreamsStart prints how long after KafkaStreams.start the first and the second instance run a task, with
// each broker's default configuration. The second instance starts as soon as the first one runs.
func TestOutsideStreamsStart(t *testing.T) {
	need.Long(t)
	for _, broker := range []string{onKafka, onOdradek} {
		t.Run(broker, func(t *testing.T) {
			r := newSwitchableBroker(t, broker)
			var starts [2]io.Writer
			var times [2]*bufio.Reader
			for i := range starts {
				starts[i], times[i] = r.launch("once.timed=true")
			}
			for i, which := range []string{"first", "second"} {
				_, err := starts[i].Write([]byte{'\n'})
				r.check(err)
				var ms int
				_, err = fmt.Fscanln(times[i], &ms)
				r.check(err)
				t.Logf("%s: the %s instance runs a task after %d ms", broker, which, ms)
			}
			r.awaitStable(2)
		})
	}
}
