package faults

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"math"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/net/wire"
)

// sizeBytes is the size field of a frame.
const sizeBytes = 4

// Relay carries one connection between a client and a node, request by request.
//
//	client ─▶ ask ──────▶ node
//	           │ asked     │
//	client ◀─ answer ◀─ listen
type Relay struct {
	Rules *Rules
	Node  int32
	Names Names
	// Awake returns when the node is not paused, or ctx ends.
	Awake func(ctx context.Context)

	client, node net.Conn
	asked        chan *exchange
	answers      chan []byte
	shares       shareSessions
}

// exchange is a request whose answer is to come.
type exchange struct {
	correlation int32
	body        kmsg.Request  // nil: it could not be read, and the node says why
	rule        *Rule         // nil: none strikes
	counts      []*Rule       // that only count it
	refused     kmsg.Response // what an Error says
	forwarded   bool          // the node has it, or a part of it
	silent      bool          // a Produce with acks=0
	entry       *entry
}

func (x *exchange) does(a Action) bool { return x.rule != nil && x.rule.Action == a }

// done counts the hits. It comes before the client hears anything, and after the node has answered.
func (x *exchange) done() {
	for _, r := range x.counts {
		r.hit()
	}
	if x.rule != nil {
		x.rule.hit()
	}
}

// Run relays until one side or ctx ends, and closes both.
func (r *Relay) Run(ctx context.Context, client, node net.Conn) {
	r.client, r.node, r.shares = client, node, shareSessions{}
	r.asked, r.answers = make(chan *exchange, wire.ProducesMax), make(chan []byte)
	ctx, end := context.WithCancel(ctx)
	var all sync.WaitGroup
	all.Go(func() {
		r.ask(ctx)
		close(r.asked)
	})
	all.Go(func() { r.listen(ctx) })
	all.Go(func() {
		r.answer(ctx)
		end()
	})
	<-ctx.Done()
	_, _ = client.Close(), node.Close()
	all.Wait()
}

// readFrame returns a frame with its size field. Of a size beyond most it returns that field alone.
func readFrame(from io.Reader, most uint32) (frame []byte, whole bool, err error) {
	head := make([]byte, sizeBytes)
	if _, err := io.ReadFull(from, head); err != nil {
		return nil, false, err
	}
	size := binary.BigEndian.Uint32(head)
	if size > most {
		return head, false, nil
	}
	all := bytes.NewBuffer(head) // it grows with what comes, whatever the size says
	_, err = io.CopyN(all, from, int64(size))
	return all.Bytes(), true, err
}

// ask passes requests on, until the client has gone or a rule closes the connection.
func (r *Relay) ask(ctx context.Context) {
	for {
		frame, whole, err := readFrame(r.client, wire.DefaultFrameMax)
		if err != nil {
			return
		}
		r.Awake(ctx)
		x, forward := r.judge(frame, whole)
		if x.forwarded = forward != nil; x.forwarded {
			if _, err := r.node.Write(forward); err != nil {
				return
			}
		}
		if x.does(LoseRequest) {
			x.done()
			r.swallow()
			return
		}
		select {
		case r.asked <- x:
		case <-ctx.Done():
			return
		}
		if x.does(Close) || x.does(LoseAnswer) {
			return
		}
	}
}

// silence is how long what follows a lost request is lost with it.
const silence = time.Second

// swallow loses what a client sends behind a lost request: it must not overtake that. It returns
// when the client has gone, or sends more after the silence: some give up a request, and keep the
// connection.
func (r *Relay) swallow() {
	buf := make([]byte, 4<<10)
	for began := time.Now(); ; {
		if _, err := r.client.Read(buf); err != nil || time.Since(began) >= silence {
			return
		}
	}
}

// judge finds the rule for a frame, and returns what the node gets of it; nil: nothing.
func (r *Relay) judge(frame []byte, whole bool) (x *exchange, forward []byte) {
	x = &exchange{}
	if !whole {
		return x, frame
	}
	req := &Request{Node: r.Node}
	var err error
	if x.correlation, req.ClientID, req.Body, err = wire.DecodeRequest(frame[sizeBytes:]); err != nil {
		return x, frame
	}
	req.Key, x.body = api.Key(req.Body.Key()), req.Body
	if fetch, ok := req.Body.(*kmsg.ShareFetchRequest); ok && r.shares.complete(fetch) {
		frame = wire.AppendRequest(nil, x.correlation, req.ClientID, fetch)
	}
	req.describe(r.Names)
	produce, _ := req.Body.(*kmsg.ProduceRequest)
	x.silent = produce != nil && produce.Acks == 0
	x.rule, x.counts = r.Rules.pick(req)
	x.entry = r.Rules.note(req, x.rule, x.silent)
	switch {
	case x.does(LoseRequest), x.does(Close):
		return x, nil
	case x.does(Error) && req.Key != api.Metadata:
		var rest kmsg.Request
		if x.refused, rest = divide(&x.rule.Spec, req.Body, r.Names); rest == nil {
			return x, nil
		}
		return x, wire.AppendRequest(nil, x.correlation, req.ClientID, rest)
	}
	return x, frame
}

// listen reads the node's answers, until it closes.
func (r *Relay) listen(ctx context.Context) {
	defer close(r.answers)
	for {
		frame, whole, err := readFrame(r.node, math.MaxInt32)
		if err != nil || !whole {
			return
		}
		select {
		case r.answers <- frame:
		case <-ctx.Done():
			return
		}
	}
}

// answer gives the client its answers in order, until the connection is to close.
func (r *Relay) answer(ctx context.Context) {
	var early []byte // the node was quicker than ask
	for {
		answers := r.answers
		if early != nil {
			answers = nil
		}
		select {
		case x, ok := <-r.asked:
			if !ok || !r.finish(ctx, x, &early) {
				return
			}
		case early = <-answers:
			if early == nil {
				return
			}
		}
	}
}

// finish ends one exchange, and reports whether the connection goes on.
func (r *Relay) finish(ctx context.Context, x *exchange, early *[]byte) bool {
	var frame []byte
	if x.forwarded && !x.silent {
		if frame, *early = *early, nil; frame == nil {
			if frame = <-r.answers; frame == nil {
				return false
			}
		}
	}
	x.done()
	switch {
	case x.does(Close), x.does(LoseAnswer), x.does(Error) && x.silent: // acks=0 has no other way to be told
		return false
	case x.silent:
		return true
	case x.does(Delay):
		select {
		case <-time.After(x.rule.Duration):
		case <-ctx.Done():
		}
	case x.does(Error), x.does(Throttle):
		frame = r.rewrite(x, frame)
	}
	r.Awake(ctx)
	if x.entry != nil {
		r.Rules.answered(x.entry, frame)
	}
	_, err := r.client.Write(frame)
	return err == nil
}

// rewrite makes the answer that a rule wants of the node's; nil: the node was not asked.
func (r *Relay) rewrite(x *exchange, frame []byte) []byte {
	if frame == nil {
		return wire.AppendResponse(nil, x.correlation, x.refused)
	}
	_, resp, err := wire.DecodeResponse(x.body, frame[sizeBytes:])
	if err != nil { // as ApiVersions, of a version that the node does not know
		return frame
	}
	if x.does(Throttle) {
		if t, ok := resp.(kmsg.SetThrottleResponse); ok {
			t.SetThrottle(int32(x.rule.Duration.Milliseconds()))
		}
	} else if metadata, ok := resp.(*kmsg.MetadataResponse); ok {
		spoil(&x.rule.Spec, metadata)
	} else {
		merge(resp, x.refused, r.Names)
	}
	return wire.AppendResponse(nil, x.correlation, resp)
}
