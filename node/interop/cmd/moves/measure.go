package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/interop/brokers"
)

// The test of latency: a drain copies 9 partitions of coldMiB, and those that producers write to.
const (
	partitions  = 12
	coldMiB     = 64
	throttleMiB = 12
	hotRate     = 500 // records of 1 KiB in a second
	calmTime    = 12 * time.Second
	warmTime    = 10 * time.Second
)

// The test of the copy rate.
const (
	copyMiB   = 1024
	copyTimes = 3
)

// measurePart prints ratios of one run, each beside its goal.
func measurePart(r *run) {
	flags := brokers.JavaFlags
	// As Kafka's scripts have it.
	brokers.JavaFlags = []string{"-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"}
	defer func() { brokers.JavaFlags = flags }()
	fmt.Printf("  4 nodes; %d records a second with acks=all; %d MiB on the drained broker; throttle %d MiB/s\n",
		hotRate,
		partitions*3/4*coldMiB, throttleMiB)
	ours, kafka := r.drains(false), r.drains(true)
	fmt.Printf("  %-24s %10s %22s %22s\n", "p99 of acks=all, ms", "no drain", "drain with throttle", "drain without")
	for _, m := range slices.Concat(ours, kafka) {
		fmt.Printf("  %-24s %10.1f %12.1f in %4.1f s %12.1f in %4.1f s\n", m.name, m.calm, m.throttled.p99,
			m.throttled.took, m.free.p99, m.free.took)
	}
	m := ours[0]
	goal("p99 with a throttled drain ÷ with none", m.throttled.p99/m.calm, "≤", 1.3)
	goal("p99 with an unthrottled drain ÷ with none", m.free.p99/m.calm, "≤", 1.3)
	for _, k := range kafka {
		goal("p99 with a throttled drain ÷ "+k.name, m.throttled.p99/k.throttled.p99, "≤", 0.5)
		goal("p99 with an unthrottled drain ÷ "+k.name, m.free.p99/k.free.p99, "≤", 0.5)
	}
	goal("time of a drain ÷ (bytes ÷ throttle)", m.throttled.took/m.ideal, "≤", 1.1)
	goal("copy rate of a new replica ÷ cp with fsync", r.copyRate(), "≥", 0.7)
}

func goal(what string, ratio float64, relation string, limit float64) {
	verdict := "MISSED"
	if relation == "≤" && ratio <= limit || relation == "≥" && ratio >= limit {
		verdict = "met"
	}
	fmt.Printf("  %-60s %6.2f   goal %s %.1f: %s\n", what, ratio, relation, limit, verdict)
}

// phase is what producers saw while something was done.
type phase struct{ p99, took float64 } // milliseconds; seconds

type drains struct {
	name            string
	calm            float64
	throttled, free phase
	ideal           float64 // seconds that the busiest broker's bytes take at the throttle
}

// drains measures one make; Kafka as it comes, and with an fsync before each acknowledgement, as
// our nodes have it.
func (r *run) drains(kafka bool) (out []drains) {
	c := r.cluster(layout{kafka: kafka, nodes: 4, voters: []int32{1}})
	c.create("cold", striped(partitions, 3, 1, 2, 3, 4))
	c.create("hot", striped(partitions, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.fill("cold", 512, slices.Repeat([]int{coldMiB << 10}, partitions)...)
	p := c.producer()
	time.Sleep(warmTime)
	if !kafka {
		out = append(out, c.measureDrains(p, "Odradek"))
	} else {
		out = append(out, c.measureDrains(p, "Kafka, no fsync"))
		c.odradek("config alter --topic hot flush.messages=1").ends(0)
		out = append(out, c.measureDrains(p, "Kafka, flush.messages=1"))
	}
	p.stop()
	c.end()
	check(os.RemoveAll(c.dir))
	return out
}

func (c *cluster) measureDrains(p *producer, name string) drains {
	m := drains{name: name}
	drain := func(flags string) phase {
		undo := filepath.Join(must(os.MkdirTemp(c.dir, "undo-")), "before.json")
		syscall.Sync() // what was written before is not this drain's
		seen := p.during(func() { c.odradek("broker drain 4 --undo-file "+undo+flags).ends(0, "drained") })
		c.odradek("broker undrain 4").ends(0)
		c.odradek("cluster balance --apply " + undo).ends(0)
		return seen
	}
	syscall.Sync()
	m.calm = p.during(func() { time.Sleep(calmTime) }).p99
	// At 1 MiB a second a plan's seconds are the MiB of its busiest broker.
	m.ideal = float64(planOf(c.odradek("broker drain 4 --dry-run --throttle 1MB -o json").ends(0)).
		Seconds) / throttleMiB
	m.throttled = drain(fmt.Sprintf(" --throttle %dMB", throttleMiB))
	m.free = drain("")
	return m
}

// producer sends at a steady rate, however long answers take.
type producer struct {
	stop func()

	mu      sync.Mutex
	answers []answer
	failed  error
}

type answer struct {
	due  time.Time // when its record was to be sent
	took time.Duration
}

func (c *cluster) producer() *producer {
	ctx, cancel := context.WithCancel(c.ctx)
	c.atEnd(cancel)
	client, value := c.client(), make([]byte, 1<<10)
	p := &producer{stop: func() { cancel(); client.Close() }}
	go func() {
		for n, began := 0, time.Now(); ctx.Err() == nil; n++ {
			due := began.Add(time.Duration(n) * time.Second / hotRate)
			time.Sleep(time.Until(due))
			client.Produce(ctx, &kgo.Record{Topic: "hot", Partition: int32(n % partitions), Value: value},
				func(_ *kgo.Record, err error) {
					p.mu.Lock()
					defer p.mu.Unlock()
					p.answers, p.failed = append(p.answers, answer{due, time.Since(due)}), errors.Join(p.failed, err)
				})
		}
	}()
	return p
}

// during returns the p99 of the records that were due while something was done.
func (p *producer) during(do func()) phase {
	began := time.Now()
	do()
	ended := time.Now()
	var took []time.Duration
	for want := int(ended.Sub(began).Seconds()*hotRate) - 1; len(took) < want; time.Sleep(100 * time.Millisecond) {
		p.mu.Lock()
		answers, failed := p.answers, p.failed
		p.mu.Unlock()
		if check(failed); time.Since(ended) > patience {
			fail("%d of %d records are acknowledged", len(took), want)
		}
		took = took[:0]
		for _, a := range answers {
			if !a.due.Before(began) && a.due.Before(ended) {
				took = append(took, a.took)
			}
		}
	}
	slices.Sort(took)
	return phase{took[len(took)*99/100].Seconds() * 1000, ended.Sub(began).Seconds()}
}

// copyRate gives a partition a second replica, and copies its folder with cp, in turns. It returns
// the median of the ratios.
func (r *run) copyRate() float64 {
	c := r.cluster(layout{nodes: 2, voters: []int32{1}})
	c.create("one", [][]int32{{1}})
	c.fill("one", 512, copyMiB<<10)
	timed := func(do func()) float64 {
		syscall.Sync()
		began := time.Now()
		do()
		return copyMiB / time.Since(began).Seconds()
	}
	var ratios []float64
	for range copyTimes {
		copied := filepath.Join(c.dir, "copied")
		plain := timed(func() {
			c.begin(exec.Command("sh", "-c", `cp -r --reflink=never "$0" "$1" && sync "$1"/* "$1"`,
				filepath.Join(c.node(1).dirs[0], "one-0"), copied)).ends(0)
		})
		check(os.RemoveAll(copied))
		ours := timed(func() {
			c.reassign("one", 0, 1, 2)
			c.awaitReplicas("one", 0, 1, 2)
		})
		c.reassign("one", 0, 1)
		c.awaitEmpty(c.node(2).dirs[0])
		fmt.Printf("  %d MiB: a new replica %.0f MiB/s, cp with fsync %.0f MiB/s\n", copyMiB, ours, plain)
		ratios = append(ratios, ours/plain)
	}
	slices.Sort(ratios)
	return ratios[copyTimes/2]
}
