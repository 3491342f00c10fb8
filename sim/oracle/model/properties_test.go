package model

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/request/query"
)

// Few seeds describe all properties of a broker, so this test reports a changed default sooner than a sweep does.
func TestDescribeConfigsMatchesDefinitions(t *testing.T) {
	node, err := config.ParseNode([]config.Entry{{Key: "log.dirs", Value: "/data"}})
	if err != nil {
		t.Fatal(err)
	}
	img, b := image.Empty(), &Broker{ID: 1, Admin: AdminState{Static: map[string]string{"log.dirs": "/data"}}}
	for _, kind := range []kmsg.ConfigResourceType{kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeGroupConfig,
		kmsg.ConfigResourceTypeClientMetrics} {
		req := &kmsg.DescribeConfigsRequest{Version: 4, IncludeSynonyms: true,
			Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: "1"}}}
		v := &view{Exchange: &Exchange{broker: b}, image: img}
		resp := query.DescribeConfigs(&query.View{Image: img, Self: 1, Config: node}, req)
		got := resp.Resources[0].Configs
		for i, want := range v.describeProperties(&req.Resources[0], got) {
			if i >= len(got) {
				t.Errorf("%v lacks %s", kind, want.Name)
			} else if format(want) != format(got[i]) {
				t.Errorf("got %s\nwant %s", format(got[i]), format(want))
			}
		}
	}
}

func TestJavaDouble(t *testing.T) {
	for text, want := range map[string]string{"0": "0.0", "1": "1.0", "-1": "-1.0", "0.50": "0.5", ".001": "0.001",
		"0.0001": "1.0E-4", "9999999": "9999999.0", "10000000": "1.0E7", "12.5e9": "1.25E10", "100": "100.0",
		"1.7976931348623157E308": "1.7976931348623157E308", "NaN": "NaN", "": ""} {
		if got := javaDouble(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
