//go:build cgo

package histories

import (
	"context"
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

// LossyProducer returns an idempotent producer that regularly loses a response, and so repeats batches that the broker
// has stored. A killed broker has that effect only if it dies between a write and its response. The producer counts
// the lost responses in lost.
func LossyProducer(lost *atomic.Int64) Client {
	reads := new(atomic.Int64)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &lossyConn{Conn: conn, sinceLoss: reads, lost: lost}, nil
	}
	return franzProducer(7, linearizability.ExactlyOnce, -1, kgo.Dialer(dial))
}

type lossyConn struct {
	net.Conn
	reads           atomic.Int64
	sinceLoss, lost *atomic.Int64 // shared by the producer's connections
}

// Read closes the connection instead of returning every readsPerLoss-th result.
func (c *lossyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil || c.reads.Add(1) <= setupReads || c.sinceLoss.Add(1) < readsPerLoss {
		return n, err
	}
	c.sinceLoss.Store(0)
	c.lost.Add(1)
	_ = c.Close()
	return 0, io.EOF
}
