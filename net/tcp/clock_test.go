package tcp

import (
	"testing"
	"time"
	"unsafe"
)

// setForward returns t as time.Now would after the wall clock was set forward by an hour. The first word of a time.Time
// holds the seconds from bit 30 on. The monotonic reading does not change.
func setForward(t time.Time) time.Time {
	*(*uint64)(unsafe.Pointer(&t)) += 3600 << 30
	return t
}

// TestClockSetForward checks that a jump of the wall clock does not make an active connection idle.
func TestClockSetForward(t *testing.T) {
	now := time.Now()
	if later := setForward(now); later.Sub(now) != 0 || later.UnixNano()-now.UnixNano() != int64(time.Hour) {
		t.Fatal("the layout of time.Time has changed in this Go release: update setForward")
	}
	b, log := start(t, Config{Idle: time.Minute}, 0)
	c := dial(t, b.server)
	c.send(1, metadata())
	if _, _, err := c.receive(metadata()); err != nil {
		t.Fatal(err)
	}
	b.server.each(func(c *conn) { c.checkIdle(setForward(time.Now())) })
	c.send(2, metadata())
	if _, _, err := c.receive(metadata()); err != nil {
		t.Fatalf("%v: %s", err, log.all())
	}
	// The client can read the response before the server has noted that the request is complete.
	later := time.Now()
	for open, end := true, later.Add(time.Minute); open && time.Now().Before(end); time.Sleep(time.Millisecond) {
		open, later = false, later.Add(2*time.Minute)
		b.server.each(func(c *conn) {
			open = true
			c.checkIdle(later)
		})
	}
	c.closes()
}
