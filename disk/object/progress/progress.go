// Package progress cancels a request to an object store when it stops making progress. A fixed deadline would have to
// be long enough for the largest object on the slowest link. Start reading at Start.
package progress

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// ErrStalled is the cause of a request that has made no progress for its timeout.
var ErrStalled = errors.New("no progress")

var errEnded = errors.New("the request has ended")

// Watch is the timeout of one request.
type Watch struct {
	timeout time.Duration
	timer   *time.Timer
	ctx     context.Context
	cancel  context.CancelCauseFunc

	mu    sync.Mutex
	ended bool
}

// Start returns a context that ends with ctx, or when the timeout passes without a call of Touch. Call End afterwards.
func Start(ctx context.Context, timeout time.Duration) (context.Context, *Watch) {
	ctx, cancel := context.WithCancelCause(ctx)
	w := &Watch{timeout: timeout, ctx: ctx, cancel: cancel}
	w.timer = time.AfterFunc(timeout, func() {
		cancel(fmt.Errorf("%w for %v (tier.request.timeout.ms)", ErrStalled, timeout))
	})
	return ctx, w
}

// Touch reports progress, which restarts the timeout.
func (w *Watch) Touch() { w.timer.Reset(w.timeout) }

// Use calls f and reports progress, unless the request has ended. A goroutine that can outlive the request accesses
// the caller's buffers only through Use.
func (w *Watch) Use(f func()) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended {
		return errEnded
	}
	f()
	w.Touch()
	return nil
}

// End cancels the context, and waits for a call of Use that is running.
func (w *Watch) End() {
	w.cancel(errEnded)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = true
	w.timer.Stop()
}
