package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	kafkarecord "odradek/core/record"
)

// earlyProducer gets a producer ID from west, and returns a function that sends its first batch to the topic t. The Go
// producer would request a new ID for that partition, unlike the Java producer.
func (m *mirrorCheck) earlyProducer(ctx context.Context) (produce func()) {
	spec := kafkarecord.PlainSpec(0)
	m.request(ctx, proto.Broker(1), kmsg.NewPtrInitProducerIDRequest(), func(r kmsg.Response) errcode.Code {
		resp := r.(*kmsg.InitProducerIDResponse)
		spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = kafkarecord.ProducerID(resp.ProducerID), 0, 0
		return errcode.Code(resp.ErrorCode)
	})
	return func() {
		var b kafkarecord.Builder
		b.Reset(spec)
		b.Append(kafkarecord.UnixMillis(time.Now().UnixMilli()), nil, []byte(strings.TrimSpace(m.nextValue("t"))), nil)
		batch, err := b.Build(nil)
		m.err = errors.Join(m.err, err)
		req := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Data}}}}}
		m.request(ctx, proto.Leader("t", 0), req, func(r kmsg.Response) errcode.Code {
			return errcode.Code(r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
		})
	}
}

// request sends a request to west. If code is not nil, it must find no error in the response.
func (m *mirrorCheck) request(ctx context.Context, to proto.Target, req kmsg.Request,
	code func(kmsg.Response) errcode.Code) (resp kmsg.Response) {
	if m.err != nil {
		return nil
	}
	client, err := clientlib.New(clientlib.Config{Bootstrap: m.west.Clients, Timeout: time.Minute})
	if err == nil {
		defer client.Close()
		const withTopicNames = 9
		resp, err = client.Do(ctx, clientlib.Operation{Request: req, Target: to, Refused: code,
			MaxVersion: min(req.MaxVersion(), withTopicNames)})
	}
	if err == nil && code != nil && code(resp) != errcode.None {
		err = fmt.Errorf("%s: %v", kmsg.NameForKey(req.Key()), code(resp))
	}
	m.err = err
	return resp
}

// restart replaces the process of a node.
func (m *mirrorCheck) restart(ctx context.Context, n *node, signal syscall.Signal, program string) {
	if m.err == nil {
		m.err = endAll(signal, n)
	}
	if m.err == nil {
		m.err = serve(ctx, program, n)
	}
}

// copyAndPromote moves the topic t with one batch of the source's first producer to west. A new producer then writes
// to it, because an earlier release would otherwise append a reset marker by itself.
func (m *mirrorCheck) copyAndPromote(ctx context.Context, beforePromotion func()) {
	m.run(ctx, m.east, "topic create t -p 1")
	m.produce(ctx, m.east, "t")
	m.run(ctx, m.west, fmt.Sprint("mirror create east --topic t -r ", 1+len(m.westBrokers)))
	m.run(ctx, m.west, "mirror status east --wait")
	beforePromotion()
	m.run(ctx, m.west, "mirror promote east --source east.properties --idle 100ms")
	m.produce(ctx, m.west, "t")
}

// crashAndRollBack lets the earlier release recover a promoted log. A producer that got its ID from issuer before the
// promotion must not lose its record.
func (m *mirrorCheck) crashAndRollBack(ctx context.Context, issuer, current, old string) {
	m.serve(ctx, old)
	m.restart(ctx, m.west, syscall.SIGTERM, issuer)
	produce := m.earlyProducer(ctx)
	m.copyAndPromote(ctx, func() {
		if issuer != current {
			m.restart(ctx, m.west, syscall.SIGTERM, current)
		}
	})
	m.restart(ctx, m.west, syscall.SIGKILL, old)
	produce()
	m.expect(ctx, m.west, "consume t --from earliest", m.values["t"])
}

// promoteDuringUpgrade lets the current build promote a partition, and its follower on the earlier release take over.
func (m *mirrorCheck) promoteDuringUpgrade(ctx context.Context, controller, broker, current string) {
	m.serve(ctx, controller)
	if m.err == nil {
		m.err = serve(ctx, broker, m.westBrokers...)
	}
	m.program = current
	produce := m.earlyProducer(ctx)
	upgraded, earlier := int32(1), int32(2)
	if broker == current {
		upgraded, earlier = earlier, upgraded
	}
	m.copyAndPromote(ctx, func() { m.elect(ctx, upgraded, earlier) })
	m.elect(ctx, earlier, upgraded)
	produce()
	m.expect(ctx, m.west, "consume t --from earliest", m.values["t"])
}

// elect makes a replica the leader of the topic t, and waits until both brokers know that.
func (m *mirrorCheck) elect(ctx context.Context, leader, follower int32) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	send := func(to int32, req kmsg.Request) kmsg.Response { return m.request(ctx, proto.Broker(to), req, nil) }
	knows := func(broker int32) bool {
		req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("t")}}}
		resp, _ := send(broker, req).(*kmsg.MetadataResponse)
		return resp != nil && len(resp.Topics[0].Partitions) > 0 && resp.Topics[0].Partitions[0].Leader == leader
	}
	for m.err == nil && !(knows(leader) && knows(follower)) {
		send(leader, &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 30_000,
			Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "t",
				Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
					{Replicas: []int32{leader, follower}}}}}})
		send(leader, kmsg.NewPtrElectLeadersRequest())
		time.Sleep(20 * time.Millisecond)
	}
}
