package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// startStuckGroup creates a group that waits for its first member to rejoin after a second member has joined. It
// returns the first member's ID. It uses the request versions of Kafka 2.1, in which one JoinGroup is enough.
func startStuckGroup(t *testing.T, address string) (first string) {
	t.Helper()
	newClient := func(client string) *kgo.Client {
		c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ClientID(client), kgo.MaxVersions(kversion.V2_1_0()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	q := kmsg.NewPtrJoinGroupRequest()
	q.Group, q.ProtocolType, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = "restless", "consumer", 60_000, 60_000
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"t"}}
	q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	r, err := q.RequestWith(t.Context(), newClient("slow"))
	if err != nil || r.ErrorCode != 0 {
		t.Fatal(err, r)
	}
	second := newClient("eager")
	go func() { _, _ = q.RequestWith(t.Context(), second) }() // blocks while the group waits for the first member
	return r.MemberID
}

// awaitRebalance waits until the second member has started the rebalance.
func awaitRebalance(t *testing.T, c *kgo.Client) kadm.DescribedGroup {
	t.Helper()
	var g kadm.DescribedGroup
	until(t, "the group is in a rebalance", func() bool {
		list, err := kadm.NewClient(c).DescribeGroups(t.Context(), "restless")
		if err != nil {
			t.Fatal(err)
		}
		g = list["restless"]
		return g.State == "PreparingRebalance"
	})
	return g
}

// TestGroupProgress describes a rebalancing group. The CLI must name the awaited member, and franz-go must ignore the
// unknown tagged field.
func TestGroupProgress(t *testing.T) {
	t.Parallel()
	n := start(t, "group.initial.rebalance.delay.ms=0")
	c := client(t, n)
	first := startStuckGroup(t, n.address)
	if g := awaitRebalance(t, c); g.Err != nil || len(g.Members) != 2 ||
		g.Members[0].ClientID == g.Members[1].ClientID {
		t.Errorf("franz-go got %+v", g)
	}
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command(path, "group", "describe", "restless", "--members", "--bootstrap",
		n.address).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for _, want := range []string{"group restless is rebalancing (started ",
		"longer for " + first + " (client slow, at 127.0.0.1) to join\n", "member joined: eager-"} {
		if !strings.Contains(string(output), want) {
			t.Errorf("%q is missing in\n%s", want, output)
		}
	}
}

// TestOutsideGroupProgress checks that Apache Kafka's tool also ignores the tagged field.
func TestOutsideGroupProgress(t *testing.T) {
	t.Parallel()
	tool := javaTool(t, "consumer.group.ConsumerGroupCommand")
	n := start(t, "group.initial.rebalance.delay.ms=0")
	first := startStuckGroup(t, n.address)
	awaitRebalance(t, client(t, n))
	for flag, want := range map[string]string{"--state": "PreparingRebalance", "--members": first} { // any order
		output, err := tool.command(t, "--bootstrap-server", n.address, "--describe", "--group", "restless",
			flag).CombinedOutput()
		if err != nil || !strings.Contains(string(output), want) {
			t.Errorf("%s: %v, %q is missing in\n%s", flag, err, want, output)
		}
	}
}
