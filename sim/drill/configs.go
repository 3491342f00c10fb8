package drill

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// checkRewriting verifies that the broker applies a topic's compression.type and message.timestamp.type to each batch.
func checkRewriting(d *Drill) {
	codec, appendTime := 1+d.rng.IntN(3), d.rng.IntN(2)
	t := d.createTopic(1, 1, "compression.type", []string{1: "gzip", "snappy", "lz4"}[codec],
		"message.timestamp.type", []string{"CreateTime", "LogAppendTime"}[appendTime])
	to := d.leader(t.name, 0)
	req := produceRequest(t.name, 0, record.PlainSpec(0), oldTimestamp, nil, "v")
	stamp := call[*kmsg.ProduceResponse](d, to, req).Topics[0].Partitions[0].LogAppendTime
	var b kmsg.RecordBatch
	fetched := call[*kmsg.FetchResponse](d, to, fetchRequest(t.name, 0, 0))
	err := b.ReadFrom(fetched.Topics[0].Partitions[0].RecordBatches)
	d.expectEqual("attributes and timestamp of a rewritten batch", []any{err, b.Attributes, b.MaxTimestamp},
		[]any{nil, appendTime<<3 | codec, max(stamp, int64(oldTimestamp))})
	d.deleteTopic(t)
}
