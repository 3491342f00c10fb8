package controller

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// registerEarlierRelease registers a broker of an earlier release. That broker lists share.version, but lacks the
// marker feature which shows that it implements share groups.
func (w *world) registerEarlierRelease(id record.NodeID) errcode.Code {
	cfg := *w.s.Config
	cfg.NodeID = id
	w.s.Sessions.forget(id)
	req := BrokerRegistration(&cfg, "c", record.UUID{77, byte(w.s.Next)}, []record.UUID{{8, byte(id)}}, -1)
	req.Features = slices.DeleteFunc(req.Features, func(f kmsg.BrokerRegistrationRequestFeature) bool {
		return strings.HasPrefix(f.Name, "odradek.serves.")
	})
	records, resp := w.s.RegisterBroker(w.img, req)
	w.take(records)
	w.s.Sessions.forget(id)
	return errcode.Code(resp.ErrorCode)
}

func TestMarkerProtectsReleasedBrokers(t *testing.T) {
	w := newWorld(t, false)
	setLevel := func(level int16, how int8) errcode.Code {
		records, resp := w.s.UpdateFeatures(w.img, &kmsg.UpdateFeaturesRequest{Version: 2,
			FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
				{Feature: image.ShareVersion, MaxVersionLevel: level, UpgradeType: how}}})
		w.take(records)
		return errcode.Code(resp.ErrorCode)
	}
	createTopic := func() errcode.Code {
		records, resp := w.s.CreateTopics(w.img, &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: config.ShareStateTopic, NumPartitions: 1, ReplicationFactor: 1}}})
		w.take(records)
		return errcode.Code(resp.Topics[0].ErrorCode)
	}
	expect := func(what string, got, want errcode.Code) {
		t.Helper()
		if got != want {
			t.Fatalf("%s: got %v, want %v", what, got, want)
		}
	}
	w.up(1)
	expect("a released broker at level 0", w.registerEarlierRelease(2), errcode.None)
	expect("raising the level", setLevel(1, upgrade), errcode.InvalidUpdateVersion)
	w.up(2)
	expect("raising the level after the upgrade", setLevel(2, upgrade), errcode.None)
	expect("a rollback before the first use", w.registerEarlierRelease(2), errcode.None)
	expect("the first use", createTopic(), errcode.PolicyViolation)
	w.up(2)
	expect("the first use after the upgrade", createTopic(), errcode.None)
	expect("a rollback after the first use", w.registerEarlierRelease(2), errcode.UnsupportedVersion)
	expect("disabling the feature", setLevel(0, safeDowngrade), errcode.None)
	expect("a rollback at level 0", w.registerEarlierRelease(2), errcode.None)

	// A cluster that was migrated from Kafka can already have the feature level and the topic before its upgrade
	// begins.
	w.take([]image.Record{&image.FeatureLevelRecord{Name: image.ShareVersion, Level: 1}})
	expect("a restart during the upgrade", w.registerEarlierRelease(2), errcode.None)
	expect("a rollback during the upgrade", w.registerEarlierRelease(1), errcode.None)
}

func TestMarkerProtectsStreamsGroupsWhileTheyAreReported(t *testing.T) {
	w := newWorld(t, false)
	w.up(1)
	w.take([]image.Record{&image.FeatureLevelRecord{Name: image.StreamsVersion, Level: 1}})
	if code := w.registerEarlierRelease(2); code != errcode.None {
		t.Fatalf("a released broker before the first use: %v", code)
	}
	w.up(2)
	b, _ := w.img.Broker(1)
	beat := &kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: b.Epoch, CurrentMetadataOffset: b.Epoch}
	ReportStreamsGroups(beat)
	w.s.Heartbeat(w.img, beat)
	if code := w.registerEarlierRelease(2); code != errcode.UnsupportedVersion {
		t.Fatalf("a rollback while a broker coordinates a streams group: %v", code)
	}
	w.s.Now += streamsUseNanos
	if code := w.registerEarlierRelease(2); code != errcode.None {
		t.Fatalf("a rollback after the last streams group is gone: %v", code)
	}
}
