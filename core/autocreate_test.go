package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// TestCreatedTopicIsKnownToAllBrokers checks that a client can write to any leader as soon as it has the response to
// the Metadata request that created the topic.
func TestCreatedTopicIsKnownToAllBrokers(t *testing.T) {
	for asked := range 3 {
		v := newVoters(t, 1)
		v.allReady()
		name, answered := "orders", false
		req := kmsg.NewPtrMetadataRequest()
		req.Version, req.AllowAutoTopicCreation = 9, true
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
		v.ask(asked, req, func(r *contract.Reply) {
			answered = r.Body.(*kmsg.MetadataResponse).Topics[0].ErrorCode == 0
			for i, n := range v.nodes {
				if _, ok := n.core.Committed.Topic(name); !ok {
					t.Errorf("node %d responded before node %d knew the topic", asked, i)
				}
			}
		})
		v.run(500)
		if !answered {
			t.Errorf("node %d did not return the topic", asked)
		}
	}
}
