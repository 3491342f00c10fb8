package renewing

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var errOutage = errors.New("unavailable")

// issuer returns the number of each request. A value is due after 30 minutes and expires after an hour.
type issuer struct {
	requests atomic.Int64
	failing  atomic.Bool
}

// newCache must run in a synctest bubble, where a sleep only advances the clock.
func newCache(delay time.Duration) (*Cache[int64], *issuer) {
	i := new(issuer)
	return &Cache[int64]{
		Backoff: func(failures int) time.Duration { return time.Duration(failures) * time.Minute },
		Request: func() (Lease[int64], error) {
			n := i.requests.Add(1)
			if time.Sleep(delay); i.failing.Load() {
				return Lease[int64]{}, errOutage
			}
			return Lease[int64]{n, time.Now().Add(30 * time.Minute), time.Now().Add(time.Hour)}, nil
		},
	}, i
}

// expect calls Get after a delay. The value 0 stands for errOutage.
func expect(t *testing.T, c *Cache[int64], i *issuer, after time.Duration, value, requests int64) {
	t.Helper()
	time.Sleep(after)
	got, err := c.Get(t.Context())
	synctest.Wait()
	if got != value || errors.Is(err, errOutage) != (value == 0) || i.requests.Load() != requests {
		t.Errorf("got %d, %v after %d requests, want %d after %d", got, err, i.requests.Load(), value, requests)
	}
}

func TestOutageKeepsTheValueUntilItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, i := newCache(0)
		expect(t, c, i, 0, 1, 1)
		i.failing.Store(true)
		expect(t, c, i, 29*time.Minute, 1, 1)
		expect(t, c, i, time.Minute, 1, 2)
		expect(t, c, i, 59*time.Second, 1, 2)
		expect(t, c, i, time.Second, 1, 3)
		expect(t, c, i, time.Minute, 1, 3) // The second pause is longer.
		expect(t, c, i, 28*time.Minute, 0, 4)
		expect(t, c, i, 0, 0, 5)
		c.AlwaysBackOff = true
		i.failing.Store(false)
		expect(t, c, i, 0, 0, 5)
		expect(t, c, i, 4*time.Minute, 6, 6)
	})
}

func TestCallersShareASlowRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, i := newCache(time.Minute)
		c.Patience = 40 * time.Second
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := c.Get(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the error of the context", err)
		}
		expect(t, c, i, 0, 1, 1)
		expect(t, c, i, 30*time.Minute, 1, 2)
		expect(t, c, i, 0, 1, 2) // The first caller has used up the patience.
		expect(t, c, i, time.Minute, 2, 2)
	})
}

func TestRenewAndDiscard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, i := newCache(0)
		c.Patience = time.Second
		expect(t, c, i, 0, 1, 1)
		c.Renew(time.Minute)
		expect(t, c, i, 0, 1, 1)
		expect(t, c, i, time.Minute, 2, 2)
		i.failing.Store(true)
		c.Renew(0)
		expect(t, c, i, 0, 2, 3)
		c.Set(Lease[int64]{})
		expect(t, c, i, 0, 0, 4)
	})
}

func TestRenewAheadStopsWhenTheValueIsUnused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, i := newCache(0)
		c.RenewAhead = true
		expect(t, c, i, 0, 1, 1)
		peek := func(after time.Duration, want, requests int64) {
			t.Helper()
			time.Sleep(after)
			got, ok, _ := c.Peek()
			if synctest.Wait(); got != want || ok != (want != 0) || i.requests.Load() != requests {
				t.Errorf("got %d after %d requests, want %d after %d", got, i.requests.Load(), want, requests)
			}
		}
		peek(0, 1, 1)
		i.failing.Store(true)
		peek(30*time.Minute+time.Second, 1, 2)
		i.failing.Store(false)
		peek(time.Minute, 3, 3)
		peek(24*time.Hour, 0, 4)
	})
}
