package proto

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A throttle extends the timeout of requests in flight, and no new request is sent until it ends.
func TestThrottle(t *testing.T) {
	const second = 1000 * millisecond
	c, l := &Client{}, &Link{cfg: &Config{}, versions: map[int16][2]int16{}}
	p := &peer{link: l}
	l.send(0, &kmsg.ProduceRequest{Acks: 1}, tag{}, 30*second)
	// In this version, the broker delays the response itself.
	l.throttled(second, &kmsg.ProduceResponse{Version: 5, ThrottleMillis: 90_000})
	l.throttled(second, &kmsg.ProduceResponse{Version: 9, ThrottleMillis: 50_000})
	l.throttled(2*second, &kmsg.ProduceResponse{Version: 9, ThrottleMillis: 59_000})
	if at, _ := l.late(); at != 90*second {
		t.Errorf("the request times out after %d s", at/second)
	}
	for now, want := range map[int64]bool{60 * second: false, 61 * second: true} {
		if c.now = now; p.takes(c) != want {
			t.Errorf("after %d s, sending is allowed: %t", now/second, !want)
		}
	}
}
