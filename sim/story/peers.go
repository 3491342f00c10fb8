package story

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// peers is what a process has asked of other nodes, and is asked by them.
type peers struct {
	calls    map[contract.CallID]exchange
	requests map[asked]exchange
	silent   map[listener]*Happening // who does not answer
	heard    map[listener]time.Time  // when the newest call was sent that was answered
}

// listener is a node as a controller, or as a broker: one that starts is the first before it is both.
type listener struct {
	node   record.NodeID
	broker bool
}

func (x *exchange) listener() listener { return listener{x.to, x.lane >= contract.LaneVerify} }

// asked is a request that the node has still to answer.
type asked struct {
	conn        contract.ConnID
	correlation int32
}

// exchange is a call between two nodes, as one of them saw it.
type exchange struct {
	exchangeID
	began, ended time.Time
	lane         contract.Lane
	patience     time.Duration
}

type exchangeID struct {
	from, to record.NodeID
	number   int32
	key      api.Key
}

func newPeers() peers {
	return peers{map[contract.CallID]exchange{}, map[asked]exchange{}, map[listener]*Happening{},
		map[listener]time.Time{}}
}

// kept says whether an exchange is remembered for the clocks. Of fetches there are millions.
func (x *exchangeID) kept() bool { return x.key != api.Fetch || x.number%7 == 0 }

// askerOf is the node that a client id names, as nodes and simulated nodes write it.
func askerOf(client string) (record.NodeID, bool) {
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
		from, ok := askerOf(q.ClientID)
		if id := (exchangeID{from, r.node.ID, q.Sent, q.Key}); ok && q.Sent != 0 && id.kept() {
			p.requests[asked{q.Conn, q.Correlation}] = exchange{exchangeID: id, began: r.now}
		}
	}
	if x, ok := p.calls[ev.Call]; ok && ev.Kind == contract.EvAnswered {
		delete(p.calls, ev.Call)
		if x.ended = r.now; ev.Answer == nil {
			r.unanswered(&x)
		} else {
			r.answered(&x)
		}
	}
	for i := 0; i < len(fx.Replies) && len(p.requests) > 0; i++ {
		at := asked{fx.Replies[i].Conn, fx.Replies[i].Correlation}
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
				patience: time.Duration(c.TimeoutMs) * time.Millisecond}
		}
	}
}

func (r *reader) unanswered(x *exchange) {
	p, at := &r.peers, x.listener()
	other := p.silent[listener{at.node, !at.broker}]
	if p.silent[at] != nil || x.began.Before(p.heard[at]) { // a later call was answered
		return
	}
	h := &Happening{Kind: Unanswered, Other: x.to, Text: fmt.Sprintf("receives no response from node %d", x.to),
		Because: "the connection to the other node was refused or closed",
		Quiet:   !r.life.ready || other != nil && !other.Quiet}
	if waited := x.ended.Sub(x.began); waited > min(x.patience*9/10, time.Second) {
		h.worst = waited
		h.At, h.Because = x.began, fmt.Sprintf("the %v request to the other node timed out after %s",
			x.key, span(h.worst))
	}
	p.silent[at], h.lasts = r.tell(h), true
}

func (r *reader) answered(x *exchange) {
	p, at := &r.peers, x.listener()
	if x.kept() {
		r.run.asked = append(r.run.asked, *x)
	}
	if x.began.After(p.heard[at]) {
		p.heard[at] = x.began
	}
	if h := p.silent[at]; h != nil {
		delete(p.silent, at)
		h.Until, h.lasts = r.now, false
		r.tell(&Happening{Kind: Answered, Other: x.to, Quiet: h.Quiet,
			Text: fmt.Sprintf("receives a response from node %d again after %s", x.to, span(r.now.Sub(h.At)))})
	}
}
