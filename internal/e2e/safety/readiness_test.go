package safety

import (
	"fmt"
	"testing"
)

// `cluster health` reports a voter that has stopped or that runs without the controller role.
func TestHealthCountsVoters(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: three, brokers: []int{4}, dynamic: true})
	broker := c.nodes[4]
	broker.mustCLI("cluster", "health", "--wait")
	for _, id := range three {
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

// A rolling restart that waits for /readyz keeps the quorum, although each node returns with an empty
// disk.
func TestRollingReplacementKeepsQuorum(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: three, brokers: three, settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", whole...)
	for _, id := range three {
		c.stop(id)
		c.nodes[id].wipe()
		c.start(id)
		c.awaitReady(id)
	}
	c.expect("orders", whole...)
	c.expectIntact(three...)
}
