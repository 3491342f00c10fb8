//go:build cgo

package e2e

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"

	"odradek/internal/e2e/idp"
)

func TestOAuthLibrdkafka(t *testing.T) {
	t.Parallel()
	checkTokenRenewal(t, func(n *node, p *idp.Provider) writer {
		producer, err := kafka.NewProducer(&kafka.ConfigMap{"bootstrap.servers": n.address, "log_level": 0,
			"security.protocol": "SASL_PLAINTEXT", "sasl.mechanisms": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc",
			"sasl.oauthbearer.token.endpoint.url": p.TokenURL(), "sasl.oauthbearer.client.id": "alice",
			"sasl.oauthbearer.client.secret": idp.Secret("alice")})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(producer.Close)
		var written atomic.Int64
		var rejected atomic.Bool
		go func() {
			for e := range producer.Events() {
				if m, ok := e.(*kafka.Message); ok && m.TopicPartition.Error == nil {
					written.Add(1)
				} else if text := e.String(); strings.Contains(text, "token") {
					rejected.Store(true)
				}
			}
		}()
		return writer{rejected: rejected.Load, written: func() int64 {
			_ = producer.Produce(&kafka.Message{TopicPartition: kafka.TopicPartition{Topic: new("t")}}, nil)
			return written.Load()
		}}
	})
}
