package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/net/wire"
	"odradek/sim/cluster"
	"odradek/sim/simnet"
)

// redialAfter is the longest pause before a client tries to connect again.
const redialAfter = 100 * Millisecond

// talker decides what is said on a line. It is asked again whenever something has changed.
type talker interface {
	Poll(now Time) kmsg.Request
	Answered(req kmsg.Request, resp kmsg.Response)
	Lost()
	Deadline(now Time) (Time, bool) // when poll may have something that it has not now
	Unfinished() string             // "" when nothing is left to do
}

// Line is a connection on which a client says what its machine does not, one request after another. It is
// made anew whenever it breaks.
type Line struct {
	W       *Driver
	C       speaker
	Name    string
	Talk    talker
	Ch      *cluster.Channel
	Open    bool
	in      []byte
	asked   []asked // in the order sent
	last    int32
	since   Time          // not before: the next attempt to connect
	to      func() string // where it connects to next; nil: to the first broker
	Patient Time          // how long an answer or a connection may take
	// takes what the broker sends, in place of talk: for clients that say anything, and may be refused
	Hears func(p []byte)
}

// speaker is whose line it is.
type speaker interface {
	poke()
	random() *prng.Source
}

func (l *Line) address() string {
	if l.to != nil {
		return l.to()
	}
	return l.W.Nodes[0].Address(false)
}

// asked is a request without an answer.
type asked struct {
	correlation int32
	req         kmsg.Request
	until       Time
}

// Work does all that can be done now.
func (l *Line) Work() {
	now := l.W.Now
	if l.Ch == nil {
		if now >= l.since {
			l.Ch, l.since = l.W.Dial(l, l.Name, l.W.reachable(l.address())), now+l.Patient
		}
		return
	}
	if !l.Open {
		if now >= l.since {
			l.drop("no connection")
		}
		return
	}
	if len(l.asked) > 0 && now >= l.asked[0].until {
		l.drop("no answer")
		return
	}
	for l.Open {
		req := l.Talk.Poll(now)
		if req == nil {
			return
		}
		l.send(req)
	}
}

func (l *Line) send(req kmsg.Request) {
	l.last++
	frame := wire.AppendRequest(nil, l.last, l.Name, req)
	l.asked = append(l.asked, asked{l.last, req, l.W.Now + l.Patient})
	l.Ch.Note("sends", api.Key(req.Key()), l.last, frame)
	l.Ch.Send(simnet.Client, frame)
}

// Connected tells how an attempt to connect ended.
func (l *Line) Connected(ch *cluster.Channel, ok bool) {
	if l.Ch != ch {
		return
	}
	if !ok {
		l.forget()
	} else {
		l.Open = true
	}
	l.C.poke()
}

// Arrived takes bytes of responses.
func (l *Line) Arrived(ch *cluster.Channel, p []byte) {
	if l.Ch != ch {
		return
	}
	if l.Hears != nil {
		l.Hears(p)
		return
	}
	l.in = append(l.in, p...)
	for l.Open {
		frame, rest, ok, err := wire.Split(l.in, cluster.FrameMax)
		if err != nil {
			l.W.Fail(cluster.Correctness, "protocol", "the client cannot parse the broker's response: "+err.Error())
			return
		}
		if !ok {
			break
		}
		l.in = rest
		if len(l.asked) == 0 {
			l.W.Fail(cluster.Correctness, "protocol", "the broker sent a response without a pending request")
			return
		}
		a := l.asked[0]
		l.asked = l.asked[1:]
		l.Ch.Note("hears", api.Key(a.req.Key()), a.correlation, frame)
		correlation, resp, err := wire.DecodeResponse(a.req, frame)
		if err != nil || correlation != a.correlation {
			l.W.Fail(cluster.Correctness, "protocol",
				fmt.Sprintf("invalid response: expected correlation ID %d, got %d (decoding error: %v)",
					a.correlation, correlation, err))
			return
		}
		l.Talk.Answered(a.req, resp)
	}
	l.C.poke()
}

// Lost tells that the connection is gone.
func (l *Line) Lost(ch *cluster.Channel) {
	if l.Ch != ch {
		return
	}
	l.forget()
	l.C.poke()
}

// drop gives the connection up.
func (l *Line) drop(why string) {
	l.W.Note(l.Ch.Name, "dropped: "+why)
	ch := l.Ch
	ch.Reset(l.C.random().IntN(2) == 0)
	ch.Net.Learn(simnet.Client)
	l.Lost(ch)
}

func (l *Line) forget() {
	l.Ch, l.Open, l.in, l.asked = nil, false, nil, nil
	l.since = l.W.Now + Time(l.C.random().N(uint64(redialAfter)))
	l.Talk.Lost()
}

// due returns when work may have something to do.
func (l *Line) due() (Time, bool) {
	if !l.Open {
		return l.since, true
	}
	at, ok := l.Talk.Deadline(l.W.Now)
	if len(l.asked) > 0 && (!ok || l.asked[0].until < at) {
		at, ok = l.asked[0].until, true
	}
	return at, ok
}

// SendsInvalid implements cluster.Fuzzer.
func (l *Line) SendsInvalid() bool { return l.Hears != nil }

// elsewhere is redirectToLeader for the coordinator of a group.
func (w *Driver) elsewhere(l *Line, group string) bool {
	return w.redirectToLeader(l, config.GroupsTopic, coordinator.PartitionFor(group, w.Coordinators()))
}

// redirectToLeader reports whether a request must wait because the connection does not go to the partition's leader. If
// there is a leader, it reconnects to it.
func (w *Driver) redirectToLeader(l *Line, topic string, partition int32) bool {
	if w.Alone() {
		return false
	}
	leader, _, ok := w.Leads(topic, partition)
	if !ok || leader == l.Ch.Node {
		return !ok
	}
	l.to = func() string { return leader.Address(false) }
	if topic == config.GroupsTopic {
		l.drop("another node coordinates")
	} else {
		l.drop("another node leads")
	}
	return true
}
