package replicarules

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

type effects = contract.Effects

var (
	partition = stream.ID{Topic: record.UUID{1}}
	timeout   = contract.Event{Kind: contract.EvTimeout}
	future    = &contract.Move{Future: contract.Future{Stream: partition, Dir: 1}, Step: contract.MoveCopy}
)

// broker is a script for broker 1. Its log has epoch 0 up to offset 5 and epoch 2 up to offset 10. It starts as a
// follower of broker 2 in epoch 3.
type broker struct {
	oracle.Run
	oracle.Core
	t       *testing.T
	checker *Checker
	state   State
	epoch   record.Epoch // also the partition epoch
	now     clock.Time
	broken  string
}

func (b *broker) Broken(_, found string) { b.broken = cmp.Or(b.broken, found) }

func (b *broker) Quorum() oracle.QuorumState { return oracle.QuorumState{Leader: 2} }

func (b *broker) step(ev contract.Event, fx effects) {
	b.now += clock.Millisecond
	b.checker.Observe(&oracle.Step{Event: &ev, Effects: &fx, Core: b}, contract.Instant(b.now), true)
}

func newBroker(t *testing.T) *broker {
	b := &broker{t: t, epoch: 2}
	b.checker = New(b, oracle.Node{ID: 1}, 1000, func(stream.ID) State { return b.state })
	b.step(contract.Event{Kind: contract.EvBoot, Boot: &contract.Boot{Dirs: make([]contract.Dir, 2)}},
		effects{Notes: []contract.Note{{Kind: contract.NoteReady}}})
	b.call(contract.LaneControl, &kmsg.BrokerHeartbeatRequest{})
	b.now += 2 * reaction
	b.step(contract.Event{Kind: contract.EvOpened, Stream: partition,
		Opened: &contract.Opened{Epochs: []stream.EpochStart{{}, {Epoch: 2, Start: 5}}}}, effects{})
	b.state = State{Online: true, End: 10, MinISR: 2}
	b.assign(2, 1)
	return b
}

// assign starts an epoch with an ISR, whose first member leads. Broker 3 is also a replica.
func (b *broker) assign(isr ...record.NodeID) {
	b.epoch++
	records := []image.Record{&image.TopicRecord{Name: "t", ID: partition.Topic},
		&image.PartitionRecord{TopicID: partition.Topic, Replicas: append(isr, 3), Isr: isr, Leader: isr[0],
			LeaderEpoch: b.epoch, PartitionEpoch: int32(b.epoch)},
		&image.RegisterBrokerRecord{BrokerID: 2}, &image.RegisterBrokerRecord{BrokerID: 3}}
	img, err := image.Empty().Replay(records, image.At{})
	if err != nil {
		b.t.Fatal(err)
	}
	b.step(timeout, effects{Publish: img})
}

func (b *broker) lead() {
	b.state.Leading = true
	b.assign(1, 2)
}

func (b *broker) call(lane contract.Lane, req kmsg.Request) {
	b.step(timeout, effects{Calls: []contract.Call{{ID: 1, Node: 2, Lane: lane, Body: req}}})
}

func (b *broker) fetch(lastEpoch int32) {
	b.call(contract.LaneFetch, &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{{TopicID: partition.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{
			{CurrentLeaderEpoch: int32(b.epoch), FetchOffset: 10, LastFetchedEpoch: lastEpoch}}}}})
}

// fetched delivers a response. If divergingEnd is not negative, epoch 1 ends there in the leader's log.
func (b *broker) fetched(divergingEnd int64, op contract.DiskOp) {
	var p kmsg.FetchResponseTopicPartition
	p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset, op.Stream = 1, divergingEnd, partition
	b.step(contract.Event{Kind: contract.EvAnswered, Call: 1, Answer: &kmsg.FetchResponse{
		Topics: []kmsg.FetchResponseTopic{{TopicID: partition.Topic,
			Partitions: []kmsg.FetchResponseTopicPartition{p}}}}}, effects{Disk: []contract.DiskOp{op}})
}

func (b *broker) copyBatch(epoch record.Epoch) {
	op := contract.DiskOp{Kind: contract.DiskAppend, Copied: true}
	op.Batch.BaseOffset, op.Batch.LeaderEpoch = 10, epoch
	b.fetched(-1, op)
}

func (b *broker) serve(from record.NodeID, epoch record.Epoch, offset record.Offset, result api.FetchResult) {
	result.TopicID = partition.Topic
	b.step(contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Fetch: &api.FetchRequest{
		ReplicaID: from, Partitions: []api.FetchPartition{
			{TopicID: partition.Topic, CurrentEpoch: epoch, Offset: offset, LastFetchedEpoch: 2}}}}},
		effects{Replies: []contract.Reply{{Fetch: &api.FetchResponse{Partitions: []api.FetchResult{result}}}}})
}

func (b *broker) hear(from record.NodeID, offset record.Offset) {
	b.serve(from, b.epoch, offset, api.FetchResult{})
}

func (b *broker) propose(isr ...int32) {
	p := kmsg.AlterPartitionRequestTopicPartition{LeaderEpoch: int32(b.epoch), PartitionEpoch: int32(b.epoch)}
	for _, id := range isr {
		p.NewEpochISR = append(p.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id})
	}
	b.call(contract.LaneControl, &kmsg.AlterPartitionRequest{Topics: []kmsg.AlterPartitionRequestTopic{
		{TopicID: partition.Topic, Partitions: []kmsg.AlterPartitionRequestTopicPartition{p}}}})
}

type violation struct {
	way    way
	clause string
	script func(*broker)
}

var violations = []violation{
	{gaining(hosted), "assigns it", func(b *broker) { b.state.Online = false; b.assign(2); b.state.Online = true }},
	{losing(hosted), "stops", func(b *broker) { b.assign(2) }},
	{gaining(leader), "names it", func(b *broker) { b.state.Leading = true }},
	{gaining(leader), "it leads when", func(b *broker) { b.assign(1, 2) }},
	{gaining(leader), "serves only", func(b *broker) { b.lead(); b.serve(2, 3, 10, api.FetchResult{}) }},
	{gaining(leader), "logs diverge", func(b *broker) { b.lead(); b.hear(2, 11) }},
	{losing(leader), "resigns", func(b *broker) { b.lead(); b.assign(2, 1) }},
	{gaining(follower), "last epoch", func(b *broker) { b.fetch(-1) }},
	{gaining(follower), "batch of epoch 4", func(b *broker) { b.fetch(2); b.copyBatch(4) }},
	{gaining(follower), "high watermark", func(b *broker) { b.state.HighWatermark = 1 }},
	{gaining(follower), "to offset 5", func(b *broker) {
		b.fetch(2)
		b.fetched(7, contract.DiskOp{Kind: contract.DiskTruncate, To: 7})
	}},
	{losing(follower), "earlier leader", func(b *broker) { b.fetch(2); b.assign(2, 1); b.copyBatch(3) }},
	{gaining(inSync), "needs 10", func(b *broker) { b.lead(); b.hear(3, 9); b.propose(1, 2, 3) }},
	{gaining(inSync), "process of replica 3", func(b *broker) {
		b.lead()
		b.hear(3, 10)
		b.propose(1, 2, 3)
		b.state.End = 12
		b.step(timeout, effects{})
		b.hear(2, 12)
		b.state.HighWatermark = 12
	}},
	{losing(inSync), "may lag", func(b *broker) { b.lead(); b.propose(1) }},
	{losing(inSync), "has lagged", func(b *broker) { b.lead(); b.now += 4 * clock.Second }},
	{gaining(readReplica), "is sent to", func(b *broker) {
		b.lead()
		b.hear(2, 4)
		b.serve(-1, b.epoch, 5, api.FetchResult{Redirects: true, Preferred: 2})
	}},
	{losing(readReplica), "in the ISR", func(b *broker) {
		b.state.Online = false
		b.assign(2)
		b.serve(-1, b.epoch, 0, api.FetchResult{Extents: make([]stream.Extent, 1)})
	}},
	{gaining(futureReplica), "has requested", func(b *broker) {
		b.step(timeout, effects{Jobs: []contract.Job{{Move: future}}})
	}},
	{losing(futureReplica), "has confirmed", func(b *broker) {
		b.checker.replica(partition).assignment = 1
		b.step(timeout, effects{Disk: []contract.DiskOp{{Kind: contract.DiskMove, Stream: partition, Move: future}}})
	}},
	{gaining(coordinator), "it leads", func(b *broker) { b.state.Coordinating = true }},
	{losing(coordinator), "resigns", func(b *broker) {
		b.state.Coordinating = true
		b.lead()
		b.state.Leading = false
		b.assign(2, 1)
	}},
}

func TestViolations(t *testing.T) {
	for _, v := range violations {
		b := newBroker(t)
		v.script(b)
		b.step(timeout, effects{})
		if !strings.Contains(b.broken, v.way.String()) || !strings.Contains(b.broken, v.clause) {
			t.Errorf("got %q, want %q in the rule for %s", b.broken, v.clause, v.way)
		}
	}
}

func TestEveryWayHasARule(t *testing.T) {
	for r := range roleCount {
		for _, w := range []way{gaining(r), losing(r)} {
			if roles[r].source == "" || !slices.ContainsFunc(violations, func(v violation) bool { return v.way == w }) {
				t.Errorf("%s needs a source, a rule and a case in violations", w)
			}
		}
	}
}
