package drill

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
)

// checkRolling verifies that a log rolls when its records span more than segment.ms, and not earlier.
func checkRolling(d *Drill) {
	const segmentMs = 1000
	t := d.createTopic(1, 1, "segment.ms", fmt.Sprint(segmentMs), "segment.jitter.ms", "0")
	to := d.leader(t.name, 0)
	for _, age := range []record.UnixMillis{0, segmentMs, segmentMs + 1, segmentMs + 2} {
		d.do(step{to: to, req: produceRequest(t.name, 0, record.PlainSpec(0), oldTimestamp+age, nil, "v")})
	}
	dir := to().Disk.FolderOf(t.name + "-0")
	names, _ := to().Disk.Names(dir)
	d.expectEqual("base offsets of the segments of "+t.name, sortedStrings(oracle.LogFiles(dir, names),
		func(path string) string { return fmt.Sprint(oracle.BaseOffset(path)) }), []int{0, 2})
	d.deleteTopic(t)
}

// flushMs is the flush.ms of the topic in prepareFlush.
const flushMs = 300

// prepareFlush writes a record to a topic without fsync. Each replica must sync it after flush.ms.
func (d *Drill) prepareFlush() func() string {
	t, p := d.createTopic(1, d.replicationFactor(), "flush.ms", fmt.Sprint(flushMs)), d.newProducer()
	d.alterTopic(t.name, "flush.messages", "1000")
	d.awaitStable()
	d.produce(&p, t, 0)
	return func() string {
		return d.eachReplica(t, func(n *cluster.Node, id stream.ID) string {
			if s, _ := n.P.Core.Look(id); s.Durable == 0 {
				return fmt.Sprintf("%s has not synced %s", n.Name, t.name)
			}
			return ""
		})
	}
}

// checkCompactionLag verifies that compaction does not remove records that are younger than min.compaction.lag.ms.
func checkCompactionLag(d *Drill, t *topic) {
	d.alterTopic(t.name, "min.compaction.lag.ms", fmt.Sprint(int64(365*24*3_600_000)))
	d.alterTopic(t.name, "cleanup.policy", "compact")
	d.sleep(Time(d.config().Cleaner.BackoffMs)*millisecond + latencyBound)
	values := valuesOf(call[*kmsg.FetchResponse](d, d.leader(t.name, 0), fetchRequest(t.name, 0, 0)))
	if len(values) == 0 || values[0] != t.values[0][0] {
		d.fail("content", "%s was compacted to %v before min.compaction.lag.ms had passed", t.name, values)
	}
}
