package moves

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"odradek/clientlib"
)

// testKafkaControllerBugs runs the three reassignment cases that the controller of Apache Kafka 4.3.1 handles
// incorrectly.
func testKafkaControllerBugs(r *run) {
	c := r.startCluster(layout{nodes: 7, voters: []int32{5}})
	c.stop(6) // a move to an offline broker stays in progress
	c.stop(7)
	inSync := func(topic string, ids ...int32) {
		c.awaitPartition(topic, 0, "has its new replicas in sync", func(p clientlib.Partition) bool {
			return !slices.ContainsFunc(ids, func(id int32) bool { return !slices.Contains(p.ISR, id) })
		})
	}
	nothingMoves := func() {
		c.await("nothing moves", func() string {
			return strings.Trim(fmt.Sprintf("%+v", must(c.admin.Reassignments(c.ctx))), "[]")
		})
	}

	c.create("changed", [][]int32{{1, 2, 3}})
	c.reassign("changed", 0, 4, 5, 6)
	inSync("changed", 4, 5)
	c.reassign("changed", 0, 4, 5, 7)
	c.reassign("changed", 0)
	nothingMoves()
	c.awaitReplicas("changed", 0, 1, 2, 3)
	printPassed("1,2,3 to 4,5,6, changed to 4,5,7, cancelled: three replicas, 1,2,3")

	c.create("back", [][]int32{{1, 2, 3}})
	c.reassign("back", 0, 1, 4, 6)
	inSync("back", 4)
	c.reassign("back", 0, 1, 2, 3)
	nothingMoves()
	c.awaitReplicas("back", 0, 1, 2, 3)
	printPassed("1,2,3 to 1,4,6, asked back to 1,2,3: the move is over")

	c.checkEligibleLeaders(inSync)
}

// checkEligibleLeaders moves the last in-sync replica to another broker, and restarts its old broker with an empty
// disk.
func (c *cluster) checkEligibleLeaders(inSync func(topic string, ids ...int32)) {
	const topic = "eligible"
	c.create(topic, [][]int32{{1, 2, 3}}, "min.insync.replicas=2")
	l := c.startLedger(topic, 1)
	l.stop()
	checkELR := func() {
		p := c.partition(topic, 0)
		for _, id := range must(c.admin.Eligible(c.ctx, topic))[clientlib.TopicPartition{Topic: topic}].ELR {
			if !slices.Contains(p.Replicas, id) {
				fail("broker %d is an eligible leader of %+v, but not a replica", id, p)
			}
		}
	}
	c.kill(2)
	c.kill(3)
	c.reassign(topic, 0, 4, 2, 3)
	inSync(topic, 4)
	if checkELR(); len(must(c.admin.Reassignments(c.ctx))) != 1 {
		fail("the move has ended with one replica in sync: %+v", c.partition(topic, 0))
	}
	c.odradek("cluster moves").wantExit(0, "broker 2 is fenced")
	printPassed("1,2,3 to 4,2,3 with 2 and 3 down: the move does not end with one copy, and reports the offline broker")

	c.start(2)
	c.awaitPartition(topic, 0, "leaves broker 1", func(p clientlib.Partition) bool {
		return !slices.Contains(p.Replicas, 1)
	})
	c.kill(2)
	checkELR()
	c.kill(1)
	check(os.RemoveAll(c.node(1).LogDirs[0]))
	c.start(1)
	c.kill(4)
	c.awaitPartition(topic, 0, "has no leader", func(p clientlib.Partition) bool { return p.Leader < 0 })
	checkELR()
	c.start(2, 3, 4)
	c.awaitReplicas(topic, 0, 2, 3, 4)
	printPassed("broker 1 comes back empty and 4 dies: 1 is neither eligible nor elected; all %d records are there",
		l.verify())
}
