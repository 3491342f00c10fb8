//go:build cgo

package e2e

import (
	"testing"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

func TestTelemetryLibrdkafka(t *testing.T) {
	t.Parallel()
	n := startNodeWithSubscription(t)
	producer, err := kafka.NewProducer(&kafka.ConfigMap{"bootstrap.servers": n.address, "client.id": "app"})
	if err == nil {
		defer producer.Close()
		err = producer.Produce(&kafka.Message{TopicPartition: kafka.TopicPartition{Topic: new("t")}}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	awaitPage(t, n, "/metrics/clients", `kafka_client_producer_node_request_latency_avg\{client_id="app",.*node_id="1"`)
}
