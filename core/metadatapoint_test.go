package core

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// The point covers what is committed and no more, and a Checkpoint that a cut overtook moves
// nothing.
func TestMetadataPointIsCommitted(t *testing.T) {
	n := &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}}
	n.command(strings.Fields("boot"))
	n.command(strings.Fields("create topic=a"))
	c, fx := n.core, contract.Effects{}
	c.Effects = &fx
	hw, g := c.metadata.Quorum.HighWatermark(), c.metadata.Quorum.Generation
	if c.metadata.OnCheckpointed(g+1, hw); c.metadata.Point != 0 {
		t.Errorf("a Checkpoint of another generation moves the point to %d", c.metadata.Point)
	}
	if c.metadata.OnCheckpointed(g, hw+5); c.metadata.Point != hw {
		t.Errorf("committed up to %d, and the point is %d", hw, c.metadata.Point)
	}
	c.metadata.QuorumStep(func(_ *quorum.Quorum, _ int64, f *quorum.Facts) { f.Cut, f.To = true, hw-1 })
	reported := slices.ContainsFunc(fx.Notes, func(n contract.Note) bool {
		return n.Kind == contract.NoteMetadataConflict
	})
	if len(fx.Disk) > 0 || !reported {
		t.Errorf("what is committed is cut: %+v", fx)
	}
}

// A file that is stored before recovery has told of all logs, or before they are taken up, takes no
// entry from any of them. Here it is the one that must say nothing of the metadata log, before a
// snapshot takes that log's place.
func TestCheckpointsBeforeAllIsTakenUp(t *testing.T) {
	c, fx := New(), contract.Effects{}
	stored := func() (texts []string) {
		for i := range fx.Stores {
			if fx.Stores[i].Slot.Name == contract.RecoveryPointCheckpoint {
				texts = append(texts, string(fx.Stores[i].Bytes))
			}
		}
		return texts
	}
	step := func(ev contract.Event) {
		fx.Reset()
		if c.Step(contract.Now{}, &ev, &fx); len(fx.Halts) > 0 {
			t.Fatal(fx.Halts[0].Reason)
		}
	}
	step(contract.Event{Kind: contract.EvBoot, Boot: &contract.Boot{ClusterID: "c", NodeID: 1,
		Incarnation: record.UUID{1}, Dirs: []contract.Dir{{ID: record.UUID{15: 200}, Free: 1 << 30}}, Streams: 3,
		Snapshots: []contract.Snapshot{{End: 40, Epoch: 2}},
		Metadata: contract.Opened{Exists: true, Topic: stream.MetadataName, LogEnd: 9, Durable: 9, RecoveryPoint: 9,
			Segments: []stream.Segment{{Size: 90}}, Epochs: []stream.EpochStart{{Epoch: 1}}},
		Config: []contract.KeyValue{{Key: "node.id", Value: "1"},
			{Key: "controller.quorum.voters", Value: "1@h1:9093,2@h2:9093,3@h3:9093"},
			{Key: "listeners", Value: "PLAINTEXT://h1:9092,CONTROLLER://h1:9093"},
			{Key: "controller.listener.names", Value: "CONTROLLER"}}}})
	opened := func(i byte, o *contract.Opened) {
		if texts := stored(); len(texts) > 0 {
			t.Fatalf("stored before all logs are known: %q", texts)
		}
		if at, due := c.Deadline(); due && at <= 0 {
			t.Fatal("a file that waits keeps the core busy")
		}
		o.Exists, o.Topic = true, "t"
		step(contract.Event{Kind: contract.EvOpened, Stream: stream.ID{Topic: record.UUID{7}, Partition: int32(i)},
			Opened: o})
	}
	opened(0, &contract.Opened{LogEnd: 20, RecoveryPoint: 12, HighWatermark: 14, Segments: []stream.Segment{{Size: 1}}})
	opened(1, &contract.Opened{LogEnd: 20, RecoveryPoint: 12, Lost: []contract.OffsetRange{{From: 3, To: 5}},
		Segments: []stream.Segment{{Size: 1}}})
	opened(2, &contract.Opened{LogEnd: 20, RecoveryPoint: 12, Damage: "its folder is lost"})
	if slices.ContainsFunc(fx.Disk, func(op contract.DiskOp) bool { return op.Kind == contract.DiskTruncate }) {
		t.Error("the log is emptied before the file is stored")
	}
	if texts := stored(); len(texts) != 1 || texts[0] != "0\n3\nt 0 12\nt 1 3\nt 2 12\n" {
		t.Fatalf("stored %q", texts)
	}
	step(contract.Event{Kind: contract.EvStored, Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
		Version: 1})
	emptied := slices.ContainsFunc(fx.Disk, func(op contract.DiskOp) bool {
		return op.Kind == contract.DiskTruncate && op.Base == 40
	})
	if !emptied {
		t.Errorf("the file is stored, and the log is not emptied: %+v", fx.Disk)
	}
	if !c.replica.MustWait(stream.ID{}, &image.Topic{Name: "new"}, 0) {
		t.Error("a partition is made before the strays are gone")
	}
}
