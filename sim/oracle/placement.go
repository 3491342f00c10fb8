package oracle

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

// checkPlacement verifies that CreateTopics does not fail for lack of brokers if there were enough from the request
// until the response. A stopped broker counts, because it is expected to return.
func (a *Responses) checkPlacement(c *Conn, m *Conditions, h *request, r *kmsg.CreateTopicsResponse) {
	if !h.wasController || !m.Core.Quorum().Active {
		return // Another node made the decision.
	}
	if m.Released {
		return // Earlier releases do not count a stopped broker.
	}
	req := h.request.Body.(*kmsg.CreateTopicsRequest)
	for i := range r.Topics {
		t := &r.Topics[i]
		if errcode.Code(t.ErrorCode) != errcode.InvalidReplicationFactor || t.ErrorMessage == nil ||
			!strings.Contains(*t.ErrorMessage, "registered") {
			continue // No replica can be placed if no broker is serving.
		}
		for j := range req.Topics {
			factor := int(req.Topics[j].ReplicationFactor)
			if req.Topics[j].Topic == t.Topic && factor > 0 && factor <= placeableBrokers(h.image, m.Image) {
				a.fail("refused", "%s: creating topic %s with replication factor %d failed although enough brokers "+
					"were registered: %q", c.Name, t.Topic, factor,
					*t.ErrorMessage)
			}
		}
	}
}

// placeableBrokers counts the brokers that could receive partitions throughout the time between two metadata images.
// These are all except those in controlled shutdown.
func placeableBrokers(was, is *image.Image) (n int) {
	for b := range was.Brokers() {
		if now, ok := is.Broker(b.ID); ok && now.Epoch == b.Epoch &&
			now.InControlledShutdown == b.InControlledShutdown && (!b.InControlledShutdown || b.Fenced) {
			n++
		}
	}
	return n
}
