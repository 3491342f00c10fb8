package partition

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/testkit/explore"
)

type messageKind string

const (
	// The controller receives these messages.
	register    messageKind = "registration"
	fence       messageKind = "session timeout"
	unfence     messageKind = "heartbeat"
	propose     messageKind = "AlterPartition"
	reassign    messageKind = "reassignment to 3 and 2"
	enableFsync messageKind = "flush.messages=1"

	// A broker receives these messages.
	update     messageKind = "metadata"
	proposed   messageKind = "AlterPartition response"
	produce    messageKind = "produce"
	fetch      messageKind = "fetch"
	fetched    messageKind = "fetch response"
	durable    messageKind = "end of a sync"
	lagTimeout messageKind = "lag timeout"
	retry      messageKind = "request timeout"
	crash      messageKind = "crash"
)

// message is a request, a response or an event. The ID 0 is the controller.
type message struct {
	kind     messageKind
	from, to record.NodeID
	process  int64 // the broker epoch of the broker that began the exchange
	metadata *metadata

	epoch, lastEpoch record.Epoch
	generation       stream.Generation
	offset, hw       record.Offset
	entries          []entry
	diverges         bool // lastEpoch ends at hw in the leader's log

	partitionEpoch int32
	members        []Member
	attempt        int
	code           errcode.Code
}

func (m *message) String() string {
	return fmt.Sprintf("%s from %d to %d (epoch %d, offset %d, members %v, error %v)", m.kind, m.from, m.to, m.epoch,
		m.offset, m.members, m.code)
}

type entry struct {
	epoch record.Epoch
	value byte
}

// metadata is what a broker reads from the committed image.
type metadata struct {
	offset    record.Offset
	partition *image.Partition
	epochs    [4]int64
	fenced    [4]bool
	fsync     bool
}

type controllerActor struct {
	controller.State
	img      *image.Image
	metadata *metadata
}

var topicID = record.UUID{1}

func controllerBuilder(t *testing.T, c *replicationCase) func() *controllerActor {
	cfg, err := config.ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	var replicas []record.NodeID
	for _, id := range c.replicas {
		replicas = append(replicas, record.NodeID(id))
	}
	property := func(name string, value any) image.Record {
		return &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: name,
			Value: new(fmt.Sprint(value))}
	}
	return func() *controllerActor {
		a := &controllerActor{img: image.Empty(),
			State: controller.State{Self: 100, ClusterID: "c", Config: cfg, Sessions: &controller.Sessions{}}}
		a.apply([]image.Record{
			&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: controller.MetadataVersion},
			&image.FeatureLevelRecord{Name: image.EligibleLeaders, Level: 1},
			&image.TopicRecord{Name: "t", ID: topicID},
			property(config.MinInsync, c.minISR), property("flush.messages", flushMessages(c.fsync)),
			&image.PartitionRecord{TopicID: topicID, Replicas: replicas, Isr: replicas[:1], Leader: record.NoNode,
				Directories: slices.Repeat([]record.UUID{image.DirUnassigned}, len(replicas))}})
		return a
	}
}

func flushMessages(fsync bool) int64 {
	if fsync {
		return 1
	}
	return math.MaxInt64
}

func (a *controllerActor) Key() uint64 { return explore.Hash(a.metadata) }

func (a *controllerActor) Receive(m *message) (sent []message) {
	var records []image.Record
	a.Sessions.Begin(image.Empty(), 0) // only the search ends sessions
	switch b, _ := a.img.Broker(m.from); m.kind {
	case register:
		cfg := *a.Config
		cfg.NodeID = m.from
		records, _ = a.RegisterBroker(a.img, controller.BrokerRegistration(&cfg, "c", record.UUID{1, byte(a.Next)},
			[]record.UUID{{2, byte(m.from)}}, -1))
	case fence:
		records = a.Fence(a.img, b)
	case unfence:
		records, _ = a.Heartbeat(a.img, &kmsg.BrokerHeartbeatRequest{BrokerID: int32(b.ID), BrokerEpoch: b.Epoch,
			CurrentMetadataOffset: int64(a.Next)})
	case propose:
		records, sent = a.alterPartition(m)
	case reassign:
		records, _ = a.AlterPartitionReassignments(a.img, &kmsg.AlterPartitionAssignmentsRequest{
			Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "t",
				Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{3, 2}}}}}})
	case enableFsync:
		records, _ = a.IncrementalAlterConfigs(a.img, &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic,
				ResourceName: "t", Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
					{Name: "flush.messages", Value: new("1")}}}}})
	}
	if len(records) > 0 {
		a.apply(records)
		for id := record.NodeID(1); id <= 3; id++ {
			if id < 3 || slices.Contains(a.metadata.partition.Replicas, id) { // otherwise broker 3 is idle
				sent = append(sent, message{kind: update, to: id, metadata: a.metadata})
			}
		}
	}
	return sent
}

func (a *controllerActor) alterPartition(m *message) ([]image.Record, []message) {
	p := kmsg.AlterPartitionRequestTopicPartition{LeaderEpoch: int32(m.epoch), PartitionEpoch: m.partitionEpoch}
	for _, member := range m.members {
		p.NewEpochISR = append(p.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{
			BrokerID: int32(member.ID), BrokerEpoch: member.Epoch})
	}
	records, resp := a.AlterPartition(a.img, &kmsg.AlterPartitionRequest{Version: 3, BrokerID: int32(m.from),
		BrokerEpoch: m.process, Topics: []kmsg.AlterPartitionRequestTopic{
			{TopicID: topicID, Partitions: []kmsg.AlterPartitionRequestTopicPartition{p}}}})
	reply := message{kind: proposed, to: m.from, process: m.process, attempt: m.attempt,
		code: errcode.Code(resp.ErrorCode)}
	if resp.ErrorCode == 0 {
		result := resp.Topics[0].Partitions[0]
		reply.code, reply.partitionEpoch = errcode.Code(result.ErrorCode), result.PartitionEpoch
	}
	return records, []message{reply}
}

func (a *controllerActor) apply(records []image.Record) {
	a.Next += record.Offset(len(records))
	img, err := a.img.Replay(records, image.At{Offset: a.Next - 1})
	if err != nil {
		panic(err)
	}
	t, _ := img.TopicByID(topicID)
	flush, _ := img.ConfigValue(image.ResourceTopic, "t", "flush.messages")
	a.img, a.metadata = img, &metadata{offset: a.Next, partition: t.Partitions[0], fsync: flush == "1"}
	for b := range img.Brokers() {
		a.metadata.epochs[b.ID], a.metadata.fenced[b.ID] = b.Epoch, b.Fenced
	}
}

// brokerActor connects a Partition to messages and a disk, as the packages in core/roles do.
type brokerActor struct {
	*Partition
	log    []entry
	synced int

	metadata *metadata
	process  int64       // the broker epoch, or 0 until the registration appears in the metadata
	parked   [4]*message // the fetch of each follower that waits for news
	proposal *message    // the AlterPartition request in flight
	attempts int
	unsure   bool // the proposal was sent before, without a response
	resting  bool // the last proposal was rejected
	waiting  int  // the number of produce requests without a response

	values, shown string // the log, and the part of it that is acknowledged or readable

	facts Facts
	sent  []message
}

func newBrokerActor(id record.NodeID, minISR int32) *brokerActor {
	b := &brokerActor{metadata: &metadata{}}
	b.Partition = New(id, "t", b.recover(), 0,
		Settings{FlushMessages: 1, MinInsync: minISR, Roll: stream.RollLimits{Bytes: 1 << 20}})
	return b
}

// recover returns the log as the disk layer reports it after a start or a truncation.
func (b *brokerActor) recover() stream.Log {
	b.synced = len(b.log)
	end := record.Offset(len(b.log))
	log := stream.NewLog(stream.ID{}, 0, 0, end, end, []stream.Segment{{Size: stream.Pos(end)}}, nil)
	for i, e := range b.log {
		log.Epochs.Assign(e.epoch, record.Offset(i))
	}
	return log
}

func (b *brokerActor) Key() uint64 { return explore.Hash(b) }

func (b *brokerActor) Receive(m *message) []message {
	switch m.kind {
	case update:
		b.update(m.metadata)
	case crash:
		b.restart()
	case produce:
		b.produce(m.entries[0].value)
	case fetch:
		b.onFetch(m)
	case fetched:
		b.onFetched(m)
	case durable:
		if m.process == b.process && m.generation == b.Generation {
			b.synced = max(b.synced, int(m.offset))
			b.OnDurable(m.generation, m.offset, &b.facts)
			b.fetch()
		}
	case proposed:
		b.onProposed(m)
	case lagTimeout:
		b.propose(1)
	case retry:
		b.retry()
	}
	b.propose(0)
	b.answerFetches()
	return b.finish()
}

// finish records what clients can see, and returns the messages to send.
func (b *brokerActor) finish() (sent []message) {
	b.values = ""
	for _, e := range b.log {
		b.values += string(e.value)
	}
	end := b.ReadEnd()
	for _, a := range b.facts.Acked {
		if b.waiting--; a.Err == errcode.None {
			end = max(end, record.Offset(a.Produce))
		}
	}
	b.shown, b.facts = b.values[:end], Facts{}
	sent, b.sent = b.sent, nil
	return sent
}

func (b *brokerActor) send(m message) {
	m.from, m.process = b.self, b.process
	b.sent = append(b.sent, m)
}

// restart loses the unsynced records. It keeps the previous metadata only to recognize the new registration.
func (b *brokerActor) restart() {
	*b = brokerActor{Partition: b.Partition, log: b.log[:b.synced], metadata: b.metadata}
	b.Partition = New(b.self, "t", b.recover(), 0, b.Settings)
}

func (b *brokerActor) update(m *metadata) {
	epoch, previous := m.epochs[b.self], b.metadata
	if m.offset <= previous.offset || b.process == 0 && epoch == previous.epochs[b.self] {
		return
	}
	b.metadata, b.process, b.resting = m, epoch, false
	p, settings := m.partition, b.Settings
	if !slices.Contains(p.Replicas, b.self) {
		b.Fail(errcode.NotLeaderOrFollower, &b.facts)
		b.log, b.parked = nil, [4]*message{}
		b.Partition = New(b.self, "t", b.recover(), 0, settings)
		return
	}
	settings.FlushMessages = flushMessages(m.fsync)
	hardened := b.Configure(settings, &b.facts)
	role := b.Assign(Assignment{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
		Replicas: p.Replicas, ISR: p.Isr, Adding: p.Adding, Leaves: slices.Contains(p.Removing, b.self),
		Eligible: len(p.Elr) > 0, Removes: p.AwaitsRemoval(), Survives: p.LeavesOnly(b.self),
		Unflushed: slices.ContainsFunc(p.Unflushed, func(id record.NodeID) bool { return slices.Contains(p.Isr, id) }),
	}, 0, &b.facts)
	if hardened || role != Unchanged && b.Syncs() && b.Ends.Durable < b.Ends.Log {
		b.sync()
	}
	if role != Unchanged {
		b.fetch()
	}
	for id, early := range b.parked {
		if early != nil && role != Unchanged {
			b.parked[id] = nil
			b.onFetch(early)
		}
	}
	b.Registered(func(id record.NodeID) int64 { return m.epochs[id] }, &b.facts)
}

func (b *brokerActor) sync() {
	b.send(message{kind: durable, to: b.self, generation: b.Generation, offset: b.Ends.Log})
}

func (b *brokerActor) write(e entry) {
	b.log = append(b.log, e)
	b.OnWritten(b.Generation, b.Ends.Log, &b.facts)
	if b.SyncNow() {
		b.sync()
	}
}

func (b *brokerActor) produce(value byte) {
	if b.CanAppend(-1) != errcode.None {
		return
	}
	batch := record.Batch{Count: 1, Size: 1}
	b.Append(&batch, 0, 0)
	if b.waiting++; !b.Park(-1, b.Ends.Log, uint64(b.Ends.Log), 0) {
		b.facts.Acked = append(b.facts.Acked, Ack{Produce: uint64(b.Ends.Log)})
	}
	b.write(entry{batch.LeaderEpoch, value})
}

func (b *brokerActor) fetch() {
	if a := b.Assigned(); b.Following() && b.Settled() {
		b.send(message{kind: fetch, to: a.Leader, epoch: a.LeaderEpoch, generation: b.Generation,
			offset: b.Ends.Log, lastEpoch: b.Epochs.Latest(), hw: b.HighWatermark()})
	}
}

func (b *brokerActor) onFetch(m *message) {
	a := b.Assigned()
	if old := b.parked[m.from]; old == nil || m.epoch > old.epoch || m.epoch == old.epoch && m.process >= old.process {
		b.parked[m.from] = m
	}
	if m.epoch != a.LeaderEpoch || !b.Leading() {
		return
	}
	epoch, end := b.Epochs.EndOffset(m.lastEpoch, b.Ends.Log)
	if m.lastEpoch != record.NoEpoch && (epoch < m.lastEpoch || end < m.offset) {
		b.answer(m, message{diverges: true, lastEpoch: epoch, hw: max(end, 0)})
		return
	}
	b.Heard(m.from, m.process, b.metadata.epochs[m.from], m.offset, 0, 0, &b.facts)
}

// answerFetches responds to each follower that lacks a record or the high watermark. A response has one record at most.
func (b *brokerActor) answerFetches() {
	for _, m := range b.parked {
		if m == nil || !b.Leading() || m.epoch != b.Assigned().LeaderEpoch {
			continue
		}
		if end := min(m.offset+1, b.Written); end > m.offset || m.hw < b.HighWatermark() {
			b.answer(m, message{entries: slices.Clone(b.log[m.offset:end]), hw: b.HighWatermark()})
		}
	}
}

func (b *brokerActor) answer(to *message, m message) {
	b.parked[to.from] = nil
	m.kind, m.from, m.to = fetched, b.self, to.from
	m.process, m.epoch, m.generation, m.offset = to.process, to.epoch, to.generation, to.offset
	b.sent = append(b.sent, m)
}

func (b *brokerActor) onFetched(m *message) {
	if m.process != b.process || m.generation != b.Generation || m.offset != b.Ends.Log || !b.Following() {
		return
	}
	if m.diverges {
		to := b.Parting(m.lastEpoch, m.hw)
		b.Cut(to)
		b.NewGeneration()
		b.log = b.log[:to]
		b.Reopened(b.recover())
		b.fetch()
		return
	}
	for _, e := range m.entries {
		batch := record.Batch{BaseOffset: m.offset, LeaderEpoch: e.epoch, Count: 1, Size: 1}
		if _, err := b.Accept(&batch, 0); err != nil {
			panic(err)
		}
		b.write(e)
	}
	b.Learn(m.hw, &b.facts)
	b.fetch()
}

// propose sends the ISR that the leader wants. The clock stands at 0, so a later time makes every follower that is
// behind lag.
func (b *brokerActor) propose(now int64) {
	if b.proposal != nil || b.resting {
		return
	}
	members := b.Propose(now, 0, func(id record.NodeID) (int64, bool) {
		return b.metadata.epochs[id], !b.metadata.fenced[id]
	})
	if a := b.Assigned(); members != nil {
		b.Proposed(members)
		b.proposal = &message{kind: propose, epoch: a.LeaderEpoch, partitionEpoch: a.PartitionEpoch, members: members}
		b.sendProposal()
	}
}

func (b *brokerActor) sendProposal() {
	b.attempts++
	m := *b.proposal
	m.attempt = b.attempts
	b.send(m)
}

func (b *brokerActor) retry() {
	b.resting = false
	if b.proposal != nil {
		b.unsure = true
		b.sendProposal()
	}
	b.fetch()
}

func (b *brokerActor) onProposed(m *message) {
	if m.process != b.process || m.attempt != b.attempts || b.proposal == nil {
		return
	}
	switch m.code {
	case errcode.None:
		b.ProposalAccepted(m.partitionEpoch)
	case errcode.InvalidUpdateVersion, errcode.FencedLeaderEpoch, errcode.NewLeaderElected: // new metadata follows
	default:
		b.Refused(b.unsure, &b.facts)
		b.resting = true
	}
	b.proposal, b.unsure = nil, false
}
