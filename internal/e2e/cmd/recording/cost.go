package recording

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/internal/e2e/brokers"
)

const (
	pairs       = 21
	runDuration = 400 * time.Millisecond
	inFlight    = 8 // concurrent requests
	// The profile is long, because the recorder accounts for only a few hundred samples, and compresses a segment about
	// once a minute.
	profileDuration = 90 * time.Second
)

// load describes a topic and the batches produced to it.
type load struct {
	name, flush   string
	records, size int
}

var loads = []load{{"16KB-durable", "1", 16, 1000}, {"16KB-relaxed", "1000000000", 16, 1000},
	{"one-record-relaxed", "1000000000", 1, 100}}

type benchNode struct {
	*brokers.Member
	client *kgo.Client
}

// measureCost produces alternately to a node with the flight recorder and to one without. A profile then shows the
// recorder's share of the CPU time.
func measureCost(binary, parent string) error {
	var sides [2]benchNode // without and with the recorder
	for i, maxBytes := range []string{"0", "268435456"} {
		dir, err := os.MkdirTemp(parent, "node")
		if err != nil {
			return err
		}
		c, err := brokers.StartCluster(binary, dir, brokers.Loopback(1, dir), map[string]string{
			"recorder.max.bytes": maxBytes, "log.retention.bytes": "134217728", "log.segment.bytes": "67108864",
			"log.retention.check.interval.ms": "200", "log.segment.delete.delay.ms": "0"})
		defer c.End()
		if err != nil {
			return err
		}
		sides[i].Member = c.Nodes[0]
		if sides[i].client, err = kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...)); err != nil {
			return err
		}
		defer sides[i].client.Close()
	}
	for _, l := range loads {
		if err := compare(&sides, l); err != nil {
			return err
		}
	}
	return nil
}

func compare(sides *[2]benchNode, l load) error {
	for _, s := range sides {
		admin, flush := kadm.NewClient(s.client), map[string]*string{"flush.messages": &l.flush}
		if _, err := admin.CreateTopic(context.Background(), 1, 1, flush, l.name); err != nil {
			return err
		}
	}
	var rates, tails []float64
	var all [2][]time.Duration
	for i := range pairs {
		var took [2][]time.Duration
		for _, with := range []int{i % 2, 1 - i%2} {
			var err error
			if took[with], err = sides[with].produce(l, runDuration); err != nil {
				return err
			}
			all[with] = append(all[with], took[with]...)
		}
		rates = append(rates, float64(len(took[1]))/float64(len(took[0])))
		tails = append(tails, float64(quantile(took[1], 0.99))/float64(quantile(took[0], 0.99)))
	}
	share, err := sides[1].recorderCPUShare(l)
	fmt.Printf("%s, %d batches a second: the recorder has %.1f %% of the processor time\n", l.name,
		len(all[1])*int(time.Second)/int(pairs*runDuration), share)
	fmt.Printf("  with it, by without (median of %d pairs, quartiles): rate %s, p99 %s\n", pairs,
		formatQuartiles(rates), formatQuartiles(tails))
	fmt.Printf("  p99.9 %v with, %v without; longest %v, %v\n", quantile(all[1], 0.999), quantile(all[0], 0.999),
		quantile(all[1], 1), quantile(all[0], 1))
	return err
}

func quantile[T time.Duration | float64](values []T, q float64) T {
	slices.Sort(values)
	return values[int(q*float64(len(values)-1))]
}

func formatQuartiles(ratios []float64) string {
	return fmt.Sprintf("%.3f (%.3f, %.3f)", quantile(ratios, 0.5), quantile(ratios, 0.25), quantile(ratios, 0.75))
}

// produce sends batches for the given time, and returns the latency of each.
func (s benchNode) produce(l load, length time.Duration) (took []time.Duration, err error) {
	var build record.Builder
	build.Reset(record.PlainSpec(0))
	for range l.records {
		build.Append(record.UnixMillis(time.Now().UnixMilli()), nil, make([]byte, l.size), nil)
	}
	batch, err := build.Build(nil)
	if err != nil {
		return nil, err
	}
	topics, err := kadm.NewClient(s.client).ListTopics(context.Background(), l.name)
	var mu sync.Mutex
	var senders sync.WaitGroup
	for end, i := time.Now().Add(length), 0; i < inFlight && err == nil; i++ {
		senders.Go(func() {
			for start, failed := time.Now(), error(nil); start.Before(end) && failed == nil; start = time.Now() {
				req := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 10_000, Topics: []kmsg.ProduceRequestTopic{{
					Topic: l.name, TopicID: topics[l.name].ID,
					Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Data}}}}}
				var resp *kmsg.ProduceResponse
				if resp, failed = req.RequestWith(context.Background(), s.client.Broker(1)); failed == nil {
					failed = kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
				}
				mu.Lock()
				took, err = append(took, time.Since(start)), errors.Join(err, failed)
				mu.Unlock()
			}
		})
	}
	senders.Wait()
	return took, err
}

// pprofPercentage matches the percentage of samples that pprof reports.
var pprofPercentage = regexp.MustCompile(`accounting for \S+, ([0-9.]+)% of`)

// recorderCPUShare returns the percentage of the node's CPU samples with the recorder on the stack, including its
// goroutine and its page faults.
func (s benchNode) recorderCPUShare(l load) (float64, error) {
	done := make(chan error, 1)
	go func() {
		_, err := s.produce(l, profileDuration+time.Second)
		done <- err
	}()
	output, err := exec.Command("go", "tool", "pprof", "-top", "-nodefraction=0", "-focus=odradek/node/recorder",
		fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", s.Place.Admin,
			profileDuration/time.Second)).CombinedOutput()
	found := pprofPercentage.FindSubmatch(output)
	if err = errors.Join(err, <-done); err != nil || found == nil {
		return 0, fmt.Errorf("profiling: %v: %s", err, output)
	}
	return strconv.ParseFloat(string(found[1]), 64)
}
