package runtime

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Clients cannot produce to the internal topics or delete their records, and a Metadata request does not auto-create
// them.
func TestInternalTopics(t *testing.T) {
	n, _ := running(t, setup{})
	c := mustDial(t, n)
	for _, topic := range []string{"__consumer_offsets", "__transaction_state", "__share_group_state"} {
		req := kmsg.NewPtrMetadataRequest()
		req.SetVersion(12)
		req.AllowAutoTopicCreation = true
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
		resp, err := c.ask(req)
		if err != nil {
			t.Fatal(err)
		}
		if got := errcode.Code(resp.(*kmsg.MetadataResponse).Topics[0].ErrorCode); got != errcode.UnknownTopicOrPartition {
			t.Errorf("Metadata for %s: %v", topic, got)
		}
		if err := c.createTopic(topic, 1); err != nil { // An administrator may create them.
			t.Fatal(err)
		}
		if resp, err = c.ask(produceOf(topic, 0, 1, batchOf("x"))); err != nil {
			t.Fatal(err)
		}
		if _, code := producedAt(resp); code != errcode.InvalidTopicException {
			t.Errorf("Produce to %s: %v", topic, code)
		}
		del := kmsg.NewPtrDeleteRecordsRequest()
		del.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}
		if resp, err = c.ask(del); err != nil {
			t.Fatal(err)
		}
		if code := errcode.Code(resp.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode); code != errcode.InvalidTopicException {
			t.Errorf("DeleteRecords on %s: %v", topic, code)
		}
	}
}
