//go:build cgo

package histories

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/linearizability"
)

const (
	// readsPerLoss is how many reads LossyProducer completes before it loses a response. The count continues across
	// connections, because on a slow machine no connection lasts that long between two kills.
	readsPerLoss = 200
	// setupReads is more than a connection needs before its first Produce response.
	setupReads = 10
)

// Losses counts and controls the responses that a LossyProducer loses.
type Losses struct {
	Count atomic.Int64

	sinceLoss atomic.Int64 // the reads of all connections
	holds     chan chan struct{}
}

// NewLosses returns the Losses for one producer.
func NewLosses() *Losses { return &Losses{holds: make(chan chan struct{})} }

// LoseDuring holds back the producer's next response while do runs, and then loses that response.
func (l *Losses) LoseDuring(ctx context.Context, do func() error) error {
	select {
	case release := <-l.holds:
		defer close(release)
		return do()
	case <-ctx.Done():
		return fmt.Errorf("the lossy producer received no response: %w", context.Cause(ctx))
	}
}

// isDue reports whether the response that has just arrived is lost. If LoseDuring is waiting, it waits for that call.
func (l *Losses) isDue() bool {
	release := make(chan struct{})
	select {
	case l.holds <- release:
		<-release
		return true
	default:
		return l.sinceLoss.Add(1) >= readsPerLoss
	}
}

// LossyProducer returns an idempotent producer that regularly loses a response, and so repeats batches that the broker
// has stored. A killed broker has that effect only if it dies between a write and its response.
func LossyProducer(losses *Losses) Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &lossyConn{Conn: conn, losses: losses}, nil
	}
	return franzProducer(7, linearizability.ExactlyOnce, -1, kgo.Dialer(dial))
}

type lossyConn struct {
	net.Conn
	reads  atomic.Int64
	losses *Losses
}

// Read closes the connection instead of returning a response that is to be lost.
func (c *lossyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil || c.reads.Add(1) <= setupReads || !c.losses.isDue() {
		return n, err
	}
	c.losses.sinceLoss.Store(0)
	c.losses.Count.Add(1)
	_ = c.Close()
	return 0, io.EOF
}
