// Package authlimit limits failed authentication attempts on a node's HTTP listeners.
package authlimit

import (
	"crypto/sha256"
	"slices"
	"sync"
	"time"
)

const (
	// MaxFailures is the number of failed attempts per minute after which an address is blocked.
	MaxFailures = 5
	window      = time.Minute
	maxHosts    = 10_000      // while this many addresses have recent failures, all other addresses are blocked
	sweepEvery  = time.Second // how often expired addresses are removed
)

type failure struct {
	at          time.Time
	credentials [sha256.Size]byte
}

// Limiter counts failed attempts by client address. The zero value is ready to use.
type Limiter struct {
	mu       sync.Mutex
	failures map[string][]failure
	swept    time.Time
}

// Allows reports whether an address may make another attempt.
func (l *Limiter) Allows(host string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expire(host)
	if time.Since(l.swept) >= sweepEvery {
		l.swept = time.Now()
		for other := range l.failures {
			l.expire(other)
		}
	}
	recent := len(l.failures[host])
	return recent < MaxFailures && (recent > 0 || len(l.failures) < maxHosts)
}

func (l *Limiter) expire(host string) {
	recent := slices.DeleteFunc(l.failures[host], func(f failure) bool { return time.Since(f.at) > window })
	if len(recent) == 0 {
		delete(l.failures, host)
	} else {
		l.failures[host] = recent
	}
}

// Fail counts a failed attempt. Attempts with the same non-empty credentials count once, so that one client with an
// outdated password does not lock out the other clients at its address.
func (l *Limiter) Fail(host, credentials string) {
	attempt := failure{time.Now(), sha256.Sum256([]byte(credentials))}
	l.mu.Lock()
	defer l.mu.Unlock()
	same := func(f failure) bool { return f.credentials == attempt.credentials }
	if credentials != "" && slices.ContainsFunc(l.failures[host], same) {
		return
	}
	if l.failures == nil {
		l.failures = map[string][]failure{}
	}
	l.failures[host] = append(l.failures[host], attempt)
}
