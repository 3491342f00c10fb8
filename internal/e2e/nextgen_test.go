package e2e

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/testkit/need"
)

// TestGroupsNextGen is TestGroups with the consumer group protocol (KIP-848), in which the coordinator computes the
// assignment.

func TestGroupsNextGen(t *testing.T) {
	for _, client := range []string{"ours", "franz-go", "confluent-kafka-go"} {
		t.Run(client, func(t *testing.T) { testMemberFailures(t, client, client, client, "protocol=consumer") })
	}
}

func TestOutsideGroupsNextGen(t *testing.T) {
	need.Long(t)
	t.Run("java", func(t *testing.T) { testMemberFailures(t, "java", "java", "java", "protocol=consumer") })
	t.Run("mixed", func(t *testing.T) {
		testMemberFailures(t, "java", "franz-go", "confluent-kafka-go", "protocol=consumer")
	})
}

// TestGroupsNextGenKeep checks that a joining member gets half of the partitions, while the existing member keeps
// consuming the other half without interruption.
func TestGroupsNextGenKeep(t *testing.T) {
	for _, client := range []string{"ours", "franz-go", "confluent-kafka-go"} {
		t.Run(client, func(t *testing.T) { checkCooperative(t, client, "protocol=consumer") })
	}
}

func TestOutsideGroupsNextGenKeep(t *testing.T) {
	need.Long(t)
	for _, client := range []string{"java", "confluent-kafka"} {
		t.Run(client, func(t *testing.T) { checkCooperative(t, client, "protocol=consumer") })
	}
}

// TestOutsideKafkaNextGenKeep logs the pauses of retained partitions on Apache Kafka, for comparison.
func TestOutsideKafkaNextGenKeep(t *testing.T) {
	need.Long(t)
	for _, client := range []string{"franz-go", "confluent-kafka-go", "java"} {
		t.Run(client, func(t *testing.T) {
			address, c, stopWriting := startGroupKafka(t, "shared")
			checkCooperativeAt(t, address, c, stopWriting, client, "protocol=consumer")
		})
	}
}

// TestGroupsPattern subscribes with a pattern, which the coordinator matches.
func TestGroupsPattern(t *testing.T) {
	testMemberFailures(t, "ours", "franz-go", "confluent-kafka-go", "protocol=consumer", "pattern=^sh.*d$")
}

func TestOutsideGroupsPattern(t *testing.T) {
	need.Long(t)
	testMemberFailures(t, "java", "confluent-kafka", "java", "protocol=consumer", "pattern=^sh.*d$")
}

// checkConsumerProtocol checks that all members use the consumer protocol.
func (g *groupChecker) checkConsumerProtocol(c *kgo.Client) {
	g.t.Helper()
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{g.group}
	resp, err := req.RequestWith(g.t.Context(), c)
	if err != nil {
		g.t.Fatal(err)
	}
	if d := resp.Groups[0]; d.ErrorCode != 0 || len(d.Members) != len(g.members) {
		g.t.Fatalf("unexpected group description: %+v", d)
	}
}

// TestOutsideProtocolChanges restarts five members one by one under load, first with the consumer protocol and then
// with the classic one. No record may be skipped, and every member must start at a committed offset. It logs the
// longest pause on Odradek and on Apache Kafka.
func TestOutsideProtocolChanges(t *testing.T) {
	need.Long(t)
	t.Run("odradek", func(t *testing.T) {
		n, stopWriting := startGroupNode(t, "shared")
		testRollingProtocolChange(t, n.address, client(t, n), stopWriting)
	})
	t.Run("Apache Kafka", func(t *testing.T) {
		address, c, stopWriting := startGroupKafka(t, "shared")
		testRollingProtocolChange(t, address, c, stopWriting)
	})
}

func testRollingProtocolChange(t *testing.T, address string, c *kgo.Client, stopWriting func()) {
	t.Helper()
	g := newGroupChecker(t, []string{address}, "shared", "rolling")
	var all []*member
	for range 5 {
		all = append(all, g.join("java"))
	}
	g.awaitReads(all...)
	g.awaitAllPartitions(groupPartitions, all...)
	g.resetPause()
	stopWatchingOwners := watchOwners(t, c, "shared", "rolling")
	for _, options := range [][]string{{"protocol=consumer"}, nil} {
		for i := range all {
			all[i].kill()
			all[i] = g.join("java", options...)
			g.awaitReads(all[i])
		}
		g.awaitAllPartitions(groupPartitions, all...)
		if kind := g.protocol(c); (kind == "consumer") != (options != nil) {
			t.Errorf("after a restart with %v, the group uses the %s protocol", options, kind)
		}
	}
	t.Logf("a partition paused for at most %d ms, and had no owner for at most %d ms", g.longestPause().Milliseconds(),
		stopWatchingOwners().Milliseconds())
	stopWriting()
	g.finish(c, true)
}

// protocol returns the group's type from ListGroups.
func (g *groupChecker) protocol(c *kgo.Client) string {
	g.t.Helper()
	req := kmsg.NewPtrListGroupsRequest()
	resp, err := req.RequestWith(g.t.Context(), c)
	if err != nil {
		g.t.Fatal(err)
	}
	for _, o := range resp.Groups {
		if o.Group == g.group {
			return o.GroupType
		}
	}
	return "no"
}
