package local

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/sim/oracle"
)

// timeoutKeys names the property that sets the timeout of the requests on each kind of connection.
var timeoutKeys = [contract.LaneFetch + 1]string{
	contract.LaneQuorum:  "controller.quorum.request.timeout.ms",
	contract.LaneControl: "controller.socket.timeout.ms",
	contract.LaneVerify:  "request.timeout.ms",
	contract.LaneMarkers: "request.timeout.ms",
	contract.LaneMend:    "replica.socket.timeout.ms",
	contract.LaneFetch:   "replica.socket.timeout.ms",
}

// callState is the state of the checks of requests to other nodes.
type callState struct {
	timeoutMs      [len(timeoutKeys)]int // 0 if the property is not set
	producerIDCall contract.CallID       // the pending AllocateProducerIds request, or 0
	tokenAuthSeen  bool                  // a client has authenticated with a delegation token
}

func (c *callState) configure(properties []contract.KeyValue) {
	for _, kv := range properties {
		for lane, key := range timeoutKeys {
			if kv.Key == key {
				c.timeoutMs[lane], _ = strconv.Atoi(kv.Value) // the node has validated it
			}
		}
	}
}

// checkCalls verifies that requests use the configured timeouts, and a broker requests one block of producer IDs at a
// time.
func (c *Checker) checkCalls(s *oracle.Step) {
	c.calls.tokenAuthSeen = c.calls.tokenAuthSeen || s.Event.Kind == contract.EvRequest && s.Event.Request.ByToken
	if s.Event.Kind == contract.EvAnswered && s.Event.Call == c.calls.producerIDCall {
		c.calls.producerIDCall = 0
	}
	for i := range s.Effects.Calls {
		call := &s.Effects.Calls[i]
		lane := min(call.Lane, contract.LaneFetch)
		if call.Lane > contract.LaneFetch && !call.Lane.Fetches() {
			lane = contract.LaneMarkers
		}
		want := c.calls.timeoutMs[lane]
		switch body := call.Body.(type) {
		case *kmsg.FetchRequest:
			if want > 0 {
				want = max(want, int(body.MaxWaitMillis)+500)
			}
		case *kmsg.EnvelopeRequest:
			c.checkPrincipal(body.RequestPrincipal)
		case *kmsg.AddPartitionsToTxnRequest:
			c.checkVerifications(body)
		case *kmsg.AllocateProducerIDsRequest:
			if c.calls.producerIDCall != 0 {
				c.fail("calls", "the broker requested a block of producer IDs while an earlier request was pending")
			}
			c.calls.producerIDCall = call.ID
		}
		if want > 0 && call.Node != s.Node && int(call.TimeoutMs) != want {
			c.fail("calls", "a %v request has a timeout of %d ms, but %s requires %d ms", api.Key(call.Body.Key()),
				call.TimeoutMs, timeoutKeys[lane], want)
		}
	}
}

// checkVerifications verifies that an AddPartitionsToTxn request lists no transactional ID twice, because its results
// are keyed by that ID.
func (c *Checker) checkVerifications(req *kmsg.AddPartitionsToTxnRequest) {
	var ids []string
	for i := range req.Transactions {
		ids = append(ids, req.Transactions[i].TransactionalID)
	}
	if len(slices.Compact(slices.Sorted(slices.Values(ids)))) < len(ids) {
		c.fail("calls", "an AddPartitionsToTxn request has the transactional IDs %v", ids)
	}
}

// checkPrincipal decodes the principal of a forwarded request as a Kafka controller would.
func (c *Checker) checkPrincipal(encoded []byte) {
	var p kmsg.DefaultPrincipalData
	if err := p.ReadFrom(encoded); err != nil || p.Version != 0 || p.Type == "" || p.Name == "" ||
		p.TokenAuthenticated && !c.calls.tokenAuthSeen || !bytes.Equal(p.AppendTo(nil), encoded) {
		c.fail("calls", "a forwarded request has the wrong principal %x (%+v)", encoded, p)
	}
}
