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

// link is a loopback TCP proxy that simulates the network path to one listener.
type link struct {
	addr   string
	target atomic.Value // host:port to which new connections are forwarded
	rate   atomic.Int64 // response bandwidth per connection in bytes per second; 0 means unlimited
	delay  atomic.Int64 // delay in nanoseconds that is added to each chunk of a response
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
			clientConn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { l.forward(t, clientConn) })
		}
	})
	return l
}

// forward copies both directions until one side closes or the test ends.
func (l *link) forward(t *testing.T, clientConn net.Conn) {
	defer clientConn.Close()
	serverConn, err := net.Dial("tcp", l.target.Load().(string))
	if err != nil {
		return
	}
	defer serverConn.Close()
	ended := make(chan struct{}, 2)
	copyData := func(to, from net.Conn, limits *link) {
		defer func() { ended <- struct{}{} }()
		buf := make([]byte, 8<<10)
		for {
			n, err := from.Read(buf)
			time.Sleep(time.Duration(limits.delay.Load()))
			if r := limits.rate.Load(); r > 0 {
				time.Sleep(time.Duration(n) * time.Second / time.Duration(r))
			}
			if _, writeErr := to.Write(buf[:n]); err != nil || writeErr != nil {
				return
			}
		}
	}
	go copyData(serverConn, clientConn, new(link))
	go copyData(clientConn, serverConn, l)
	select {
	case <-ended:
	case <-t.Context().Done():
	}
}

// nodeLinks are the links through which other nodes reach one node. Clients connect directly.
type nodeLinks struct{ broker, controller *link }

// newLinkedCluster prepares a cluster with a static quorum in which all traffic between nodes passes through link
// proxies. It does not start the nodes.
func newLinkedCluster(t *testing.T, l layout) (*cluster, map[int]nodeLinks) {
	c, links := newCluster(t, l), map[int]nodeLinks{}
	listeners, advertised := map[int][]string{}, map[int][]string{}
	var voters []string
	for _, id := range l.brokers {
		n, internalAddr := c.nodes[id], newNode(t, id).Clients
		links[id] = nodeLinks{broker: newLink(t, internalAddr)}
		listeners[id] = []string{"PLAINTEXT://" + n.Clients, "NODES://" + internalAddr}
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

// expectNotLogged fails the test if the node has logged text since its last start.
func (n *node) expectNotLogged(text string) {
	n.t.Helper()
	for line := range strings.Lines(n.log()) {
		if strings.Contains(line, text) {
			n.t.Fatalf("%s has logged: %s", n.Name, line)
		}
	}
}
