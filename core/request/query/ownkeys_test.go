package query

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

func TestOwnKeysAreListedOnRequest(t *testing.T) {
	const own = "admin.listener"
	cfg, err := config.ParseNode([]config.Entry{{Key: own, Value: "127.0.0.1:1"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		software string
		names    []string
		listed   bool
	}{{"apache-kafka-java", nil, false}, {"apache-kafka-java", []string{own, "node.id"}, true},
		{"odradek", nil, true}} {
		req := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1", ConfigNames: c.names}}}
		resp := DescribeConfigs(&View{Self: 1, Config: cfg, Image: image.Empty()}, req)
		OmitOwnKeys(req, resp, c.software)
		var names []string
		for _, entry := range resp.Resources[0].Configs {
			names = append(names, entry.Name)
		}
		if slices.Contains(names, own) != c.listed || !slices.Contains(names, "node.id") {
			t.Errorf("%+v: got %v", c, names)
		}
	}
}
