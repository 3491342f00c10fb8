// Package nodes runs a cluster within the process of a test.
package nodes

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/testcluster"
)

// Start runs so many brokers until the test ends, the first of them the controller, and returns
// the address of that one.
func Start(t *testing.T, brokers int) string {
	t.Helper()
	first := testcluster.InProcess(t, testcluster.Config{Nodes: brokers, Voters: []int{1}}).Node(1).Address()
	client := Client(t, first)
	Await(t, func() string {
		if told, err := client.Admin().Cluster(t.Context()); len(told.Brokers) < brokers {
			return fmt.Sprint(told.Brokers, err)
		}
		return ""
	})
	return first
}

// Client is one that is closed when the test ends.
func Client(t *testing.T, at string) *clientlib.Client {
	t.Helper()
	client, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Fill makes a topic with one partition of 2 MiB: at the lowest throttles it moves for minutes.
func Fill(t *testing.T, client *clientlib.Client, topic string, replicas ...int32) {
	t.Helper()
	_, err := client.Admin().CreateTopics(t.Context(), false,
		clientlib.NewTopic{Name: topic, Assignment: [][]int32{replicas}})
	if err != nil {
		t.Fatal(err)
	}
	cluster, _ := client.Admin().Cluster(t.Context())
	own := Client(t, cluster.Brokers[0].Address) // a client has one producer
	p, err := own.NewProducer(clientlib.ProducerConfig{})
	value := []byte(strings.Repeat(rand.Text(), 1260))
	for i := 0; err == nil && i < 64; i++ {
		_, err = p.ProduceWait(t.Context(), &clientlib.Message{Topic: topic, Value: value})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Await waits until nothing is missing.
func Await(t *testing.T, missing func() string) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		why := missing()
		if why == "" {
			return
		}
		if time.Since(began) > time.Minute {
			t.Fatal(why)
		}
	}
}
