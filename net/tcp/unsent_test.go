//go:build linux && !portable

package tcp

import (
	"testing"

	"golang.org/x/sys/unix"
)

// A configured send buffer replaces the limit on unsent bytes.
func TestUnsentLimit(t *testing.T) {
	for buffer, want := range map[int]bool{-1: true, 50_000: false} { // any order: the cases are independent
		b, _ := start(t, Config{SendBuffer: buffer}, 0)
		dial(t, b.server)
		eventually(t, "connection", func() bool { return b.server.Connections()["PLAINTEXT"] == 1 })
		b.server.each(func(c *conn) {
			got, err := unix.GetsockoptInt(descriptorOf(c), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT)
			if err != nil || (got == 128<<10) != want {
				t.Errorf("send buffer %d: the limit is %d, %v", buffer, got, err)
			}
		})
	}
}
