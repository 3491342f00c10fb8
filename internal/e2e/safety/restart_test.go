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

// It also recovers if one of the nodes does not return, provided that the others are eligible leaders.
func TestAllNodesCrashAndOneStaysDown(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: three, brokers: three, settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", early...)
	c.kill(three...)
	c.start(1, 2)
	c.produce("orders", late...)
	c.expect("orders", whole...)
}

// The last in-sync replica does not wait after a crash for a broker that had left the ISR before.
func TestLastReplicaCrashes(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
	c.createTopic("orders", 1, 2)
	c.produce("orders", early...)
	c.kill(2)
	c.nodes[1].awaitISR("orders", 1)
	c.produce("orders", late...)
	c.kill(1)
	c.start(1)
	c.expect("orders", whole...)
}
