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

// phase holds the produce latencies measured during one or more runs of an operation.
type phase struct {
	latencies []time.Duration
	took      time.Duration
	stolen    float64 // the fraction of CPU time stolen by the hypervisor, for a single run
}

func (p *phase) add(more phase) {
	p.latencies, p.took = append(p.latencies, more.latencies...), p.took+more.took
}

// ms returns a latency percentile in milliseconds.
func (p *phase) ms(percent int) float64 {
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
	due  time.Time // the scheduled send time
	took time.Duration
}

func (c *cluster) producer() *producer {
	ctx, cancel := context.WithCancel(c.ctx)
	c.atEnd(cancel)
	client, value := c.client(), make([]byte, 1<<10)
	p := &producer{stop: func() { cancel(); client.Close() }}
	go func() {
		for n, start := 0, time.Now(); ctx.Err() == nil; n++ {
			due := start.Add(time.Duration(n) * time.Second / hotRate)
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

// during runs do, and returns the latencies of the records scheduled in that time.
func (p *producer) during(do func()) phase {
	start, steal := time.Now(), measure.WatchSteal()
	do()
	ended, stolen := time.Now(), steal.Stolen()
	var took []time.Duration
	for want := int(ended.Sub(start).Seconds()*hotRate) - 1; len(took) < want; time.Sleep(100 * time.Millisecond) {
		p.mu.Lock()
		samples, failed := p.samples, p.failed
		p.mu.Unlock()
		if check(failed); time.Since(ended) > waitTimeout {
			fail("%d of %d records are acknowledged", len(took), want)
		}
		took = took[:0]
		for _, a := range samples {
			if !a.due.Before(start) && a.due.Before(ended) {
				took = append(took, a.took)
			}
		}
	}
	return phase{took, ended.Sub(start), stolen}
}
