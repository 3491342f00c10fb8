package wire

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/security"
)

// ProbeMs is the interval of TCP keepalive probes on a silent connection to another node. A peer that has lost the
// connection responds with a reset, so a request does not wait for its timeout on a half-open connection.
const ProbeMs = 1000

// PeerLimits bound a connection to another node. All but the last two are positive.
type PeerLimits struct {
	QueueMax     int   // calls that wait or are under way; one more ends at once, without an answer
	AnswerMax    int   // bytes of an answer
	SetupMs      int64 // without progress, from Dial until the handshakes are complete
	BackoffMs    int64 // after a connection that failed (reconnect.backoff.ms); doubles with each one after another
	BackoffMaxMs int64 // up to this (reconnect.backoff.max.ms)
	IdleMs       int64 // a connection without calls for so long is closed

	SetupMaxMs   int64 // SetupMs doubles up to this, with each attempt in a row that times out
	TimeoutMaxMs int64 // a call's timeout doubles up to this, with each request that times out
}

// PeerEffects is what a Peer wants done, in the order of its fields.
type PeerEffects struct {
	Down    string // why the connection, or the attempt to make one, has come to nothing; "": it has not, or was idle
	Rejects string // how several connections in a row have rejected all requests; "": nothing to report
	Avoid   bool   // the next connection should prefer another IP address of the host
	Hangup  bool   // close the connection or end the attempt: the machine is told nothing more of it; then there is no Up and no Write
	Dial    string // connect to this host:port; Connected or Lost says how it went. "": do not
	Up      bool   // the other node has said what it speaks: calls can go out
	Write   []byte // for the connection; whoever gets it owns it
	Answers []PeerAnswer
}

// PeerAnswer ends a call, unless it is Receiving: EvAnswered of the core.
type PeerAnswer struct {
	Call   contract.CallID
	Answer kmsg.Response  // nil: none will come. It owns all that it names, but for what lies in Frame
	Frame  record.FrameID // pooled buffer that its records lie in, with one reference; NoFrame: there is none
	Sound  bool           // it has records, and their CRCs are right

	WrongNode bool // there is no answer because another node listens at the address
	Receiving bool // the call continues: its answer is arriving slowly
}

// Event is how the core hears of it.
func (a *PeerAnswer) Event() contract.Event {
	switch {
	case a.Receiving:
		return contract.Event{Kind: contract.EvReceiving, Call: a.Call}
	case a.WrongNode:
		return contract.Event{Kind: contract.EvAnswered, Call: a.Call, Reason: contract.WrongNode}
	}
	return contract.Event{Kind: contract.EvAnswered, Call: a.Call, Answer: a.Answer, Frame: a.Frame, Sound: a.Sound}
}

// sound checks the batches that a follower is to copy. Lanes do so side by side, and the core has one
// thread.
func sound(answer kmsg.Response) bool {
	r, ok := answer.(*kmsg.FetchResponse)
	if !ok {
		return false
	}
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			for it := record.StoredBatches(r.Topics[i].Partitions[j].RecordBatches); it.Next(); {
				if it.Batch.CheckCRC() != nil {
					return false
				}
			}
		}
	}
	return true
}

type peerState uint8

const (
	peerOff      peerState = iota // no connection; none before until
	peerDialing                   // one is being made; given up at until
	peerGreeting                  // made; ApiVersions is under way, or a login behind it, until until
	peerReady                     // calls go out, one at a time; without any it is closed at until
)

// Peer is a node's side of a connection to another one: one lane. The connection is made when there is a call, calls go out in order and one at a time, and each
// ends exactly once: with its answer, or without one when it times out or is canceled, the
// connection that it was sent on is lost, or none can be made.
//
//	Call ─▶ queue ─Dial, Connected─▶ ApiVersions ─▶ Write ─Received─▶ Answers
//
// The machine knows no time but what it is told; Due says when Timeout must be called. Errors of the other node's bytes close the connection.
//
// Invariant: what is sent is queue[0], and only while ready.
type Peer struct {
	clientID string
	limits   PeerLimits
	pool     Pool // of the buffers of answers; nil: they have memory of their own

	state   peerState
	addr    string // of the connection
	until   contract.Instant
	backoff int64 // ms after the next failure; 0: the least
	queue   []peerCall
	sent    bool
	number  int32 // correlation id of what was sent last
	offered []kmsg.ApiVersionsResponseApiKey
	in      *AnswerReader // Received's
	logins  Logins
	asked   kmsg.Request     // greeting: what is under way
	again   contract.Instant // ready: when the login must be renewed before the next call; 0: never

	moved         contract.Instant // when a connection last made progress
	reported      contract.Instant // when the response under way began or was last reported; 0: it has not begun
	timeouts      int              // requests that timed out since the last prompt response
	setupTimeouts int              // attempts to connect that timed out in a row

	cluster       string // of the intended node; "": it is not verified
	node          record.NodeID
	naming        bool             // the last ApiVersions request had the ids
	loggedIn      bool             // greeting: SASL authentication is complete
	rejectedUntil contract.Instant // the connection is left if it still rejects requests then; 0: it rejects none
	rejections    int              // connections in a row that were left for that reason
}

type peerCall struct {
	id   contract.CallID
	addr string
	body kmsg.Request

	began     contract.Instant
	timeoutMs int64
	reports   bool // the core is notified while the answer arrives
}

// NewPeer returns the machine of one lane to another node. clientID is how it names itself there. Answers lie in buffers of pool, if there is one.
func NewPeer(clientID string, limits PeerLimits, pool Pool) *Peer {
	return &Peer{clientID: clientID, limits: limits, pool: pool}
}

// LogIn has the node log in with these credentials on each connection.
func (p *Peer) LogIn(by *security.Credentials, random prng.Source) {
	p.logins = Logins{By: by, Random: random}
}

// Partial reports whether an answer has begun and is not complete.
func (p *Peer) Partial() bool { return p.in != nil && p.in.Partial() }

// Waiting is the number of calls that have no answer yet.
func (p *Peer) Waiting() int { return len(p.queue) }

// Call takes a call of this lane. Its body belongs to the machine.
func (p *Peer) Call(now contract.Instant, call *contract.Call, fx *PeerEffects) {
	if len(p.queue) >= p.limits.QueueMax {
		fx.Answers = append(fx.Answers, PeerAnswer{Call: call.ID})
		return
	}
	p.queue = append(p.queue, peerCall{id: call.ID, addr: call.Addr, body: call.Body, began: now,
		timeoutMs: int64(call.TimeoutMs), reports: call.Lane == contract.LaneQuorum})
	p.settle(now, fx)
}

// Connected tells that the connection is made. The other node is asked what it speaks.
func (p *Peer) Connected(now contract.Instant, fx *PeerEffects) {
	if p.state != peerDialing {
		panic("invariant: a connection was established without a connection attempt")
	}
	if now < p.until {
		p.Progress(now)
	}
	p.state, p.in = peerGreeting, NewAnswerReader(p.limits.AnswerMax, p.pool)
	p.greet(p.versionsRequest(true), fx)
	p.settle(now, fx)
}

// greet sends a request of the greeting.
func (p *Peer) greet(req kmsg.Request, fx *PeerEffects) {
	p.asked = req
	p.write((p.number+1)&math.MaxInt32, req, fx)
}

// Lost tells that the connection broke, or could not be made. What was sent on it has no answer; if it could not be used at all nothing that waits has one, and the
// next attempt comes after a while.
func (p *Peer) Lost(now contract.Instant, reason string, fx *PeerEffects) {
	if p.state == peerOff {
		panic("invariant: a connection was lost that was not open")
	}
	p.down(now, reason, fx)
	p.settle(now, fx)
}

// Received takes bytes of the connection, cut anywhere; they are copied.
func (p *Peer) Received(now contract.Instant, b []byte, fx *PeerEffects) {
	p.Reading(now, fx)
	for len(b) > 0 && (p.state == peerGreeting || p.state == peerReady) {
		n := copy(p.in.Buffer(), b)
		p.in.Filled(n)
		b = b[n:]
		answer, ok, err := p.in.Next()
		switch {
		case err != nil:
			p.hangUp(now, err.Error(), fx)
		case ok:
			p.Frame(now, answer, fx)
		}
	}
}

// Frame takes a whole answer, as an AnswerReader cuts it. It belongs to the machine.
func (p *Peer) Frame(now contract.Instant, answer Answer, fx *PeerEffects) {
	p.Progress(now)
	if !p.answered(now, &answer, fx) && answer.Frame != record.NoFrame {
		p.pool.Release(answer.Frame)
	}
}

// answered reports whether a call has ended with the answer, which then goes on with its frame.
func (p *Peer) answered(now contract.Instant, answer *Answer, fx *PeerEffects) bool {
	switch {
	case p.state == peerGreeting:
		if err := p.greeted(now, answer.Data, fx); err != nil {
			from := len(fx.Answers)
			p.hangUp(now, err.Error(), fx)
			for i := range fx.Answers[from:] {
				fx.Answers[from+i].WrongNode = errors.Is(err, errWrongNode)
			}
			return false
		}
	case p.state == peerReady && p.sent:
		resp, err := p.decode(p.queue[0].body, answer.Data)
		if err != nil {
			p.hangUp(now, err.Error(), fx)
			return false
		}
		if call := &p.queue[0]; now < after(call.began, call.timeoutMs) {
			p.timeouts = 0
		}
		p.end(resp, fx)
		ended := &fx.Answers[len(fx.Answers)-1]
		ended.Frame, ended.Sound = answer.Frame, p.pool != nil && sound(resp)
		p.until = after(now, p.limits.IdleMs)
		p.watchRejections(now, resp, fx)
		p.settle(now, fx)
		return true
	default:
		p.hangUp(now, "received a response with no request in flight", fx)
		return false
	}
	p.settle(now, fx)
	return false
}

// greeted takes an answer of the greeting: what the other node speaks, and then what it says to our login.
func (p *Peer) greeted(now contract.Instant, frame []byte, fx *PeerEffects) error {
	if p.idsUnsupported(frame) {
		p.greet(p.versionsRequest(false), fx)
		return nil
	}
	resp, err := p.decode(p.asked, frame)
	if err != nil {
		return err
	}
	var next kmsg.Request
	if versions, ok := resp.(*kmsg.ApiVersionsResponse); ok {
		if err := p.versionsError(versions); err != nil {
			return err
		}
		if p.offered = versions.ApiKeys; !p.loggedIn {
			next = p.logins.Begin()
		}
	} else if next, err = p.logins.Next(resp); err != nil {
		return err
	} else if next == nil && p.naming && !p.loggedIn { // Kafka checks the ids only after authentication
		next, p.loggedIn = p.versionsRequest(true), true
	}
	if next != nil {
		p.greet(next, fx)
		return nil
	}
	first := p.again == 0
	p.setupTimeouts = 0
	if p.again = 0; p.logins.SessionMs > 0 {
		p.again = after(now, p.logins.SessionMs*9/10)
	}
	p.state, p.asked, p.backoff, p.until, fx.Up = peerReady, nil, 0, after(now, p.limits.IdleMs), first
	return nil
}

func (p *Peer) decode(req kmsg.Request, frame []byte) (kmsg.Response, error) {
	number, resp, err := DecodeAnswer(req, frame)
	if err == nil && number != p.number {
		err = fmt.Errorf("%w: received a response to request %d, expected %d", ErrMalformed, number, p.number)
	}
	return resp, err
}

// Timeout does what is due.
func (p *Peer) Timeout(now contract.Instant, fx *PeerEffects) { p.settle(now, fx) }

// Due returns when Timeout must be called; false: not at all.
func (p *Peer) Due() (at contract.Instant, ok bool) {
	for i := range p.queue {
		if due := p.deadlineOf(&p.queue[i]); !ok || due < at {
			at, ok = due, true
		}
	}
	busy := p.state == peerReady && len(p.queue) > 0
	off := p.state == peerOff && len(p.queue) == 0
	if !busy && !off && (!ok || p.until < at) {
		at, ok = p.until, true
	}
	return at, ok
}

// Stop ends the lane: no call gets an answer, and the connection is closed.
func (p *Peer) Stop(fx *PeerEffects) {
	fx.Hangup = fx.Hangup || p.state != peerOff
	p.drop(fx)
	p.endAll(fx)
}

// settle does what can be done now: ends what is overdue, makes or closes the connection, sends the next call.
func (p *Peer) settle(now contract.Instant, fx *PeerEffects) {
	p.expire(now, fx)
	if p.state == peerReady {
		p.send(now, fx)
	}
	switch {
	case p.state == peerOff:
		if len(p.queue) > 0 && now >= p.until {
			p.state, p.addr, p.until = peerDialing, p.queue[0].addr, after(now, p.setupMs())
			fx.Dial = p.addr
			p.logins.Address = p.addr
		}
	case p.state == peerDialing || p.state == peerGreeting:
		if now >= p.until {
			reason := fmt.Sprintf("the connection attempt timed out after %d ms (socket.connection.setup.timeout.ms)",
				p.setupMs())
			p.setupTimeouts++
			p.hangUp(now, reason, fx)
		}
	case len(p.queue) == 0:
		if now >= p.until {
			p.leave(now, fx)
		}
	}
}

// leave closes a connection with which nothing is wrong.
func (p *Peer) leave(now contract.Instant, fx *PeerEffects) {
	fx.Hangup = true
	p.drop(fx)
	p.until = now
}

// expire ends the calls whose time is up. One that was sent takes the connection with it: its answer may still come, and would be taken for another one's.
func (p *Peer) expire(now contract.Instant, fx *PeerEffects) {
	if p.sent && now >= p.deadlineOf(&p.queue[0]) {
		call := &p.queue[0]
		reason := fmt.Sprintf("the %v request timed out: no data received for %d ms", api.Key(call.body.Key()),
			exponentialTimeout(call.timeoutMs, p.timeouts, p.limits.TimeoutMaxMs))
		fx.Hangup = true
		p.down(now, reason, fx)
		p.timeouts++
	}
	p.endQueued(fx, func(c peerCall) bool { return now >= p.deadlineOf(&c) })
}

// endQueued ends the matching calls without an answer. None of them may have been sent.
func (p *Peer) endQueued(fx *PeerEffects, match func(peerCall) bool) {
	p.queue = slices.DeleteFunc(p.queue, func(c peerCall) bool {
		if !match(c) {
			return false
		}
		fx.Answers = append(fx.Answers, PeerAnswer{Call: c.id})
		return true
	})
}

// send sends the first call that the other node can take, unless one is under way. Those before it end without an answer: the node will not learn while this
// connection lasts. A call to another address needs another connection: the node has moved.
func (p *Peer) send(now contract.Instant, fx *PeerEffects) {
	for len(p.queue) > 0 && !p.sent {
		body := p.queue[0].body
		if p.queue[0].addr != p.addr {
			p.leave(now, fx)
			return
		}
		version, ok := p.negotiate(body)
		if !ok {
			p.end(nil, fx)
			continue
		}
		if p.again != 0 && now >= p.again {
			p.state, p.until = peerGreeting, after(now, p.setupMs())
			p.greet(p.logins.Begin(), fx)
			return
		}
		if version != body.GetVersion() {
			body.SetVersion(version)
		}
		p.sent, p.reported = true, 0
		p.write(Correlation(p.queue[0].id), body, fx)
	}
}

// Correlation is the correlation id of a call: by it the recordings of two nodes are laid side by side.
func Correlation(call contract.CallID) int32 { return int32(call & math.MaxInt32) }

func (p *Peer) write(number int32, body kmsg.Request, fx *PeerEffects) {
	p.number = number
	fx.Write = AppendRequest(fx.Write, p.number, p.clientID, body)
}

// negotiate returns the version in which a call goes out: its own, or the latest below it that the other node takes and that still says the same.
func (p *Peer) negotiate(body kmsg.Request) (int16, bool) {
	for i := range p.offered {
		if o := &p.offered[i]; o.ApiKey == body.Key() {
			version := min(body.GetVersion(), o.MaxVersion)
			return version, version >= max(o.MinVersion, leastVersion(body))
		}
	}
	return 0, false
}

// leastVersion is the first version of a request that says all that this one says. What is not known to be the same in an earlier version keeps its own.
func leastVersion(body kmsg.Request) int16 {
	switch r := body.(type) {
	case *kmsg.VoteRequest:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if r.Topics[i].Partitions[j].PreVote {
					return 2
				}
			}
		}
		return 0
	case *kmsg.BeginQuorumEpochRequest, *kmsg.EndQuorumEpochRequest:
		return 0
	case *kmsg.FetchRequest:
		if r.Version >= 15 {
			return 15 // the replica names itself, with its epoch
		}
	case *kmsg.FetchSnapshotRequest:
		return 0
	case *kmsg.WriteShareGroupStateRequest:
		return 0 // version 1 only adds the count from which lag is computed
	case *kmsg.BrokerHeartbeatRequest:
		return 1 // who does not take version 2 has no metadata.version at which directories are cordoned
	case *kmsg.WriteTxnMarkersRequest:
		return 1 // who does not take the version of transactions checks less, and writes the same
	}
	return body.GetVersion()
}

// end ends the first call of the queue.
func (p *Peer) end(answer kmsg.Response, fx *PeerEffects) {
	fx.Answers = append(fx.Answers, PeerAnswer{Call: p.queue[0].id, Answer: answer})
	p.queue[0] = peerCall{}
	p.queue, p.sent = p.queue[1:], false
}

func (p *Peer) endAll(fx *PeerEffects) {
	for len(p.queue) > 0 {
		p.end(nil, fx)
	}
}

// hangUp gives the connection up for what the other node did, or did not.
func (p *Peer) hangUp(now contract.Instant, reason string, fx *PeerEffects) {
	fx.Hangup = true
	p.down(now, reason, fx)
	p.settle(now, fx)
}

// down takes note that the connection is gone. One that was never of use says that the node cannot be reached: nothing that waits goes out.
func (p *Peer) down(now contract.Instant, reason string, fx *PeerEffects) {
	fx.Down, fx.Avoid = reason, p.state != peerReady || p.sent
	switch {
	case p.state != peerReady:
		p.endAll(fx)
	case p.sent:
		p.end(nil, fx)
	}
	p.drop(fx)
	p.backoff = min(max(p.backoff, p.limits.BackoffMs), p.limits.BackoffMaxMs)
	p.until = after(now, p.backoff)
	p.backoff *= 2
}

// drop forgets the connection, and what this step wanted of it.
func (p *Peer) drop(fx *PeerEffects) {
	if p.in != nil {
		p.in.Close()
	}
	p.state, p.addr, p.offered, p.in, p.asked, p.again = peerOff, "", nil, nil, nil, 0
	p.loggedIn, p.rejectedUntil = false, 0
	fx.Up, fx.Write = false, nil
}

func after(now contract.Instant, ms int64) contract.Instant {
	return now + contract.Instant(ms*1_000_000)
}
