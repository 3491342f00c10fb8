package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

// TestGroupConfigs checks that valid group timeouts are stored, and that invalid values and keys are rejected.
func TestGroupConfigs(t *testing.T) {
	for _, c := range []struct {
		group, name, value string
		want               errcode.Code
	}{
		{"g", "consumer.session.timeout.ms", "50000", errcode.None},
		{"g", "consumer.heartbeat.interval.ms", "5000", errcode.None},
		{"g", "consumer.session.timeout.ms", "1000", errcode.InvalidConfig},
		{"g", "consumer.session.timeout.ms", "soon", errcode.InvalidConfig},
		{"g", "retention.ms", "1", errcode.InvalidConfig},
		{"", "consumer.session.timeout.ms", "50000", errcode.InvalidRequest},
	} {
		w := clusterAtVersion(t, 29)
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		value := c.value
		req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: c.group,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: c.name, Value: &value}}}}
		records, resp := w.s.IncrementalAlterConfigs(w.img, req)
		if got := errcode.Code(resp.Resources[0].ErrorCode); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
		w.take(records)
		if got, ok := w.img.ConfigValue(image.ResourceGroup, c.group, c.name); ok != (c.want == errcode.None) || ok && got != c.value {
			t.Errorf("%+v: the stored state is %q", c, got)
		}
	}
}
