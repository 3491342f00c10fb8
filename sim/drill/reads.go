package drill

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/sim/scenario"
)

// checkFetchLimits verifies that a fetch with too few records waits for its maximum time. It also sends fetches with
// small limits and a request for the end of the leader epoch, which the reference model checks.
func checkFetchLimits(d *Drill) {
	t, partition := d.mainTopic, d.anyPartition()
	d.produce(&d.writer, t, partition)
	d.produce(&d.writer, t, partition)
	to, end := d.leader(t.name, partition), len(t.values[partition])
	small := fetchRequest(t.name, partition, end-2)
	small.Version = 5
	*scenario.Pick(&d.rng, &small.MaxBytes, &small.Topics[0].Partitions[0].PartitionMaxBytes) = 1
	d.do(step{to: to, req: small})

	const wait = 2 * latencyBound
	waiting, began := fetchRequest(t.name, partition, end-1), d.w.Now
	waiting.MinBytes, waiting.MaxWaitMillis = 1000, int32(wait/millisecond)
	if d.do(step{to: to, req: waiting, allowedWait: wait}); d.w.Now-began < wait {
		d.fail("no-cause", "a fetch returned fewer than its minimum bytes after %s, although it may wait %s",
			d.w.Now-began, wait)
	}

	described, _ := d.image().Topic(t.name)
	epoch := int32(described.Partitions[partition].LeaderEpoch)
	d.do(step{to: to, req: &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1,
		Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: t.name,
			Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: partition,
				CurrentLeaderEpoch: epoch, LeaderEpoch: epoch}}}}}})
	byID := fetchRequest("", partition, 0)
	byID.Version, byID.Topics[0].TopicID = 13, [16]byte{1}
	d.expectError("an unknown topic ID", errcode.UnknownTopicID, to, byID)
}
