package authlimit

import (
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"

	"odradek/net/tcp/fair"
)

const (
	// MaxHostFailures is the number of failed attempts per minute after which an address can try no further users.
	MaxHostFailures = 100
	maxTrusted      = 10_000
)

// userAtHost identifies a user name at a client address. It stores a digest of the name, because a client could send a
// very long one.
type userAtHost struct {
	host string
	user [sha256.Size]byte
}

type userFailure struct {
	failure
	userAtHost userAtHost
}

// UserLimiter counts failed attempts by user and address, because applications often share the address of a proxy.
// The failures of other users never block a user that has authenticated from the same address before.
type UserLimiter struct {
	trusted *fair.Cache[userAtHost, bool]

	mu       sync.Mutex
	failures map[string][]userFailure // by address
	swept    time.Time
}

// NewUserLimiter returns a limiter without failures.
func NewUserLimiter() *UserLimiter {
	return &UserLimiter{trusted: fair.NewCache[userAtHost, bool](maxTrusted), failures: map[string][]userFailure{}}
}

func newUserAtHost(host, user string) userAtHost {
	return userAtHost{host, sha256.Sum256([]byte(user))}
}

func (f userFailure) expired() bool { return time.Since(f.at) > window }

// Allows reports whether a user may make another attempt from an address.
func (l *UserLimiter) Allows(host, user string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.swept) >= sweepEvery {
		l.swept = time.Now()
		maps.DeleteFunc(l.failures, func(_ string, list []userFailure) bool { return list[len(list)-1].expired() })
	}
	key, userFailures, hostFailures := newUserAtHost(host, user), 0, 0
	for _, f := range l.failures[host] {
		if f.expired() {
			continue
		}
		if hostFailures++; f.userAtHost == key {
			userFailures++
		}
	}
	return userFailures < MaxFailures &&
		(hostFailures < MaxHostFailures && (hostFailures > 0 || len(l.failures) < maxHosts) || l.trusted.Get(key))
}

// Fail counts a failed attempt that Allows has permitted. Attempts with the same credentials count once.
func (l *UserLimiter) Fail(host, user, secret string) {
	attempt := userFailure{failure{time.Now(), sha256.Sum256([]byte(secret))}, newUserAtHost(host, user)}
	l.mu.Lock()
	defer l.mu.Unlock()
	recent := slices.DeleteFunc(l.failures[host], userFailure.expired)
	if !slices.ContainsFunc(recent, func(f userFailure) bool {
		return f.userAtHost == attempt.userAtHost && f.credentials == attempt.credentials
	}) {
		recent = append(recent, attempt)
	}
	l.failures[host] = recent
}

// Succeed records that a user has authenticated from an address.
func (l *UserLimiter) Succeed(host, user string) {
	if key := newUserAtHost(host, user); !l.trusted.Get(key) {
		l.trusted.Put(user, key, true, 1)
	}
}
