package recordcmd

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

// progressInterval is a variable for the tests.
var progressInterval = 5 * time.Second

// progress logs the state of a transfer at intervals, also while the transfer is blocked.
type progress struct {
	records atomic.Int64
	done    atomic.Int64 // in the unit of total

	stop    chan struct{}
	running sync.WaitGroup
}

// startProgress starts the reports. total is the amount of work in any unit, or 0 if it is unknown.
func startProgress(s *subcommand.Session, verb string, total int64) *progress {
	p := &progress{stop: make(chan struct{})}
	p.running.Go(func() {
		ticker, start, before := time.NewTicker(progressInterval), time.Now(), int64(0)
		defer ticker.Stop()
		for {
			select {
			case <-p.stop:
				return
			case <-ticker.C:
			}
			records, done := p.records.Load(), min(p.done.Load(), total)
			status := fmt.Sprintf("%s %s so far, %.0f per second", verb, countRecords(records),
				float64(records-before)/progressInterval.Seconds())
			if done > 0 {
				left := time.Since(start).Seconds() * float64(total-done) / float64(done)
				status += fmt.Sprintf(", %.0f%% done, about %s left", 100*float64(done)/float64(total),
					units.Seconds(left))
			}
			s.Log("%s", status)
			before = records
		}
	})
	return p
}

// finish ends the reports.
func (p *progress) finish() {
	close(p.stop)
	p.running.Wait()
}

func countRecords(n int64) string { return trouble.Plural(int(n), "record") }

// countingReader adds the number of bytes that it reads to a counter.
type countingReader struct {
	source io.Reader
	bytes  *atomic.Int64
}

func (c *countingReader) Read(buffer []byte) (int, error) {
	n, err := c.source.Read(buffer)
	c.bytes.Add(int64(n))
	return n, err
}
