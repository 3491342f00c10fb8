package httpproxy

import (
	"context"

	"odradek/clientlib"
)

// maxEncodedBytes bounds the records of a request. Schema defaults can make them larger than the body.
const maxEncodedBytes = 16 << 20

// delivery is the result of producing one record.
type delivery struct {
	clientlib.Sent
	err error
}

// maxSessionTopics bounds the topics for which a session's producer keeps state.
const maxSessionTopics = 1000

// prepareProducer replaces a producer that knows another number of partitions. It would use the old
// number until its metadata expires, and two sessions would send one key to different partitions.
func (s *session) prepareProducer(ctx context.Context, topic string, partitions int32) (err error) {
	if known, ok := s.partitions[topic]; ok && known != partitions || len(s.partitions) > maxSessionTopics {
		client, err := connect(ctx, s.door)
		if err != nil {
			return err
		}
		s.client.Close()
		s.client, s.producer = client, nil
	}
	if s.producer == nil {
		s.partitions = map[string]int32{}
		s.producer, err = s.client.NewProducer(clientlib.ProducerConfig{BatchSize: 64 << 10,
			MaxRequestSize: 2 * maxEncodedBytes, DeliveryTimeout: deliveryTimeout})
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
		return nil, errorf(codeRetriable, "The records were not acknowledged in time, and some may be stored: %v.", err)
	}
	return results, nil
}
