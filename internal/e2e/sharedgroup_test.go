package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// thirdPartyMember joins a group with a third-party client, and returns a function that leaves the group. The client ID
// is z, because members are sorted by client ID.
type thirdPartyMember func(t *testing.T, address, group string, topics []string, a proto.Assignor) (leave func())

func javaMember(t *testing.T, address, group string, topics []string, a proto.Assignor) (leave func()) {
	class := map[proto.Assignor]string{proto.AssignRange: "Range", proto.AssignRoundRobin: "RoundRobin",
		proto.AssignSticky:            "Sticky",
		proto.AssignCooperativeSticky: "CooperativeSticky"}[a]
	cmd := brokers.Java(java(t), "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", address,
		"--group", group,
		"--include", strings.Join(topics, "|"), "--command-property", "client.id=z", "--command-property",
		"heartbeat.interval.ms=100",
		"--command-property", "metadata.max.age.ms=1000",
		"--command-property", "partition.assignment.strategy=org.apache.kafka.clients.consumer."+class+"Assignor")
	return startProcess(t, cmd)
}

// testClassicMemberInConsumerGroup joins clientlib's classic member to a KIP-848 group that Apache Kafka's consumer
// created. This lets a group migrate between the protocols one member at a time.
func testClassicMemberInConsumerGroup(t *testing.T, address string) {
	topic := createFilledTopic(t, address, "nextgen", 4, 40)
	group := "of-" + topic
	leave := startProcess(t,
		brokers.Java(java(t), "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", address,
			"--group", group, "--topic", topic, "--command-property", "group.protocol=consumer", "--command-property",
			"client.id=z"))
	admin := newClientlibClient(t, address).Admin()
	assignments := func() (members, partitions int) {
		groups, err := admin.DescribeGroups(t.Context(), group)
		if err != nil || groups[0].Type != "consumer" {
			return 0, 0
		}
		for _, m := range groups[0].Members {
			partitions += len(m.Assignment)
		}
		return len(groups[0].Members), partitions
	}
	until(t, "theirs has all",
		func() bool { members, partitions := assignments(); return members == 1 && partitions == 4 })
	m := joinGroup(t, address, clientlib.GroupConfig{ID: group, Topics: []string{topic}})
	until(t, "ours has half", func() bool { return len(m.g.Assignment()) == 2 })
	leave()
	until(t, "ours has all", func() bool { return len(m.g.Assignment()) == 4 })
	m.leave()
}

// kcatMember joins with librdkafka.
func kcatMember(t *testing.T, address, group string, topics []string, a proto.Assignor) (leave func()) {
	need.Tool(t, "kcat")
	if a == proto.AssignSticky {
		t.Skip("librdkafka has no such assignor")
	}
	args := []string{"-b", address, "-X", "client.id=z", "-X", "heartbeat.interval.ms=100", "-X",
		"session.timeout.ms=6000",
		"-X", "partition.assignment.strategy=" + a.String(), "-G", group}
	return startProcess(t, exec.Command("kcat", append(args, topics...)...))
}

// startProcess starts a process, and returns a function that stops it gracefully.
func startProcess(t *testing.T, cmd *exec.Cmd) (end func()) {
	var output testcluster.Output
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exited) }()
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-exited
		if t.Failed() {
			t.Log(output.String())
		}
	})
	return func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-exited
	}
}

func franzGroupMember(t *testing.T, address, group string, topics []string, a proto.Assignor) (leave func()) {
	balancer := map[proto.Assignor]kgo.GroupBalancer{proto.AssignRange: kgo.RangeBalancer(),
		proto.AssignRoundRobin: kgo.RoundRobinBalancer(),
		proto.AssignSticky:     kgo.StickyBalancer(), proto.AssignCooperativeSticky: kgo.CooperativeStickyBalancer()}[a]
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ClientID("z"), kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(topics...),
		kgo.Balancers(balancer), kgo.HeartbeatInterval(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for ctx.Err() == nil {
			c.PollFetches(ctx)
		}
	}()
	leave = func() {
		cancel()
		<-stopped
		c.Close()
	}
	t.Cleanup(leave)
	return leave
}

// testMixedClientGroup checks that clientlib and a third-party client work in one group, whichever of them is the group
// leader.
func testMixedClientGroup(t *testing.T, address string, join thirdPartyMember) {
	admin := newClientlibClient(t, address).Admin()
	for a := proto.AssignRange; a <= proto.AssignCooperativeSticky; a++ {
		t.Run(a.String(), func(t *testing.T) {
			topics := []string{createFilledTopic(t, address, "shared-a", 5, 5),
				createFilledTopic(t, address, "shared-b", 3, 3)}
			group := "of-" + topics[0]
			cfg := clientlib.GroupConfig{ID: group, Topics: topics, Assignors: []proto.Assignor{a}}
			// assignments waits until both members have their partitions, and returns the partitions of each.
			assignments := func() (ours, theirs []clientlib.TopicPartition) {
				until(t, "both have their share", func() bool {
					ours, theirs = nil, nil
					groups, err := admin.DescribeGroups(t.Context(), group)
					if err != nil || groups[0].State != "Stable" || len(groups[0].Members) != 2 {
						return false
					}
					for _, m := range groups[0].Members {
						if m.ClientID == "z" {
							theirs = m.Assignment
						} else {
							ours = m.Assignment
						}
					}
					return len(ours)+len(theirs) == 8
				})
				return ours, theirs
			}
			first := joinGroup(t, address, cfg)
			until(t, "ours has all", func() bool { return len(first.g.Assignment()) == 8 })
			leave := join(t, address, group, topics, a)
			defer leave()
			asLeader, _ := assignments()
			first.leave()
			until(t, "theirs has all", func() bool {
				groups, err := admin.DescribeGroups(t.Context(), group)
				return err == nil && groups[0].State == "Stable" && len(groups[0].Members) == 1 &&
					len(groups[0].Members[0].Assignment) == 8
			})
			second := joinGroup(t, address, cfg)
			asFollower, _ := assignments()
			until(t, "clientlib has its assignment",
				func() bool { return slices.Equal(second.g.Assignment(), asFollower) })
			second.leave()
			// These assignors depend only on the set of members.
			if a == proto.AssignRange || a == proto.AssignRoundRobin {
				if fmt.Sprint(asLeader) != fmt.Sprint(asFollower) {
					t.Errorf("clientlib got %v as the leader, but %v as a follower", asLeader, asFollower)
				}
			} else if len(asLeader) != 4 || len(asFollower) != 4 {
				t.Errorf("clientlib got %d of 8 partitions as the leader, and %d as a follower", len(asLeader),
					len(asFollower))
			}
		})
	}
}
