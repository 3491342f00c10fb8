package clientlib

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Stopwatch starts to measure time, and returns a function that reads it. Like the client's own timeouts, it does not
// count the time in which the client transfers data or waits for a quota.
func (c *Client) Stopwatch() (elapsed func() time.Duration) {
	return c.stopwatch(func(requests, _ int64) int64 { return requests })
}

func (c *Client) stopwatch(delay func(requests, operations int64) int64) func() time.Duration {
	read := func() int64 {
		c.mu.Lock()
		defer c.mu.Unlock()
		now := c.now()
		return now - delay(c.machine.Delayed(now))
	}
	start := read()
	return func() time.Duration { return time.Duration(max(read()-start, 0)) }
}

// WithTimeout is like context.WithTimeout, but measures the time with a Stopwatch.
func (c *Client) WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return withStopwatch(ctx, c.Stopwatch(), timeout)
}

// WithTimeout is like Client.WithTimeout, but the client's producer and consumer do not extend the timeout.
func (a *Admin) WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return withStopwatch(ctx, a.c.stopwatch(func(_, operations int64) int64 { return operations }), timeout)
}

// stopwatchContext ends when a stopwatch reaches a timeout. It adds no deadline, because that time can still change.
type stopwatchContext struct{ context.Context }

func (c stopwatchContext) Err() error {
	if err := c.Context.Err(); err == nil || !errors.Is(context.Cause(c.Context), errOurTime) {
		return err
	}
	return context.DeadlineExceeded
}

// ExtendTimeouts makes the timeouts that WithTimeout of other clients has set on a context also exclude the time in
// which this client transfers data or waits for a quota. Call it once if a task uses an additional client.
func (c *Client) ExtendTimeouts(ctx context.Context) {
	began, elapsed := time.Now(), c.Stopwatch()
	for t := countdownOf(ctx); t != nil; t = t.parent {
		t.mu.Lock()
		t.delays = append(t.delays, func() time.Duration { return time.Since(began) - elapsed() })
		t.mu.Unlock()
	}
}

// countdown is the state of a stopwatchContext.
type countdown struct {
	parent  *countdown
	timeout time.Duration
	elapsed func() time.Duration

	mu     sync.Mutex
	delays []func() time.Duration // of additional clients
}

type countdownKey struct{}

// countdownOf returns the innermost countdown of a context, or nil.
func countdownOf(ctx context.Context) *countdown {
	if ctx.Done() == nil { // context.WithoutCancel keeps the values, but not the timeouts
		return nil
	}
	t, _ := ctx.Value(countdownKey{}).(*countdown)
	return t
}

func (t *countdown) left() time.Duration {
	t.mu.Lock()
	delays := t.delays
	t.mu.Unlock()
	left := t.timeout - t.elapsed()
	for _, delay := range delays {
		left += delay()
	}
	return min(left, t.timeout)
}

func withStopwatch(parent context.Context, elapsed func() time.Duration,
	timeout time.Duration) (context.Context, context.CancelFunc) {
	t := &countdown{parent: countdownOf(parent), timeout: timeout, elapsed: elapsed}
	ctx, cancel := context.WithCancelCause(context.WithValue(parent, countdownKey{}, t))
	go func() {
		for wait := timeout; wait > 0; wait = t.left() {
			select {
			case <-time.After(max(wait, time.Millisecond)):
			case <-ctx.Done():
				return
			}
		}
		cancel(errOurTime)
	}()
	return stopwatchContext{ctx}, func() { cancel(nil) }
}

// timeLeft returns the time until a context ends, or limit if that is shorter.
func timeLeft(ctx context.Context, limit time.Duration) time.Duration {
	for t := countdownOf(ctx); t != nil; t = t.parent {
		limit = min(limit, t.left())
	}
	if end, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(end))
	}
	return limit
}
