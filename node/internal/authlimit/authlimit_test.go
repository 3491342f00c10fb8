package authlimit

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestFleetWithAnOldPasswordBlocksNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts, users := new(Limiter), NewUserLimiter()
		for i := range 5000 {
			hosts.Fail(strconv.Itoa(i), "old")
			users.Fail(strconv.Itoa(i), "app", "old")
		}
		for range 2 {
			if !hosts.Allows("other") || !users.Allows("other", "admin") {
				t.Error("an address without failures is blocked")
			}
			time.Sleep(2 * window) // simulated
		}
		if kept := len(hosts.failures) + len(users.failures); kept != 0 {
			t.Errorf("%d expired addresses are kept", kept)
		}
	})
}
