// Package brokers runs a node of ours and Apache Kafka side by side, each a process of its own on loopback with a directory of its own.
package brokers

import (
	"context"
	"net"
	"slices"
	"time"

	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcluster"
)

// startTimeout bounds the start of either.
const startTimeout = 5 * time.Minute

// Broker is one process.
type Broker struct {
	*testcluster.Node
	Address string // of clients
}

// FreeAddress returns a loopback address that nobody listens on.
func FreeAddress() string {
	free, err := freeport.Addresses(1)
	if err != nil {
		return "127.0.0.1:0" // the broker says what is wrong
	}
	return free[0]
}

// Again starts the process, on the same directory and address each time, and waits until its port
// accepts connections.
func (b *Broker) Again() error {
	if err := b.Start(); err != nil {
		return err
	}
	err := b.Await(context.Background(), startTimeout, func(context.Context) bool {
		conn, err := net.DialTimeout("tcp", b.Address, time.Second)
		return err == nil && conn.Close() == nil
	})
	if err != nil {
		b.End()
	}
	return err
}

// Restart kills the process (SIGKILL) and starts it again after a time, on the same directory and address.
func (b *Broker) Restart(down time.Duration) error {
	b.End()
	time.Sleep(down)
	return b.Again()
}

// End kills the process: what it leaves on the disk is nobody's.
func (b *Broker) End() { _ = b.Kill() }

// settings writes key=value pairs, sorted.
func settings(all map[string]string) []string {
	var out []string
	for k, v := range all { // any order: sorted below
		out = append(out, k+"="+v)
	}
	slices.Sort(out)
	return out
}
