// Package renewing caches a credential that expires, such as a token or temporary access keys. Start reading at Cache.
package renewing

import (
	"context"
	"sync"
	"time"
)

// Never is the RenewAt of a value that needs no renewal.
var Never = time.Unix(1<<40, 0)

// Lease is a value with its lifetime.
type Lease[T any] struct {
	Value T
	// RenewAt is when a renewal becomes due. The zero time means at once.
	RenewAt time.Time
	// Expires is the time until which the value stays in use while a renewal is slow or fails.
	Expires time.Time
}

// Cache keeps a value, and renews it when it is due. While a renewal is slow or fails, the cache returns the previous
// value until that expires. Do not change the exported fields after the first call. A Cache needs no Close.
type Cache[T any] struct {
	// Request obtains a new value. One request runs at a time, on its own goroutine. It outlives the callers that wait
	// for it, so it needs its own timeout.
	Request func() (Lease[T], error)
	// Backoff returns the pause after the given number of consecutive failures.
	Backoff func(failures int) time.Duration
	// AlwaysBackOff applies the pause even if there is no valid value. Get then returns the last error.
	AlwaysBackOff bool
	// Patience is how long a renewal may delay the callers that have a valid value.
	Patience time.Duration
	// RenewAhead starts a renewal as soon as it is due, if the value has been used. Otherwise the next call starts it.
	RenewAhead bool

	mu       sync.Mutex // guards the fields below
	lease    Lease[T]
	used     bool        // a caller has asked for the value since its expiry last changed
	running  *request[T] // nil unless a request is in flight
	started  time.Time   // when the last request started
	err      error       // of the last request
	failures int         // consecutive
	retryAt  time.Time   // the end of the pause after a failure
}

// request is one call of Cache.Request.
type request[T any] struct {
	done  chan struct{} // closed after lease and err are set
	lease Lease[T]
	err   error
}

// Get returns a valid value. If there is none, it waits until a request or ctx ends.
func (c *Cache[T]) Get(ctx context.Context) (T, error) {
	var none T
	c.mu.Lock()
	c.used = true
	usable := c.startIfDue()
	old, r, lastErr, deadline := c.lease, c.running, c.err, c.started.Add(c.Patience)
	c.mu.Unlock()
	switch {
	case usable && (r == nil || !time.Now().Before(deadline)):
		return old.Value, nil
	case r == nil:
		return none, lastErr
	}
	slow := time.NewTimer(time.Until(deadline))
	defer slow.Stop()
	for {
		select {
		case <-ctx.Done():
			return none, ctx.Err()
		case <-slow.C:
			if time.Now().Before(old.Expires) {
				return old.Value, nil
			}
		case <-r.done:
			if r.err != nil && time.Now().Before(old.Expires) {
				return old.Value, nil
			}
			return r.lease.Value, r.err
		}
	}
}

// Peek is like Get, but never waits. If there is no unexpired value, it starts no request, and returns false and the
// error of the last request, which can be nil.
func (c *Cache[T]) Peek() (value T, ok bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.used = true; !time.Now().Before(c.lease.Expires) {
		return value, false, c.err
	}
	c.startIfDue()
	return c.lease.Value, true, nil
}

// Set replaces the value. The zero Lease discards it.
func (c *Cache[T]) Set(l Lease[T]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lease = l
}

// Renew makes a renewal due once the last request is minAge old. It keeps the value in case the renewal fails.
func (c *Cache[T]) Renew(minAge time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := c.started.Add(minAge); at.Before(c.lease.RenewAt) {
		c.lease.RenewAt = at
	}
}

// startIfDue starts a request if one is due and allowed, and reports whether the cached value is usable. The caller
// holds mu.
func (c *Cache[T]) startIfDue() (usable bool) {
	now := time.Now()
	if now.Before(c.lease.RenewAt) {
		return true
	}
	usable = now.Before(c.lease.Expires)
	paused := now.Before(c.retryAt) && (usable || c.AlwaysBackOff)
	if c.running == nil && !paused {
		c.running, c.started = &request[T]{done: make(chan struct{})}, now
		go c.run(c.running)
	}
	return usable
}

func (c *Cache[T]) run(r *request[T]) {
	r.lease, r.err = c.Request()
	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(r.done)
	c.running, c.err = nil, r.err
	next := r.lease.RenewAt
	if r.err == nil {
		c.used = c.used && r.lease.Expires.Equal(c.lease.Expires) // A token file may not have been updated yet.
		c.lease, c.failures, c.retryAt = r.lease, 0, time.Time{}
	} else {
		c.failures++
		c.retryAt = time.Now().Add(c.Backoff(c.failures))
		next = c.retryAt
	}
	if c.RenewAhead {
		time.AfterFunc(time.Until(next), c.renewIfUsed)
	}
}

func (c *Cache[T]) renewIfUsed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.used && time.Now().Before(c.lease.Expires) {
		c.startIfDue()
	}
}
