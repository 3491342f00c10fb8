package availability

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/harness"
)

// MatrixWorker is an application of the client matrix with a Go library. The workers in the directory clients have the
// same arguments, input and output.
//
// For each input line "NUMBER KEY COUNT", a worker sends a record with the value NUMBER to its first COUNT topics, and
// does not wait for the result. It consumes the first topic as a member of GROUP. It exits at the end of its input.
// METADATA-MS is the interval of the producer's metadata refresh, or 0 for the default. The output has these lines:
//
//	@acknowledged TOPIC NUMBER
//	@failed TOPIC NUMBER MESSAGE
//	@read TOPIC NUMBER
//	@error MESSAGE
var MatrixWorker = harness.Command{Name: "client-matrix-worker", Run: runMatrixWorker,
	Usage: "LIBRARY BROKERS MODE METADATA-MS GROUP TOPIC TOPIC"}

// The values of MODE.
const (
	defaultMode    = "default"
	idempotentMode = "idempotent"
)

type matrixWorker struct {
	brokers, topics []string
	mode, group     string
	metadataAge     time.Duration
}

// sendFunc passes a record to a producer, which reports the result later.
type sendFunc func(topic string, key, value []byte)

func runMatrixWorker(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(7, 7)
	if err != nil {
		return err
	}
	w := &matrixWorker{brokers: strings.Split(args[1], ","), mode: args[2], group: args[4], topics: args[5:]}
	if w.metadataAge, err = time.ParseDuration(args[3] + "ms"); err != nil {
		return err
	}
	start := map[string]func(context.Context) sendFunc{
		"franz-go": w.startFranzGo, "sarama": w.startSarama, "kafka-go": w.startKafkaGo}[args[0]]
	if start == nil {
		return harness.Usagef("unknown library %q", args[0])
	}
	for send := start(ctx); ; {
		var number, key, count int
		if _, err := fmt.Scanln(&number, &key, &count); err != nil {
			return nil // the input has ended
		}
		for _, topic := range w.topics[:count] {
			send(topic, []byte(strconv.Itoa(key)), []byte(strconv.Itoa(number)))
		}
	}
}

func reportWrite(topic string, value []byte, err error) {
	if err != nil {
		fmt.Printf("@failed %s %s %v\n", topic, value, err)
	} else {
		fmt.Printf("@acknowledged %s %s\n", topic, value)
	}
}

func reportRead(topic string, value []byte) { fmt.Printf("@read %s %s\n", topic, value) }

// consume repeats a call of a consumer, and reports its errors.
func consume(ctx context.Context, poll func() error) {
	for ctx.Err() == nil {
		if err := poll(); err != nil {
			fmt.Println("@error consumer:", err)
			time.Sleep(pollInterval)
		}
	}
}

func (w *matrixWorker) startFranzGo(ctx context.Context) sendFunc {
	consumer, err := kgo.NewClient(kgo.SeedBrokers(w.brokers...), kgo.ConsumerGroup(w.group),
		kgo.ConsumeTopics(w.topics[0]))
	exitOn(err)
	go consume(ctx, func() error {
		fetches := consumer.PollFetches(ctx)
		fetches.EachRecord(func(r *kgo.Record) { reportRead(r.Topic, r.Value) })
		return fetches.Err()
	})
	options := []kgo.Opt{kgo.SeedBrokers(w.brokers...)}
	if w.metadataAge > 0 {
		const defaultMinAge = 5 * time.Second
		options = append(options, kgo.MetadataMaxAge(w.metadataAge),
			kgo.MetadataMinAge(min(w.metadataAge, defaultMinAge)))
	}
	producer, err := kgo.NewClient(options...)
	exitOn(err)
	return func(topic string, key, value []byte) {
		producer.Produce(ctx, &kgo.Record{Topic: topic, Key: key, Value: value},
			func(_ *kgo.Record, err error) { reportWrite(topic, value, err) })
	}
}

func (w *matrixWorker) startSarama(ctx context.Context) sendFunc {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group, err := sarama.NewConsumerGroup(w.brokers, w.group, config)
	exitOn(err)
	go consume(ctx, func() error { return group.Consume(ctx, w.topics[:1], saramaHandler{}) })

	config = sarama.NewConfig()
	config.Producer.Return.Successes = true
	if w.mode == idempotentMode {
		config.Producer.Idempotent, config.Producer.RequiredAcks = true, sarama.WaitForAll
		config.Net.MaxOpenRequests = 1
	}
	if w.metadataAge > 0 {
		config.Metadata.RefreshFrequency = w.metadataAge
	}
	producer, err := sarama.NewAsyncProducer(w.brokers, config)
	exitOn(err)
	go func() {
		for {
			select {
			case m := <-producer.Successes():
				reportWrite(m.Topic, m.Value.(sarama.ByteEncoder), nil)
			case failure := <-producer.Errors():
				reportWrite(failure.Msg.Topic, failure.Msg.Value.(sarama.ByteEncoder), failure.Err)
			}
		}
	}()
	return func(topic string, key, value []byte) {
		producer.Input() <- &sarama.ProducerMessage{
			Topic: topic, Key: sarama.ByteEncoder(key), Value: sarama.ByteEncoder(value)}
	}
}

type saramaHandler struct{}

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		reportRead(m.Topic, m.Value)
		session.MarkMessage(m, "")
	}
	return nil
}

func (w *matrixWorker) startKafkaGo(ctx context.Context) sendFunc {
	reader := kafkago.NewReader(kafkago.ReaderConfig{Brokers: w.brokers, GroupID: w.group, Topic: w.topics[0]})
	go consume(ctx, func() error {
		m, err := reader.FetchMessage(ctx)
		if err != nil {
			return err
		}
		reportRead(m.Topic, m.Value)
		return reader.CommitMessages(ctx, m)
	})
	// By default, a Writer requests no acknowledgements, so there would be nothing to account for.
	writer := &kafkago.Writer{Addr: kafkago.TCP(w.brokers...), RequiredAcks: kafkago.RequireAll, Async: true,
		Transport: &kafkago.Transport{MetadataTTL: w.metadataAge}}
	writer.Completion = func(messages []kafkago.Message, err error) {
		for _, m := range messages {
			reportWrite(m.Topic, m.Value, err)
		}
	}
	return func(topic string, key, value []byte) {
		if err := writer.WriteMessages(ctx, kafkago.Message{Topic: topic, Key: key, Value: value}); err != nil {
			reportWrite(topic, value, err)
		}
	}
}
