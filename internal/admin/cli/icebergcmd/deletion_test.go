package icebergcmd_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/internal/services/iceberg/manage"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

func TestDeletionCompletesTheTable(t *testing.T) {
	l := start(t, 2, "iceberg.commit.interval.ms=3600000")
	const create = "topic create t --replica-assignment 2" + raw // the writer is not on the broker that deletes
	l.run(create)
	l.run("produce t", "a")
	l.expectRows(1)
	l.run("produce t", "b", "c")
	l.await("topic delete t --dry-run", 0, "Iceberg table of t, which is running and lacks 2 offsets")
	if result := l.deleteByID("t"); result["t"].ErrorCode != 0 {
		t.Fatalf("got %+v", result)
	}
	l.run(create)
	l.await("iceberg status t -o json", 10, `"state": "stopped"`)
	l.run("iceberg resume t --yes")
	l.await("iceberg status t -o json", 0, `"rows": 3,`)
}

func TestDeletionPausesWrites(t *testing.T) {
	l := start(t, 2, "auto.create.topics.enable=false")
	l.run("topic create t --replica-assignment 2:1" + raw)
	l.run("produce t", "a")
	l.expectRows(1)
	client, err := clientlib.New(l.clientConfig())
	l.check(err)
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	l.check(err)
	ctx, stop := context.WithCancel(t.Context())
	var acknowledged atomic.Int64
	var writing sync.WaitGroup
	writing.Go(func() {
		for ctx.Err() == nil {
			if _, err := producer.ProduceWait(ctx, &clientlib.Message{Topic: "t", Value: []byte("b")}); err == nil {
				acknowledged.Add(1)
			}
		}
	})
	need.Eventually(t, "the producer writes", func() bool { return acknowledged.Load() > 0 })
	l.await("topic delete t", 0, "t")
	stop()
	writing.Wait()
	l.run("topic create t" + raw)
	l.await("iceberg status t -o json", 10, `"state": "stopped"`)
	l.run("iceberg resume t --yes")
	l.await("iceberg status t -o json", 0, `"state": "running"`)
	var status manage.Status
	l.check(json.Unmarshal([]byte(l.run("iceberg status t --wait -o json")), &status))
	if want := 1 + acknowledged.Load(); status.Rows < want {
		t.Errorf("the table has %d rows, but %d records were acknowledged", status.Rows, want)
	}
}

func TestDeletionKeepsATopicWhoseTableIsIncomplete(t *testing.T) {
	l := start(t, 1)
	l.run("topic create t other" + raw)
	l.run("produce t", "a")
	l.expectRows(1)
	l.run("topic delete t")
	l.run("topic create t" + raw) // its table stops
	l.run("produce t", "b")
	l.await("iceberg status t", 10, "stopped")
	results := l.deleteByID("t", "other")
	kept := results["t"]
	if errcode.Code(kept.ErrorCode) != errcode.PolicyViolation || len(results) != 2 || results["other"].ErrorCode != 0 {
		t.Fatalf("got %+v", results)
	}
	if !strings.Contains(*kept.ErrorMessage, "may lack records (the table has the topic ID") {
		t.Errorf("got %s", *kept.ErrorMessage)
	}
	need.Eventually(t, "the writes resume", func() bool {
		_, isPaused := l.nodes.Node(1).Image().ConfigValue(image.ResourceTopic, "t", config.WritesPausedKey)
		return !isPaused
	})
	const turnOff = "topic alter t -c odradek.iceberg.mode=off"
	code, _, log := l.try("topic delete t")
	if code == 0 || !strings.Contains(log, "odradek "+turnOff) || strings.Contains(log, "--wait") {
		t.Errorf("got the exit code %d and %s", code, log)
	}
	l.run(turnOff)
	l.await("topic delete t", 0, "t")
}

// A broker has no writer while it starts, or after a restart without iceberg.url.
func TestBrokerWithoutAWriterKeepsATopicThatHasATable(t *testing.T) {
	t.Parallel()
	l := &lakehouse{T: t, nodes: testcluster.InProcess(t,
		testcluster.Config{Nodes: 1, Settings: []string{"iceberg.url=file://" + t.TempDir()}})}
	l.run("topic create t" + raw)
	l.run("topic create other")
	results := l.deleteByID("t", "other")
	if errcode.Code(results["t"].ErrorCode) != errcode.PolicyViolation || results["other"].ErrorCode != 0 {
		t.Fatalf("got %+v", results)
	}
	l.run("topic alter t -c odradek.iceberg.mode=off")
	l.await("topic delete t", 0, "t")
}

// deleteByID sends the request of Kafka's admin client to node 1, and returns the results by topic.
func (l *lakehouse) deleteByID(topics ...string) map[string]kmsg.DeleteTopicsResponseTopic {
	client, err := clientlib.New(l.clientConfig())
	l.check(err)
	defer client.Close()
	req := kmsg.NewPtrDeleteTopicsRequest()
	for _, name := range topics {
		topic, _ := l.nodes.Node(1).Image().Topic(name)
		req.Topics = append(req.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: topic.ID})
	}
	resp, err := client.Do(l.Context(), clientlib.Operation{Request: req, Target: proto.Broker(1)})
	l.check(err)
	results := map[string]kmsg.DeleteTopicsResponseTopic{}
	for _, t := range resp.(*kmsg.DeleteTopicsResponse).Topics {
		results[*t.Topic] = t
	}
	return results
}
