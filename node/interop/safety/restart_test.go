package safety

import "testing"

// After all nodes crash at once, the cluster recovers without an operator.
func TestAllNodesCrash(t *testing.T) {
	t.Parallel()
	all := []int{1, 2, 3}
	c := startCluster(t, layout{controllers: all, brokers: all, settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", "a", "b")
	c.kill(all...)
	c.start(all...)
	c.awaitReady(all...)
	c.nodes[1].awaitISR("orders", 1, 2, 3)
	c.expect("orders", "a", "b")
	c.nodes[1].mustCLI("cluster", "health", "--wait")
}
