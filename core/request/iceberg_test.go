package request

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// configRequests returns a request of each API that can set a config of the topic t.
func configRequests(name, value string) []kmsg.Request {
	const kind = kmsg.ConfigResourceTypeTopic
	return []kmsg.Request{
		&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "t",
			Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &value}}}}},
		&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kind, ResourceName: "t",
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}},
		&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kind, ResourceName: "t",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}},
	}
}

func TestATableNeedsRead(t *testing.T) {
	records := []image.Record{&image.TopicRecord{Name: "t", ID: record.UUID{1}},
		&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: config.IcebergTableKey,
			Value: new("stored")}}
	for name, operations := range map[string][]kmsg.ACLOperation{
		"admin": {create, alterConfigs}, "reader": {create, alterConfigs, read},
	} {
		for _, operation := range operations {
			records = append(records, &image.AccessControlEntryRecord{ID: record.UUID{byte(len(records))},
				ResourceType: int8(topic), ResourceName: "t", PatternType: int8(kmsg.ACLResourcePatternTypeLiteral),
				Principal: "User:" + name, Host: "*", Operation: int8(operation),
				PermissionType: int8(kmsg.ACLPermissionTypeAllow)})
		}
	}
	img, err := image.Empty().Replay(records, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		user, name, value string
		denied            bool
	}{
		{"admin", config.IcebergModeKey, "raw", true},
		{"admin", config.IcebergTableKey, "other", true},
		{"admin", config.IcebergTableKey, "stored", false},
		{"admin", config.IcebergModeKey, "off", false},
		{"admin", "retention.ms", "1", false},
		{"reader", config.IcebergModeKey, "raw", false},
	} {
		for _, req := range configRequests(c.name, c.value) {
			j := &Judge{Rules: access.NewRules(&access.Settings{}, img, true), Subject: user(c.user), Image: img}
			if got := authorizationCodes(t, j, req); (len(got) > 0) != c.denied {
				t.Errorf("%s, %+v: got the errors %v", kmsg.NameForKey(req.Key()), c, got)
			}
		}
	}
}
