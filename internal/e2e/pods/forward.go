package pods

import (
	"context"
	"io"
	"net"
	"time"
)

// Forward listens on an address of the host, like a published port or a Service. It passes each connection to the
// address that target returns, and closes the connection if that is empty.
func Forward(address string, target func() string) (io.Closer, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(client, target())
		}
	}()
	return listener, nil
}

func relay(client net.Conn, target string) {
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	server, err := Dial(ctx, target)
	if err != nil {
		return
	}
	defer server.Close()
	go func() {
		_, _ = io.Copy(server, client) // either side ends the connection with an error
		server.Close()
	}()
	_, _ = io.Copy(client, server)
}
