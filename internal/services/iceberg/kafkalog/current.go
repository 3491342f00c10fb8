package kafkalog

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// A broker gets about two seconds to catch up with the metadata log, in pauses that double.
const (
	firstPause = 2_000_000 // in nanoseconds
	pauses     = 10
)

// awaitMetadata returns once a broker has all metadata that was committed before the call. An outdated broker would
// hide added partitions, or name a deposed leader, whose log looks truncated.
func (l *Log) awaitMetadata(ctx context.Context, broker int32) error {
	end, err := l.metadataEnd(ctx, broker)
	if err != nil {
		return err
	}
	for i := range pauses {
		req := kmsg.NewPtrApiVersionsRequest()
		req.ClientSoftwareName, req.ClientSoftwareVersion = proto.SoftwareName, proto.SoftwareVersion
		resp, err := l.send(ctx, proto.Broker(broker), req)
		// The epoch of the features is the offset of the broker's last metadata record.
		if err != nil || resp.(*kmsg.ApiVersionsResponse).FinalizedFeaturesEpoch+1 >= end {
			return err
		}
		l.cfg.Sleep(ctx, firstPause<<i)
	}
	return fmt.Errorf("broker %d has not reached offset %d of the metadata log: check it with odradek cluster health",
		broker, end-1)
}

// metadataEnd returns the end of the active controller's log. Its high watermark can be too low after an election.
func (l *Log) metadataEnd(ctx context.Context, broker int32) (int64, error) {
	body, err := l.send(ctx, proto.Broker(broker), &kmsg.DescribeQuorumRequest{
		Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
			Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}})
	if err != nil {
		return 0, err
	}
	resp := body.(*kmsg.DescribeQuorumResponse)
	code := errcode.Code(resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			end := p.HighWatermark
			for _, voter := range p.CurrentVoters {
				end = max(end, voter.LogEndOffset)
			}
			if code = errcode.Code(p.ErrorCode); code == errcode.None {
				return end, nil
			}
		}
	}
	return 0, l.failure("DescribeQuorum", -1, code)
}
