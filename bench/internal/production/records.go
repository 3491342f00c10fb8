package production

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// ledger holds a hash of each acknowledged record, by topic and position.
type ledger struct {
	mu     sync.Mutex
	topics map[string]map[position]uint64
}

type position struct {
	partition int32
	offset    int64
}

func (l *ledger) add(sent clientlib.Sent, hash uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := position{sent.Partition, sent.Offset}
	if _, taken := l.topics[sent.Topic][at]; taken {
		return fmt.Errorf("two records were acknowledged at offset %d of %s-%d", at.offset, sent.Topic, at.partition)
	}
	if l.topics[sent.Topic] == nil {
		l.topics[sent.Topic] = map[position]uint64{}
	}
	l.topics[sent.Topic][at] = hash
	return nil
}

func (l *ledger) of(topic string) map[position]uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.topics[topic])
}

// writer is an idempotent producer with acks=all that enters its records in the ledger.
type writer struct {
	*clientlib.Producer
	site *site
}

// write calls use with a new writer, and waits for its records.
func (s *site) write(ctx context.Context, use func(writer) error) error {
	return s.withClient("writer", func(client *clientlib.Client) error {
		p, err := client.NewProducer(clientlib.ProducerConfig{MaxRequestSize: s.RecordBytes + 1<<10,
			BatchSize: 256 << 10, DeliveryTimeout: patience})
		if err != nil {
			return err
		}
		if err := use(writer{p, s}); err != nil {
			return err
		}
		return p.Flush(ctx)
	})
}

// send produces a unique record with one of 10,000 keys. A failed delivery ends the run.
func (w writer) send(ctx context.Context, topic string, partition, size int) error {
	serial, value := w.site.serial.Add(1), make([]byte, size)
	binary.BigEndian.PutUint64(value, serial)
	hash := xxhash.Sum64(value)
	m := &clientlib.Message{Topic: topic, Partition: new(int32(partition)), Key: fmt.Append(nil, serial%10_000),
		Value: value}
	return w.Produce(ctx, m, func(sent clientlib.Sent, err error) {
		if err == nil {
			err = w.site.ledger.add(sent, hash)
		}
		if err != nil && ctx.Err() == nil {
			w.site.fail(fmt.Errorf("writing to %s-%d: %w", topic, partition, err))
		}
	})
}

// fill writes count records to each partition of the topics, with one producer.
func (s *site) fill(ctx context.Context, topics []string, partitions, count, size int) error {
	return s.write(ctx, func(w writer) (err error) {
		for i := 0; i < count*partitions*len(topics) && err == nil; i++ {
			err = w.send(ctx, topics[i/partitions%len(topics)], i%partitions, size)
		}
		return err
	})
}

// trickle writes to all ordinary partitions in turn, 200 records per second.
func (s *site) trickle(ctx context.Context) error {
	return s.write(ctx, func(w writer) (err error) {
		for i := 0; err == nil && (i%10 != 0 || sleep(ctx, 50*time.Millisecond)); i++ {
			err = w.send(ctx, topicName(i%s.Topics), i/s.Topics%s.Partitions, 200)
		}
		return err
	})
}

// probe is the unrelated writer. It sends a record to each broker and waits for all of them.
func (s *site) probe(ctx context.Context) error {
	return s.write(ctx, func(w writer) error {
		var longest time.Duration
		for sleep(ctx, 20*time.Millisecond) {
			began := time.Now()
			for partition := range voters {
				if err := w.send(ctx, probeTopic, partition, 100); err != nil {
					return err
				}
			}
			if err := w.Flush(ctx); err != nil {
				return err
			}
			longest = max(longest, time.Since(began))
			select {
			case s.waits <- longest:
				longest = 0
			default:
			}
		}
		return nil
	})
}

// verify reads topics from their start with one consumer, and returns an error unless it finds all acknowledged
// records.
func (s *site) verify(ctx context.Context, topics []string, partitions int) error {
	return s.withClient("reader", func(client *clientlib.Client) error {
		consumer, err := client.NewConsumer(clientlib.ConsumerConfig{})
		if err != nil {
			return err
		}
		expected, left := map[string]map[position]uint64{}, 0
		for _, topic := range topics {
			expected[topic] = s.ledger.of(topic)
			left += len(expected[topic])
			for partition := range int32(partitions) {
				consumer.Assign(topic, partition, proto.Earliest())
			}
		}
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		for left > 0 {
			records, err := consumer.Poll(ctx)
			if err != nil {
				return fmt.Errorf("%d acknowledged records were not read: %w", left, err)
			}
			for _, r := range records {
				hash, acknowledged := expected[r.Topic][position{r.Partition, r.Offset}]
				if !acknowledged {
					continue
				}
				if hash != xxhash.Sum64(r.Value) {
					return fmt.Errorf("offset %d of %s-%d has another record", r.Offset, r.Topic, r.Partition)
				}
				delete(expected[r.Topic], position{r.Partition, r.Offset})
				left--
			}
		}
		return nil
	})
}
