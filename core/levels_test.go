package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/need"
)

// finalize finalizes a level and waits until all nodes have applied it.
func (v *voters) finalize(at int, feature string, level int16) {
	v.t.Helper()
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.FeatureUpdates = 2,
		[]kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: feature, MaxVersionLevel: level, UpgradeType: 1}}
	var response *kmsg.UpdateFeaturesResponse
	v.ask(at, req, func(r *contract.Reply) { response = r.Body.(*kmsg.UpdateFeaturesResponse) })
	for k := 0; k < 20 && response == nil; k++ {
		v.run(100)
	}
	if response == nil || response.ErrorCode != 0 {
		v.t.Fatalf("%s %d: %+v", feature, level, response)
	}
	v.run(3000)
}

// A running cluster is upgraded from the metadata.version of Kafka 3.3. All nodes then register their controllers and
// directories, and no broker loses its epoch or a leadership.
func TestMetadataVersionUpgradeOnRunningCluster(t *testing.T) {
	need.Slow(t)
	for seed := range uint64(5) {
		v := newVoters(t, seed, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionMin})
		v.allReady()
		control := v.controller()
		v.mustCreate(control, "a", 10)
		old, terms := v.nodes[control].core.Committed, map[string][2]int32{}
		v.sound(control, terms)
		if b, _ := old.Broker(0); old.Feature(image.MetadataVersion) != image.MetadataVersionMin || len(b.LogDirs) > 0 {
			t.Fatalf("seed %d: metadata.version %d, broker 0 has %v", seed, old.Feature(image.MetadataVersion),
				b.LogDirs)
		}
		v.finalize(v.other(control), image.MetadataVersion, image.MetadataVersionLatest)
		v.finalize(control, image.EligibleLeaders, 1)
		img := v.nodes[control].core.Committed
		v.sound(control, terms)
		registered := 0
		for range img.Controllers() {
			registered++
		}
		if registered != len(v.nodes) {
			t.Errorf("seed %d: %d controllers are registered", seed, registered)
		}
		for i := range v.nodes {
			id := record.NodeID(i)
			was, _ := old.Broker(id)
			b, _ := img.Broker(id)
			if len(b.LogDirs) != 1 || b.Epoch != was.Epoch || b.Fenced {
				t.Errorf("seed %d: broker %d is registered as %+v", seed, i, b)
				continue
			}
			a, _ := img.Topic("a")
			before, _ := old.Topic("a")
			for k, p := range a.Partitions {
				if p.DirectoryOf(id) != b.LogDirs[0] || p.LeaderEpoch != before.Partitions[k].LeaderEpoch {
					t.Errorf("seed %d: a-%d is in %v of broker %d, in epoch %d after %d", seed, k, p.DirectoryOf(id),
						i, p.LeaderEpoch, before.Partitions[k].LeaderEpoch)
				}
			}
		}
		v.kill(control) // the next controller must load the same state
		v.run(10_000)
		v.start(control)
		v.allReady()
		v.agree()
	}
}

// A controller that is unregistered while it is running registers again.
func TestUnregisteredControllerRegistersAgain(t *testing.T) {
	v := newVoters(t, 1, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionUnregister})
	v.allReady()
	v.run(1000)
	control := v.controller()
	unregistered, before, code := v.other(control), v.nodes[control].core.Committed.Offset(), int16(-2)
	v.ask(v.other(control, unregistered), &kmsg.UnregisterControllerRequest{ControllerID: int32(unregistered)},
		func(r *contract.Reply) { code = r.Body.(*kmsg.UnregisterControllerResponse).ErrorCode })
	v.run(1000)
	img := v.nodes[control].core.Committed
	if registered := img.HasController(record.NodeID(unregistered)); code != 0 || img.Offset() < before+2 ||
		!registered {
		t.Errorf("error %d, %d records, registered: %t", code, img.Offset()-before, registered)
	}
}

// A controller reclaims its registration from a delayed request of its previous process, but only a limited number of
// times.
func TestControllerReclaimsItsRegistration(t *testing.T) {
	v := newVoters(t, 1, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionUnregister})
	v.allReady()
	v.run(1000)
	control := v.controller()
	running := v.nodes[v.other(control)].core
	for i := range 20 {
		v.ask(control, controller.ControllerRegistration(running.Config, record.UUID{1, byte(i)}),
			func(*contract.Reply) {})
		v.run(500)
		reclaimed := v.nodes[control].core.Committed.Controller(running.Self).IncarnationID == running.Incarnation
		if i < 3 && !reclaimed || i == 19 && reclaimed {
			t.Fatalf("after %d late requests it is registered: %t", i+1, reclaimed)
		}
	}
}

// A controller whose registration is rejected just before the upgrade must retry, or it would block all further
// upgrades.
func TestRejectedControllerRetriesRegistration(t *testing.T) {
	v := newVoters(t, 1, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionMin})
	v.allReady()
	control := v.controller()
	restarted := v.other(control)
	v.kill(restarted)
	raise := kmsg.NewPtrUpdateFeaturesRequest()
	raise.Version, raise.FeatureUpdates = 2, []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: image.MetadataVersion, MaxVersionLevel: image.MetadataVersionControllers, UpgradeType: 1}}
	v.late = func(to int, body kmsg.Request) int64 {
		if to != restarted || api.Key(body.Key()) != api.ControllerRegistration {
			return 0
		}
		v.late = nil
		v.after(1, control, func() { v.ask(control, raise, func(*contract.Reply) {}) })
		return 300
	}
	v.start(restarted)
	v.run(5000)
	if img := v.nodes[control].core.Committed; !img.HasController(record.NodeID(restarted)) {
		t.Errorf("controller %d is not registered at level %d", restarted, img.Feature(image.MetadataVersion))
	}
}
