package runtime

import (
	"context"
	"net"
	"time"

	"odradek/core/contract"
	"odradek/core/stream"
)

// Surroundings holds replacements for the network and the clock of a node that runs inside a test. If a field is nil,
// the node uses the real network or clock.
type Surroundings struct {
	Bind func(address string) (net.Listener, error)
	Dial func(ctx context.Context, address string) (net.Conn, error) // connects to other nodes, without TLS or tokens
	// Ahead is the initial offset of the node's clock from the system clock. SetAhead changes it.
	Ahead time.Duration
	// TrustsClock keeps the node from comparing its clock with those of the other nodes. Set it if a test advances the
	// clocks of a cluster one after another.
	TrustsClock bool
	// BeforeSocketWrite is called before each write of responses. Benchmarks use it to simulate slow writes.
	BeforeSocketWrite func()
}

// clock returns the node's current time.
func (n *Node) clock() time.Time { return time.Now().Add(time.Duration(n.ahead.Load())) }

// SetAhead advances the node's clock to d ahead of the system clock. The timers that become due fire before any request
// is handled, so that a heartbeat cannot rescue an expired session. SetAhead blocks while the node is paused.
func (n *Node) SetAhead(d time.Duration) {
	defer n.Pause()()
	n.mailbox.mu.Lock()
	closed := n.mailbox.closed
	n.mailbox.mu.Unlock()
	// If a timer fires half a session timeout late, the core assumes that the process was paused, and does not expire
	// any sessions. A controller-only node should keep the sessions of its brokers, so its clock jumps in one step. A
	// broker's clock advances in steps that grow by a third, so that no group timer fires that late.
	from := time.Duration(n.ahead.Load())
	for step := time.Millisecond; !closed && time.Duration(n.ahead.Load()) < d; step += step / 3 {
		if !n.cfg.Broker {
			step = d - from
		}
		n.ahead.Store(int64(from + min(step, d-from)))
		n.turn([]contract.Event{{Kind: contract.EvTimeout}})
	}
}

// LookAtSpace measures the free space of the log directories and reports it to the core immediately. Otherwise the core
// learns of it at the next periodic check, within a second.
func (n *Node) LookAtSpace() {
	for i := range n.dirs {
		if free, err := n.store.Free(stream.DirID(i)); err == nil {
			n.complete([]contract.Event{{Kind: contract.EvSpace, Dir: stream.DirID(i), Free: free}})
		}
	}
}

// Pause keeps the core from running any Step until resume is called. You must call resume before the node stops.
func (n *Node) Pause() (resume func()) {
	m := &n.mailbox
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.attended {
		m.idle.Wait()
	}
	m.attended = true // Mark the core as busy, although no goroutine is running it.
	return func() { go m.attend() }
}

// Discard is like Kill, for a node whose disk has been removed. It returns when all of the node's goroutines have
// exited.
func (n *Node) Discard() {
	now, cancel := context.WithCancel(context.Background())
	cancel()
	n.kill(now, context.Background())
}
