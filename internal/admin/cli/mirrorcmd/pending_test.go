package mirrorcmd_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// pendOffset leaves a transaction open that commits a group's offset in a topic's first partition.
func (c *cluster) pendOffset(group, topic string) {
	c.t.Helper()
	do := func(to proto.Target, req kmsg.Request, code func(kmsg.Response) int16) kmsg.Response {
		resp, err := c.client.Do(c.t.Context(), clientlib.Operation{Target: to, MaxVersion: 3, Request: req,
			Refused: func(r kmsg.Response) errcode.Code { return errcode.Code(code(r)) }})
		c.check(err)
		equal(c.t, kmsg.NameForKey(req.Key()), code(resp), 0)
		return resp
	}
	coordinator := proto.Coordinator(proto.TxnCoordinator, group)
	p := do(coordinator, &kmsg.InitProducerIDRequest{TransactionalID: &group, TransactionTimeoutMillis: 600_000,
		ProducerID: -1, ProducerEpoch: -1},
		func(r kmsg.Response) int16 { return r.(*kmsg.InitProducerIDResponse).ErrorCode },
	).(*kmsg.InitProducerIDResponse)
	do(coordinator, &kmsg.AddOffsetsToTxnRequest{TransactionalID: group, ProducerID: p.ProducerID,
		ProducerEpoch: p.ProducerEpoch, Group: group},
		func(r kmsg.Response) int16 { return r.(*kmsg.AddOffsetsToTxnResponse).ErrorCode })
	do(proto.Coordinator(proto.GroupCoordinator, group), &kmsg.TxnOffsetCommitRequest{TransactionalID: group,
		Group: group, ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}}},
		func(r kmsg.Response) int16 {
			return r.(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
		})
}

func TestPendingOffsetsDelayOnlyTheirTopics(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create idle busy")
	a.commitOffset("g", "busy", 0)
	a.pendOffset("g", "busy")
	b.mirror(a, "--topic *")
	b.sync()
	b.expectExit("mirror promote m --topic busy --idle 10ms --timeout 1s --source "+a.file, 10,
		"UNSTABLE_OFFSET_COMMIT")
	b.run("mirror promote m --topic idle --idle 10ms --timeout 20s --source " + a.file)

	a.mirror(b, "--topic idle")
	a.rejoin(b)
}
