package e2e

import (
	"slices"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

const groupPartitions = 6

// startGroupNode starts a node with short group sessions, and a producer for a topic.
func startGroupNode(t *testing.T, topic string, settings ...string) (n *node, stopWriting func()) {
	t.Helper()
	n = start(t, append([]string{"group.min.session.timeout.ms=1000", "group.initial.rebalance.delay.ms=100",
		"group.consumer.session.timeout.ms=3000", "group.consumer.heartbeat.interval.ms=300"}, settings...)...)
	createTopic(t, client(t, n), topic, groupPartitions)
	return n, startWriting(t, []string{n.address}, topic, groupPartitions)
}

// startGroupKafka is like startGroupNode, for Apache Kafka.
func startGroupKafka(t *testing.T, topic string) (address string, c *kgo.Client, stopWriting func()) {
	t.Helper()
	kafka, err := brokers.StartKafka(java(t), t.TempDir(), map[string]string{"group.min.session.timeout.ms": "1000", "group.initial.rebalance.delay.ms": "100",
		"group.consumer.session.timeout.ms": "3000", "group.consumer.min.session.timeout.ms": "3000", "group.consumer.heartbeat.interval.ms": "300", "group.consumer.min.heartbeat.interval.ms": "300"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.End)
	c, err = kgo.NewClient(kgo.SeedBrokers(kafka.Address))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	createTopic(t, c, topic, groupPartitions)
	return kafka.Address, c, startWriting(t, []string{kafka.Address}, topic, groupPartitions)
}

// testMemberFailures runs three members on one topic. It kills the first, and suspends the second for longer than its
// session timeout. The third must take over all partitions, and the second must rejoin when it resumes. No record may
// be skipped, and every member must start at a committed offset.
func testMemberFailures(t *testing.T, first, second, third string, options ...string) {
	t.Helper()
	n, stopWriting := startGroupNode(t, "shared")
	g := newGroupChecker(t, []string{n.address}, "shared", "readers")
	a, b, c := g.join(first, options...), g.join(second, options...), g.join(third, options...)
	g.awaitReads(a, b, c)
	if slices.Contains(options, "protocol=consumer") {
		g.checkConsumerProtocol(client(t, n))
	}
	a.kill()
	g.suspend(b)
	g.awaitAllPartitions(groupPartitions, c)
	b.signal(syscall.SIGCONT)
	g.until(b.name+" has a part again", func() bool { return b.count > 0 })
	g.awaitReads(b, c)
	stopWriting()
	g.finish(client(t, n), first != "kcat" && second != "kcat" && third != "kcat")
}

// TestGroups tests each client library separately.
func TestGroups(t *testing.T) {
	for _, client := range []string{"franz-go", "sarama", "kafka-go", "confluent-kafka-go", "kcat"} {
		t.Run(client, func(t *testing.T) {
			suspendedClient := client
			if client == "kafka-go" { // after resuming, it commits stale offsets in the new generation
				suspendedClient = "franz-go"
			}
			testMemberFailures(t, client, suspendedClient, client)
		})
	}
}

// TestOutsideGroups is TestGroups for the client libraries that are not written in Go.
func TestOutsideGroups(t *testing.T) {
	for _, client := range []string{"java", "kafka-python", "aiokafka", "kafkajs"} {
		t.Run(client, func(t *testing.T) {
			if client != "java" {
				need.Long(t)
			}
			testMemberFailures(t, client, client, client)
		})
	}
}

// TestOutsideMixedGroups mixes client libraries in one group. They all support the range assignor.
func TestOutsideMixedGroups(t *testing.T) {
	need.Long(t)
	for _, of := range [][3]string{{"java", "franz-go", "confluent-kafka-go"}, {"sarama", "java", "kafka-python"}, {"kcat", "aiokafka", "java"}} {
		t.Run(of[0]+" "+of[1]+" "+of[2], func(t *testing.T) { testMemberFailures(t, of[0], of[1], of[2]) })
	}
}

// TestGroupsCooperative checks that a joining member gets half of the partitions, while the existing member keeps
// consuming the other half without interruption.
func TestGroupsCooperative(t *testing.T) { checkCooperative(t, "franz-go", "assignor=cooperative") }

func TestOutsideGroupsCooperative(t *testing.T) {
	need.Long(t)
	checkCooperative(t, "java", "assignor=cooperative")
}

func checkCooperative(t *testing.T, library string, options ...string) {
	t.Helper()
	// Disable fsync, so that disk latency is not measured as a rebalance pause.
	n, stopWriting := startGroupNode(t, "shared", "log.flush.interval.messages=10000000")
	checkCooperativeAt(t, n.address, client(t, n), stopWriting, library, options...)
}

func checkCooperativeAt(
	t *testing.T, address string, c *kgo.Client, stopWriting func(), library string, options ...string,
) {
	t.Helper()
	g := newGroupChecker(t, []string{address}, "shared", "cooperative")
	a := g.join(library, options...)
	g.awaitAllPartitions(groupPartitions, a)
	g.resetMemberPauses(a)
	b := g.join(library, options...)
	g.awaitReads(a, b)
	g.until("half of the partitions have moved", func() bool { return slices.Contains(a.events, "revoked 3") })
	if slices.Contains(a.events, "revoked 6") || !slices.Contains(b.events, "assigned 3") {
		t.Errorf("the first member's events are %v, the second's %v", a.events, b.events)
	}
	g.until("the second reads all that it was given", func() bool { return len(b.last) == groupPartitions/2 })
	kept := g.partitionsKeptBy(a, b)
	b.kill()
	g.awaitAllPartitions(groupPartitions, a)
	g.mu.Lock()
	for _, p := range kept {
		t.Logf("%s %v: partition %d, which did not move, paused for at most %d ms while another member joined and died",
			library, options, p, a.maxPause[p].Milliseconds())
	}
	g.mu.Unlock()
	stopWriting()
	g.finish(c, true)
}

// TestGroupsStatic kills a static member and restarts it within its session. It must get the same partitions, and the
// other member must see no rebalance.
func TestGroupsStatic(t *testing.T) { checkStaticRejoin(t, "franz-go") }

func TestOutsideGroupsStatic(t *testing.T) {
	need.Long(t)
	checkStaticRejoin(t, "java")
}

func checkStaticRejoin(t *testing.T, library string) {
	t.Helper()
	n, stopWriting := startGroupNode(t, "shared")
	g := newGroupChecker(t, []string{n.address}, "shared", "static")
	a, b := g.join(library, "instance=a"), g.join(library, "instance=b")
	g.awaitReads(a, b)
	g.until("each has its half",
		func() bool { return lastEvent(a.events) == "assigned 3" && lastEvent(b.events) == "assigned 3" })
	before := len(a.events)
	b.kill()
	again := g.join(library, "instance=b")
	g.awaitReads(again)
	g.awaitAllPartitions(groupPartitions, a, again)
	if len(a.events) != before || lastEvent(again.events) != "assigned 3" {
		t.Errorf("the other member's events are %v, the restarted member's %v", a.events[before:], again.events)
	}
	stopWriting()
	g.finish(client(t, n), true)
}

func lastEvent(events []string) string {
	if len(events) == 0 {
		return ""
	}
	return events[len(events)-1]
}

// TestOutsideJavaGroups checks that Apache Kafka's consumer, with its default settings, resumes from its group's
// offsets.
func TestOutsideJavaGroups(t *testing.T) {
	program := javaProgram(t, "JavaGroups")
	n := start(t)
	createTopic(t, client(t, n), "t", 1)
	program.answers(t, [][2]string{
		{"assigned and sought", "[0, 1]"},
		{"assigned, from where the group was", "[2, 3]"},
		{"subscribed", "[4, 5]"},
	}, n.address)
}
