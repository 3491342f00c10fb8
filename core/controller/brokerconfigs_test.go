package controller

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

func TestListenerConfigsInMixedClusters(t *testing.T) {
	const location, password = "listener.name.a.ssl.keystore.location", "listener.name.a.ssl.keystore.password"
	ours := image.FeatureRange{Name: image.FlushesEach}
	broker := func(features ...image.FeatureRange) image.Record {
		return &image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 2, Features: features}
	}
	controller := func(features ...image.FeatureRange) image.Record {
		return &image.RegisterControllerRecord{ControllerID: 2, Features: features}
	}
	for i, c := range []struct {
		other                 image.Record
		target, key, rejected string
	}{
		{broker(ours), "1", location, ""},
		{broker(ours), "1", password, "node 2 runs an earlier release that would log"},
		{broker(ours), "2", location, "node 2 runs an earlier release that would ignore"},
		{broker(append(image.Markers(), ours)...), "1", password, ""},
		{broker(), "2", password, ""}, // Apache Kafka
		{controller(), "1", password, "node 2 runs an earlier release that would log"},
		{controller(image.Supported()...), "1", password, ""},
	} {
		img := replay(t, brokers(t, 1), []image.Record{c.other})
		records, resp := state(t).IncrementalAlterConfigs(img,
			steps(kmsg.ConfigResourceTypeBroker, c.target, step(c.key, set1, "x")))
		message := ""
		if m := resp.Resources[0].ErrorMessage; m != nil {
			message = *m
		}
		if (len(records) == 1) != (c.rejected == "") || !strings.Contains(message, c.rejected) {
			t.Errorf("case %d: %d records and %q, want %q", i, len(records), message, c.rejected)
		}
	}
}

// Authorization does not reject malformed resources, so they must not make the broker read any files.
func TestMalformedResourcesAreNotProposed(t *testing.T) {
	change, cfg, img := step("listeners", appendTo, "B://h:1"), state(t).Config, brokers(t, 1)
	valid := steps(kmsg.ConfigResourceTypeBroker, "1", change)
	twice := steps(kmsg.ConfigResourceTypeBroker, "1", change)
	twice.Resources = append(twice.Resources, twice.Resources[0])
	for _, req := range []kmsg.Request{twice, steps(kmsg.ConfigResourceTypeBroker, "1", change, change),
		steps(kmsg.ConfigResourceTypeBroker, "2", change)} {
		if got := Proposals(cfg, img, req); got != nil {
			t.Errorf("%+v is proposed: %+v", req, got)
		}
	}
	got, forwarded := Proposals(cfg, img, valid), valid.Resources[0].Configs[0]
	if len(got) != 1 || forwarded.Op != set1 || *forwarded.Value != "PLAINTEXT://127.0.0.1:9092,B://h:1" {
		t.Errorf("got %+v, and the request now has %v %s", got, forwarded.Op, *forwarded.Value)
	}
}
