package wire

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
)

// allVersionsResponse returns an ApiVersions response that supports every request in every version.
func allVersionsResponse(version int16) *kmsg.ApiVersionsResponse {
	resp := &kmsg.ApiVersionsResponse{Version: version}
	for key := range int16(kmsg.MaxKey + 1) {
		resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: 99})
	}
	return resp
}

func (s *byHand) receive(b []byte) PeerEffects {
	return s.do(func(now contract.Instant, fx *PeerEffects) { s.peer.Received(now, b, fx) })
}

// respond delivers the response to the request in flight.
func (s *byHand) respond(resp kmsg.Response) PeerEffects {
	return s.receive(AppendResponse(nil, s.peer.number, resp))
}

// send issues a request, and first completes the connection setup if necessary.
func (s *byHand) send(call contract.Call) {
	call.Addr = "a:1"
	s.do(func(now contract.Instant, fx *PeerEffects) { s.peer.Call(now, &call, fx) })
	if s.peer.state == peerOff {
		s.at(int64(s.peer.until / 1_000_000))
	}
	if s.peer.state == peerDialing {
		s.do(s.peer.Connected)
		s.respond(allVersionsResponse(s.peer.asked.GetVersion()))
	}
}

// awaitTimeout advances the clock until the peer closes the connection, and returns the elapsed milliseconds.
func (s *byHand) awaitTimeout() int64 {
	for from := s.now; ; {
		if due, _ := s.peer.Due(); s.at(int64(due / 1_000_000)).Hangup {
			return int64(s.now-from) / 1_000_000
		}
	}
}

// While bytes keep arriving, neither the handshake, the response nor a queued request times out. Only the quorum
// connection reports this progress to the core.
func TestPeerProgress(t *testing.T) {
	for _, lane := range []contract.Lane{contract.LaneQuorum, contract.LaneFetch} {
		s := &byHand{peer: NewPeer("n", peerLimits, nil)}
		for id := range contract.CallID(2) {
			s.do(func(now contract.Instant, fx *PeerEffects) {
				s.peer.Call(now, &contract.Call{ID: id, Addr: "a:1", Lane: lane, TimeoutMs: 800,
					Body: &kmsg.AllocateProducerIDsRequest{}}, fx)
			})
		}
		s.do(s.peer.Connected)
		var responses, reports int
		for _, resp := range []kmsg.Response{allVersionsResponse(3), &kmsg.AllocateProducerIDsResponse{}} {
			for _, b := range AppendResponse(nil, s.peer.number, resp) {
				if fx := s.at(int64(s.now/1_000_000) + 799); fx.Hangup || len(fx.Answers) > 0 {
					t.Fatalf("%v: a timeout in the middle of %T: %+v", lane, resp, fx)
				}
				for _, a := range s.receive([]byte{b}).Answers {
					if a.Event().Kind == contract.EvReceiving {
						reports++
					} else if a.Answer != nil {
						responses++
					}
				}
			}
		}
		if responses != 1 || (reports > 0) != (lane == contract.LaneQuorum) {
			t.Errorf("%v: %d responses, %d reports", lane, responses, reports)
		}
		if ms := s.awaitTimeout(); ms != 800 {
			t.Errorf("%v: silence is noticed after %d ms, want 800", lane, ms)
		}
	}
}

// Timeouts double up to their limits, and a prompt response resets them.
func TestPeerTimeoutsDouble(t *testing.T) {
	limits := peerLimits
	limits.TimeoutMaxMs, limits.SetupMaxMs = 7000, 3000
	s := &byHand{peer: NewPeer("n", limits, nil)}
	var waits []int64
	for i := range 6 {
		s.send(contract.Call{TimeoutMs: 2000, Body: &kmsg.AllocateProducerIDsRequest{}})
		if i == 4 {
			s.respond(&kmsg.AllocateProducerIDsResponse{})
		} else {
			waits = append(waits, s.awaitTimeout())
		}
	}
	for range 4 {
		s.at(int64(s.peer.until / 1_000_000))
		s.call(1, 60_000)
		waits = append(waits, s.awaitTimeout())
	}
	if got := fmt.Sprint(waits); got != "[2000 4000 7000 7000 2000 1000 2000 3000 3000]" {
		t.Errorf("timeouts of five requests, then of four attempts to connect: %s", got)
	}
}

// A canceled request completes exactly once. The next request reconnects immediately, because a cancellation is not a
// failure.
func TestPeerCancel(t *testing.T) {
	s := &byHand{peer: NewPeer("n", peerLimits, nil)}
	for id := range contract.CallID(3) {
		s.send(contract.Call{ID: id, TimeoutMs: 2000, Body: kmsg.RequestForKey(int16(api.AllocateProducerIDs))})
	}
	cancel := func(id contract.CallID) PeerEffects {
		return s.do(func(now contract.Instant, fx *PeerEffects) { s.peer.Cancel(now, id, fx) })
	}
	if fx := cancel(1); len(fx.Answers) != 1 || fx.Answers[0].Call != 1 || fx.Hangup {
		t.Errorf("a queued call: %+v", fx)
	}
	if fx := cancel(0); len(fx.Answers) != 1 || fx.Answers[0].Call != 0 || !fx.Hangup || fx.Down != "" ||
		fx.Dial == "" {
		t.Errorf("a call that was sent: %+v", fx)
	}
	if fx := cancel(0); len(fx.Answers) != 0 || fx.Hangup || s.peer.Waiting() != 1 {
		t.Errorf("a call that has ended: %+v", fx)
	}
}
