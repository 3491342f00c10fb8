package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/limit"
	"odradek/core/cluster/metadata"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
)

// AskController sends a request to the active controller. If none is known, it returns false and no response follows.
func (l *Lifecycle) AskController(body kmsg.Request, then env.Continuation) (sent bool) {
	return l.callController(contract.LaneControl, l.Config.Timeouts.Controller.FirstMs, body, then)
}

func (l *Lifecycle) callController(
	lane contract.Lane, timeoutMs int32, body kmsg.Request, then env.Continuation,
) (sent bool) {
	leader := l.metadata.Quorum.LeaderID()
	addr, ok := l.metadata.Address(leader)
	if leader == record.NoNode || !ok || l.metadata.Diverged() {
		return false
	}
	l.CallWithin(leader, addr, lane, timeoutMs, body, then)
	return true
}

// Forwarded is a request to the active controller on behalf of a client.
type Forwarded struct {
	Then    env.Continuation
	Request *contract.Request
	until   contract.Instant // the deadline, after which it fails with REQUEST_TIMED_OUT
	left    int64            // the remaining milliseconds at the last attempt
	body    kmsg.Request
}

const (
	maxForwarded   = 1000 // in total; each connection has at most one
	retryForwardMs = 100
)

// FromClient reports whether a request came from a client of this broker.
func (l *Lifecycle) FromClient(r *contract.Request) bool {
	return l.Config.Broker && r.Conn != contract.LoopbackConn && !l.Config.ControllerListener(r.Listener)
}

// MayForward reports whether a request came from a client of this broker and is of a type that brokers forward.
func (l *Lifecycle) MayForward(r *contract.Request) bool {
	if !l.FromClient(r) {
		return false
	}
	return r.Key == api.DescribeQuorum || controller.Operations[r.Key].Forwarded
}

// Forward forwards a request to the active controller. The response also includes the parts that this broker has
// rejected itself.
func (l *Lifecycle) Forward(r *contract.Request, denied *controller.Refused) {
	timeoutMs := int32(controller.RequestTimeoutMs)
	if o, ok := controller.Operations[r.Key]; ok {
		timeoutMs = o.TimeoutMs(r.Body)
	}
	if f, resp := l.Send(r, r.Body, timeoutMs, env.Continuation{Kind: env.ForwardReply, Whose: denied}); f != nil {
		l.AnswerForwarded(f, resp)
	}
}

// AnswerForwarded returns the controller's response to the client.
func (l *Lifecycle) AnswerForwarded(f *Forwarded, resp kmsg.Response) {
	f.Then.Whose.(*controller.Refused).Put(resp)
	r := f.Request
	if created, ok := resp.(*kmsg.CreateTopicsResponse); ok {
		l.respondWhenVisible(r, created, int64(f.until-l.Now.Mono)/1_000_000)
		return
	}
	if aclChangePending(l.Committed, r.Body, resp) {
		l.awaitACLs(r, resp, int64(f.until-l.Now.Mono)/1_000_000)
		return
	}
	l.Answer(r, resp)
}

// Send sends a request to the active controller on behalf of a client, and retries until it gets a result or times out.
// A controller that fails may already have applied the request, so a retry can report that the resource exists, as in
// Kafka. If the request fails immediately, Send returns it with its response.
func (l *Lifecycle) Send(r *contract.Request, body kmsg.Request, timeoutMs int32,
	then env.Continuation) (*Forwarded, kmsg.Response) {
	f := &Forwarded{Then: then, Request: r, body: body,
		until: l.Now.Mono + contract.Instant(max(timeoutMs, 0))*1_000_000}
	if len(l.forwards) >= l.Config.Limits.Of(maxForwarded) {
		l.NoteLimit(limit.Reached{Name: "requests that wait for the controller", Value: maxForwarded,
			Remedy: "check the controllers with odradek cluster health, or send fewer admin requests at a time"})
		return f, l.Refusal(body, errcode.RequestTimedOut)
	}
	id := l.NewID()
	if l.forwards == nil {
		l.forwards = map[uint64]*Forwarded{}
	}
	l.forwards[id] = f
	return l.SendAgain(id)
}

// SendAgain retries a pending request. If the request fails immediately, it returns the request and its response.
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
	body, withPrincipal := f.body, forClient && l.needsPrincipal(f.Request)
	toSelf := l.metadata.Quorum.LeaderID() == l.Self
	if withPrincipal && !toSelf {
		body = wrap(f.Request, body, l.Config.CredentialGroups())
	}
	timeoutMs := min(f.left, int64(env.LaneTimeout(l.Config, contract.LaneForward).FirstMs))
	// A leader that this node knows only from its peers may have started a second cluster on an empty disk since. Its
	// response to a fetch rules that out, but a node whose disk is stalled sends no fetch.
	q := l.metadata.Quorum
	if !q.Led() && !q.Waits() || !l.callController(contract.LaneForward, int32(timeoutMs), body,
		env.Continuation{Kind: env.CallForward, Whose: id}) {
		return l.OnForwarded(id, nil)
	}
	if withPrincipal && toSelf {
		l.Effects.Calls[len(l.Effects.Calls)-1].For = f.Request
	}
	return nil, nil
}

// OnForwarded handles the controller's response. It returns the completed request, or nil if it has scheduled a retry.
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

// notController reports whether the recipient was not the active controller. In that case, every part of the response
// has the same error.
func notController(resp kmsg.Response) bool {
	if r, ok := resp.(*kmsg.DescribeQuorumResponse); ok {
		return errcode.Code(r.ErrorCode) == errcode.NotLeaderOrFollower
	}
	o, ok := controller.Operations[api.Key(resp.Key())]
	return ok && o.FirstCode(resp) == controller.NotLeader(api.Key(resp.Key()))
}

// Observed returns the part of the controller state that is available on every node. It lacks the broker sessions,
// which only the active controller has.
func (l *Lifecycle) Observed() *controller.State {
	return &controller.State{Self: l.Self, Incarnation: l.Incarnation, ClusterID: l.ClusterID, Config: l.NodeConfig(),
		NewID: l.NewUUID, Random: &l.Random,
		Now: int64(l.Now.Mono), Next: l.metadata.Quorum.Ends.Log, KRaftVersion: l.metadata.Quorum.KRaftVersion(),
		Quorum: l.metadata.Quorum}
}

// Refusal returns a response with the given error in every part.
func (l *Lifecycle) Refusal(body kmsg.Request, code errcode.Code) kmsg.Response {
	response := body.ResponseKind()
	if o, ok := controller.Operations[api.Key(body.Key())]; ok {
		response = o.Refuse(l.Observed(), l.Committed, body)
	}
	metadata.FailAll(response, code)
	return response
}

// Again reports whether a request should be retried, because the error means that the controller did not process it.
func Again(code errcode.Code) bool {
	return code == errcode.NotController || code == errcode.RequestTimedOut || code == errcode.CoordinatorNotAvailable
}

// Waits counts the pending client requests.
func (l *Lifecycle) Waits() []env.Waiting {
	return []env.Waiting{{Count: len(l.forwards), What: "requests forwarded to the active controller"},
		{Count: len(l.delayedResponses), What: "requests waiting for topic creation"}}
}

// Owns reports whether a timer belongs to a request that is pending here.
func (l *Lifecycle) Owns(key env.TimerKey) (ok bool) {
	switch key.Kind {
	case env.TimerForward:
		_, ok = l.forwards[key.ID]
	case env.TimerAutoCreated:
		ok = slices.ContainsFunc(l.delayedResponses, func(a delayedResponse) bool { return a.id == key.ID })
	}
	return ok
}
