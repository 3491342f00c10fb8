package moves

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/bench/measure"
)

// latencySample holds the produce latencies measured during one or more runs of an operation.
type latencySample struct {
	latencies []time.Duration
	duration  time.Duration
	stolen    float64 // the fraction of CPU time stolen by the hypervisor, for a single run
}

func (p *latencySample) add(more latencySample) {
	p.latencies, p.duration = append(p.latencies, more.latencies...), p.duration+more.duration
}

// percentileMs returns a latency percentile in milliseconds.
func (p *latencySample) percentileMs(percent int) float64 {
	slices.Sort(p.latencies)
	return p.latencies[(len(p.latencies)-1)*percent/100].Seconds() * 1000
}

// producer sends at a constant rate, regardless of how long acknowledgements take.
type producer struct {
	stop func()

	mu      sync.Mutex
	samples []sample
	failed  error
}

type sample struct {
	scheduledAt time.Time // the scheduled send time
	duration    time.Duration
}

func (c *cluster) producer() *producer {
	ctx, cancel := context.WithCancel(c.ctx)
	c.addCleanup(cancel)
	client, value := c.client(), make([]byte, 1<<10)
	p := &producer{stop: func() { cancel(); client.Close() }}
	go func() {
		for n, start := 0, time.Now(); ctx.Err() == nil; n++ {
			due := start.Add(time.Duration(n) * time.Second / produceRate)
			time.Sleep(time.Until(due))
			client.Produce(ctx, &kgo.Record{Topic: "hot", Partition: int32(n % partitions), Value: value},
				func(_ *kgo.Record, err error) {
					p.mu.Lock()
					defer p.mu.Unlock()
					p.samples, p.failed = append(p.samples, sample{due, time.Since(due)}), errors.Join(p.failed, err)
				})
		}
	}()
	return p
}

// measureDuring runs do, and returns the latencies of the records scheduled in that time.
func (p *producer) measureDuring(do func()) latencySample {
	start, steal := time.Now(), measure.WatchSteal()
	do()
	ended, stolen := time.Now(), steal.Stolen()
	var took []time.Duration
	for want := int(ended.Sub(start).Seconds()*produceRate) - 1; len(took) < want; time.Sleep(100 * time.Millisecond) {
		p.mu.Lock()
		samples, failed := p.samples, p.failed
		p.mu.Unlock()
		if check(failed); time.Since(ended) > waitTimeout {
			fail("%d of %d records are acknowledged", len(took), want)
		}
		took = took[:0]
		for _, a := range samples {
			if !a.scheduledAt.Before(start) && a.scheduledAt.Before(ended) {
				took = append(took, a.duration)
			}
		}
	}
	return latencySample{took, ended.Sub(start), stolen}
}
