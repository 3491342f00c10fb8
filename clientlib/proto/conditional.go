package proto

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// produceTagged is the first version of Produce that has tagged fields.
const produceTagged = 9

// AppendAt returns the operation that appends a batch to partition 0 with acks=all, provided that the log ends at the
// expected offset. Retries are safe, because at most one attempt can meet the condition. The client needs
// Config.ConditionalAppends. The timeout is in nanoseconds.
func AppendAt(topic string, expected int64, batch []byte, timeout int64) Operation {
	partition := kmsg.ProduceRequestTopicPartition{Records: batch}
	partition.UnknownTags.Set(api.TagExpectedOffset, binary.BigEndian.AppendUint64(nil, uint64(expected)))
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, int32(min(timeout, 30*second)/millisecond)
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{partition}}}
	return Operation{Request: req, Target: Leader(topic, 0), MaxVersion: api.ProduceBefore, Timeout: timeout,
		Refused: func(resp kmsg.Response) errcode.Code { return errcode.Code(AppendResult(resp).ErrorCode) }}
}

// AppendResult returns the only partition in the response to AppendAt.
func AppendResult(resp kmsg.Response) *kmsg.ProduceResponseTopicPartition {
	if r, ok := resp.(*kmsg.ProduceResponse); ok && len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
		return &r.Topics[0].Partitions[0]
	}
	return &kmsg.ProduceResponseTopicPartition{ErrorCode: int16(errcode.UnknownServerError)}
}

// checkConditional fails a conditional append before it is sent to a broker that would ignore the
// condition. The check is per connection, because a restart can replace the broker's software.
func (op *operation) checkConditional(p *peer) *Error {
	req, ok := op.Request.(*kmsg.ProduceRequest)
	if !ok || len(req.Topics) == 0 || len(req.Topics[0].Partitions) == 0 {
		return nil
	}
	_, conditional := api.Tagged(&req.Topics[0].Partitions[0].UnknownTags, api.TagExpectedOffset)
	version, _ := p.link.version(api.Produce, api.ProduceBefore)
	if !conditional || p.link.conditionalAppends && version >= produceTagged {
		return nil
	}
	e := op.fail("the partition's leader is Apache Kafka or an earlier release without conditional appends; "+
		"upgrade it or move the leadership", ErrUnsupported)
	e.Code, e.Broker = errcode.None, p.address
	return e
}
