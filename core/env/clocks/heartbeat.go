package clocks

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// tag is a field of BrokerHeartbeat, which Apache Kafka and earlier releases ignore. In a request, it holds the
// broker's wall clock. In a response, it holds the controller's State in one byte, the agreed time, and the
// controller's AheadMs. Times have eight bytes, and readers ignore further bytes.
const tag uint32 = 10_111

const (
	requestBytes  = 8
	responseBytes = 17
)

// Report adds a broker's uncorrected clock to its heartbeat.
func Report(req *kmsg.BrokerHeartbeatRequest, now contract.Now) {
	req.UnknownTags.Set(tag, binary.BigEndian.AppendUint64(nil, uint64(now.Wall)))
}

// Receive records the clock in a heartbeat, or that the heartbeat has none.
func (p *Poll) Receive(req *kmsg.BrokerHeartbeatRequest, now contract.Now) {
	r := reading{atMs: monoMs(now)}
	if value, _ := api.Tagged(&req.UnknownTags, tag); len(value) >= requestBytes {
		r.hasClock = true
		r.originMs = originOf(record.UnixMillis(binary.BigEndian.Uint64(value)), now)
	}
	p.record(record.NodeID(req.BrokerID), r)
}

// Announce adds the View of the active controller to the response to a heartbeat.
func (v View) Announce(resp *kmsg.BrokerHeartbeatResponse, now contract.Now) {
	value := binary.BigEndian.AppendUint64([]byte{byte(v.State)}, uint64(v.OriginMs+monoMs(now)))
	resp.UnknownTags.Set(tag, binary.BigEndian.AppendUint64(value, uint64(v.ControllerAheadMs)))
}

// Follow applies a controller's response to a successful heartbeat. A controller that compares no clocks leaves the
// broker Alone.
func (v *View) Follow(controller record.NodeID, resp *kmsg.BrokerHeartbeatResponse, now contract.Now) {
	value, _ := api.Tagged(&resp.UnknownTags, tag)
	if len(value) < responseBytes || State(value[0]) > Agreed {
		*v = View{}
		return
	}
	var originMs int64
	if State(value[0]) == Agreed {
		originMs = originOf(record.UnixMillis(binary.BigEndian.Uint64(value[1:])), now)
	}
	v.adopt(State(value[0]), originMs)
	v.Controller, v.ControllerAheadMs = controller, int64(binary.BigEndian.Uint64(value[9:]))
}
