package workload

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/record"
	"odradek/net/wire"
	"odradek/sim/cluster"
	"odradek/sim/simnet"
)

// link is one connection of a client's machine, and an onlooker on it, who sees which requests go and which answers come: what the machine makes of them is judged
// against that.
type link struct {
	id      proto.LinkID
	c       *Client
	ch      *cluster.Channel
	asked   []overheard // without an answer, in the order sent
	in      []byte
	fetches bool // it has carried a Fetch
}

// overheard is a request as its header tells of it.
type overheard struct {
	key         api.Key
	version     int16
	correlation int32
	floors      []record.Offset // of a Fetch: what was acknowledged of each partition
}

// sends takes what the machine writes: whole frames.
func (l *link) sends(p []byte) {
	for rest := p; len(rest) > 0; {
		size := 4 + int(binary.BigEndian.Uint32(rest))
		frame := rest[4:size]
		rest = rest[size:]
		o := overheard{key: api.Key(binary.BigEndian.Uint16(frame)), version: int16(binary.BigEndian.Uint16(frame[2:])), correlation: int32(binary.BigEndian.Uint32(frame[4:]))}
		l.ch.Note("sends", o.key, o.correlation, frame)
		if o.key == api.Fetch {
			l.fetches, o.floors = true, l.c.r.floors()
			l.afterLoss(o.version, frame)
		}
		if o.key != api.Produce || l.c.opt.Acks != 0 {
			l.asked = append(l.asked, o)
		}
	}
	l.ch.Send(simnet.Client, p)
}

// afterLoss looks at the first Fetch after one whose answer was lost: nobody knows what the broker took of that one, so the session must not go on (KIP-227).
func (l *link) afterLoss(version int16, frame []byte) {
	if !l.c.lostFetch || !l.c.W.Alone() { // each broker has a session of its own
		return
	}
	l.c.lostFetch = false
	req := kmsg.NewPtrFetchRequest()
	req.SetVersion(version)
	body := frame[10+binary.BigEndian.Uint16(frame[8:]):] // behind the client id
	if req.IsFlexible() {
		body = body[1:]
	}
	if err := req.ReadFrom(body); err != nil || req.SessionEpoch > 0 {
		l.c.W.Fail(cluster.Correctness, "session",
			fmt.Sprintf("%s should have started a new fetch session after a response was lost, but continued the old "+
				"session with epoch %d (decoding error: %v)",
				l.ch.Name, req.SessionEpoch, err))
	}
}

// hears takes what has come and returns the Fetch that is answered by it, if there is one: the machine has no more than one under way.
func (l *link) hears(p []byte) (answer *kmsg.FetchResponse, floors []record.Offset) {
	l.in = append(l.in, p...)
	left := l.in
	for {
		frame, rest, ok, err := wire.Split(left, cluster.FrameMax)
		if err == nil && !ok {
			l.in = l.in[:copy(l.in, left)]
			return answer, floors
		}
		if err != nil || len(l.asked) == 0 {
			l.c.W.Fail(cluster.Correctness, "protocol",
				fmt.Sprintf("%s: the broker sent a malformed or unrequested response: %v", l.ch.Name, err))
			return nil, nil
		}
		a := l.asked[0]
		l.asked, left = l.asked[1:], rest
		l.ch.Note("hears", a.key, a.correlation, frame)
		if got := int32(binary.BigEndian.Uint32(frame)); got != a.correlation {
			l.c.W.Fail(cluster.Correctness, "protocol",
				fmt.Sprintf("%s: invalid response: expected correlation ID %d, got %d", l.ch.Name, a.correlation, got))
			return nil, nil
		}
		if a.key == api.Fetch {
			req := kmsg.NewPtrFetchRequest()
			req.SetVersion(a.version)
			_, resp, err := wire.DecodeResponse(req, append([]byte(nil), frame...))
			if err != nil {
				l.c.W.Fail(cluster.Correctness, "protocol", fmt.Sprintf("%s: %v", l.ch.Name, err))
				return nil, nil
			}
			answer, floors = resp.(*kmsg.FetchResponse), a.floors
		}
	}
}

// Connected tells how an attempt to connect ended.
func (l *link) Connected(_ *cluster.Channel, ok bool) {
	c, now := l.c, int64(l.c.W.Now)
	switch {
	case c.link(l.id) != l:
		return
	case ok:
		c.m.Opened(now, l.id)
	default:
		c.forget(l)
		c.m.Lost(now, l.id, errGone)
	}
	c.carryOut()
	c.poke()
}

// Arrived takes bytes of responses.
func (l *link) Arrived(ch *cluster.Channel, p []byte) {
	c := l.c
	if c.link(l.id) != l {
		return
	}
	c.powers, c.since = ch.Powers, ch.Since
	answer, floors := l.hears(p)
	if answer != nil {
		c.r.hears(answer)
	}
	c.m.Received(int64(c.W.Now), l.id, p)
	cluster.Spoil(p)
	c.carryOut()
	if answer != nil && c.W.Failure == nil {
		c.r.heard(answer, floors)
		c.carryOut()
	}
	c.poke()
}

// Lost tells that the connection is gone.
func (l *link) Lost(*cluster.Channel) {
	if c := l.c; c.forget(l) {
		c.m.Lost(int64(c.W.Now), l.id, errGone)
		c.carryOut()
		c.poke()
	}
}
