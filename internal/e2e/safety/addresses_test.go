package safety

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testkit/testcluster"
)

// TestSwappedAddresses temporarily routes the address of each of two nodes to the other node, as outdated DNS records
// would. Once the routing is correct again, the nodes must not keep connections to the wrong peer.
func TestSwappedAddresses(t *testing.T) {
	t.Parallel()
	all := []int{1, 2, 3}
	for name, selectLink := range map[string]func(nodeLinks) *link{
		"controllers": func(l nodeLinks) *link { return l.controller },
		"brokers":     func(l nodeLinks) *link { return l.broker },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, links := newLinkedCluster(t, layout{controllers: all, brokers: all,
				settings: []string{"broker.session.timeout.ms=6000", "min.insync.replicas=3"}})
			a, b := selectLink(links[2]), selectLink(links[3])
			swap := func() { a.target.Store(b.target.Swap(a.target.Load())) }
			swap()
			c.start(all...)
			if name == "brokers" {
				c.awaitReady(all...)
				c.createTopic("early", 2, 1, 3)
			}
			c.nodes[3].awaitLog("another node listens at this address, not node 2 of cluster " + testcluster.ClusterID)
			swap()
			c.awaitReady(all...)
			c.createTopic("orders", 2, 1, 3)
			c.produce("orders", "a")
		})
	}
}

// TestBootstrapNameWithSeveralAddresses uses one host name that resolves to all controllers. Its first addresses belong
// to nodes that do not know the quorum leader. No node may conclude that the name refers only to itself and start a
// second cluster.
func TestBootstrapNameWithSeveralAddresses(t *testing.T) {
	t.Parallel()
	hosts := filepath.Join(t.TempDir(), "hosts")
	text := "127.0.1.3 controllers.test\n127.0.1.2 controllers.test\n127.0.1.4 controllers.test\n" +
		"127.0.1.1 controllers.test\n" // nothing listens at 127.0.1.4
	if err := os.WriteFile(hosts, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	prefix := []string{"unshare", "-rm", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, hosts}
	if out, err := exec.Command(prefix[0], append(prefix[1:], "true")...).CombinedOutput(); err != nil {
		t.Skipf("needs unshare and a mount namespace: %v %s", err, out)
	}
	all := []int{1, 2, 3}
	c := newCluster(t, layout{controllers: all, brokers: all, dynamic: true})
	_, port, _ := net.SplitHostPort(c.nodes[1].Controllers)
	for id, n := range c.nodes {
		n.Prefix, n.Flags = prefix, []string{"--cluster-id", testcluster.ClusterID}
		n.Controllers = fmt.Sprintf("127.0.1.%d:%s", id, port)
		n.setRoles(true, true)
		n.set("controller.quorum.bootstrap.servers=controllers.test:" + port)
	}
	c.nodes[1].Flags = append(c.nodes[1].Flags, "--standalone")
	c.start(3, 2)
	c.nodes[3].awaitLog("node connected")
	c.nodes[2].awaitLog("node connected")
	c.start(1)
	c.awaitReady(all...)
	eventually(t, "the quorum has three nodes", func() bool {
		_, out := c.nodes[1].cli("quorum", "status")
		return strings.Count(out, "\n") == 3
	})
}

// TestNoInitialControllers checks that a node with --no-initial-controllers does not form a quorum, even if its only
// bootstrap server is the node itself.
func TestNoInitialControllers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}, dynamic: true})
	n := c.nodes[1]
	n.Flags = []string{"--cluster-id", testcluster.ClusterID, "--no-initial-controllers"}
	n.set("controller.quorum.bootstrap.servers=" + strings.Replace(n.Controllers, "127.0.0.1", "localhost", 1))
	n.start()
	n.awaitLog("node connected")
	n.expectNotLogged("msg=voters")
}
