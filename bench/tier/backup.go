package tier

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/clientlib"
)

// measureRestorePoints counts the object store requests for a restore point after one small write to each partition. It
// then measures how long restore points pause transactions.
func (b *bench) measureRestorePoints(ctx context.Context) error {
	const brokers, points = 3, 3
	c := b.start(ctx, brokers, slices.Concat(withBackup, defaultIntervals)...)
	var topics []string
	for len(topics) < 10 {
		topics = append(topics, fmt.Sprint("points", len(topics)))
		c.create(ctx, topics[len(topics)-1], 100)
		if len(topics) != 1 && len(topics) != 10 {
			continue
		}
		var putsBefore, allBefore float64
		for i := range points + 1 { // not counted: the first restore point also uploads the changed metadata
			if i == 1 {
				putsBefore, allBefore = c.sum(ctx, puts), c.sum(ctx, "odradek_tier_requests_total")
			}
			for _, topic := range topics {
				c.write(ctx, topic, 100, 100, 100)
			}
			c.command(ctx, "backup", "create")
		}
		b.add(fmt.Sprintf("PUTs per point, %d partitions", 100*len(topics)), (c.sum(ctx, puts)-putsBefore)/points,
			brokers+2, "%d brokers; %.1f requests of all kinds", brokers,
			(c.sum(ctx, "odradek_tier_requests_total")-allBefore)/points)
	}
	baseline := c.longestTransaction(ctx, topics[0], func() { time.Sleep(time.Second) })
	during := c.longestTransaction(ctx, topics[0], func() {
		for range 10 {
			c.command(ctx, "backup", "create")
		}
	})
	if pauses := c.scrape(ctx, "/metrics", "odradek_backup_longest_pause_seconds"); c.err == nil {
		b.add("longest pause of transactions, seconds", slices.Max(pauses), 1,
			"1,000 partitions; the longest transaction took %d ms during 10 points, and %d ms without",
			during.Milliseconds(), baseline.Milliseconds())
	}
	return nil
}

// longestTransaction commits one transaction after another while a function runs.
func (c *cluster) longestTransaction(ctx context.Context, topic string, meanwhile func()) (longest time.Duration) {
	client, err := c.connect()
	if c.err = errors.Join(c.err, err); c.err != nil {
		return 0
	}
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "bench", Linger: -1})
	commit := func() error {
		txn, err := producer.Begin(ctx)
		if err != nil {
			return err
		}
		return errors.Join(txn.Produce(ctx, &clientlib.Message{Topic: topic, Partition: new(int32(0))}, nil),
			txn.Commit(ctx))
	}
	if err == nil {
		err = commit() // the first one waits for the coordinator
	}
	running, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() {
		for err == nil && running.Err() == nil {
			began := time.Now()
			err = commit()
			longest = max(longest, time.Since(began))
		}
		ended <- err
	}()
	meanwhile()
	stop()
	c.err = errors.Join(c.err, <-ended)
	return longest
}

// restore compares the time to restore two tiered topics, of which one has ten times the history.
func (b *bench) restore(ctx context.Context) error {
	const segment = 2 * mib
	settings := append([]string{fmt.Sprint("tier.segment.bytes=", segment)}, withBackup...)
	source := b.start(ctx, 1, settings...)
	topics := []string{"short", "long"}
	for i, count := range []int{4, 40} {
		source.create(ctx, topics[i], 1, tiered, shortLocalRetention)
		source.write(ctx, topics[i], 1, (count*segment+segment/4)/recordBytes, recordBytes)
		source.awaitOneSegment(ctx, topics[i], 0)
	}
	source.command(ctx, "backup", "create")
	var took [2][]float64
	var maxDownloaded float64
	for range b.Rounds {
		for i, topic := range topics {
			target := b.start(ctx, 1, settings[0])
			began := time.Now()
			target.command(ctx, "restore", "--from", source.url, "--topic", topic)
			took[i] = append(took[i], time.Since(began).Seconds())
			maxDownloaded = max(maxDownloaded, target.sum(ctx, downloaded))
			target.nodes.Kill() // stop its background copying, which would delay the next round
		}
	}
	b.addRatio("restore time, 10x / 1x history", took[1], took[0], noTarget, "%.2f and %.2f s")
	b.add("segments downloaded for a restored replica", maxDownloaded/segment, 2, "the highest of all restores")
	return nil
}

// produce compares a broker without an object store with one that backs up a tiered topic.
func (b *bench) produce(ctx context.Context) error {
	const topic, requests, volume = "produce", 2000, 96 * mib
	off := b.start(ctx, 1, append(defaultIntervals, "tier.url=", "remote.log.storage.system.enable=false")...)
	on := b.start(ctx, 1, slices.Concat(withBackup, defaultIntervals)...)
	off.create(ctx, topic, 1)
	on.create(ctx, topic, 1, tiered)
	var allocations [2]float64
	for i, c := range []*cluster{off, on} {
		c.allocationsOf(ctx, topic, requests/10)
		allocations[i] = c.allocationsOf(ctx, topic, requests) / requests
	}
	b.add("added allocations per produce request", max(0, math.Round(allocations[1]-allocations[0])), 0,
		"rounded from %.2f and %.2f, which include timers", allocations[1], allocations[0])

	on = b.start(ctx, 1, "backup.enable=true", "backup.interval.ms=1000", fmt.Sprint("tier.segment.bytes=", 32*mib))
	on.create(ctx, topic, 1)
	var rates [2][]float64
	for range b.Rounds {
		for i, c := range []*cluster{off, on} {
			began := time.Now()
			c.write(ctx, topic, 1, volume/recordBytes, recordBytes)
			rates[i] = append(rates[i], volume/mib/time.Since(began).Seconds())
		}
		on.command(ctx, "backup", "create") // finish its uploads, so that they do not slow the other broker
		on.awaitUploads(ctx)
	}
	b.addRatio("produce throughput, backup on / off", rates[1], rates[0], noTarget, "%.0f and %.0f MiB/s")
	return nil
}

// allocationsOf returns the number of heap allocations that the broker makes during the given number of produce
// requests.
func (c *cluster) allocationsOf(ctx context.Context, topic string, requests int) float64 {
	const page, line = "/debug/pprof/heap?debug=1", "# Mallocs = "
	first, second := c.scrape(ctx, page, line), c.scrape(ctx, page, line)
	for range requests {
		c.write(ctx, topic, 1, 1, 100)
	}
	if third := c.scrape(ctx, page, line); c.err == nil {
		return third[0] - second[0] - (second[0] - first[0]) // subtract the allocations of the pprof request itself
	}
	return 0
}
