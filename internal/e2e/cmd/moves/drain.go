package moves

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// startLoadedCluster starts four nodes with data and running producers.
func (r *run) startLoadedCluster(dirs int) (*cluster, *ledger) {
	c := r.startCluster(layout{nodes: 4, voters: []int32{1, 2, 3}, dirs: dirs})
	c.create("ledger", roundRobinAssignment(4, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.create("bulk", roundRobinAssignment(8, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.fill("bulk", 32, slices.Repeat([]int{2048}, 8)...)
	return c, c.startLedger("ledger", 4)
}

// testDrain drains one of four nodes under load while another is killed, and then undoes the drain.
func testDrain(r *run) {
	c, l := r.startLoadedCluster(1)
	before := c.assignment()
	c.odradek("broker remove 4").wantExit(1, "has replicas", "odradek broker drain 4")
	c.odradek("broker drain 4 --dry-run").wantExit(0, "at 10 MiB/s per broker (change the rate with --throttle")
	c.odradek("broker drain 4 --dry-run --throttle off").wantExit(0, "not throttled")

	first := c.odradek("broker drain 4 --throttle 64KB --undo-file before.json")
	c.awaitOutput("cluster moves", "the throttle of broker")
	c.odradek("cluster health").wantExit(0, "healthy", "in progress")
	c.odradek("cluster status").wantExit(0)
	printPassed("while replicas move the cluster is healthy, and cluster moves names the throttle")

	c.kill(2)
	c.awaitOutput("cluster moves", "broker 2 is fenced")
	l.awaitProgress()
	check(first.cmd.Process.Signal(os.Interrupt))
	first.wantExit(130, "the reassignments continue")
	if len(c.throttles()) == 0 {
		fail("the throttles are gone while replicas move")
	}
	printPassed("a broker that copies is killed: cluster moves names it, producers continue")

	c.start(2)
	c.odradek("broker drain 4 --throttle 100MB").wantExit(0, "drained\tbroker 4")
	c.awaitEmpty(c.node(4).LogDirs[0])
	c.awaitNoThrottles()
	c.odradek("topic create later -p 8 -r 3").wantExit(0)
	if on := c.replicasOn(4); len(on) > 0 {
		fail("broker 4 has %v", on)
	}
	printPassed("drained: no replica, no directory and no throttle is left, and a new topic avoids the broker")

	c.odradek("cluster balance --apply before.json").wantExit(1, "odradek broker undrain 4")
	c.odradek("broker undrain 4").wantExit(0, "undrained")
	c.odradek("cluster balance --apply before.json").wantExit(0, "all reassignments are complete")
	after := c.assignment()
	maps.DeleteFunc(after, func(name string, _ []int32) bool { return strings.HasPrefix(name, "later") })
	if !maps.EqualFunc(before, after, slices.Equal) {
		fail("the assignment after the undo is %v, want %v", after, before)
	}
	printPassed("the undo file puts every partition back")
	c.checkStaleProducer()

	c.kill(4)
	c.odradek("broker drain 4").wantExit(0, "drained\tbroker 4", "cannot be cordoned")
	c.odradek("broker remove 4").wantExit(0, "removed")
	c.awaitHealthy()
	c.odradek("broker remove 4").wantExit(5)
	printPassed("a dead broker is drained and removed: the cluster is healthy without it")
	l.stopAndVerify()
}

func (c *cluster) replicasOn(id int32) (out []string) {
	for name, replicas := range c.assignment() { // any order: they are sorted
		if slices.Contains(replicas, id) {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// checkStaleProducer sends a record with acks=1 to the former leader of a moved partition, as a producer with stale
// metadata does.
func (c *cluster) checkStaleProducer() {
	c.create("stale", [][]int32{{1}})
	former := c.client(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()).Broker(1)
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(1, nil, []byte("late"), nil)
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = 1, 10_000
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "stale", TopicID: must(c.admin.Topics(c.ctx, "stale"))[0].ID,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: must(b.Build(nil)).Data}}}}
	send := func() error {
		return kerr.ErrorForCode(must(req.RequestWith(c.ctx, former)).Topics[0].Partitions[0].ErrorCode)
	}
	c.await("the leader takes a record", func() string { return strings.TrimPrefix(fmt.Sprint(send()), "<nil>") })
	c.reassign("stale", 0, 3)
	c.awaitReplicas("stale", 0, 3)
	c.await("broker 1 drops stale-0", func() string {
		if slices.Contains(partitionDirs(c.node(1).LogDirs[0]), "stale-0") {
			return "its directory still exists"
		}
		return ""
	})
	if err := send(); err != kerr.NotLeaderForPartition {
		fail("the former leader responded to acks=1 with %v", err)
	}
	printPassed("a producer with old metadata and acks=1 gets NOT_LEADER_OR_FOLLOWER from the former leader")
}
