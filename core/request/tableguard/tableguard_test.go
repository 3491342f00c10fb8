package tableguard

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

func TestFilterRejectsExactlyTheTopicsWithATable(t *testing.T) {
	ids := map[string]record.UUID{"table": {1, 1}, "off": {1, 2}, "plain": {1, 3}, "unknown": {1, 4}}
	var records []image.Record
	for _, name := range []string{"table", "off", "plain"} {
		records = append(records, &image.TopicRecord{Name: name, ID: ids[name]})
	}
	for name, mode := range map[string]string{"table": "raw", "off": "off"} {
		records = append(records, &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: name,
			Name: config.IcebergModeKey, Value: &mode})
	}
	img, err := image.Empty().Replay(records, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		var req, want kmsg.DeleteTopicsRequest
		names := rapid.SliceOf(rapid.SampledFrom([]string{"table", "off", "plain", "unknown"})).Draw(t, "topics")
		for _, name := range names {
			requests := []*kmsg.DeleteTopicsRequest{&req, &want}
			if name == "table" {
				requests = requests[:1]
			}
			form := rapid.SampledFrom([]string{"list", "name", "ID"}).Draw(t, "form")
			for _, r := range requests {
				switch form {
				case "list":
					r.TopicNames = append(r.TopicNames, name)
				case "name":
					r.Topics = append(r.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
				default:
					r.Topics = append(r.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: ids[name]})
				}
			}
		}
		var resp kmsg.DeleteTopicsResponse
		if after := Filter(&req, img, WithoutWriter(img, 1)); after != nil {
			after(&resp)
		}
		isSame := func(a, b kmsg.DeleteTopicsRequestTopic) bool { return a.Topic == b.Topic && a.TopicID == b.TopicID }
		if !slices.Equal(req.TopicNames, want.TopicNames) || !slices.EqualFunc(req.Topics, want.Topics, isSame) {
			t.Fatalf("the broker forwards %+v, want %+v", req, want)
		}
		isRejected := len(resp.Topics) == 1 && resp.Topics[0].TopicID == ids["table"] &&
			resp.Topics[0].ErrorCode == int16(errcode.PolicyViolation)
		if isRejected != slices.Contains(names, "table") || !isRejected && len(resp.Topics) > 0 {
			t.Fatalf("the response has %+v", resp.Topics)
		}
	})
}
