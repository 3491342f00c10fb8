package timeline

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// peers tracks the requests between a process and other nodes.
type peers struct {
	calls        map[contract.CallID]exchange
	requests     map[requestKey]exchange
	silent       map[listener]*Happening // peers that are not responding
	lastResponse map[listener]time.Time  // send time of the newest request that got a response
}

// listener is a node in its controller or broker role. A starting node serves as a controller before it serves as a
// broker.
type listener struct {
	node   record.NodeID
	broker bool
}

func (x *exchange) listener() listener { return listener{x.to, x.lane >= contract.LaneVerify} }

// requestKey identifies a request that the node has received.
type requestKey struct {
	conn        contract.ConnID
	correlation int32
}

// exchange is a request between two nodes and its response, as one of them recorded it.
type exchange struct {
	exchangeID
	began, ended time.Time
	lane         contract.Lane
	timeout      time.Duration
}

type exchangeID struct {
	from, to record.NodeID
	number   int32
	key      api.Key
}

func newPeers() peers {
	return peers{map[contract.CallID]exchange{}, map[requestKey]exchange{}, map[listener]*Happening{},
		map[listener]time.Time{}}
}

// sampled reports whether an exchange is used to align the clocks. Fetches are sampled, because there are millions.
func (x *exchangeID) sampled() bool { return x.key != api.Fetch || x.number%7 == 0 }

// senderOf returns the node that a client ID names, in the format of real or of simulated nodes.
func senderOf(client string) (record.NodeID, bool) {
	if rest, ok := strings.CutPrefix(client, "node-"); ok {
		number, _, _ := strings.Cut(rest, "-")
		id, err := strconv.ParseInt(number, 10, 32)
		return record.NodeID(id), err == nil
	}
	rest, ok := strings.CutPrefix(client, "n")
	place, err := strconv.ParseInt(rest, 10, 16)
	return record.NodeID(place + 1), ok && err == nil
}

func (r *reader) watchPeers() {
	ev, fx, p := r.player.Step.Event, &r.player.Effects, &r.peers
	if q := ev.Request; ev.Kind == contract.EvRequest {
		from, ok := senderOf(q.ClientID)
		if id := (exchangeID{from, r.node.ID, q.Sent, q.Key}); ok && q.Sent != 0 && id.sampled() {
			p.requests[requestKey{q.Conn, q.Correlation}] = exchange{exchangeID: id, began: r.now}
		}
	}
	if x, ok := p.calls[ev.Call]; ok && ev.Kind == contract.EvAnswered {
		delete(p.calls, ev.Call)
		if x.ended = r.now; ev.Answer == nil {
			r.noResponse(&x)
		} else {
			r.gotResponse(&x)
		}
	}
	for i := 0; i < len(fx.Replies) && len(p.requests) > 0; i++ {
		at := requestKey{fx.Replies[i].Conn, fx.Replies[i].Correlation}
		if x, ok := p.requests[at]; ok {
			delete(p.requests, at)
			x.ended = r.now
			r.run.served = append(r.run.served, x)
		}
	}
	for i := range fx.Calls {
		if c := &fx.Calls[i]; c.Node != r.node.ID && c.Node >= 0 {
			id := exchangeID{r.node.ID, c.Node, int32(c.ID & (1<<31 - 1)), api.Key(c.Body.Key())}
			p.calls[c.ID] = exchange{exchangeID: id, began: r.now, lane: c.Lane,
				timeout: time.Duration(c.TimeoutMs) * time.Millisecond}
		}
	}
}

func (r *reader) noResponse(x *exchange) {
	p, at := &r.peers, x.listener()
	other := p.silent[listener{at.node, !at.broker}]
	if p.silent[at] != nil || x.began.Before(p.lastResponse[at]) { // A later request has received a response.
		return
	}
	h := &Happening{Kind: Unanswered, Other: x.to, Text: fmt.Sprintf("receives no response from node %d", x.to),
		Because: "the connection to the other node was refused or closed",
		Quiet:   !r.life.ready || other != nil && !other.Quiet}
	if waited := x.ended.Sub(x.began); waited > min(x.timeout*9/10, time.Second) {
		h.maxDuration = waited
		h.At, h.Because = x.began, fmt.Sprintf("the %v request to the other node timed out after %s",
			x.key, formatDuration(h.maxDuration))
	}
	p.silent[at], h.ongoing = r.report(h), true
}

func (r *reader) gotResponse(x *exchange) {
	p, at := &r.peers, x.listener()
	if x.sampled() {
		r.run.sent = append(r.run.sent, *x)
	}
	if x.began.After(p.lastResponse[at]) {
		p.lastResponse[at] = x.began
	}
	if h := p.silent[at]; h != nil {
		delete(p.silent, at)
		h.Until, h.ongoing = r.now, false
		r.report(&Happening{Kind: Answered, Other: x.to, Quiet: h.Quiet,
			Text: fmt.Sprintf("receives a response from node %d again after %s", x.to,
				formatDuration(r.now.Sub(h.At)))})
	}
}
