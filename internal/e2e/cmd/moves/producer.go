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

// phase is what producers saw while something was done, once or several times.
type phase struct {
	answers []time.Duration
	took    time.Duration
	stolen  float64 // part of the processors' time that the host kept, in the one time
}

func (p *phase) add(more phase) {
	p.answers, p.took = append(p.answers, more.answers...), p.took+more.took
}

// ms is the time within which so many of a hundred records were acknowledged.
func (p *phase) ms(percent int) float64 {
	slices.Sort(p.answers)
	return p.answers[(len(p.answers)-1)*percent/100].Seconds() * 1000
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

// during returns how long the records took that were due while something was done.
func (p *producer) during(do func()) phase {
	began, steal := time.Now(), measure.WatchSteal()
	do()
	ended, stolen := time.Now(), steal.Stolen()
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
	return phase{took, ended.Sub(began), stolen}
}
