// Package request describes each type of Kafka request in one Spec: its layout, the permissions that it requires, how
// its response reports errors, how it is audited and which coordinator serves it. Related Specs share a file. The
// handlers are in the packages that own the affected state, and package api lists the supported versions.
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
	// Authorize checks the permissions in Needs. It may be nil if every permission is on the cluster and a denial
	// rejects the whole request.
	Authorize Authorizer
	// Errors describes the error response. It is nil if the request never fails as a whole.
	Errors *ErrorForm
	// Refusal optionally builds the response for Refuse. If it is nil or returns nil, Refuse uses Errors.
	Refusal func(kmsg.Request, errcode.Code) kmsg.Response
	// Audit is set if the request changes something for other clients.
	Audit *Audit
	// FromBroker is set if brokers send this type of request to each other's broker listeners. It reports whether a
	// request looks like one from a broker. It also returns the broker ID in the request, or record.NoNode if there is
	// none.
	FromBroker func(kmsg.Request) (sender record.NodeID, ok bool)
	// Route is set if a coordinator serves the request.
	Route *Route
}

// memberLightBytes is the LightBytes of the requests that group members send all the time.
const memberLightBytes = 4 << 10

// specs holds all Specs, at the positions that specIndex returns.
var specs = makeIndex(partitionSpecs, topicSpecs, configSpecs, groupSpecs, offsetSpecs, transactionSpecs,
	clusterSpecs, securitySpecs, quorumSpecs, shareFetchSpecs, shareGroupSpecs, shareStateSpecs, telemetrySpecs,
	streamsGroupSpecs, tierSpecs, mirrorSpecs, icebergSpecs)

func makeIndex(families ...[]*Spec) []*Spec {
	all := slices.Concat(families...)
	last := slices.MaxFunc(all, func(a, b *Spec) int { return int(a.Key) - int(b.Key) })
	index := make([]*Spec, specIndex(last.Key)+1)
	for _, s := range all {
		if index[specIndex(s.Key)] != nil {
			panic("invariant: two Specs describe " + s.Key.String())
		}
		index[specIndex(s.Key)] = s
	}
	return index
}

// specIndex returns the position of an API key in specs. It skips the unused range between Kafka's keys and Odradek's
// own, and returns -1 for a key in that range.
func specIndex(key api.Key) int {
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
	if i := specIndex(key); i >= 0 && i < len(specs) {
		return specs[i]
	}
	return nil
}

// Sender reports whether a request looks like one that brokers send to each other. It also returns the broker ID in the
// request, or record.NoNode if there is none. The result is not authenticated, because any client can send such a
// request.
func Sender(q kmsg.Request) (id record.NodeID, claimed bool) {
	if s := Lookup(api.Key(q.Key())); s != nil && s.FromBroker != nil {
		return s.FromBroker(q)
	}
	return record.NoNode, false
}
