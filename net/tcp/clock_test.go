package tcp

import (
	"testing"
	"time"
	"unsafe"
)

// setForward is a time as time.Now returns it once somebody has set the wall clock an hour forward:
// its first word counts seconds from the 30th bit on, the reading of the other clock stays.
func setForward(t time.Time) time.Time {
	*(*uint64)(unsafe.Pointer(&t)) += 3600 << 30
	return t
}

// TestClockSetForward: a connection that was heard a moment ago is not idle because the wall clock
// says so.
func TestClockSetForward(t *testing.T) {
	now := time.Now()
	if later := setForward(now); later.Sub(now) != 0 || later.UnixNano()-now.UnixNano() != int64(time.Hour) {
		t.Fatal("this release of Go keeps times otherwise: setForward must know how")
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
