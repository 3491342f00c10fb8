package controller

import (
	"strings"
	"testing"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

var createMirror = mirror.AlterRequest{Action: mirror.Create, Name: "m", Source: "source",
	Spec: mirror.Spec{Topics: []string{"*"}}}

// newMirrorCluster returns a cluster with brokers 1 and 2, which both support mirrors.
func newMirrorCluster(t *testing.T) *world {
	w := newWorld(t, false)
	w.s.Config.Mirror.Dir = "sources"
	w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 1,
		Features: append(image.Supported(), mirrorFeatures(w.s.Config)...)}})
	w.up(1, 2)
	return w
}

func (w *world) alterMirror(req mirror.AlterRequest) (*mirror.AlterResponse, int) {
	w.t.Helper()
	if m := w.img.Mirror("m"); m != nil {
		req.Name, req.Generation = m.Name, m.Generation
	}
	records, resp := w.s.AlterMirror(w.img, &req)
	return resp, w.take(records)
}

// changeMirrored applies an action to the topic t, and returns the topic's state.
func (w *world) changeMirrored(action mirror.Action, change mirror.TopicChange) *mirror.Topic {
	w.t.Helper()
	change.Name = "t"
	w.alterMirror(mirror.AlterRequest{Action: action, Topics: []mirror.TopicChange{change}})
	t, _ := w.img.Topic("t")
	return w.img.Mirrored(t.ID)
}

// An older release or an Apache Kafka node would accept writes to a read-only topic.
func TestMirrorsNeedAllNodes(t *testing.T) {
	w := newMirrorCluster(t)
	rejected := func(want string) {
		t.Helper()
		if resp, n := w.alterMirror(createMirror); n > 0 || !strings.Contains(resp.Message, want) {
			t.Fatalf("%d records, %+v; want %q", n, resp, want)
		}
	}
	w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 7, Features: image.Supported()}})
	rejected("controller 7")
	w.take([]image.Record{&image.UnregisterControllerRecord{ControllerID: 7}})
	w.s.Config.Mirror.Dir = ""
	w.up(3)
	rejected("broker 3")
	w.take([]image.Record{&image.UnregisterBrokerRecord{BrokerID: 3, BrokerEpoch: func() int64 {
		b, _ := w.img.Broker(3)
		return b.Epoch
	}()}})
	if resp, _ := w.alterMirror(createMirror); resp.ErrorCode != errcode.None {
		t.Fatal(resp)
	}
	if _, code := w.register(4, 1, -1); code != errcode.UnsupportedVersion {
		t.Errorf("a broker without mirrors registers with %v", code)
	}
}

func TestDelayedMirrorRequestsChangeNothing(t *testing.T) {
	w := newMirrorCluster(t)
	w.alterMirror(createMirror)
	copying := w.changeMirrored(mirror.Sync, mirror.TopicChange{Partitions: 1, Replicas: 2})
	stopped := w.changeMirrored(mirror.Stop, mirror.TopicChange{Generation: copying.Generation})
	w.alterMirror(mirror.AlterRequest{Action: mirror.Resume})
	cut := []mirror.PartitionChange{{}}
	for _, old := range []*mirror.Topic{copying, stopped} {
		for action := mirror.Sync; action <= mirror.Rejoin; action++ {
			if _, n := w.alterMirror(mirror.AlterRequest{Action: action, Topics: []mirror.TopicChange{{Name: "t",
				Generation: old.Generation, Partitions: 5, Offsets: cut}}}); n > 0 {
				t.Errorf("a delayed %v has written %d records", action, n)
			}
		}
	}
	now := w.changeMirrored(mirror.Sync, mirror.TopicChange{})
	now = w.changeMirrored(mirror.Promote, mirror.TopicChange{Generation: now.Generation})
	for epoch, want := range []mirror.State{mirror.Promoting, mirror.Promoted} { // the promotion begins epoch 1
		seal := []mirror.PartitionChange{{Seal: mirror.Seal{End: 1, Epoch: record.Epoch(epoch)}}}
		now = w.changeMirrored(mirror.ReportSeals, mirror.TopicChange{Generation: now.Generation, Offsets: seal})
		if now.State != want {
			t.Fatalf("after a seal of epoch %d, the topic is %v", epoch, now.State)
		}
	}
}

func TestRecoveryPointIsOneRecord(t *testing.T) {
	w := newMirrorCluster(t)
	w.alterMirror(createMirror)
	point := mirror.AlterRequest{Action: mirror.SetPoint, Point: mirror.Point{Time: 5, Sequence: 1}}
	for _, want := range []int{1, 0} {
		if _, n := w.alterMirror(point); n != want {
			t.Errorf("got %d records, want %d", n, want)
		}
	}
	later := w.changeMirrored(mirror.Sync, mirror.TopicChange{Partitions: 1, Replicas: 2})
	if at := later.RecoveryPoint(w.img.Mirror("m")); at != 0 {
		t.Errorf("a topic that was added later has the recovery point %d", at)
	}
}
