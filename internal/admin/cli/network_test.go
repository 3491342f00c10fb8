package cli

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"odradek/core/api"
)

// observedNetwork counts the requests of commands, and can make a broker or a kind of request fail.
type observedNetwork struct {
	blocked atomic.Pointer[string] // an address that cannot be reached

	mu       sync.Mutex
	requests map[api.Key]int
}

// failingClientID returns the client ID whose requests with the given key fail.
func failingClientID(key api.Key) string { return fmt.Sprintf("fail-%d.", key) }

func observeNetwork(t *testing.T) *observedNetwork {
	n, dial := &observedNetwork{requests: map[api.Key]int{}}, dialBroker
	t.Cleanup(func() { dialBroker = dial })
	dialBroker = func(ctx context.Context, network, address string) (net.Conn, error) {
		if blocked := n.blocked.Load(); blocked != nil && *blocked == address {
			return nil, errors.New("blocked by the test")
		}
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &observedConn{Conn: conn, network: n}, nil
	}
	return n
}

func (n *observedNetwork) reset() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.requests)
}

// seen returns the number and the keys of the requests since the last reset.
func (n *observedNetwork) seen() (total int, keys []api.Key) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, count := range n.requests {
		total += count
	}
	return total, slices.Sorted(maps.Keys(n.requests))
}

// observedConn splits what is written to it into requests.
type observedConn struct {
	net.Conn
	network *observedNetwork
	pending []byte
}

func (c *observedConn) Write(p []byte) (int, error) {
	const keyAt, clientIDAt = 4, 14 // offsets in a request, which starts with its size
	c.pending = append(c.pending, p...)
	for len(c.pending) >= clientIDAt {
		size := 4 + int(binary.BigEndian.Uint32(c.pending))
		if len(c.pending) < size {
			break
		}
		key := api.Key(binary.BigEndian.Uint16(c.pending[keyAt:]))
		if bytes.HasPrefix(c.pending[clientIDAt:], []byte(failingClientID(key))) {
			return 0, errors.Join(errors.New("dropped by the test"), c.Close())
		}
		c.network.mu.Lock()
		c.network.requests[key]++
		c.network.mu.Unlock()
		c.pending = c.pending[size:]
	}
	return c.Conn.Write(p)
}
