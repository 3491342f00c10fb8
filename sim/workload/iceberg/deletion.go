package iceberg

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/request/tableguard"
	"odradek/sim/cluster"
	"odradek/sim/requests"
)

// checkDeletionGuard verifies that no broker would forward a deletion of the topic unless it has completed the table,
// however the request names the topic (I8).
func (r *run) checkDeletionGuard(id record.UUID) {
	for _, n := range r.w.Nodes {
		if !n.Serving() {
			continue
		}
		img := n.P.View.Image
		if _, exists := img.TopicByID(id); !exists {
			continue
		}
		byName := []kmsg.DeleteTopicsRequestTopic{{Topic: new(topicName)}}
		for _, req := range []*kmsg.DeleteTopicsRequest{requests.DeleteTopic(id, 0), {Topics: byName},
			{TopicNames: []string{topicName}}} {
			tableguard.Filter(req, img, tableguard.WithoutWriter(img, n.Self()))
			if len(req.Topics)+len(req.TopicNames) > 0 {
				r.w.Fail(cluster.Correctness, "I8",
					fmt.Sprintf("%s would delete the topic without completing its table: %+v", n.Name, req))
			}
		}
	}
}
