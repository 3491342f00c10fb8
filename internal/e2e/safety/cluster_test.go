package safety

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/testcluster"
)

// layout describes a cluster. A node that is in both lists is a combined node.
type layout struct {
	controllers, brokers []int
	dynamic              bool // the first controller starts the quorum, and the others join it automatically
	settings             []string
}

// cluster holds the nodes of a test by id.
type cluster struct {
	layout
	t     *testing.T
	nodes map[int]*node
}

// newCluster prepares the nodes of a layout without starting them.
func newCluster(t *testing.T, l layout) *cluster {
	c := &cluster{layout: l, t: t, nodes: map[int]*node{}}
	for _, id := range c.ids() {
		c.nodes[id] = newNode(t, id)
	}
	var voters, servers []string
	for _, id := range l.controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", id, c.nodes[id].Controllers))
		servers = append(servers, c.nodes[id].Controllers)
	}
	for _, n := range c.nodes {
		n.Flags = []string{"--cluster-id", testcluster.ClusterID}
		n.set("controller.listener.names=CONTROLLER")
		n.setRoles(slices.Contains(l.brokers, n.ID), slices.Contains(l.controllers, n.ID))
		if !l.dynamic {
			n.set("controller.quorum.voters=" + strings.Join(voters, ","))
		} else {
			n.set("controller.quorum.bootstrap.servers=" + strings.Join(servers, ","))
			if slices.Contains(l.controllers, n.ID) {
				n.set("controller.quorum.auto.join.enable=true")
				n.Flags = append(n.Flags, fmt.Sprintf("--first-voter=%d", l.controllers[0]))
			}
		}
		n.set("min.insync.replicas=1") // many scenarios write with one replica of three; the others override it
		n.set(l.settings...)
	}
	return c
}

// startCluster starts the nodes of a layout and waits until they are ready.
func startCluster(t *testing.T, l layout) *cluster {
	t.Helper()
	c := newCluster(t, l)
	c.start(c.ids()...)
	c.awaitReady(c.ids()...)
	return c
}

// setRoles sets process.roles and the matching listeners.
func (n *node) setRoles(broker, controller bool) {
	var roles, listeners []string
	if broker {
		roles, listeners = append(roles, "broker"), append(listeners, "PLAINTEXT://"+n.Clients)
	}
	if controller {
		roles, listeners = append(roles, "controller"), append(listeners, "CONTROLLER://"+n.Controllers)
	}
	n.set("process.roles="+strings.Join(roles, ","), "listeners="+strings.Join(listeners, ","))
}

// ids returns the ids of all nodes in ascending order.
func (c *cluster) ids() []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.controllers, c.brokers))))
}

func (c *cluster) each(ids []int, do func(*node)) {
	c.t.Helper()
	for _, id := range ids {
		do(c.nodes[id])
	}
}

func (c *cluster) start(ids ...int)      { c.t.Helper(); c.each(ids, (*node).start) }
func (c *cluster) awaitReady(ids ...int) { c.t.Helper(); c.each(ids, (*node).awaitReady) }
func (c *cluster) stop(ids ...int)       { c.t.Helper(); c.each(ids, (*node).stop) }
func (c *cluster) kill(ids ...int)       { c.t.Helper(); c.each(ids, (*node).kill) }
