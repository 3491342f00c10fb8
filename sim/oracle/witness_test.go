package oracle

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// leaderFixture feeds a Witness the steps of the leader of one partition that has two in-sync replicas.
type leaderFixture struct {
	*testing.T
	witness *Witness
	node    record.NodeID
	epoch   record.Epoch
	noFsync bool
}

var testStream = stream.ID{Topic: record.UUID{7}}

func (s *leaderFixture) step(ev contract.Event, fx contract.Effects) {
	both := []record.NodeID{1, 2}
	img, err := image.Empty().Replay([]image.Record{&image.TopicRecord{Name: "orders", ID: testStream.Topic},
		&image.PartitionRecord{TopicID: testStream.Topic, Replicas: both, Isr: both, Leader: s.node,
			LeaderEpoch: s.epoch}}, image.At{})
	if err != nil {
		s.Fatal(err)
	}
	s.witness.Observe(&Replayed{Durable: func(stream.ID) bool { return !s.noFsync },
		Step: Step{Node: s.node, Life: uint32(s.node), Event: &ev, Effects: &fx, Core: leading{}, Image: img}})
}

// appendRecord simulates a Produce request with one record, which the leader appends.
func (s *leaderFixture) appendRecord(offset record.Offset, producerEpoch int16, sequence int32) {
	b := record.Batch{BaseOffset: offset, LeaderEpoch: s.epoch, Count: 1, ProducerID: 5, ProducerEpoch: producerEpoch,
		BaseSequence: sequence}
	request := &contract.Request{Produce: &api.ProduceRequest{Acks: -1,
		Partitions: []api.ProducePartition{{TopicID: testStream.Topic, Batch: b}}}}
	s.step(contract.Event{Kind: contract.EvRequest, Request: request},
		contract.Effects{Disk: []contract.DiskOp{{Kind: contract.DiskAppend, Stream: testStream, Batch: b}}})
}

// appendAndAck appends a record at offset 0, and acknowledges it once the disk and the follower have reached the given
// offsets.
func (s *leaderFixture) appendAndAck(synced, fetched record.Offset) {
	s.appendRecord(0, 0, 0)
	s.step(contract.Event{Kind: contract.EvDurable, Stream: testStream, UpTo: synced}, contract.Effects{})
	fetch := &api.FetchRequest{ReplicaID: 2,
		Partitions: []api.FetchPartition{{TopicID: testStream.Topic, Offset: fetched}}}
	s.step(contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Fetch: fetch}}, contract.Effects{
		Replies: []contract.Reply{{Produce: &api.ProduceResponse{Partitions: []api.ProduceResult{{}}}}}})
}

// becomeLeader makes node 2 the leader in the given epoch, and appends a record at the offset at.
func (s *leaderFixture) becomeLeader(epoch record.Epoch, at record.Offset) {
	s.node, s.epoch = 2, epoch
	s.appendRecord(at, 0, 1)
}

func TestWitness(t *testing.T) {
	for _, c := range []struct {
		name, wantOracle string
		steps            func(*leaderFixture)
	}{
		{"no violation", "",
			func(s *leaderFixture) { s.appendAndAck(1, 1); s.appendRecord(1, 0, 1); s.becomeLeader(1, 1) }},
		{"acknowledged before the sync", "R9", func(s *leaderFixture) { s.appendAndAck(0, 1) }},
		{"acknowledged before the sync, without fsync", "",
			func(s *leaderFixture) { s.noFsync = true; s.appendAndAck(0, 1) }},
		{"acknowledged before the follower has it", "R5", func(s *leaderFixture) { s.appendAndAck(1, 0) }},
		{"the next leader lacks it", "R1", func(s *leaderFixture) { s.appendAndAck(1, 1); s.becomeLeader(1, 0) }},
		{"two leaders in one epoch", "R8", func(s *leaderFixture) { s.appendAndAck(1, 1); s.becomeLeader(0, 1) }},
		{"a sequence twice", "P1", func(s *leaderFixture) { s.appendRecord(0, 0, 0); s.appendRecord(1, 0, 0) }},
		{"a sequence left out", "P2", func(s *leaderFixture) { s.appendRecord(0, 0, 0); s.appendRecord(1, 0, 2) }},
		{"a producer's epoch goes back", "P3",
			func(s *leaderFixture) { s.appendRecord(0, 1, 0); s.appendRecord(1, 0, 1) }},
		{"a new epoch begins at 0", "", func(s *leaderFixture) { s.appendRecord(0, 0, 0); s.appendRecord(1, 1, 0) }},
	} {
		run := &watched{}
		s := &leaderFixture{T: t, witness: NewWitness(run), node: 1}
		c.steps(s)
		if s.witness.End(); run.fired != c.wantOracle {
			t.Errorf("%s: found %q, want %q", c.name, run.fired, c.wantOracle)
		}
	}
}
