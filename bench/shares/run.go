// Package shares benchmarks share groups: how fast consumers drain a backlog, and how soon a new consumer gets its
// first record. Start reading at Run.
package shares

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"odradek/bench/target"
	"odradek/clientlib"
)

const (
	topic      = "jobs"
	partitions = 2
	recordSize = 100
	// MinBacklog is the smallest backlog that leaves records to consume before the endMargin of each partition.
	MinBacklog = 2 * partitions * endMargin
	// operationTimeout limits the duration of each operation.
	operationTimeout = time.Minute
)

// Plan describes a run.
type Plan struct {
	Backlog      int // records in the topic
	Rounds       int
	Warm, Length time.Duration
}

// Cell is one benchmark case: a number of consumers and the maximum number of records per fetch.
type Cell struct{ Consumers, Records int }

// Cells lists the benchmark cases.
var Cells = []Cell{{4, 500}, {4, 1}, {64, 1}}

// Sample is one measurement.
type Sample struct {
	Records   int64 // records whose acknowledgement was committed
	Took, CPU time.Duration
}

// Entrant is a broker under test, together with its results.
type Entrant struct {
	Name   string
	Broker target.Broker
	JVM    bool // the broker runs on a JVM, and needs the full warm-up time

	Samples     map[Cell][]Sample // by round
	FirstRecord time.Duration

	client  *clientlib.Client
	topicID [16]byte
	end     int64 // end offset of each partition
	groups  int
}

// Run measures the brokers in turn, in the opposite order in every other round. It suspends the
// brokers that it is not measuring.
func Run(ctx context.Context, entrants []*Entrant, p *Plan, progress io.Writer) error {
	for _, e := range entrants {
		defer e.close()
		fmt.Fprintf(progress, "%s: starting\n", e.Name)
		if err := errors.Join(e.prepare(ctx, p, progress), e.Broker.Hold()); err != nil {
			return fmt.Errorf("%s: %w", e.Name, err)
		}
	}
	for round := range p.Rounds {
		fmt.Fprintf(progress, "round %d of %d\n", round+1, p.Rounds)
		for _, c := range Cells {
			for turn := range entrants {
				if round%2 == 1 {
					turn = len(entrants) - 1 - turn
				}
				e := entrants[turn]
				if err := e.Broker.Release(); err != nil {
					return err
				}
				s, err := e.measure(ctx, c, p.Length)
				if err = errors.Join(err, e.Broker.Hold()); err != nil {
					return fmt.Errorf("%s, %d consumers, %d records per fetch: %w", e.Name, c.Consumers, c.Records, err)
				}
				e.Samples[c] = append(e.Samples[c], s)
			}
		}
	}
	return nil
}

func (e *Entrant) close() {
	if e.client != nil {
		e.client.Close()
	}
	_ = e.Broker.Close()
}

func (e *Entrant) prepare(ctx context.Context, p *Plan, progress io.Writer) (err error) {
	if _, err = e.Broker.Bootstrap(ctx); err != nil {
		return err
	}
	if e.client, err = clientlib.New(clientlib.Config{Bootstrap: e.Broker.Address()}); err != nil {
		return err
	}
	e.Samples, e.end = map[Cell][]Sample{}, int64(p.Backlog/partitions)
	fmt.Fprintf(progress, "%s: producing the backlog\n", e.Name)
	if err := e.produce(ctx); err != nil {
		return err
	}
	const passes = 3 // a JVM recompiles code when the workload changes
	warm := p.Warm
	if !e.JVM {
		warm /= 20
	}
	for i := range passes * len(Cells) {
		c := Cells[i%len(Cells)]
		s, err := e.measure(ctx, c, warm/time.Duration(passes*len(Cells)))
		if err != nil {
			return err
		}
		fmt.Fprintf(progress, "%s: warming up, %d × %d: %.0f records/s\n", e.Name, c.Consumers, c.Records,
			float64(s.Records)/s.Took.Seconds())
	}
	e.FirstRecord, err = e.subscribe(ctx)
	return err
}

// produce writes the backlog in the producer's default batches of 16 KB.
func (e *Entrant) produce(ctx context.Context) error {
	_, err := e.client.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: topic, Partitions: partitions,
		Configs: []clientlib.ConfigValue{{Name: "flush.messages", Value: "1000000"}}}) // producing is not measured
	if err != nil {
		return err
	}
	producer, err := e.client.NewProducer(clientlib.ProducerConfig{Linger: 100 * time.Millisecond})
	if err != nil {
		return err
	}
	m := clientlib.Message{Topic: topic, Partition: new(int32), Value: make([]byte, recordSize)}
	for i := range e.end * partitions {
		*m.Partition = int32(i % partitions)
		if i < partitions { // waits until the new partition has a leader
			_, err = producer.ProduceWait(ctx, &m)
		} else {
			err = producer.Produce(ctx, &m, nil)
		}
		if err != nil {
			return err
		}
	}
	if err := producer.Flush(ctx); err != nil {
		return err
	}
	topics, err := e.client.Admin().Topics(ctx, topic)
	if err == nil {
		e.topicID = topics[0].ID
	}
	return err
}

func (e *Entrant) newGroup() string {
	e.groups++
	return fmt.Sprint("workers-", e.groups)
}

// subscribe returns the time from creating a client to its first record in a new group.
func (e *Entrant) subscribe(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	group := e.newGroup()
	err := e.client.Admin().AlterConfigs(ctx, clientlib.GroupResource(group), false,
		clientlib.ConfigChange{Name: "share.auto.offset.reset", Value: "earliest"})
	if err != nil {
		return 0, err
	}
	began := time.Now()
	c, err := clientlib.New(clientlib.Config{Bootstrap: e.Broker.Address()})
	if err != nil {
		return 0, err
	}
	defer c.Close()
	q, err := c.Share(clientlib.ShareConfig{ID: group, Topics: []string{topic}, MaxRecords: 1})
	for got := []*clientlib.Delivery(nil); err == nil && len(got) == 0; {
		got, err = q.Poll(ctx)
	}
	if err != nil {
		return 0, err
	}
	return time.Since(began), q.Close(ctx)
}
