// Command nodeloss checks that a cluster of three processes keeps its acknowledged records, and accepts new ones, when
// a partition leader is killed. It uses no third-party client, so the default tier can run it.
//
//	nodeloss BINARY EMPTY-DIRECTORY
package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

const (
	topic           = "orders"
	recordsPerRound = 50
	hangTimeout     = 5 * time.Minute
)

type check struct {
	nodes        testcluster.Cluster
	admin        *clientlib.Admin
	producer     *clientlib.Producer
	acknowledged []string
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: nodeloss BINARY EMPTY-DIRECTORY")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "nodeloss:", err)
		os.Exit(1)
	}
}

func run(binary, dir string) error {
	ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
	defer cancel()
	nodes, err := testcluster.Processes(binary, testcluster.Config{Nodes: 3, Dir: dir})
	if err != nil {
		return err
	}
	defer nodes.Kill()
	var addresses []string
	for _, n := range nodes {
		addresses, n.File = append(addresses, n.Clients), fmt.Sprintf("%s/node-%d.log", dir, n.ID)
	}
	if err := nodes.Start(ctx, hangTimeout); err != nil {
		return err
	}
	client, err := clientlib.New(clientlib.Config{Bootstrap: strings.Join(addresses, ","), Timeout: hangTimeout})
	if err != nil {
		return err
	}
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		return err
	}
	c := &check{nodes: nodes, admin: client.Admin(), producer: producer}
	// In the second round, the majority includes the node that was killed first.
	for _, step := range []func(context.Context) error{c.createTopic, c.loseLeader, c.loseLeader} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *check) createTopic(ctx context.Context) error {
	_, err := c.admin.CreateTopics(ctx, false, clientlib.NewTopic{Name: topic, Partitions: 1, ReplicationFactor: 3})
	return err
}

// loseLeader produces before and after it kills the leader, reads all records, and restarts the node.
func (c *check) loseLeader(ctx context.Context) error {
	leader, err := c.awaitFullISR(ctx)
	if err != nil {
		return err
	}
	if err := c.produce(ctx); err != nil {
		return err
	}
	if err := leader.Kill(); err != nil {
		return err
	}
	if err := c.produce(ctx); err != nil {
		return fmt.Errorf("producing without node %d: %w", leader.ID, err)
	}
	survivors := slices.DeleteFunc(slices.Clone(c.nodes), func(n *testcluster.Node) bool { return n == leader })
	out, err := survivors.Command(ctx, "", "consume", topic, "--from", "earliest", "--exit")
	if err != nil {
		return err
	}
	if got := strings.Fields(out); !slices.Equal(got, c.acknowledged) {
		return fmt.Errorf("without node %d, the topic has %v, but %v were acknowledged", leader.ID, got, c.acknowledged)
	}
	fmt.Printf("without node %d, the topic has all %d records\n", leader.ID, len(c.acknowledged))
	return testcluster.Cluster{leader}.Start(ctx, hangTimeout)
}

func (c *check) awaitFullISR(ctx context.Context) (leader *testcluster.Node, err error) {
	for ; ; time.Sleep(50 * time.Millisecond) {
		topics, err := c.admin.Topics(ctx, topic)
		if err == nil && len(topics) == 1 && len(topics[0].Partitions) == 1 {
			if p := topics[0].Partitions[0]; p.Leader > 0 && len(p.ISR) == len(c.nodes) {
				return c.nodes[p.Leader-1], nil
			}
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("timed out waiting for all replicas to be in sync: %+v, %v", topics, err)
		}
	}
}

func (c *check) produce(ctx context.Context) error {
	for range recordsPerRound {
		value := fmt.Sprint(len(c.acknowledged))
		if _, err := c.producer.ProduceWait(ctx, &clientlib.Message{Topic: topic, Value: []byte(value)}); err != nil {
			return err
		}
		c.acknowledged = append(c.acknowledged, value)
	}
	return nil
}
