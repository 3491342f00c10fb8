package cluster

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// This file simulates an Apache Kafka broker in a mixed cluster. For a controller, such a broker differs from an
// Odradek broker in three ways. It sends a heartbeat only every two seconds, reports neither waits nor its clock, and
// registers no Odradek features. The controller must allow for the longer interval, which precondition.Deadlines
// checks.

// These fields of a heartbeat hold the broker's waits and its clock.
const (
	waitsTag = 10_012
	clockTag = 10_111
)

// stripOdradekFeatures removes the features that a Kafka broker does not have from a request.
func stripOdradekFeatures(call *contract.Call) {
	if r, ok := call.Body.(*kmsg.BrokerHeartbeatRequest); ok {
		var kept kmsg.Tags
		r.UnknownTags.Each(func(tag uint32, value []byte) {
			if tag != waitsTag && tag != clockTag {
				kept.Set(tag, value)
			}
		})
		r.UnknownTags = kept
	}
	if r, ok := call.Body.(*kmsg.BrokerRegistrationRequest); ok {
		r.Features = slices.DeleteFunc(r.Features, func(f kmsg.BrokerRegistrationRequestFeature) bool {
			return strings.HasPrefix(f.Name, "odradek.")
		})
	}
}
