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

// loaded is four nodes with data on them, and producers at work.
func (r *run) loaded(dirs int) (*cluster, *ledger) {
	c := r.cluster(layout{nodes: 4, voters: []int32{1, 2, 3}, dirs: dirs})
	c.create("ledger", striped(4, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.create("bulk", striped(8, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.fill("bulk", 32, slices.Repeat([]int{2048}, 8)...)
	return c, c.ledger("ledger", 4)
}

// drainPart drains one of four nodes under load while another one is killed, and takes that back.
func drainPart(r *run) {
	c, l := r.loaded(1)
	before := c.assignment()
	c.odradek("broker remove 4").ends(1, "has replicas", "odradek broker drain 4")
	c.odradek("broker drain 4 --dry-run").ends(0, "at 10 MiB/s per broker (change the rate with --throttle")
	c.odradek("broker drain 4 --dry-run --throttle off").ends(0, "not throttled")

	first := c.odradek("broker drain 4 --throttle 64KB --undo-file before.json")
	c.awaitSaying("cluster moves", "the throttle of broker")
	c.odradek("cluster health").ends(0, "healthy", "in progress")
	c.odradek("cluster status").ends(0)
	holds("while replicas move the cluster is healthy, and cluster moves names the throttle")

	c.kill(2)
	c.awaitSaying("cluster moves", "broker 2 is fenced")
	l.goesOn()
	check(first.cmd.Process.Signal(os.Interrupt))
	first.ends(130, "the reassignments continue")
	if len(c.throttles()) == 0 {
		fail("the throttles are gone while replicas move")
	}
	holds("a broker that copies is killed: cluster moves names it, producers go on")

	c.start(2)
	c.odradek("broker drain 4 --throttle 100MB").ends(0, "drained\tbroker 4")
	c.awaitEmpty(c.node(4).LogDirs[0])
	c.awaitNoThrottles()
	c.odradek("topic create later -p 8 -r 3").ends(0)
	if on := c.replicasOn(4); len(on) > 0 {
		fail("broker 4 has %v", on)
	}
	holds("drained: no replica, no folder, no throttle is left, and a new topic passes it over")

	c.odradek("cluster balance --apply before.json").ends(1, "odradek broker undrain 4")
	c.odradek("broker undrain 4").ends(0, "undrained")
	c.odradek("cluster balance --apply before.json").ends(0, "all reassignments are complete")
	after := c.assignment()
	maps.DeleteFunc(after, func(name string, _ []int32) bool { return strings.HasPrefix(name, "later") })
	if !maps.EqualFunc(before, after, slices.Equal) {
		fail("after the undo the partitions lie on %v, and lay on %v", after, before)
	}
	holds("the undo file puts every partition back")
	c.staleProducer()

	c.kill(4)
	c.odradek("broker drain 4").ends(0, "drained\tbroker 4", "cannot be cordoned")
	c.odradek("broker remove 4").ends(0, "removed")
	c.awaitHealthy()
	c.odradek("broker remove 4").ends(5)
	holds("a dead broker is drained and removed: the cluster is healthy without it")
	l.settle()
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

// staleProducer sends with acks=1 to who led before a move, as a producer with old metadata does.
func (c *cluster) staleProducer() {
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
		if slices.Contains(folders(c.node(1).LogDirs[0]), "stale-0") {
			return "its folder is there"
		}
		return ""
	})
	if err := send(); err != kerr.NotLeaderForPartition {
		fail("the former leader answers acks=1 with %v", err)
	}
	holds("a producer with old metadata and acks=1 hears NOT_LEADER_OR_FOLLOWER from the former leader")
}
