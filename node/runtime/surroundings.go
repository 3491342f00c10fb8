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
	// Ahead is how far the node's clock is ahead of the machine's. It only grows; call ClockMoved then.
	Ahead func() time.Duration
}

// clock is the node's time.
func (n *Node) clock() time.Time {
	if n.around.Ahead == nil {
		return time.Now()
	}
	return time.Now().Add(n.around.Ahead())
}

// wall is the time that stamps records.
func (n *Node) wall() record.UnixMillis { return record.UnixMillis(n.clock().UnixMilli()) }

func (n *Node) dialer(lane contract.Lane) func(context.Context, string) (net.Conn, error) {
	if n.around.Dial != nil {
		return n.around.Dial
	}
	return n.guard.dialer(n.cfg, lane)
}

// ClockMoved has the core do what has become due.
func (n *Node) ClockMoved() { n.timeUp() }

// LookAtSpace tells the core now what it would hear within a second: how much room its directories have.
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
