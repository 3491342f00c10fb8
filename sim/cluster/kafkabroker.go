package cluster

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// This file simulates an Apache Kafka broker in a mixed cluster. For a controller, such a broker differs from an
// Odradek broker in two ways. It sends a heartbeat only every two seconds, and its registration has no Odradek
// features. The controller must allow for the longer interval, which precondition.Deadlines checks.

// stripOdradekFeatures removes the features that a Kafka broker does not have from a registration request.
func stripOdradekFeatures(call *contract.Call) {
	if r, ok := call.Body.(*kmsg.BrokerRegistrationRequest); ok {
		r.Features = slices.DeleteFunc(r.Features, func(f kmsg.BrokerRegistrationRequestFeature) bool {
			return strings.HasPrefix(f.Name, "odradek.")
		})
	}
}
