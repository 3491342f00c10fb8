package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

func TestJumpOfTheWallClockDelaysExpiry(t *testing.T) {
	const expirationMs, dayMs = 1000, 86_400_000
	var d jumpDetector
	for _, c := range []struct {
		monoMs, skewMs int64
		want           bool
	}{
		{0, 0, false}, {10, minJumpMs - 1, false}, {20, 0, false},
		{30, dayMs, true}, {1029, dayMs, true}, {1030, dayMs, false},
		{2000, -dayMs, true}, {2500, 0, true}, {3499, 0, true}, {3500, 0, false},
	} {
		now := contract.Now{Mono: contract.Instant(c.monoMs * 1_000_000), Wall: record.UnixMillis(c.monoMs + c.skewMs)}
		if got := d.hasJumped(now, expirationMs); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
