package icebergcmd_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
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
