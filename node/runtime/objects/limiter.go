package objects

import (
	"context"
	"sync"
	"time"
)

const (
	// portionsPerSecond divides a rate into the portions in which concurrent requests take turns.
	portionsPerSecond = 10
	// recheck is how soon a waiting request notices a new rate.
	recheck = 100 * time.Millisecond
)

// limiter is a token bucket that serves its callers in order. It holds one portion at most.
type limiter struct {
	mu   sync.Mutex // guards all fields
	rate int64      // 0: unlimited
	// taken is the bytes that callers have asked for, and allowed those that the rate has allowed until at.
	taken, allowed float64
	at             time.Time
}

func (l *limiter) advance() {
	now := time.Now()
	if l.rate == 0 {
		l.allowed = l.taken
	} else {
		l.allowed = min(l.allowed+now.Sub(l.at).Seconds()*float64(l.rate), l.taken+float64(l.rate/portionsPerSecond))
	}
	l.at = now
}

func (l *limiter) setRate(rate int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.advance()
	l.rate = rate
}

// portion returns how many bytes to transfer at once, if there is a limit.
func (l *limiter) portion(least int64) (size int64, limited bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(l.rate/portionsPerSecond, least), l.rate > 0
}

// take waits for a portion of up to want bytes, and returns its size.
func (l *limiter) take(ctx context.Context, want int) (int, error) {
	size, limited := l.portion(1)
	if !limited {
		return want, nil
	}
	size = min(size, int64(want))
	return int(size), l.wait(ctx, size)
}

// wait takes some bytes. It returns when the rate has allowed those of all earlier callers, or when ctx ends.
func (l *limiter) wait(ctx context.Context, size int64) error {
	l.mu.Lock()
	l.advance()
	turn := l.taken
	l.taken += float64(size)
	l.mu.Unlock()
	for {
		delay := l.until(turn)
		if delay <= 0 {
			return nil
		}
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (l *limiter) until(turn float64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.advance(); l.allowed >= turn {
		return 0
	}
	return time.Duration(min((turn-l.allowed)/float64(l.rate), recheck.Seconds())*float64(time.Second)) + 1
}

// refund returns bytes that were taken but not transferred. A negative size takes bytes without waiting.
func (l *limiter) refund(size int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if size < 0 {
		l.taken -= float64(size)
	} else {
		l.allowed += float64(size)
	}
}
