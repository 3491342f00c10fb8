package drill

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/sim/scenario"
)

// checkFetchLimits verifies that a fetch honors its limits on time and size, and reports the ends of the log.
func checkFetchLimits(d *Drill) {
	t, partition := d.mainTopic, d.anyPartition()
	d.produce(&d.writer, t, partition)
	d.produce(&d.writer, t, partition)
	to, end := d.leader(t.name, partition), len(t.values[partition])
	small := fetchRequest(t.name, partition, end-2)
	small.Version = 5
	*scenario.Pick(&d.rng, &small.MaxBytes, &small.Topics[0].Partitions[0].PartitionMaxBytes) = 1
	resp := call[*kmsg.FetchResponse](d, to, small)
	d.expectEqual("records of a fetch with a limit of one byte", valuesOf(resp), t.values[partition][end-2:end-1])
	p := &resp.Topics[0].Partitions[0]
	d.expectEqual("log start, last stable offset and high watermark in a fetch",
		[]int64{p.LogStartOffset, p.LastStableOffset, p.HighWatermark}, []int{t.start[partition], end, end})

	const wait = 2 * latencyBound
	waiting, began := fetchRequest(t.name, partition, end-1), d.w.Now
	waiting.MinBytes, waiting.MaxWaitMillis = 1000, int32(wait/millisecond)
	resp = d.do(step{to: to, req: waiting, allowedWait: wait}).(*kmsg.FetchResponse)
	d.expectEqual("records of a fetch that timed out", valuesOf(resp), t.values[partition][end-1:])
	if took := d.w.Now - began; took < wait {
		d.fail("waste", "a fetch returned fewer than its minimum bytes after %s, although it may wait %s", took, wait)
	}

	described, _ := d.image().Topic(t.name)
	epoch := int32(described.Partitions[partition].LeaderEpoch)
	ends := t.requestsInEpoch(partition, epoch)[2].(*kmsg.OffsetForLeaderEpochRequest)
	ends.Topics[0].Partitions[0].LeaderEpoch = epoch
	found := call[*kmsg.OffsetForLeaderEpochResponse](d, to, ends).Topics[0].Partitions[0]
	d.expectEqual("end of the current leader epoch", []any{found.LeaderEpoch, found.EndOffset}, []any{epoch, end})
	byID := fetchRequest("", partition, 0)
	byID.Version, byID.Topics[0].TopicID = 13, [16]byte{1}
	d.expectError("an unknown topic ID", errcode.UnknownTopicID, to, byID)
}
