package e2e

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

var streamsTestDuration = flag.Duration("streams-for", time.Minute,
	"how long TestOutsideStreamsCluster kills processes")

// TestOutsideStreamsCluster runs two Kafka Streams instances that count records on a three-node cluster. It alternately
// kills an instance and a node, each as soon as counting has resumed. Every input record must be counted once.
func TestOutsideStreamsCluster(t *testing.T) {
	need.Long(t)
	withBothProtocols(t,
		func(t *testing.T, properties string) { testCountsWithFailures(t, properties, *streamsTestDuration) })
}

func testCountsWithFailures(t *testing.T, properties string, duration time.Duration) {
	program := javaProgram(t, "JavaOnce")
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	set := map[string]string{"default.replication.factor": "3", "min.insync.replicas": "2",
		"group.initial.rebalance.delay.ms": "0"}
	for _, setting := range fastStreamsGroupSettings() {
		key, value, _ := strings.Cut(setting, "=")
		set[key] = value
	}
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), set)
	t.Cleanup(func() {
		c.End()
		if t.Failed() {
			for _, m := range c.Nodes {
				t.Logf("%s:\n%s", m.Name, tail(m.Said(), 3000))
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	observer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(observer.Close)
	createWhole(t, c, observer, "numbers")
	createWhole(t, c, observer, "out")

	var output testcluster.Output
	apps := make([]*exec.Cmd, 2)
	run := func(i int) {
		apps[i] = program.command(t, strings.Join(c.Bootstrap(), ","), fmt.Sprintf("%s/state%d", dir, i), properties)
		apps[i].Stderr = &output
		if err := apps[i].Start(); err != nil {
			t.Fatal(err)
		}
	}
	end := func(i int) {
		_ = apps[i].Process.Kill()
		_ = apps[i].Wait()
	}
	for i := range apps {
		run(i)
	}
	t.Cleanup(func() {
		for i := range apps {
			end(i)
		}
	})

	// The producer stays only slightly ahead of the counts. Otherwise the application would soon have a large backlog.
	var counts atomic.Int64
	stop, written := make(chan struct{}), make(chan int, 1)
	go func() {
		i := 0
		for ; ; i++ {
			select {
			case <-stop:
				written <- i
				return
			default:
			}
			observer.Produce(context.Background(), &kgo.Record{Topic: "numbers", Partition: int32(i % partitions),
				Key: fmt.Append(nil, i%(4*partitions)), Value: []byte("x")}, func(_ *kgo.Record, err error) {
				if err != nil {
					t.Errorf("a record: %v", err)
				}
			})
			for time.Sleep(time.Millisecond); int64(i) > counts.Load()+2000; {
				select {
				case <-stop:
					written <- i + 1
					return
				case <-time.After(10 * time.Millisecond):
				}
			}
		}
	}()
	out := readCounts(t, c.Bootstrap(), output.String)
	awaitProgress := func(ctx context.Context) {
		t.Helper()
		for range 5 {
			out.await(ctx, out.total+100)
			counts.Store(int64(out.total))
		}
	}
	awaitProgress(deadline(t, 2*time.Minute))
	longest := time.Duration(0)
	kills := 0
	for until := time.Now().Add(duration); time.Now().Before(until); kills++ {
		ctx, start := deadline(t, 2*time.Minute), time.Now()
		if kills%2 == 0 {
			i := kills / 2 % len(apps)
			end(i)
			run(i)
			awaitProgress(ctx)
		} else {
			victim := c.Nodes[kills/2%len(c.Nodes)]
			victim.End()
			awaitProgress(ctx)
			if err := victim.Again(); err != nil {
				t.Fatal(err)
			}
			if _, err := c.AwaitInSync(ctx, observer, "numbers", "out", "__consumer_offsets",
				"__transaction_state"); err != nil {
				t.Fatal(err)
			}
		}
		longest = max(longest, time.Since(start))
	}
	close(stop)
	all := <-written
	if err := observer.Flush(deadline(t, time.Minute)); err != nil {
		t.Fatal(err)
	}
	out.await(deadline(t, 2*time.Minute), all)
	t.Logf("%d records were counted once each, over %d kills; the longest time until 500 more were counted and all replicas in sync again was %d ms", all, kills, longest.Milliseconds())
}
