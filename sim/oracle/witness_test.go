package oracle

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// scene feeds a Witness the steps of the leader of one partition that has two in-sync replicas.
type scene struct {
	*testing.T
	witness *Witness
	node    record.NodeID
	epoch   record.Epoch
	relaxed bool
}

var witnessedLog = stream.ID{Topic: record.UUID{7}}

func (s *scene) step(ev contract.Event, fx contract.Effects) {
	both := []record.NodeID{1, 2}
	img, err := image.Empty().Replay([]image.Record{&image.TopicRecord{Name: "orders", ID: witnessedLog.Topic},
		&image.PartitionRecord{TopicID: witnessedLog.Topic, Replicas: both, Isr: both, Leader: s.node,
			LeaderEpoch: s.epoch}}, image.At{})
	if err != nil {
		s.Fatal(err)
	}
	s.witness.Observe(&Replayed{Durable: func(stream.ID) bool { return !s.relaxed },
		Step: Step{Node: s.node, Life: uint32(s.node), Event: &ev, Effects: &fx, Core: leading{}, Image: img}})
}

// appends simulates a Produce request with one record, which the leader appends.
func (s *scene) appends(offset record.Offset, producerEpoch int16, sequence int32) {
	b := record.Batch{BaseOffset: offset, LeaderEpoch: s.epoch, Count: 1, ProducerID: 5, ProducerEpoch: producerEpoch,
		BaseSequence: sequence}
	request := &contract.Request{Produce: &api.ProduceRequest{Acks: -1,
		Partitions: []api.ProducePartition{{TopicID: witnessedLog.Topic, Batch: b}}}}
	s.step(contract.Event{Kind: contract.EvRequest, Request: request},
		contract.Effects{Disk: []contract.DiskOp{{Kind: contract.DiskAppend, Stream: witnessedLog, Batch: b}}})
}

// acknowledges appends at offset 0, and responds once the disk and the follower have reached the given offsets.
func (s *scene) acknowledges(synced, fetched record.Offset) {
	s.appends(0, 0, 0)
	s.step(contract.Event{Kind: contract.EvDurable, Stream: witnessedLog, UpTo: synced}, contract.Effects{})
	fetch := &api.FetchRequest{ReplicaID: 2,
		Partitions: []api.FetchPartition{{TopicID: witnessedLog.Topic, Offset: fetched}}}
	s.step(contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Fetch: fetch}}, contract.Effects{
		Replies: []contract.Reply{{Produce: &api.ProduceResponse{Partitions: []api.ProduceResult{{}}}}}})
}

func (s *scene) succeeds(epoch record.Epoch, at record.Offset) {
	s.node, s.epoch = 2, epoch
	s.appends(at, 0, 1)
}

func TestWitness(t *testing.T) {
	for _, c := range []struct {
		name, fires string
		play        func(*scene)
	}{
		{"no violation", "", func(s *scene) { s.acknowledges(1, 1); s.appends(1, 0, 1); s.succeeds(1, 1) }},
		{"acknowledged before the sync", "R9", func(s *scene) { s.acknowledges(0, 1) }},
		{"acknowledged before the sync, without fsync", "", func(s *scene) { s.relaxed = true; s.acknowledges(0, 1) }},
		{"acknowledged before the follower has it", "R5", func(s *scene) { s.acknowledges(1, 0) }},
		{"the next leader lacks it", "R1", func(s *scene) { s.acknowledges(1, 1); s.succeeds(1, 0) }},
		{"two leaders in one epoch", "R8", func(s *scene) { s.acknowledges(1, 1); s.succeeds(0, 1) }},
		{"a sequence twice", "P1", func(s *scene) { s.appends(0, 0, 0); s.appends(1, 0, 0) }},
		{"a sequence left out", "P2", func(s *scene) { s.appends(0, 0, 0); s.appends(1, 0, 2) }},
		{"a producer's epoch goes back", "P3", func(s *scene) { s.appends(0, 1, 0); s.appends(1, 0, 1) }},
		{"a new epoch begins at 0", "", func(s *scene) { s.appends(0, 0, 0); s.appends(1, 1, 0) }},
	} {
		run := &watched{}
		s := &scene{T: t, witness: NewWitness(run), node: 1}
		c.play(s)
		if s.witness.End(); run.fired != c.fires {
			t.Errorf("%s: found %q, want %q", c.name, run.fired, c.fires)
		}
	}
}
