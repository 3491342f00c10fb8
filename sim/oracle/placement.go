package oracle

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

// checkPlacement: a topic is not refused for want of brokers while there were enough of them all
// the time, from the request to the answer. One that has stopped counts, since it is expected back.
func (a *Answers) checkPlacement(c *Conn, m *Moment, h *request, r *kmsg.CreateTopicsResponse) {
	if !h.controls || !m.Core.Quorum().Active {
		return // another node has decided
	}
	if m.Released {
		return // it does not count a broker that has stopped
	}
	asked := h.request.Body.(*kmsg.CreateTopicsRequest)
	for i := range r.Topics {
		t := &r.Topics[i]
		if errcode.Code(t.ErrorCode) != errcode.InvalidReplicationFactor || t.ErrorMessage == nil ||
			!strings.Contains(*t.ErrorMessage, "registered") {
			continue // without any broker that serves, nothing can be placed
		}
		for j := range asked.Topics {
			factor := int(asked.Topics[j].ReplicationFactor)
			if asked.Topics[j].Topic == t.Topic && factor > 0 && factor <= expected(h.image, m.Image) {
				a.broken("refused", "%s: creating topic %s with replication factor %d failed although enough brokers "+
					"were registered: %q", c.Name, t.Topic, factor,
					*t.ErrorMessage)
			}
		}
	}
}

// expected counts the brokers that could have been given partitions at any time between two images:
// all but those that were about to stop.
func expected(was, is *image.Image) (n int) {
	for b := range was.Brokers() {
		if now, ok := is.Broker(b.ID); ok && now.Epoch == b.Epoch &&
			now.InControlledShutdown == b.InControlledShutdown && (!b.InControlledShutdown || b.Fenced) {
			n++
		}
	}
	return n
}
