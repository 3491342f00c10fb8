//go:build linux && !portable

package tcp

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestRejectedDialsFailUntilTheServerListensAgain(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	connect := func() error {
		nc, err := net.Dial("tcp", b.server.Endpoints()[0].Addr.String())
		if err != nil {
			return err
		}
		return nc.Close()
	}
	for range 2 { // the kernel has chosen the port, so only the first round has to bind it again
		b.server.RejectConnections(true)
		if err := connect(); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("the dial returned %v, want a refused connection", err)
		}
		b.server.RejectConnections(false)
		eventually(t, "a successful dial", func() bool { return connect() == nil })
		dial(t, b.server).roundTrip(produce(10, 1))
	}
	b.server.RejectConnections(true) // must not block the shutdown
}
