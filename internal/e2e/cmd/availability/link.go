package availability

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"odradek/internal/e2e/brokers"
)

// link is a proxy in front of one of a node's listeners. Controllers do not use it.
type link struct {
	target string
	fault  atomic.Pointer[linkFault]
	window int // the chunks in flight on a connection
	uplink uplink
}

// uplink is a queue that all data from a node shares. Its zero value has no limit.
type uplink struct {
	mu             sync.Mutex
	bytesPerSecond float64
	free           time.Time
}

func (u *uplink) limit(bytesPerSecond float64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.bytesPerSecond = bytesPerSecond
}

// enqueue returns when a chunk leaves the queue.
func (u *uplink) enqueue(size int) time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	if now := time.Now(); u.free.Before(now) || u.bytesPerSecond == 0 {
		u.free = now
	}
	if u.bytesPerSecond > 0 {
		u.free = u.free.Add(time.Duration(float64(size) / u.bytesPerSecond * float64(time.Second)))
	}
	return u.free
}

type linkFault struct {
	delay time.Duration // in each direction
	ended <-chan struct{}
}

func withLink(c *cluster, n *node) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	c.onClose(func() { _ = listener.Close() })
	n.link = &link{target: brokers.FreeAddress(), window: 256}
	n.Settings = append(n.Settings, "inter.broker.listener.name=NODES",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"listeners=PLAINTEXT://"+n.Clients+",NODES://"+n.link.target+",CONTROLLER://"+n.Controllers,
		"advertised.listeners=PLAINTEXT://"+n.Clients+",NODES://"+listener.Addr().String())
	go n.link.serve(listener)
	return nil
}

// withUplink sends the traffic of clients and brokers through one link, with up to 1 MiB in flight per connection.
func withUplink(c *cluster, n *node) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	c.onClose(func() { _ = listener.Close() })
	n.link = &link{target: n.Clients, window: 32}
	n.link.fault.Store(&linkFault{delay: zoneDelay})
	n.Settings = append(n.Settings, "advertised.listeners=PLAINTEXT://"+listener.Addr().String())
	go n.link.serve(listener)
	return nil
}

func delayLink(delay time.Duration) injection {
	return func(ctx context.Context, _ *cluster, sick *node) error {
		sick.link.fault.Store(&linkFault{delay, ctx.Done()})
		return nil
	}
}

func (l *link) serve(listener net.Listener) {
	for {
		near, err := listener.Accept()
		if err != nil {
			return
		}
		far, err := net.Dial("tcp", l.target)
		if err != nil {
			_ = near.Close()
			continue
		}
		go l.forward(near, far, l.uplink.enqueue)
		go l.forward(far, near, func(int) time.Time { return time.Now() })
	}
}

// forward copies one direction. It keeps reading during a delay, so that the delays of chunks do not add up.
func (l *link) forward(to, from net.Conn, departure func(size int) time.Time) {
	type chunk struct {
		data     []byte
		received time.Time
	}
	chunks := make(chan chunk, l.window)
	go func() {
		defer close(chunks)
		for buf := make([]byte, 32<<10); ; {
			n, err := from.Read(buf)
			chunks <- chunk{bytes.Clone(buf[:n]), departure(n)}
			if err != nil {
				return
			}
		}
	}()
	for c := range chunks {
		if f := l.fault.Load(); f != nil {
			select {
			case <-f.ended:
			case <-time.After(f.delay - time.Since(c.received)):
			}
		}
		_, _ = to.Write(c.data) // after a failure, the other direction closes the source
	}
	_ = to.Close()
}
