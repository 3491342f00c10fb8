package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
)

// This file simulates an Apache Kafka broker in a mixed cluster. For a controller, such a broker differs from an
// Odradek broker in two ways. It sends a heartbeat only every two seconds, and its registration has no Odradek
// features. The controller must allow for the longer interval.

// kafkaGracePeriod is the minimum time after a heartbeat response for which a Kafka broker must stay unfenced. It is
// the session timeout of nine seconds, less an allowance for the response's delay.
const kafkaGracePeriod = 5 * Second

// checkFenced verifies that a Kafka broker is not fenced between two regular heartbeats (oracle L7).
func (w *World) checkFenced(was *image.Image) {
	if was == nil {
		return
	}
	for _, n := range w.Nodes {
		if !w.Opt.Nodes[n.ID].Kafkas || n.P == nil || n.P.answered == 0 || n.P.Stopping {
			continue
		}
		before, known := was.Broker(n.Self())
		if now, exists := w.Newest.Broker(n.Self()); known && exists && now.Fenced && !before.Fenced &&
			now.Epoch == before.Epoch && !now.InControlledShutdown && w.Now-n.P.answered < kafkaGracePeriod {
			w.Fail(Correctness, "L7",
				fmt.Sprintf("the controller fenced %s too early, only %s after its last heartbeat; the node sends "+
					"heartbeats at Apache Kafka's default interval", n.Name, w.Now-n.P.answered))
		}
	}
}

// stripOdradekFeatures removes the features that a Kafka broker does not have from a registration request.
func stripOdradekFeatures(call *contract.Call) {
	if r, ok := call.Body.(*kmsg.BrokerRegistrationRequest); ok {
		r.Features = slices.DeleteFunc(r.Features, func(f kmsg.BrokerRegistrationRequestFeature) bool {
			return strings.HasPrefix(f.Name, "odradek.")
		})
	}
}
