// Package nodes starts an in-process cluster for tests that use the Go client. Start reading at Start.
package nodes

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

// Start runs the given number of brokers until the test ends, and returns the address of the first, which is also the
// controller.
func Start(t *testing.T, brokers int) string {
	t.Helper()
	first := testcluster.InProcess(t, testcluster.Config{Nodes: brokers, Voters: []int{1}}).Node(1).Address()
	client := Client(t, first)
	Await(t, func() string {
		if cluster, err := client.Admin().Cluster(t.Context()); len(cluster.Brokers) < brokers {
			return fmt.Sprint(cluster.Brokers, err)
		}
		return ""
	})
	return first
}

// Client returns a client that is closed when the test ends.
func Client(t *testing.T, at string) *clientlib.Client {
	t.Helper()
	client, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Fill creates a topic with one partition and writes 2 MiB to it. At the lowest throttle, reassigning that partition
// takes minutes.
func Fill(t *testing.T, client *clientlib.Client, topic string, replicas ...int32) {
	t.Helper()
	_, err := client.Admin().CreateTopics(t.Context(), false,
		clientlib.NewTopic{Name: topic, Assignment: [][]int32{replicas}})
	if err != nil {
		t.Fatal(err)
	}
	cluster, _ := client.Admin().Cluster(t.Context())
	producerClient := Client(t, cluster.Brokers[0].Address) // a client can have only one producer
	p, err := producerClient.NewProducer(clientlib.ProducerConfig{})
	value := []byte(strings.Repeat(rand.Text(), 1260))
	for i := 0; err == nil && i < 64; i++ {
		_, err = p.ProduceWait(t.Context(), &clientlib.Message{Topic: topic, Value: value})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Await polls until missing returns "". After a minute, it fails the test with the last result.
func Await(t *testing.T, pending func() string) {
	t.Helper()
	for start := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		reason := pending()
		if reason == "" {
			return
		}
		if time.Since(start) > time.Minute {
			t.Fatal(reason)
		}
	}
}
