package registry

import (
	"maps"
	"sync"
	"time"
)

// burstWindow limits bursts: an idle user accumulates at most this much time's worth of requests.
const burstWindow = 10 * time.Second

// rateLimit is a token bucket for each user, stored as the time at which the bucket is full again.
type rateLimit struct {
	perSecond float64

	mu     sync.Mutex
	fullAt map[string]time.Time
	swept  time.Time
}

func newRateLimit(perSecond float64) *rateLimit {
	return &rateLimit{perSecond: perSecond, fullAt: map[string]time.Time{}}
}

func (l *rateLimit) allow(user string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.swept) > burstWindow {
		maps.DeleteFunc(l.fullAt, func(_ string, at time.Time) bool { return at.Before(now) })
		l.swept = now
	}
	debt := max(l.fullAt[user].Sub(now), 0) + time.Duration(float64(time.Second)/l.perSecond)
	if debt > burstWindow {
		return false
	}
	l.fullAt[user] = now.Add(debt)
	return true
}
