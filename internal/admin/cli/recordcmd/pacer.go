package recordcmd

import (
	"context"
	"time"
)

// maxBurst limits how much lost time a rate-limited import makes up for with a burst of records.
const maxBurst = 100 * time.Millisecond

// pacer limits the rate of records.
type pacer struct {
	rate float64   // records per second; 0 means no limit
	due  time.Time // of the next record
}

// delay returns how long the next record has to wait.
func (p *pacer) delay(now time.Time) time.Duration {
	if p.rate == 0 {
		return 0
	}
	if p.due.IsZero() {
		p.due = now
	} else if oldest := now.Add(-maxBurst); p.due.Before(oldest) {
		p.due = oldest
	}
	delay := p.due.Sub(now)
	p.due = p.due.Add(time.Duration(float64(time.Second) / p.rate))
	return delay
}

// wait returns when the next record is due, or when ctx ends.
func (p *pacer) wait(ctx context.Context) error {
	if delay := p.delay(time.Now()); delay > 0 {
		select {
		case <-time.After(delay):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
