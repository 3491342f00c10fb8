package runtime

import (
	"context"
	"net"
	"time"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Surroundings stand for the machine's network and clock, for a node within a test. What is nil is
// the machine's.
type Surroundings struct {
	Bind func(address string) (net.Listener, error)
	Dial func(ctx context.Context, address string) (net.Conn, error) // to other nodes, without TLS or tokens
	// Ahead is how far the node's clock is ahead of the machine's, until SetAhead.
	Ahead time.Duration
	// BeforeSocketWrite is called before each write of responses. Benchmarks use it to simulate slow writes.
	BeforeSocketWrite func()
}

// clock is the node's time.
func (n *Node) clock() time.Time { return time.Now().Add(time.Duration(n.ahead.Load())) }

// wall is the time that stamps records.
func (n *Node) wall() record.UnixMillis { return record.UnixMillis(n.clock().UnixMilli()) }

// SetAhead moves the clock forward to so far ahead of the machine's. What becomes due by that comes
// before any request: a heartbeat must not save a session that is over. It waits while the node is
// paused.
func (n *Node) SetAhead(d time.Duration) {
	defer n.Pause()()
	n.mailbox.mu.Lock()
	closed := n.mailbox.closed
	n.mailbox.mu.Unlock()
	// A timer that is late by half a session tells the core that it was paused, and it forgives
	// those who were silent. A controller is to do that for its brokers. A broker takes steps that
	// grow by a third, so that no timer of a group is so late.
	from := time.Duration(n.ahead.Load())
	for step := time.Millisecond; !closed && time.Duration(n.ahead.Load()) < d; step += step / 3 {
		if !n.cfg.Broker {
			step = d - from
		}
		n.ahead.Store(int64(from + min(step, d-from)))
		n.turn([]contract.Event{{Kind: contract.EvTimeout}})
	}
}

// LookAtSpace tells the core now what it would hear within a second: how much room its directories
// have.
func (n *Node) LookAtSpace() {
	for i := range n.dirs {
		if free, err := n.store.Free(stream.DirID(i)); err == nil {
			n.complete([]contract.Event{{Kind: contract.EvSpace, Dir: stream.DirID(i), Free: free}})
		}
	}
}

// Pause lets the core take no Step until resume is called, which must be before the node ends.
func (n *Node) Pause() (resume func()) {
	m := &n.mailbox
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.attended {
		m.idle.Wait()
	}
	m.attended = true // by nobody
	return func() { go m.attend() }
}

// Discard is Kill for a node whose disk has been taken from it: it returns when nothing of it runs.
func (n *Node) Discard() {
	now, cancel := context.WithCancel(context.Background())
	cancel()
	n.kill(now, context.Background())
}
