package e2e

import (
	"slices"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
)

const groupPartitions = 6

// groupNode runs a node for groups whose sessions are short, with a topic that is written to.
func groupNode(t *testing.T, topic string, settings ...string) (n *node, enough func()) {
	t.Helper()
	n = start(t, append([]string{"group.min.session.timeout.ms=1000", "group.initial.rebalance.delay.ms=100",
		"group.consumer.session.timeout.ms=3000", "group.consumer.heartbeat.interval.ms=300"}, settings...)...)
	createTopic(t, client(t, n), topic, groupPartitions)
	return n, writeOn(t, []string{n.address}, topic, groupPartitions)
}

// groupKafka runs Apache Kafka with the same settings, topic and writer.
func groupKafka(t *testing.T, topic string) (address string, c *kgo.Client, enough func()) {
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
	return kafka.Address, c, writeOn(t, []string{kafka.Address}, topic, groupPartitions)
}

// losesMembers has three members share a topic. The first is killed, the second stops for longer than its session; the third goes on with everything, and the second joins again when it wakes. No
// record is skipped, and nobody begins where nobody has committed.
func losesMembers(t *testing.T, first, second, third string, options ...string) {
	t.Helper()
	n, enough := groupNode(t, "shared")
	g := newMembership(t, []string{n.address}, "shared", "readers")
	a, b, c := g.join(first, options...), g.join(second, options...), g.join(third, options...)
	g.reads(a, b, c)
	if slices.Contains(options, "protocol=consumer") {
		g.isNextGen(client(t, n))
	}
	a.kill()
	g.sleeps(b)
	g.readsAll(groupPartitions, c)
	b.signal(syscall.SIGCONT)
	g.until(b.name+" has a part again", func() bool { return b.count > 0 })
	g.reads(b, c)
	enough()
	g.ends(client(t, n), first != "kcat" && second != "kcat" && third != "kcat")
}

// TestGroups: each client by itself.
func TestGroups(t *testing.T) {
	for _, client := range []string{"franz-go", "sarama", "kafka-go", "confluent-kafka-go", "kcat"} {
		t.Run(client, func(t *testing.T) {
			sleeper := client
			if client == "kafka-go" { // it commits in the new generation what it had in hand before it slept, and so sets the group back
				sleeper = "franz-go"
			}
			losesMembers(t, client, sleeper, client)
		})
	}
}

// TestOutsideGroups is the same with clients that are no Go modules.
func TestOutsideGroups(t *testing.T) {
	for _, client := range []string{"java", "kafka-python", "aiokafka", "kafkajs"} {
		t.Run(client, func(t *testing.T) {
			if client != "java" {
				need.Long(t)
			}
			losesMembers(t, client, client, client)
		})
	}
}

// TestOutsideMixedGroups has clients of several makes in one group: the assignor that all know is range.
func TestOutsideMixedGroups(t *testing.T) {
	need.Long(t)
	for _, of := range [][3]string{{"java", "franz-go", "confluent-kafka-go"}, {"sarama", "java", "kafka-python"}, {"kcat", "aiokafka", "java"}} {
		t.Run(of[0]+" "+of[1]+" "+of[2], func(t *testing.T) { losesMembers(t, of[0], of[1], of[2]) })
	}
}

// TestGroupsCooperative: who joins is given a share, and the other keeps the rest all the while.
func TestGroupsCooperative(t *testing.T) { cooperates(t, "franz-go", "assignor=cooperative") }

func TestOutsideGroupsCooperative(t *testing.T) {
	need.Long(t)
	cooperates(t, "java", "assignor=cooperative")
}

func cooperates(t *testing.T, make string, options ...string) {
	t.Helper()
	// The disk's own waits are no rest that a rebalance makes.
	n, enough := groupNode(t, "shared", "log.flush.interval.messages=10000000")
	cooperatesAt(t, n.address, client(t, n), enough, make, options...)
}

func cooperatesAt(t *testing.T, address string, c *kgo.Client, enough func(), make string, options ...string) {
	t.Helper()
	g := newMembership(t, []string{address}, "shared", "cooperative")
	a := g.join(make, options...)
	g.readsAll(groupPartitions, a)
	g.restsFrom(a)
	b := g.join(make, options...)
	g.reads(a, b)
	g.until("half of the partitions have moved", func() bool { return slices.Contains(a.events, "revoked 3") })
	if slices.Contains(a.events, "revoked 6") || !slices.Contains(b.events, "assigned 3") {
		t.Errorf("the first had %v, the second %v", a.events, b.events)
	}
	g.until("the second reads all that it was given", func() bool { return len(b.last) == groupPartitions/2 })
	kept := g.keptBy(a, b)
	b.kill()
	g.readsAll(groupPartitions, a)
	g.mu.Lock()
	for _, p := range kept {
		t.Logf("%s %v: partition %d, which stayed, rested for at most %d ms while another member joined and died", make, options, p, a.rest[p].Milliseconds())
	}
	g.mu.Unlock()
	enough()
	g.ends(c, true)
}

// TestGroupsStatic: a member with an instance id is killed, and comes back within its session: it has its partitions again, and the others hear nothing of it.
func TestGroupsStatic(t *testing.T) { returns(t, "franz-go") }

func TestOutsideGroupsStatic(t *testing.T) {
	need.Long(t)
	returns(t, "java")
}

func returns(t *testing.T, make string) {
	t.Helper()
	n, enough := groupNode(t, "shared")
	g := newMembership(t, []string{n.address}, "shared", "static")
	a, b := g.join(make, "instance=a"), g.join(make, "instance=b")
	g.reads(a, b)
	g.until("each has its half", func() bool { return last(a.events) == "assigned 3" && last(b.events) == "assigned 3" })
	before := len(a.events)
	b.kill()
	again := g.join(make, "instance=b")
	g.reads(again)
	g.readsAll(groupPartitions, a, again)
	if len(a.events) != before || last(again.events) != "assigned 3" {
		t.Errorf("the one that stayed heard %v, the one that came back %v", a.events[before:], again.events)
	}
	enough()
	g.ends(client(t, n), true)
}

func last(events []string) string {
	if len(events) == 0 {
		return ""
	}
	return events[len(events)-1]
}

// TestOutsideJavaGroups has Apache Kafka's consumer go on where its group was, with all its defaults.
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
