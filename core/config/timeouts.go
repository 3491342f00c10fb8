package config

import "math"

// Timeout limits how long a node waits for a response from another node. The first attempt waits FirstMs. After each
// attempt that times out, the next one waits twice as long, up to MaxMs.
type Timeout struct{ FirstMs, MaxMs int32 }

// Timeouts holds the timeouts of connections between nodes. See design record 40.
type Timeouts struct {
	Quorum     Timeout // controller.quorum.request.timeout.ms
	Controller Timeout // controller.socket.timeout.ms
	Replica    Timeout // replica.socket.timeout.ms
	Broker     Timeout // request.timeout.ms
	Setup      Timeout // socket.connection.setup.timeout.ms and socket.connection.setup.timeout.max.ms
}

// These are the timeouts of the first attempt when a key is not set. Kafka's default of 30 s is then used only as the
// maximum, because it would leave a broken connection unnoticed for several broker session timeouts.
const (
	firstAttemptMs       = 2000
	firstBrokerAttemptMs = 5000 // the response waits until replicas have confirmed a write
)

func timeoutsOf(v *values) Timeouts {
	setup, _ := v.timeoutMs("socket.connection.setup.timeout.ms")
	setupMax, maxSet := v.timeoutMs("socket.connection.setup.timeout.max.ms")
	if maxSet {
		setup = min(setup, setupMax)
	}
	return Timeouts{
		Quorum:     v.timeout("controller.quorum.request.timeout.ms", firstAttemptMs),
		Controller: v.timeout("controller.socket.timeout.ms", firstAttemptMs),
		Replica:    v.timeout("replica.socket.timeout.ms", firstAttemptMs),
		Broker:     v.timeout("request.timeout.ms", firstBrokerAttemptMs),
		Setup:      Timeout{FirstMs: setup, MaxMs: max(setup, setupMax)},
	}
}

// timeout reads the Timeout of a key. If the key is set, its value also applies to the first attempt.
func (v *values) timeout(name string, firstMs int32) Timeout {
	ms, set := v.timeoutMs(name)
	if set {
		firstMs = ms
	}
	return Timeout{FirstMs: min(firstMs, ms), MaxMs: ms}
}

// timeoutMs returns a key's value and whether it is set. Kafka accepts values below 1, with which
// no request could succeed; they count as not set.
func (v *values) timeoutMs(name string) (ms int32, set bool) {
	if _, set = v.set[name]; !set || v.long(name) < 1 {
		v, set = &values{table: v.table}, false
	}
	return int32(min(v.long(name), math.MaxInt32)), set
}
