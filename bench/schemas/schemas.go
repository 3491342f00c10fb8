// Package schemas measures broker-side schema validation and the schema registry on a broker process. Start reading at
// Run.
package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"odradek/bench/measure"
	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

const startTimeout = 2 * time.Minute

// Plan describes a run.
type Plan struct {
	Dir              string
	Binary, Baseline string // Baseline may be empty
	BatchRecords     []int
	Rounds           int
	Schemas          []int
	Lookups          int
}

// Run runs the benchmarks, and prints each result as soon as it is available.
func Run(ctx context.Context, p *Plan, out io.Writer) error {
	for _, records := range p.BatchRecords {
		if err := measureValidation(ctx, p, records, out); err != nil {
			return err
		}
	}
	for _, count := range p.Schemas {
		if err := measureRegistry(ctx, p, count, out); err != nil {
			return err
		}
	}
	return nil
}

// broker is a single-node cluster with a client.
type broker struct {
	*testcluster.Node
	client *clientlib.Client
}

func startBroker(ctx context.Context, binary, parent string, settings ...string) (b broker, err error) {
	dir, err := os.MkdirTemp(parent, "broker")
	if err != nil {
		return b, err
	}
	config := testcluster.Config{Dir: dir, Settings: settings, Path: testcluster.ByCores}
	if b.Node, err = testcluster.Process(binary, config); err != nil {
		return b, err
	}
	if b.client, err = clientlib.New(clientlib.Config{Bootstrap: b.Clients}); err != nil {
		return b, err
	}
	if err = (testcluster.Cluster{b.Node}).Start(ctx, startTimeout); err != nil {
		b.close()
	}
	return b, err
}

func (b broker) close() {
	b.client.Close()
	testcluster.Cluster{b.Node}.Kill()
	_ = os.RemoveAll(b.Data)
}

// cost returns the broker's CPU time and the elapsed time of some work.
func (b broker) cost(work func() error) (cpu, elapsed time.Duration, err error) {
	before, beforeErr := measure.ProcessUsage(b.PID())
	started := time.Now()
	err = work()
	elapsed = time.Since(started)
	after, afterErr := measure.ProcessUsage(b.PID())
	return after.CPU - before.CPU, elapsed, errors.Join(err, beforeErr, afterErr)
}

// createTopic creates a topic. Each element of configs has the form key=value.
func (b broker) createTopic(ctx context.Context, name string, configs ...string) error {
	topic := clientlib.NewTopic{Name: name}
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		topic.Configs = append(topic.Configs, clientlib.ConfigValue{Name: key, Value: value})
	}
	_, err := b.client.Admin().CreateTopics(ctx, false, topic)
	return err
}

// schemaFields is the number of fields in each schema. Schema N is an Avro record of about 700 bytes, and is the only
// version of the subject tN-value.
const schemaFields = 10

func schemaText(id int) string {
	var fields []string
	for i := range schemaFields {
		fields = append(fields, fmt.Sprintf(`{"name":"field%d","type":"string","doc":"A field of the event."}`, i))
	}
	return fmt.Sprintf(`{"type":"record","name":"Event%d","fields":[%s]}`, id, strings.Join(fields, ","))
}

// storeSchemas writes the schemas topic directly, as another registry would have.
func (b broker) storeSchemas(ctx context.Context, count int) error {
	if err := b.createTopic(ctx, "_schemas", "cleanup.policy=compact"); err != nil {
		return err
	}
	producer, err := b.client.NewProducer(clientlib.ProducerConfig{})
	var last clientlib.Sent
	for id := 1; id <= count && err == nil; id++ {
		m := &clientlib.Message{Topic: "_schemas",
			Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":"t%d-value","version":1,"magic":1}`, id),
			Value: fmt.Appendf(nil, `{"subject":"t%d-value","version":1,"id":%[1]d,"schema":%q}`, id, schemaText(id))}
		if id < count {
			err = producer.Produce(ctx, m, nil)
		} else if last, err = producer.ProduceWait(ctx, m); err == nil && last.Offset != int64(count-1) {
			err = fmt.Errorf("the broker stored %d of %d schemas", last.Offset+1, count)
		}
	}
	return err
}

// inParallel calls do for each number below count, from several goroutines.
func inParallel(workers, count int, do func(i int) error) (err error) {
	results := make(chan error, workers)
	for worker := range workers {
		go func() {
			var err error
			for i := worker; i < count && err == nil; i += workers {
				err = do(i)
			}
			results <- err
		}()
	}
	for range workers {
		err = cmp.Or(err, <-results)
	}
	return err
}
