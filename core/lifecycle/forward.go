package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/metadata"
	"odradek/core/record"
)

// AskController asks the active controller for something. It returns false if this node knows none:
// then there is no answer.
func (l *Lifecycle) AskController(body kmsg.Request, then env.Continuation) (asked bool) {
	return l.ask(contract.LaneControl, l.Config.Timeouts.Controller.FirstMs, body, then)
}

func (l *Lifecycle) ask(lane contract.Lane, timeoutMs int32, body kmsg.Request, then env.Continuation) (asked bool) {
	leader := l.metadata.Quorum.LeaderID()
	addr, ok := l.metadata.Address(leader)
	if leader == record.NoNode || !ok || l.metadata.Diverged() {
		return false
	}
	l.CallWithin(leader, addr, lane, timeoutMs, body, then)
	return true
}

// Forwarded is something that the active controller is asked for on behalf of a client's request.
type Forwarded struct {
	Then    env.Continuation
	Request *contract.Request
	until   contract.Instant // REQUEST_TIMED_OUT from then on
	left    int64            // ms until then, when it was sent
	body    kmsg.Request
}

const (
	maxForwarded   = 1000 // at a time; a connection has one at a time
	retryForwardMs = 100
)

// FromClient reports whether a request came from a client of this broker.
func (l *Lifecycle) FromClient(r *contract.Request) bool {
	return l.Config.Broker && r.Conn != contract.LoopbackConn && !l.Config.ControllerListener(r.Listener)
}

// MayForward reports whether a request came from a client of this broker, and the controller takes
// it from this broker.
func (l *Lifecycle) MayForward(r *contract.Request) bool {
	if !l.FromClient(r) {
		return false
	}
	return r.Key == api.DescribeQuorum || controller.Operations[r.Key].Forwarded
}

// Forward sends a request on, and the answer back with what this broker refuses itself.
func (l *Lifecycle) Forward(r *contract.Request, refused *controller.Refused) {
	timeoutMs := int32(controller.RequestTimeoutMs)
	if o, ok := controller.Operations[r.Key]; ok {
		timeoutMs = o.TimeoutMs(r.Body)
	}
	if f, resp := l.Send(r, r.Body, timeoutMs, env.Continuation{Kind: env.ForwardReply, Whose: refused}); f != nil {
		l.AnswerForwarded(f, resp)
	}
}

// AnswerForwarded answers the client.
func (l *Lifecycle) AnswerForwarded(f *Forwarded, resp kmsg.Response) {
	f.Then.Whose.(*controller.Refused).Put(resp)
	r := f.Request
	if made, ok := resp.(*kmsg.CreateTopicsResponse); ok {
		l.answerWhenSeen(r, made, int64(f.until-l.Now.Mono)/1_000_000)
		return
	}
	if lacksACLs(l.Committed, r.Body, resp) {
		l.awaitACLs(r, resp, int64(f.until-l.Now.Mono)/1_000_000)
		return
	}
	l.Answer(r, resp)
}

// Send asks the active controller for something on behalf of a client's request, again and again
// until it is decided or the time is up. A controller that goes away while it decides may have done
// it: the next one may answer that it is done already, as Kafka's does. What is decided at once is
// returned, with the answer.
func (l *Lifecycle) Send(r *contract.Request, body kmsg.Request, timeoutMs int32,
	then env.Continuation) (*Forwarded, kmsg.Response) {
	f := &Forwarded{Then: then, Request: r, body: body,
		until: l.Now.Mono + contract.Instant(max(timeoutMs, 0))*1_000_000}
	if len(l.forwards) >= maxForwarded {
		return f, l.Refusal(body, errcode.RequestTimedOut)
	}
	id := l.NewID()
	if l.forwards == nil {
		l.forwards = map[uint64]*Forwarded{}
	}
	l.forwards[id] = f
	return l.SendAgain(id)
}

// SendAgain sends what was not decided yet. What is decided by that is returned.
func (l *Lifecycle) SendAgain(id uint64) (*Forwarded, kmsg.Response) {
	f, ok := l.forwards[id]
	if !ok {
		return nil, nil
	}
	if f.left = int64(f.until-l.Now.Mono) / 1_000_000; f.left <= 0 {
		delete(l.forwards, id)
		return f, l.Refusal(f.body, errcode.RequestTimedOut)
	}
	forClient := f.Then.Kind == env.ForwardReply || f.Then.Kind == env.ForwardGroupCall
	body, named := f.body, forClient && l.needsAsker(f.Request)
	toSelf := l.metadata.Quorum.LeaderID() == l.Self
	if named && !toSelf {
		body = wrap(f.Request, body, l.Config.CredentialGroups())
	}
	timeoutMs := min(f.left, int64(env.LaneTimeout(l.Config, contract.LaneForward).FirstMs))
	if !l.ask(contract.LaneForward, int32(timeoutMs), body,
		env.Continuation{Kind: env.CallForward, Whose: id}) {
		return l.OnForwarded(id, nil)
	}
	if named && toSelf {
		l.Effects.Calls[len(l.Effects.Calls)-1].For = f.Request
	}
	return nil, nil
}

// OnForwarded takes the controller's answer, and returns what that decides.
func (l *Lifecycle) OnForwarded(id uint64, resp kmsg.Response) (*Forwarded, kmsg.Response) {
	f := l.forwards[id]
	if e, ok := resp.(*kmsg.EnvelopeResponse); ok {
		resp = l.unwrap(f.body, e)
	}
	if resp == nil || notController(resp) {
		l.After(env.Key(env.TimerForward, id), min(retryForwardMs, f.left))
		return nil, nil
	}
	delete(l.forwards, id)
	return f, resp
}

// notController reports whether whoever was asked is not, or no longer, the active controller: then
// every part of the answer says so.
func notController(resp kmsg.Response) bool {
	if r, ok := resp.(*kmsg.DescribeQuorumResponse); ok {
		return errcode.Code(r.ErrorCode) == errcode.NotLeaderOrFollower
	}
	o, ok := controller.Operations[api.Key(resp.Key())]
	return ok && o.FirstCode(resp) == controller.NotLeader(api.Key(resp.Key()))
}

// Observed is what any node can say of a request that the controller decides. Only the active one
// knows the sessions of brokers.
func (l *Lifecycle) Observed() *controller.State {
	return &controller.State{Self: l.Self, Incarnation: l.Incarnation, ClusterID: l.ClusterID, Config: l.NodeConfig(),
		NewID: l.NewUUID, Random: &l.Random,
		Now: int64(l.Now.Mono), Next: l.metadata.Quorum.Ends.Log, KRaftVersion: l.metadata.Quorum.KRaftVersion(),
		Quorum: l.metadata.Quorum}
}

// Refusal answers a request that this node cannot decide: each part of the reply says why.
func (l *Lifecycle) Refusal(body kmsg.Request, code errcode.Code) kmsg.Response {
	response := body.ResponseKind()
	if o, ok := controller.Operations[api.Key(body.Key())]; ok {
		response = o.Refuse(l.Observed(), l.Committed, body)
	}
	metadata.FailAll(response, code)
	return response
}

// Again reports whether a request was not decided: the node is not the controller, or was not when
// the answer was due.
func Again(code errcode.Code) bool {
	return code == errcode.NotController || code == errcode.RequestTimedOut || code == errcode.CoordinatorNotAvailable
}

// Waits counts what clients wait for.
func (l *Lifecycle) Waits() []env.Waiting {
	return []env.Waiting{{Count: len(l.forwards), What: "requests forwarded to the active controller"},
		{Count: len(l.awaits), What: "requests waiting for topic creation"}}
}

// Owns reports whether a deadline is that of something which waits here.
func (l *Lifecycle) Owns(key env.TimerKey) (ok bool) {
	switch key.Kind {
	case env.TimerForward:
		_, ok = l.forwards[key.ID]
	case env.TimerAutoCreated:
		ok = slices.ContainsFunc(l.awaits, func(a awaited) bool { return a.id == key.ID })
	}
	return ok
}
