package e2e

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/checks/need"
)

// The same as TestGroups by the consumer protocol (KIP-848), in which the coordinator assigns.

func TestGroupsNextGen(t *testing.T) {
	for _, client := range []string{"ours", "franz-go", "confluent-kafka-go"} {
		t.Run(client, func(t *testing.T) { losesMembers(t, client, client, client, "protocol=consumer") })
	}
}

func TestOutsideGroupsNextGen(t *testing.T) {
	need.Long(t)
	t.Run("java", func(t *testing.T) { losesMembers(t, "java", "java", "java", "protocol=consumer") })
	t.Run("mixed", func(t *testing.T) { losesMembers(t, "java", "franz-go", "confluent-kafka-go", "protocol=consumer") })
}

// TestGroupsNextGenKeep: who joins is given a share, and the other keeps the rest all the while.
func TestGroupsNextGenKeep(t *testing.T) {
	for _, client := range []string{"ours", "franz-go", "confluent-kafka-go"} {
		t.Run(client, func(t *testing.T) { cooperates(t, client, "protocol=consumer") })
	}
}

func TestOutsideGroupsNextGenKeep(t *testing.T) {
	need.Long(t)
	for _, client := range []string{"java", "confluent-kafka"} {
		t.Run(client, func(t *testing.T) { cooperates(t, client, "protocol=consumer") })
	}
}

// TestOutsideKafkaNextGenKeep tells how long the partitions that a member keeps rest beside Apache Kafka.
func TestOutsideKafkaNextGenKeep(t *testing.T) {
	need.Long(t)
	for _, client := range []string{"franz-go", "confluent-kafka-go", "java"} {
		t.Run(client, func(t *testing.T) {
			address, c, enough := groupKafka(t, "shared")
			cooperatesAt(t, address, c, enough, client, "protocol=consumer")
		})
	}
}

// TestGroupsPattern has members subscribe by a pattern, which the coordinator matches.
func TestGroupsPattern(t *testing.T) {
	losesMembers(t, "ours", "franz-go", "confluent-kafka-go", "protocol=consumer", "pattern=^sh.*d$")
}

func TestOutsideGroupsPattern(t *testing.T) {
	need.Long(t)
	losesMembers(t, "java", "confluent-kafka", "java", "protocol=consumer", "pattern=^sh.*d$")
}

// isNextGen sees that the members use the protocol that they were told to.
func (g *membership) isNextGen(c *kgo.Client) {
	g.t.Helper()
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{g.group}
	resp, err := req.RequestWith(g.t.Context(), c)
	if err != nil {
		g.t.Fatal(err)
	}
	if d := resp.Groups[0]; d.ErrorCode != 0 || len(d.Members) != len(g.members) {
		g.t.Fatalf("the group is %+v", d)
	}
}

// TestOutsideProtocolChanges restarts five members one by one, first with the consumer protocol and then back, while the topic is written to. No record is skipped, and nobody begins where nobody
// has committed. It tells how long partitions rested, beside Apache Kafka.
func TestOutsideProtocolChanges(t *testing.T) {
	need.Long(t)
	t.Run("odradek", func(t *testing.T) {
		n, enough := groupNode(t, "shared")
		changesProtocols(t, n.address, client(t, n), enough)
	})
	t.Run("Apache Kafka", func(t *testing.T) {
		address, c, enough := groupKafka(t, "shared")
		changesProtocols(t, address, c, enough)
	})
}

func changesProtocols(t *testing.T, address string, c *kgo.Client, enough func()) {
	t.Helper()
	g := newMembership(t, []string{address}, "shared", "rolling")
	var all []*member
	for range 5 {
		all = append(all, g.join("java"))
	}
	g.reads(all...)
	g.readsAll(groupPartitions, all...)
	g.restsAnew()
	unowned := watchOwners(t, c, "shared", "rolling")
	for _, options := range [][]string{{"protocol=consumer"}, nil} {
		for i := range all {
			all[i].kill()
			all[i] = g.join("java", options...)
			g.reads(all[i])
		}
		g.readsAll(groupPartitions, all...)
		if kind := g.protocol(c); (kind == "consumer") != (options != nil) {
			t.Errorf("restarted with %v the group is of the %s protocol", options, kind)
		}
	}
	t.Logf("a partition rested for at most %d ms, and was without an owner for at most %d ms", g.rested().Milliseconds(), unowned().Milliseconds())
	enough()
	g.ends(c, true)
}

// protocol is the group's type, as ListGroups has it.
func (g *membership) protocol(c *kgo.Client) string {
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
