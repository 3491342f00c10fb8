package objects

import (
	"context"
	"sync"
	"time"
)

const (
	// portionsPerSecond sets the size of a portion, which is the number of bytes that one request may transfer before
	// the next request gets its turn. A portion is the rate divided by this number.
	portionsPerSecond = 10
	// recheckInterval is how often a waiting request checks for a new rate.
	recheckInterval = 100 * time.Millisecond
)

// limiter is a token bucket that serves its callers in order. Its capacity is one portion.
type limiter struct {
	mu   sync.Mutex // guards all fields
	rate int64      // 0: unlimited
	// taken is the total number of bytes that callers have requested. allowed is the total that the rate has permitted
	// up to the time updatedAt.
	taken, allowed float64
	updatedAt      time.Time
}

func (l *limiter) refill() {
	now := time.Now()
	if l.rate == 0 {
		l.allowed = l.taken
	} else {
		l.allowed = min(l.allowed+now.Sub(l.updatedAt).Seconds()*float64(l.rate),
			l.taken+float64(l.rate/portionsPerSecond))
	}
	l.updatedAt = now
}

func (l *limiter) setRate(rate int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refill()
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

// wait reserves size bytes. It returns when the rate has permitted the bytes of all earlier callers, or when ctx is
// done.
func (l *limiter) wait(ctx context.Context, size int64) error {
	l.mu.Lock()
	l.refill()
	turn := l.taken
	l.taken += float64(size)
	l.mu.Unlock()
	for {
		delay := l.delayUntil(turn)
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

func (l *limiter) delayUntil(turn float64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refill(); l.allowed >= turn {
		return 0
	}
	return time.Duration(min((turn-l.allowed)/float64(l.rate), recheckInterval.Seconds())*float64(time.Second)) + 1
}

// refund gives back bytes that were reserved but not transferred. A negative size reserves bytes without waiting.
func (l *limiter) refund(size int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if size < 0 {
		l.taken -= float64(size)
	} else {
		l.allowed += float64(size)
	}
}
