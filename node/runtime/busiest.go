package runtime

import (
	"sync/atomic"
	"time"

	"odradek/internal/base/trouble"
)

// busiestInterval is shorter than the time in which a wait comes to count as slow.
const busiestInterval = 3 * time.Second

// busiest finds the topic for which this broker moves the most bytes. It works only while a wait is long.
type busiest struct {
	result atomic.Pointer[trouble.Load]

	at     time.Time // only the goroutine that calls update uses at and totals
	totals map[string]Traffic
}

// update compares the counters with the previous ones, if those are old enough.
func (b *busiest) update(now time.Time, needed bool, counters func() (map[string]Traffic, Traffic)) {
	if !needed {
		b.totals = nil
		b.result.Store(nil)
		return
	}
	elapsed, before := now.Sub(b.at), b.totals
	if before != nil && elapsed < busiestInterval {
		return
	}
	b.totals, _ = counters()
	b.at = now
	if before == nil {
		return
	}
	var most trouble.Load
	for name, t := range b.totals {
		was := before[name]
		load := trouble.Load{Topic: name,
			In:  float64(t.BytesIn+t.CopiedIn-was.BytesIn-was.CopiedIn) / elapsed.Seconds(),
			Out: float64(t.BytesOut+t.CopiedOut-was.BytesOut-was.CopiedOut) / elapsed.Seconds()}
		if load.In+load.Out > most.In+most.Out {
			most = load
		}
	}
	if most.Topic != "" { // a broker that waits can complete nothing for a whole interval
		b.result.Store(&most)
	}
}
