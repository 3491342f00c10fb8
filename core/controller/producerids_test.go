package controller

import (
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

func TestRestoresOfOneBackupGetSeparateProducerIDs(t *testing.T) {
	req := restoreOf("a")
	req.NextProducerID = mirror.FirstPrivateID(0, 12345)
	for _, assigned := range []record.ProducerID{0, 3000} {
		first, second := newTierCluster(t, withStore), newTierCluster(t, withStore)
		second.s.Random = first.s.Random // both have the same seed
		for _, w := range []*world{first, second} {
			w.take(advanceProducerID(w.img, assigned))
			w.restore(req)
			next := w.img.NextProducerID()
			if !mirror.IsPrivateID(next) || next < req.NextProducerID+lostProducerIDs ||
				mirror.SharedIDsEnd(next) < assigned {
				t.Errorf("after %d IDs, the restore continues at %#x", assigned, next)
			}
			if _, n := w.restore(req); n > 0 {
				t.Errorf("a repeated request writes %d records", n)
			}
		}
		if d := first.img.NextProducerID() - second.img.NextProducerID(); max(d, -d) < 1<<20 {
			t.Errorf("after %d IDs, the ranges are %d apart", assigned, d)
		}
	}
}

// An upgrade does not bring back the producers that the earlier release has let expire.
func TestMirrorRemembersABrokerOfAnEarlierRelease(t *testing.T) {
	w := newTierCluster(t, withStore)
	register := func(features ...image.FeatureRange) {
		var records []image.Record
		for b := range w.img.Brokers() {
			records = append(records, &image.RegisterBrokerRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch + 1,
				IncarnationID: b.Incarnation, EndPoints: b.Endpoints, LogDirs: b.LogDirs, Features: features})
		}
		w.take(records)
	}
	expect := func(step string, existing, created bool) {
		if w.img.Mirror("m").KeepsLowestProducer != existing || w.s.keepsLowestProducer(w.img) != created {
			t.Errorf("%s: expected %t for the existing mirror, and %t for a new one", step, existing, created)
		}
	}
	current := image.FeatureRange{Name: mirror.LowestProducerFeature, Max: 1}
	w.take([]image.Record{&image.MirrorRecord{Mirror: mirror.Mirror{Name: "m", KeepsLowestProducer: true}}})
	register(current)
	expect("restart", true, true)
	register()
	expect("rollback", false, false)
	register(current)
	expect("upgrade", false, true)
}

func TestControllersOfOneLogAllocateSeparateProducerIDs(t *testing.T) {
	var starts []int64
	for _, incarnation := range []record.UUID{{12: 1}, {12: 2}} {
		w := newTierCluster(t, withStore)
		w.s.Incarnation = incarnation
		w.s.InheritProducerIDs()
		first, second := w.allocateProducerIDs(), w.allocateProducerIDs()
		if second.ProducerIDStart != first.ProducerIDStart+int64(first.ProducerIDLen) {
			t.Errorf("the block after %+v is %+v", first, second)
		}
		starts = append(starts, first.ProducerIDStart)
	}
	if min(starts[0], starts[1]-starts[0]) < 1<<20 {
		t.Errorf("the first blocks start at %d", starts)
	}
}

func TestNewClustersAllocateSeparateProducerIDs(t *testing.T) {
	var starts []int64
	for _, incarnation := range []record.UUID{{12: 1}, {12: 2}} {
		w := newTierCluster(t, withStore)
		w.s.Incarnation = incarnation
		starts = append(starts, w.allocateProducerIDs().ProducerIDStart)
		if end := mirror.SharedIDsEnd(w.img.NextProducerID()); end != 0 {
			t.Errorf("another cluster may have the IDs below %d", end)
		}
	}
	if starts[1]-starts[0] < 1<<20 {
		t.Errorf("the first blocks start at %d", starts)
	}
}

func TestNewLogsContinueAtSeparateProducerIDs(t *testing.T) {
	for name, begin := range map[string]func(w *world){
		"a restore": func(w *world) {
			req := restoreOf("a")
			req.NextProducerID = 5000
			w.restore(req)
		},
		"lost metadata": func(w *world) {
			b, _ := w.img.Broker(1)
			w.take(w.s.Fence(w.img, b))
			w.reregister(1, restart{level: evidence.Unverified, lost: true})
		},
	} {
		var starts []int64
		for _, incarnation := range []record.UUID{{12: 1}, {12: 2}} {
			w := newTierCluster(t, withStore)
			w.s.Incarnation = incarnation
			begin(w)
			starts = append(starts, w.allocateProducerIDs().ProducerIDStart)
		}
		if starts[0] < lostProducerIDs || starts[1]-starts[0] < 1<<20 {
			t.Errorf("after %s, the first blocks of two clusters start at %d", name, starts)
		}
	}
}

func TestLastProducerIDsAreNotSkipped(t *testing.T) {
	const next = math.MaxInt64 - 1<<20
	w := newTierCluster(t, withStore)
	w.take(advanceProducerID(w.img, next))
	w.s.Incarnation = record.UUID{12: 1}
	if w.s.InheritProducerIDs(); w.allocateProducerIDs().ProducerIDStart != next {
		t.Errorf("the next producer ID is %d", w.img.NextProducerID())
	}
}

func (w *world) allocateProducerIDs() *kmsg.AllocateProducerIDsResponse {
	b, _ := w.img.Broker(1)
	records, response := w.s.AllocateProducerIDs(w.img,
		&kmsg.AllocateProducerIDsRequest{BrokerID: int32(b.ID), BrokerEpoch: b.Epoch})
	w.take(records)
	return response
}
