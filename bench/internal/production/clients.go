package production

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"odradek/clientlib"
)

const (
	mechanism = "SCRAM-SHA-256"
	user      = "application"
	password  = "benchmark-password"
)

// watchedConn calls closed if the broker closes it.
type watchedConn struct {
	net.Conn
	closed func()
}

func (c watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		c.closed()
	}
	return n, err
}

func (s *site) dial(ctx context.Context, address string) (net.Conn, error) {
	i := slices.IndexFunc(s.nodes, func(n *node) bool { return n.Clients == address })
	if i < 0 {
		return nil, fmt.Errorf("%s is not a broker of the benchmark", address)
	}
	return dialWatched(ctx, address, func() { s.closedBy(s.nodes[i]) })
}

// closedBy counts a connection as dropped unless its broker is restarting.
func (s *site) closedBy(broker *node) {
	if broker.live.Load() {
		s.dropped.Add(1)
	}
}

func dialWatched(ctx context.Context, address string, closed func()) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return watchedConn{conn, closed}, nil
}

func (s *site) clientConfig(id string) clientlib.Config {
	return clientlib.Config{ClientID: id, Timeout: patience, Dial: s.dial,
		Bootstrap: s.nodes[0].Clients + "," + s.nodes[1].Clients + "," + s.nodes[2].Clients}
}

// withClient calls use with a new client.
func (s *site) withClient(id string, use func(*clientlib.Client) error) error {
	client, err := clientlib.New(s.clientConfig(id))
	if err != nil {
		return err
	}
	defer client.Close()
	return use(client)
}

// each calls do concurrently for 0 to n-1, and returns the first error.
func each(ctx context.Context, n int, do func(context.Context, int) error) error {
	all, ctx := errgroup.WithContext(ctx)
	for i := range n {
		all.Go(func() error { return do(ctx, i) })
	}
	return all.Wait()
}

// sleep reports whether the context is still active after a pause.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}

// await polls until a state is reached. It retries after errors, and reports the last one if it gives up.
func await(ctx context.Context, state string, reached func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		done, err := reached()
		if done && err == nil {
			return nil
		}
		if !sleep(ctx, 250*time.Millisecond) {
			return fmt.Errorf("waiting until %s: %w", state, errors.Join(context.Cause(ctx), err))
		}
	}
}
