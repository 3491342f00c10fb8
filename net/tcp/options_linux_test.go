package tcp

import (
	"testing"

	"golang.org/x/sys/unix"
)

// TCP keepalive lets the kernel detect peers that disappear without closing the connection.
func TestKeepalive(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	c := dial(t, b.server)
	c.send(1, metadata())
	if _, _, err := c.receive(metadata()); err != nil {
		t.Fatal(err)
	}
	b.server.each(func(c *conn) {
		on, err := unix.GetsockoptInt(descriptorOf(c), unix.SOL_SOCKET, unix.SO_KEEPALIVE)
		idle, err2 := unix.GetsockoptInt(descriptorOf(c), unix.IPPROTO_TCP, unix.TCP_KEEPIDLE)
		if on != 1 || idle > 60 || err != nil || err2 != nil {
			t.Error(on, idle, err, err2)
		}
	})
}

// Sockets get the configured buffer sizes, or the system's default. Linux doubles the requested size.
func TestSocketBuffers(t *testing.T) {
	const size = 50_000
	for _, c := range []struct {
		cfg           Config
		receive, send bool
	}{{Config{}, false, false}, {Config{ReceiveBuffer: -1, SendBuffer: size}, false, true}, {Config{ReceiveBuffer: size, SendBuffer: -1}, true, false}} {
		b, _ := start(t, c.cfg, 0)
		dial(t, b.server)
		eventually(t, "connection", func() bool { n := 0; b.server.each(func(*conn) { n++ }); return n == 1 })
		b.server.each(func(cn *conn) {
			options := map[int]bool{unix.SO_RCVBUF: c.receive, unix.SO_SNDBUF: c.send}
			for option, want := range options { // any order: the cases are independent
				if got, err := unix.GetsockoptInt(descriptorOf(cn), unix.SOL_SOCKET, option); err != nil || (got == 2*size) != want {
					t.Errorf("%+v: option %d is %d, %v", c, option, got, err)
				}
			}
		})
	}
}
