package sharecheck

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/harness"
)

// Worker is the franz-go worker. It releases a "retry" job at its first delivery, rejects a "poison"
// job, and accepts any other. It prints each job before it accepts or rejects it.
var Worker = harness.Command{Name: "share-worker", Usage: "BROKERS TOPIC GROUP", Run: work}

// holdFor makes it likely that a worker holds records when it or a broker is killed.
const holdFor = 30 * time.Millisecond

func work(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(3, 3)
	if err != nil {
		return err
	}
	client, err := newClient(strings.Split(args[0], ","), kgo.ConsumeTopics(args[1]),
		kgo.ShareGroup(args[2]), kgo.ClientID("franz-go"), kgo.ShareMaxRecords(30), kgo.ShareMaxRecordsStrict(),
		kgo.FetchMaxWait(500*time.Millisecond), kgo.MetadataMinAge(250*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, partition int32, err error) { fmt.Println("partition", partition, err) })
		time.Sleep(holdFor)
		for _, r := range fetches.Records() {
			job, status := string(r.Value), kgo.AckAccept
			if strings.HasPrefix(job, "retry") && r.DeliveryCount() == 1 {
				r.Ack(kgo.AckRelease)
				continue
			}
			if strings.HasPrefix(job, "poison") {
				status = kgo.AckReject
			}
			fmt.Printf("processed %s;\n", job)
			r.Ack(status)
		}
	}
	return nil
}
