package availability

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// audit compares the records of one client in one topic with its acknowledged operations.
type audit struct {
	acknowledged, lost, duplicates, reordered int

	stored map[position]bool
	latest map[int32]int // the highest number in each partition
	epochs map[producerEpoch]bool
}

type position struct {
	partition int32
	number    int
}

type producerEpoch struct {
	id    int64
	epoch int16
}

func newAudit() *audit {
	return &audit{stored: map[position]bool{}, latest: map[int32]int{}, epochs: map[producerEpoch]bool{}}
}

func (a *audit) add(at position, by producerEpoch) {
	switch {
	case a.stored[at]:
		a.duplicates++
	case at.number < a.latest[at.partition]:
		a.reordered++
	default:
		a.latest[at.partition] = at.number
	}
	a.stored[at], a.epochs[by] = true, true
}

func (a *audit) expect(done []operation, partitions int) {
	for _, op := range done {
		for p := range int32(partitions) {
			a.acknowledged++
			if !a.stored[position{p, op.number}] {
				a.lost++
			}
		}
	}
}

func (a *audit) verdict(client, topic string) error {
	if a.lost+a.duplicates+a.reordered == 0 {
		return nil
	}
	return fmt.Errorf("the %s of %s have %d lost, %d duplicate and %d reordered records",
		topic, client, a.lost, a.duplicates, a.reordered)
}

// auditTopic reads the committed records of a topic, and returns an audit for each client. Stop the clients first.
func (c *cluster) auditTopic(ctx context.Context, topic string, partitions int) (map[string]*audit, error) {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	reader, err := kgo.NewClient(kgo.SeedBrokers(c.addresses()...), kgo.ConsumeTopics(topic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchMaxWait(pollInterval))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	for p := range int32(partitions) { // a record without a key marks the end
		if err := reader.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: p}).FirstErr(); err != nil {
			return nil, err
		}
	}
	audits := map[string]*audit{}
	for _, cl := range c.clients {
		audits[cl.name] = newAudit()
	}
	for ended := map[int32]bool{}; len(ended) < partitions; {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("cannot read the topic %s to its end: %w", topic, err)
		}
		for _, r := range fetches.Records() {
			switch number, err := strconv.Atoi(string(r.Value)); {
			case r.Key == nil:
				ended[r.Partition] = true
			case err != nil || audits[string(r.Key)] == nil:
				return nil, fmt.Errorf("no client has written offset %d of %s-%d", r.Offset, topic, r.Partition)
			default:
				audits[string(r.Key)].add(position{r.Partition, number}, producerEpoch{r.ProducerID, r.ProducerEpoch})
			}
		}
	}
	for _, cl := range c.clients {
		audits[cl.name].expect(cl.operations(topic, time.Time{}), partitions)
	}
	return audits, nil
}

// auditCommits verifies that each group still has its latest acknowledged offset, or a later one.
func (c *cluster) auditCommits(ctx context.Context) error {
	for _, cl := range c.clients {
		done := cl.operations(commits, time.Time{})
		offsets, err := c.admin.FetchOffsets(ctx, cl.group)
		if err != nil {
			return err
		}
		if got, want := offsets[commits][0].At, int64(done[len(done)-1].number); got < want {
			return fmt.Errorf("%s has committed offset %d, but its group has offset %d", cl.name, want, got)
		}
	}
	return nil
}
