package httpproxy

import (
	"context"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// maxEncodedBytes limits the total size of a request's encoded records. Default values from a schema can make the
// records larger than the request body.
const maxEncodedBytes = 16 << 20

// delivery is the result of producing one record.
type delivery struct {
	clientlib.Sent
	err error
}

const maxBatchBytes = 64 << 10

// batchSize returns the size of the largest batch of several records that the topic accepts, up to maxBatchBytes.
func (c *call) batchSize() int {
	img := c.node.Image()
	cfg := c.config.Load().At(img)
	c.config.Store(cfg)
	policy := cfg.Topic.Policy
	if entries := config.Entries(img, image.ResourceTopic, c.topic); len(entries) > 0 {
		topic, _ := config.StoredTopic(cfg, entries) // the broker ignores the same invalid entries
		policy = topic.Policy
	}
	size := int(policy.MaxMessageBytes)
	if policy.Compression != record.CodecProducer && policy.Compression != record.CodecNone {
		size -= size/16 + 128 // the limit applies after compression, which can make random data larger
	}
	return min(max(size, 1), maxBatchBytes)
}

// maxSessionTopics bounds the topics for which a session's producer keeps state.
const maxSessionTopics = 1000

// prepareProducer replaces the session's producer if its cached partition count is outdated. The producer would
// otherwise use the old count until its metadata expires, and two sessions could send the same key to different
// partitions.
func (s *session) prepareProducer(ctx context.Context, topic string, partitions int32) (err error) {
	if known, ok := s.partitions[topic]; ok && known != partitions || len(s.partitions) > maxSessionTopics {
		client, err := connect(ctx, s.endpoint)
		if err != nil {
			return err
		}
		s.client.Close()
		s.client, s.producer = client, nil
	}
	if s.producer == nil {
		s.partitions = map[string]int32{}
		s.producer, err = s.client.NewProducer(clientlib.ProducerConfig{BatchSize: s.batchSize,
			MaxRequestSize: 2 * maxEncodedBytes, DeliveryTimeout: deliveryTimeout, DeliveryFollowsProgress: true})
	}
	s.partitions[topic] = partitions
	return err
}

// send produces records with acks=all and idempotence, and returns their results in the same order.
func (c *call) send(messages []clientlib.Message) (_ []delivery, err error) {
	count, err := c.partitions(true)
	for i := 0; err == nil && i < len(messages); i++ {
		err = c.checkPartition(messages[i].Partition, count)
	}
	s := c.session
	if err == nil {
		err = s.prepareProducer(c.ctx, c.topic, count)
	}
	if err != nil {
		return nil, err
	}
	results := make([]delivery, len(messages))
	for i := range messages {
		messages[i].Topic = c.topic
		done := func(sent clientlib.Sent, err error) { results[i] = delivery{sent, err} }
		if err := s.producer.Produce(c.ctx, &messages[i], done); err != nil {
			results[i].err = err
		}
	}
	if err := s.producer.Flush(c.ctx); err != nil {
		c.metrics.countRecords("failed", len(messages))
		return nil, errorf(codeRetriable, "The records were not acknowledged in time, and some may be stored: %v.", err)
	}
	failed := 0
	for i := range results {
		if results[i].err != nil {
			failed++
		}
	}
	c.metrics.countRecords("produced", len(results)-failed)
	c.metrics.countRecords("failed", failed)
	return results, nil
}
