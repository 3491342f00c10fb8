package mirrorcmd_test

import (
	"encoding/binary"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/errcode"
)

// copyOffset sends the OffsetCommit of a mirror for a topic's first partition, and returns its error code.
func (c *cluster) copyOffset(group, topic string, expected, offset int64) errcode.Code {
	c.t.Helper()
	p := kmsg.OffsetCommitRequestTopicPartition{Offset: offset}
	p.UnknownTags.Set(api.TagMirrorCommit, binary.AppendVarint(nil, expected))
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.Topics = group, []kmsg.OffsetCommitRequestTopic{{Topic: topic,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	req.UnknownTags.Set(api.TagMirrorCommit, nil)
	c.offset(group, topic) // waits until the coordinator has loaded
	resp, err := c.client.Do(c.t.Context(), clientlib.Operation{Target: proto.Any(), MaxVersion: 8, Request: req})
	c.check(err)
	return errcode.Code(resp.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
}

func TestCopiedCommitNeedsTheCurrentOffset(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	b.mirror(a, "--topic t")
	b.sync()
	for _, c := range []struct {
		expected, offset, want int64
		code                   errcode.Code
	}{
		{expected: 0, offset: 3, want: -1, code: errcode.FencedStateEpoch},
		{expected: -1, offset: 10, want: 10},
		{expected: -1, offset: 3, want: 10, code: errcode.FencedStateEpoch},
		{expected: 3, offset: 12, want: 10, code: errcode.FencedStateEpoch},
		{expected: 10, offset: 3, want: 3},
	} {
		equal(t, "error", b.copyOffset("g", "t", c.expected, c.offset), c.code)
		equal(t, "offset", b.offset("g", "t").Offset, c.want)
	}
}
