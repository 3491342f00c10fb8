package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
)

// kafkasPatience is for how long at least a broker of Kafka's is not given up after it was answered: its session of
// nine seconds, without the time that an answer may take.
const kafkasPatience = 5 * Second

// checkFenced: a broker of Kafka's is not fenced between two signs of life (L7).
func (w *World) checkFenced(was *image.Image) {
	if was == nil {
		return
	}
	for _, n := range w.Nodes {
		if !w.Opt.Nodes[n.ID].Kafkas || n.P == nil || n.P.answered == 0 || n.P.Stopping {
			continue
		}
		before, known := was.Broker(n.Self())
		if now, there := w.Newest.Broker(n.Self()); known && there && now.Fenced && !before.Fenced &&
			now.Epoch == before.Epoch && !now.InControlledShutdown && w.Now-n.P.answered < kafkasPatience {
			w.Fail(Correctness, "L7",
				fmt.Sprintf("the controller fenced %s too early, only %s after its last heartbeat; the node sends "+
					"heartbeats at Apache Kafka's default interval", n.Name, w.Now-n.P.answered))
		}
	}
}

// hidesItsMake takes out of a registration what a broker of Kafka's does not know.
func hidesItsMake(call *contract.Call) {
	if r, ok := call.Body.(*kmsg.BrokerRegistrationRequest); ok {
		r.Features = slices.DeleteFunc(r.Features, func(f kmsg.BrokerRegistrationRequestFeature) bool {
			return strings.HasPrefix(f.Name, "odradek.")
		})
	}
}

// A broker of Apache Kafka beside ours differs for a controller in two things: it shows a sign of life every two
// seconds, and its registration has no feature of ours. It must be given the time that it needs.
