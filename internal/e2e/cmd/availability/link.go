package availability

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"time"

	"odradek/internal/e2e/brokers"
)

// link is a proxy in front of a node's inter-broker listener. Clients and controllers do not use it.
type link struct {
	target string
	fault  atomic.Pointer[linkFault]
}

type linkFault struct {
	delay time.Duration // in each direction
	ended <-chan struct{}
}

func withLink(c *cluster, n *node) error {
	listener, err := net.Listen("tcp", brokers.FreeAddress())
	if err != nil {
		return err
	}
	c.onClose(func() { _ = listener.Close() })
	n.link = &link{target: brokers.FreeAddress()}
	n.Settings = append(n.Settings, "inter.broker.listener.name=NODES",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"listeners=PLAINTEXT://"+n.Clients+",NODES://"+n.link.target+",CONTROLLER://"+n.Controllers,
		"advertised.listeners=PLAINTEXT://"+n.Clients+",NODES://"+listener.Addr().String())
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
		go l.forward(near, far)
		go l.forward(far, near)
	}
}

// forward copies one direction. It keeps reading during a delay, so that the delays of chunks do not add up.
func (l *link) forward(to, from net.Conn) {
	type chunk struct {
		data     []byte
		received time.Time
	}
	chunks := make(chan chunk, 256)
	go func() {
		defer close(chunks)
		for buf := make([]byte, 32<<10); ; {
			n, err := from.Read(buf)
			chunks <- chunk{bytes.Clone(buf[:n]), time.Now()}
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
