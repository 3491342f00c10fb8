package core

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// A topic of more partitions than one Step takes up is made durable. Who was answered and then
// produces is answered when the record is durable, also in a partition whose turn has not come.
func TestAlterActsBeforeItsTurn(t *testing.T) {
	n, _ := asking(t, "boot", "create topic=a partitions=300 flush.messages=1000")
	last := stream.ID{Topic: n.topicID("a"), Partition: 299}
	probed := false
	n.watch = func(fx *contract.Effects) {
		if probed || fx.Publish == nil || len(fx.Replies) == 0 {
			return
		}
		probed = true
		if n.core.replica.Replicas[last].FlushMessages != 1000 {
			t.Fatal("the last partition had its turn: the test would show nothing")
		}
		var own contract.Effects
		batch := record.Batch{Count: 1, ProducerID: -1, Size: 100, Data: make([]byte, 100)}
		n.core.Step(n.now, &contract.Event{Kind: contract.EvRequest,
			Request: &contract.Request{Conn: 9, Key: api.Produce,
				Produce: &api.ProduceRequest{Acks: -1, TimeoutMs: 1000,
					Partitions: []api.ProducePartition{{Topic: "a", Partition: 299, Batch: batch}}}}}, &own)
		synced := false
		for _, op := range own.Disk {
			synced = synced || op.Kind == contract.DiskAppend && op.Stream == last && op.Sync
		}
		g := n.core.replica.Replicas[last].Generation
		n.core.Step(n.now, &contract.Event{Kind: contract.EvWritten, Stream: last, Generation: g, UpTo: 1}, &own)
		if !synced || len(own.Replies) > 0 {
			t.Errorf("synced %t, %d replies to a record that is only written", synced, len(own.Replies))
		}
		n.core.Step(n.now, &contract.Event{Kind: contract.EvDurable, Stream: last, Generation: g, UpTo: 1}, &own)
		if len(own.Replies) != 1 || own.Replies[0].Produce.Partitions[0].Err != errcode.None {
			t.Errorf("replies %+v", own.Replies)
		}
	}
	n.command([]string{"alter", "topic=a", "flush.messages=1"})
	if !probed {
		t.Fatal("the alter was not answered")
	}
}

// A record waits for its write while its topic is made durable. It is answered when it is durable,
// also in a partition whose turn has not come.
func TestAlterActsOnWhatWaits(t *testing.T) {
	n, _ := asking(t, "boot", "create topic=a partitions=300 flush.messages=1000")
	last := stream.ID{Topic: n.topicID("a"), Partition: 299}
	var own contract.Effects
	batch := record.Batch{Count: 1, ProducerID: -1, Size: 100, Data: make([]byte, 100)}
	n.core.Step(n.now, &contract.Event{Kind: contract.EvRequest,
		Request: &contract.Request{Conn: 9, Key: api.Produce,
			Produce: &api.ProduceRequest{Acks: -1, TimeoutMs: 1000,
				Partitions: []api.ProducePartition{{Topic: "a", Partition: 299, Batch: batch}}}}}, &own)
	probed := false
	n.watch = func(fx *contract.Effects) {
		if probed || fx.Publish == nil || len(fx.Replies) == 0 {
			return
		}
		probed = true
		rep := n.core.replica.Replicas[last]
		if rep.FlushMessages != 1000 {
			t.Fatal("the last partition had its turn: the test would show nothing")
		}
		n.core.Step(n.now, &contract.Event{Kind: contract.EvWritten, Stream: last, Generation: rep.Generation, UpTo: 1}, &own)
		if len(own.Replies) > 0 {
			t.Fatal("a record that is only written is acknowledged")
		}
		n.core.Step(n.now, &contract.Event{Kind: contract.EvDurable, Stream: last, Generation: rep.Generation, UpTo: 1}, &own)
		if len(own.Replies) != 1 || own.Replies[0].Produce.Partitions[0].Err != errcode.None {
			t.Errorf("replies %+v", own.Replies)
		}
	}
	n.command([]string{"alter", "topic=a", "flush.messages=1"})
	if !probed {
		t.Fatal("the alter was not answered")
	}
}
