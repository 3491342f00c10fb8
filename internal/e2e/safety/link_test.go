package safety

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// link is a TCP proxy on loopback that stands for the network in front of one listener.
type link struct {
	addr   string
	target atomic.Value // host:port to which new connections are forwarded
	rate   atomic.Int64 // bytes per second of each connection's responses; 0: unlimited
	delay  atomic.Int64 // nanoseconds for which each piece of a response is held
}

func newLink(t *testing.T, target string) *link {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &link{addr: listener.Addr().String()}
	l.target.Store(target)
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	running.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { l.forward(t, near) })
		}
	})
	return l
}

// forward copies both directions until one side closes or the test ends.
func (l *link) forward(t *testing.T, near net.Conn) {
	defer near.Close()
	far, err := net.Dial("tcp", l.target.Load().(string))
	if err != nil {
		return
	}
	defer far.Close()
	ended := make(chan struct{}, 2)
	pump := func(to, from net.Conn, shape *link) {
		defer func() { ended <- struct{}{} }()
		buf := make([]byte, 8<<10)
		for {
			n, err := from.Read(buf)
			time.Sleep(time.Duration(shape.delay.Load()))
			if r := shape.rate.Load(); r > 0 {
				time.Sleep(time.Duration(n) * time.Second / time.Duration(r))
			}
			if _, failed := to.Write(buf[:n]); err != nil || failed != nil {
				return
			}
		}
	}
	go pump(far, near, new(link))
	go pump(near, far, l)
	select {
	case <-ended:
	case <-t.Context().Done():
	}
}

// nodeLinks are the links through which other nodes reach one node. Clients connect directly.
type nodeLinks struct{ broker, controller *link }

// linkedCluster prepares a cluster with a static quorum in which all traffic between nodes crosses
// links. It does not start the nodes.
func linkedCluster(t *testing.T, l layout) (*cluster, map[int]nodeLinks) {
	c, links := newCluster(t, l), map[int]nodeLinks{}
	listeners, advertised := map[int][]string{}, map[int][]string{}
	var voters []string
	for _, id := range l.brokers {
		n, inside := c.nodes[id], newNode(t, id).Clients
		links[id] = nodeLinks{broker: newLink(t, inside)}
		listeners[id] = []string{"PLAINTEXT://" + n.Clients, "NODES://" + inside}
		advertised[id] = []string{"PLAINTEXT://" + n.Clients, "NODES://" + links[id].broker.addr}
		n.set("inter.broker.listener.name=NODES")
	}
	for _, id := range l.controllers {
		n := c.nodes[id]
		links[id] = nodeLinks{links[id].broker, newLink(t, n.Controllers)}
		listeners[id] = append(listeners[id], "CONTROLLER://"+n.Controllers)
		advertised[id] = append(advertised[id], "CONTROLLER://"+links[id].controller.addr)
		voters = append(voters, fmt.Sprintf("%d@%s", id, links[id].controller.addr))
	}
	for id, n := range c.nodes {
		n.set("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
			"listeners="+strings.Join(listeners[id], ","), "advertised.listeners="+strings.Join(advertised[id], ","),
			"controller.quorum.voters="+strings.Join(voters, ","))
	}
	return c, links
}

// freeze stops the process with SIGSTOP: its connections stay open, and it responds to nothing.
func (n *node) freeze() {
	n.t.Helper()
	if err := n.Hold(); err != nil {
		n.t.Skip("cannot freeze a process:", err)
	}
}

// neverLogged fails the test if the latest process has logged a text.
func (n *node) neverLogged(text string) {
	n.t.Helper()
	for line := range strings.Lines(n.log()) {
		if strings.Contains(line, text) {
			n.t.Fatalf("%s has logged: %s", n.Name, line)
		}
	}
}
