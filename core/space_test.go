package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
)

// A full directory is reported to every broker, also after a controller failover. The brokers clear that state if the
// new controller ignores the tagged field.
func TestFullDirectoriesAreKnownWithoutMetadata(t *testing.T) {
	v := newVoters(t, 1)
	v.allReady()
	control := v.controller()
	full := v.other(control)
	expect := func(when string, want bool) {
		t.Helper()
		v.run(5000)
		for i, n := range v.nodes {
			if n.core != nil && n.core.lifecycle.FullDirs().Contains(record.NodeID(full), image.DirUnassigned) != want {
				t.Fatalf("%s, node %d knows %v", when, i, n.core.lifecycle.FullDirs())
			}
		}
	}
	v.step(full, contract.Event{Kind: contract.EvSpace, Free: 8 << 20})
	expect("after the disk has filled", true)
	v.kill(control)
	expect("after the controller has changed", true)
	v.calls = func(_ int, body kmsg.Request) {
		if r, ok := body.(*kmsg.BrokerHeartbeatRequest); ok {
			r.UnknownTags = kmsg.Tags{}
		}
	}
	v.start(control)
	v.allReady()
	v.kill(v.controller())
	expect("under a controller that ignores the field", false)
}

func TestControllerResignsOnlyWhenItCannotWrite(t *testing.T) {
	v := newVoters(t, 1)
	v.allReady()
	control := v.controller()
	if v.step(control, contract.Event{Kind: contract.EvSpace, Free: 4096}); !v.nodes[control].core.Active {
		t.Fatal("the controller has resigned although it can write")
	}
	v.step(control, contract.Event{Kind: contract.EvSpace, Free: 0})
	if v.run(500); v.controller() == control {
		t.Fatal("the controller that cannot write is still active")
	}
}

// The broker returns KAFKA_STORAGE_ERROR, because NOT_LEADER_OR_FOLLOWER would hide that the disk is full.
func TestPartitionWithoutSpaceReportsStorageError(t *testing.T) {
	c, _ := oneNode(t)
	c.logdir.Dirs[0].Free = logdir.CreateFloor
	id, self := record.UUID{9}, []record.NodeID{c.Self}
	commitAndCount(c, &image.TopicRecord{Name: "late", ID: id}, &image.PartitionRecord{TopicID: id, Replicas: self,
		Isr: self, Leader: c.Self, Directories: make([]record.UUID, 1)})
	if _, code := c.replica.ReplicaFor("late", id, 0); code != errcode.KafkaStorageError {
		t.Errorf("got %v, want KAFKA_STORAGE_ERROR", code)
	}
}
