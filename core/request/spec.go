// Package request describes each Kafka request once, in a Spec: its layout, the permissions it
// needs, how its response reports errors, how it is audited and which coordinator serves it.
//
// The Specs are grouped in one file per family. Handlers stay in the packages that own their state,
// and package api lists the served versions.
package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Spec describes one request key. Key, Shape and Needs are required.
type Spec struct {
	Key api.Key
	// Shape is the layout of the request body. net/wire validates a body against it before
	// decoding.
	Shape Shape
	// OwnDecoder marks Produce and Fetch, which net/wire decodes and authorizes on its fast path.
	OwnDecoder bool
	// LightBytes is the frame size up to which the event loop serves the request inline. Set it
	// only for a frequent request whose cost is bounded by its size.
	LightBytes int
	// Needs lists the required permissions in the order in which Kafka checks them.
	Needs []Need
	// Authorize checks Needs. It may be nil if every need is on the cluster and denies the whole
	// request.
	Authorize Authorizer
	// Errors describes the error response. It is nil if the request never fails as a whole.
	Errors *ErrorForm
	// Refusal replaces Errors in Refuse whenever it returns a response. Optional.
	Refusal func(kmsg.Request, errcode.Code) kmsg.Response
	// Audit is set if the request changes something for other clients.
	Audit *Audit
	// FromBroker is set if brokers send the request to each other's broker listeners. It reports
	// whether a request has that form, and returns the sender that it names, or record.NoNode.
	FromBroker func(kmsg.Request) (sender record.NodeID, ok bool)
	// Route is set if a coordinator serves the request.
	Route *Route
}

// memberLightBytes is the LightBytes of the requests that group members send all the time.
const memberLightBytes = 4 << 10

// specs is indexed by the slot of a key.
var specs = makeIndex(partitionSpecs, topicSpecs, configSpecs, groupSpecs, offsetSpecs, transactionSpecs,
	clusterSpecs, securitySpecs, quorumSpecs, shareFetchSpecs, shareGroupSpecs, shareStateSpecs, telemetrySpecs,
	streamsGroupSpecs, tierSpecs, mirrorSpecs)

func makeIndex(families ...[]*Spec) []*Spec {
	all := slices.Concat(families...)
	last := slices.MaxFunc(all, func(a, b *Spec) int { return int(a.Key) - int(b.Key) })
	index := make([]*Spec, slot(last.Key)+1)
	for _, s := range all {
		if index[slot(s.Key)] != nil {
			panic("invariant: two Specs describe " + s.Key.String())
		}
		index[slot(s.Key)] = s
	}
	return index
}

// slot closes the gap between Kafka's keys and Odradek's own. It is negative for a key in that gap.
func slot(key api.Key) int {
	const kafkaKeys = 256
	switch {
	case key < kafkaKeys:
		return int(key)
	case key < api.AlterTier:
		return -1
	}
	return kafkaKeys + int(key-api.AlterTier)
}

// Lookup returns the Spec of a key, or nil if no listener serves the key.
func Lookup(key api.Key) *Spec {
	if i := slot(key); i >= 0 && i < len(specs) {
		return specs[i]
	}
	return nil
}

// Sender reports whether a request has a form that brokers send to each other, and returns the
// broker that it names, or record.NoNode. Any client can make that claim.
func Sender(q kmsg.Request) (id record.NodeID, claimed bool) {
	if s := Lookup(api.Key(q.Key())); s != nil && s.FromBroker != nil {
		return s.FromBroker(q)
	}
	return record.NoNode, false
}
