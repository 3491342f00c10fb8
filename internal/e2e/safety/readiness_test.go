package safety

import (
	"fmt"
	"testing"
)

// TestHealthCountsVoters checks that `cluster health` reports a voter that is down or that runs without the controller
// role.
func TestHealthCountsVoters(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: []int{4}, dynamic: true})
	broker := c.nodes[4]
	broker.mustCLI("cluster", "health", "--wait")
	for _, id := range threeNodes {
		c.stop(id)
		broker.awaitHealth(fmt.Sprint("controller ", id))
		c.start(id)
		c.awaitReady(id)
		broker.mustCLI("cluster", "health", "--wait")
	}
	c.stop(3)
	c.nodes[3].setRoles(true, false)
	c.nodes[3].set("controller.quorum.auto.join.enable=false")
	c.start(3)
	c.nodes[3].awaitServing()
	broker.awaitHealth("controller 3 cannot vote")
}

// TestRollingReplacementKeepsQuorum restarts each node with an empty disk, and waits for /readyz before it continues
// with the next node. The cluster must keep its quorum and its records.
func TestRollingReplacementKeepsQuorum(t *testing.T) {
	t.Parallel()
	c := startCluster(t,
		layout{controllers: threeNodes, brokers: threeNodes, settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", allValues...)
	for _, id := range threeNodes {
		c.stop(id)
		c.nodes[id].wipe()
		c.start(id)
		c.awaitReady(id)
	}
	c.expectValues("orders", allValues...)
	c.expectNoExitOrTruncation(threeNodes...)
}
