package moves

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

// testAgainstKafka balances and drains an Apache Kafka cluster with the odradek commands.
func testAgainstKafka(r *run) {
	c := r.startCluster(layout{kafka: true, nodes: 3, voters: []int32{1}})
	c.create("ledger", roundRobinAssignment(3, 2, 1, 2))
	c.create("bulk", roundRobinAssignment(18, 2, 1, 2))
	var sizes []int
	for p := range 18 {
		sizes = append(sizes, 1024+p*512)
	}
	c.fill("bulk", 64, sizes...)
	l := c.startLedger("ledger", 3)
	before, uneven := c.assignment(), c.brokerSizes()

	c.odradek("cluster balance --apply --sample 1s --throttle 20MB --undo-file before.json").
		wantExit(0, "all reassignments are complete")
	c.awaitBalanced(uneven, "odradek cluster balance --apply")
	c.awaitNoThrottles()
	if again := parsePlan(c.odradek("cluster balance --sample 0 -o json").wantExit(0)); again.Bytes > 0 {
		fail("a second plan copies %d bytes", again.Bytes)
	}
	c.odradek("cluster balance --apply before.json").wantExit(0, "all reassignments are complete")
	c.await("the undo", func() string {
		if now := c.assignment(); !maps.EqualFunc(before, now, slices.Equal) {
			return fmt.Sprint(now)
		}
		return ""
	})
	printPassed("no throttle is left, a second plan copies nothing, and the undo file puts every partition back")

	c.await("broker 3 is empty", func() string {
		if has := c.brokerSizes()[2]; has > 0 {
			return fmt.Sprint(has, " MiB")
		}
		return ""
	})
	file := filepath.Join(c.run.dir, "plan.json")
	check(os.WriteFile(file, []byte(c.odradek("cluster balance --sample 0 -o json").wantExit(0)), 0o644))
	c.startCommand(c.java(reassignTool, "--bootstrap-server", c.bootstrap(), "--execute", "--reassignment-json-file",
		file)).
		wantExit(0, "Successfully started")
	c.odradek("cluster moves --wait").wantExit(0)
	c.awaitBalanced(uneven, "our plan, carried out by kafka-reassign-partitions")

	c.odradek("broker drain 3 --throttle 20KB --no-wait --undo-file drain.json").wantExit(0,
		"the reassignments continue")
	c.awaitOutput("cluster moves", "the throttle of broker")
	c.odradek("cluster health").wantExit(0, "healthy")
	c.odradek("broker undrain 3").wantExit(0, "cancelled")
	c.awaitNoThrottles()
	c.odradek("broker drain 3 --throttle 50MB").wantExit(0, "drained\tbroker 3")
	c.stop(3)
	c.odradek("broker remove 3").wantExit(0, "removed")
	c.awaitHealthy()
	c.awaitNoThrottles()
	printPassed("a broker of Kafka's is drained, undrained on the way, drained and removed")
	l.stopAndVerify()
}

// brokerSizes returns the MiB on each broker, as reported to a third-party client.
func (c *cluster) brokerSizes() (out []int64) {
	client := c.client()
	defer client.Close()
	for _, dirs := range must(kadm.NewClient(client).DescribeAllLogDirs(c.ctx, nil)) {
		dirs.Each(func(d kadm.DescribedLogDir) {
			out = append(out, make([]int64, max(0, int(d.Broker)-len(out)))...)
			out[d.Broker-1] += d.Size() >> 20
		})
	}
	return out
}

// awaitBalanced waits until the broker sizes differ by at most 10%.
func (c *cluster) awaitBalanced(before []int64, after string) {
	var now []int64
	c.await("even brokers", func() string {
		if now = c.brokerSizes(); slices.Min(now)*10 < slices.Max(now)*9 {
			return fmt.Sprint(now, " MiB")
		}
		return ""
	})
	printPassed("%s: the brokers had %v MiB, and have %v", after, before, now)
}
