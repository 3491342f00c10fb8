package safety

import "testing"

// TestAllNodesCrash checks that the cluster recovers without manual intervention after all nodes crash at once.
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
	c.expectValues("orders", "a", "b")
	c.nodes[1].mustCLI("cluster", "health", "--wait")
}

// TestAllNodesCrashAndOneStaysDown checks that the cluster also recovers if one node stays down, provided that the
// others are eligible leader replicas.
func TestAllNodesCrashAndOneStaysDown(t *testing.T) {
	t.Parallel()
	c := startCluster(t,
		layout{controllers: threeNodes, brokers: threeNodes, settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", earlyValues...)
	c.kill(threeNodes...)
	c.start(1, 2)
	c.produce("orders", lateValues...)
	c.expectValues("orders", allValues...)
}

// TestLastReplicaCrashes checks that the last in-sync replica becomes leader again after a crash, without waiting for a
// broker that had already left the ISR.
func TestLastReplicaCrashes(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
	c.createTopic("orders", 1, 2)
	c.produce("orders", earlyValues...)
	c.kill(2)
	c.nodes[1].awaitISR("orders", 1)
	c.produce("orders", lateValues...)
	c.kill(1)
	c.start(1)
	c.expectValues("orders", allValues...)
}
