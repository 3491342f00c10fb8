package kerberos

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"
)

// These constants limit the authentications in one generation of the replay cache. A generation lasts twice the
// permitted clock skew.
const (
	maxAuthentications             = 2_000_000
	maxAuthenticationsPerPrincipal = 500_000
)

// replays is shared by all listeners, because they may have the same principal.
var replays replayCache

// replayCache remembers authenticators for at least as long as their timestamps are acceptable.
type replayCache struct {
	mu                sync.Mutex
	current, previous map[[16]byte]struct{}
	perPrincipal      map[string]int
	rotateAt          time.Time
}

func (c *replayCache) admit(client string, authenticator []byte, now time.Time, skew time.Duration) error {
	sum := sha256.Sum256(authenticator)
	id := [16]byte(sum[:])
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.After(c.rotateAt) {
		c.previous, c.current, c.perPrincipal = c.current, map[[16]byte]struct{}{}, map[string]int{}
		c.rotateAt = now.Add(2 * skew)
	}
	_, recent := c.current[id]
	if _, older := c.previous[id]; recent || older {
		return errors.New("the request is a replay of an earlier one")
	}
	if len(c.current) >= maxAuthentications || c.perPrincipal[client] >= maxAuthenticationsPerPrincipal {
		return fmt.Errorf("too many Kerberos authentications within %v: reuse connections", 2*skew)
	}
	c.current[id] = struct{}{}
	c.perPrincipal[client]++
	return nil
}
