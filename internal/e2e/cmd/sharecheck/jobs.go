package sharecheck

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// produce sends about 500 jobs per second until ctx ends, and returns them.
func (c *check) produce(ctx context.Context) (jobs []string) {
	for ; ctx.Err() == nil; time.Sleep(40 * time.Millisecond) {
		for i := 0; i < 20 && c.client.BufferedProduceRecords() < 5000; i++ {
			kind := "job"
			if len(jobs)%97 == 0 {
				kind = "poison"
			} else if len(jobs)%10 == 0 {
				kind = "retry"
			}
			job := fmt.Sprintf("%s-%d", kind, len(jobs))
			jobs = append(jobs, job)
			c.client.Produce(context.WithoutCancel(ctx), &kgo.Record{Topic: topic, Value: []byte(job)},
				func(_ *kgo.Record, err error) { c.ledger.fail(err) })
		}
	}
	return jobs
}

// verify waits until the group has finished all jobs. It then checks that each was processed, and that exactly the
// poison jobs are in the dead-letter topic.
func (c *check) verify(ctx context.Context, jobs []string) error {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	if err := c.client.Flush(ctx); err != nil {
		return fmt.Errorf("producing the last jobs: %w", err)
	}
	if err := c.await(ctx, func() error { return c.checkAllFinished(ctx, len(jobs)) }); err != nil {
		return err
	}
	if err := c.await(ctx, func() error { return c.checkAllProcessed(jobs) }); err != nil {
		return err
	}
	letters, total, err := c.deadLetters(ctx)
	if err != nil {
		return fmt.Errorf("reading the dead letters: %w", err)
	}
	for _, job := range jobs {
		if letters[job] != strings.HasPrefix(job, "poison") {
			return fmt.Errorf("%s has a dead letter: %t, want the opposite", job, letters[job])
		}
	}
	committed, deliveries, err := c.ledger.totals()
	if err != nil {
		return err
	}
	fmt.Printf("%d records produced and processed in %d deliveries; %d rejected records have %d dead letters\n",
		len(jobs), deliveries, len(letters), total)
	for _, name := range libraries {
		fmt.Printf("%s: %d committed acknowledgements\n", name, committed[name])
	}
	fmt.Println("ok: no committed acknowledgement was redelivered, and no record was lost")
	return nil
}

func (c *check) checkAllFinished(ctx context.Context, jobs int) error {
	offsets, err := c.admin.ShareOffsets(ctx, group)
	finished, lag := int64(0), int64(0)
	for _, o := range offsets {
		finished, lag = finished+o.StartOffset, lag+o.Lag
	}
	if err == nil && (finished != int64(jobs) || lag != 0) {
		err = fmt.Errorf("the group has not finished its %d records: %+v", jobs, offsets)
	}
	return err
}

var processedLine = regexp.MustCompile(`processed (\w+-\d+);`)

func (c *check) checkAllProcessed(jobs []string) error {
	processed := map[string]bool{}
	for _, w := range c.workers {
		for _, m := range processedLine.FindAllStringSubmatch(w.Said(), -1) {
			processed[m[1]] = true
		}
	}
	for _, job := range jobs {
		if !processed[job] {
			return fmt.Errorf("%s is lost: the group has finished it, but no worker has processed it", job)
		}
	}
	return nil
}

// deadLetters returns the jobs in the dead-letter topic, and their number including duplicates.
func (c *check) deadLetters(ctx context.Context) (jobs map[string]bool, total int64, err error) {
	var ends kadm.ListedOffsets
	err = c.await(ctx, func() (err error) {
		if ends, err = kadm.NewClient(c.client).ListEndOffsets(ctx, letterTopic); err != nil {
			return err
		}
		return ends.Error()
	})
	if err != nil {
		return nil, 0, err
	}
	ends.Each(func(o kadm.ListedOffset) { total += o.Offset })
	reader, err := newClient(c.cluster.Bootstrap(), kgo.ConsumeTopics(letterTopic))
	if err != nil {
		return nil, 0, err
	}
	defer reader.Close()
	jobs = map[string]bool{}
	for read := int64(0); read < total && ctx.Err() == nil; {
		for _, r := range reader.PollFetches(ctx).Records() {
			jobs[string(r.Value)] = true
			read++
		}
	}
	return jobs, total, ctx.Err()
}
