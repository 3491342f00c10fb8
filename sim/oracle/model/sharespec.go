package model

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/oracle"
	"odradek/sim/oracle/sharecheck"
)

// The model of share fetches, acknowledgements and share state follows a broker step by step, so it also sees the
// requests that a broker sends to itself. Package sharecheck tracks the locks, and checks which records a fetch may
// acquire. Start reading at Broker.stepShares.

// shareSlackMs is how much later than its cause a response may come.
const shareSlackMs = 50

// CoordinatorStep is one event of a core, with its outputs. Pass it after the models of logs and groups have seen it.
type CoordinatorStep struct {
	Event   *contract.Event
	Effects *contract.Effects
	Core    interface {
		Coordinating(stream.ID) bool
		CoordinatorAcceptsWrites(stream.ID) bool
	}
	Shares *sharecheck.Checker // nil if the run has no share groups
	Causes oracle.Causes
}

// StepCoordinators checks one step of the share partitions, the share coordinators and the transaction coordinators.
func (b *Broker) StepCoordinators(step CoordinatorStep) error {
	if b.Groups.stopped {
		return nil
	}
	return cmp.Or(b.stepShares(&step), b.stepTxns(&step))
}

// shareState is the model's state of the share sessions and share coordinators of one process.
type shareState struct {
	checker      *sharecheck.Checker
	image        *image.Image // the core's metadata after the last step
	open         []*shareTurn
	responses    map[contract.ConnID]kmsg.Response // the last expected response on each connection
	sessions     map[[2]string]*shareSession       // by group and member
	coordinators map[int32]*shareCoordinator
	reads        map[contract.JobID]bool // the disk reads in progress
	unreachable  int64                   // until this time, a share coordinator may have been unavailable
}

// shareTurn is a request that the core has received.
type shareTurn struct {
	*LogExchange
	from    *contract.Request
	group   string
	due     func() int64 // returns the time by which the response must be sent, given the current state
	dueAt   int64
	respond func(actual kmsg.Response) kmsg.Response // returns the expected response
}

func shareSpec(key kmsg.Key) spec {
	if !slices.Contains([]kmsg.Key{kmsg.ShareFetch, kmsg.ShareAcknowledge, kmsg.InitializeShareGroupState,
		kmsg.ReadShareGroupState, kmsg.WriteShareGroupState, kmsg.DeleteShareGroupState,
		kmsg.ReadShareGroupStateSummary}, key) {
		return spec{}
	}
	return spec{expect: (*view).shareResponse, begin: func(x *Exchange) {
		x.began = x.broker.Groups.Conn
		delete(x.broker.shares.responses, x.broker.Groups.Conn)
	}}
}

// shareResponse returns the response that a client must decode. The connection authorizes the request.
func (v *view) shareResponse() kmsg.Response {
	resp, group := v.request.ResponseKind(), reflect.ValueOf(v.request).Elem().FieldByName("GroupID").Interface()
	for range v.image.Quotas() {
		v.allowed["ThrottleMillis"] = nil // oracles U1 to U3 check the throttle time
	}
	name, ofConsumer := group.(*string)
	switch want := v.broker.shares.responses[v.began.(contract.ConnID)]; {
	case ofConsumer && !v.may(kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, orBlank(name)):
		return withErrorCode(resp, int16(errcode.GroupAuthorizationFailed))
	case !ofConsumer && !v.may(kmsg.ACLOperationClusterAction, onCluster, clusterName):
		return stateResponse(v.request, func(stream.ID, any) int16 { return int16(errcode.ClusterAuthorizationFailed) })
	case want == nil && v.broker.shares.checker != nil && !v.broker.Groups.stopped:
		v.violation = fmt.Errorf("the core did not decide the response %s", format(v.actual))
	case v.request.Key() == int16(kmsg.ShareFetch) && want != nil:
		return v.withRecords(want.(*kmsg.ShareFetchResponse))
	default:
		return want
	}
	return nil
}

func withErrorCode(resp kmsg.Response, code int16) kmsg.Response {
	reflect.ValueOf(resp).Elem().FieldByName("ErrorCode").SetInt(int64(code))
	return resp
}

func (b *Broker) stepShares(step *CoordinatorStep) (err error) {
	s, ev, now := &b.shares, step.Event, b.Groups.step.Now
	if step.Shares == nil {
		return nil
	} else if s.checker == nil {
		*s = shareState{checker: step.Shares, image: b.latest.image, responses: map[contract.ConnID]kmsg.Response{},
			sessions: map[[2]string]*shareSession{}, coordinators: map[int32]*shareCoordinator{},
			reads: map[contract.JobID]bool{}}
	}
	switch ev.Kind {
	case contract.EvRequest:
		b.beginShareTurn(ev.Request)
	case contract.EvLocated:
		delete(s.reads, ev.Job)
	case contract.EvConnClosed:
		s.closeConnection(ev.Conn)
	}
	for i := range step.Effects.Jobs {
		if job := &step.Effects.Jobs[i]; job.Kind == contract.JobListBatches {
			s.reads[job.ID] = true
		}
	}
	changed := s.image != b.Logs.image || ev.Kind == contract.EvRequest || ev.Kind == contract.EvIOFailed
	err = b.followShareCoordinators(step)
	s.open = slices.DeleteFunc(s.open, func(t *shareTurn) bool {
		at := slices.IndexFunc(step.Effects.Replies, func(r contract.Reply) bool {
			return r.Conn == t.from.Conn && r.Correlation == t.from.Correlation
		})
		t.AddCauses(step.Causes)
		if changed || at >= 0 {
			t.Sample()
		}
		if now-shareSlackMs > max(t.dueAt, b.Groups.step.ResumedAt) {
			err = cmp.Or(err, t.fail(fmt.Errorf("the response was due %d ms ago", now-t.dueAt)))
		} else if at >= 0 {
			err = cmp.Or(err, t.check(step.Effects.Replies[at].Body))
		} else if due := t.due(); due > now {
			t.dueAt = due
		} else {
			t.dueAt = min(t.dueAt, now)
		}
		return at >= 0
	})
	return err
}

// beginShareTurn decides a request in the state before the step.
func (b *Broker) beginShareTurn(r *contract.Request) {
	s, sp := &b.shares, shareSpec(kmsg.Key(r.Key))
	if sp.expect == nil {
		return
	}
	x := &Exchange{spec: sp, broker: b, request: r.Body, arrival: &published{image: s.image},
		client: Client{Principal: r.Principal.String(), Host: r.Host, Groups: strings.Fields(string(r.Groups))}}
	t := &shareTurn{from: r, dueAt: math.MaxInt64, LogExchange: &LogExchange{exchange: x, logs: &b.Logs,
		view:   &view{Exchange: x, image: s.image, allowed: map[string][]any{}},
		images: slices.Compact([]*image.Image{b.latest.image, s.image}), from: b.Logs.host.Clock()}}
	switch q := r.Body.(type) {
	case *kmsg.ShareFetchRequest:
		t.beginConsumer(q)
	case *kmsg.ShareAcknowledgeRequest:
		t.beginConsumer(&kmsg.ShareFetchRequest{GroupID: q.GroupID, MemberID: q.MemberID,
			ShareSessionEpoch: q.ShareSessionEpoch})
	default:
		t.beginState()
	}
	s.open = append(s.open, t)
}

func (t *shareTurn) arrivedMs() int64 { return t.LogExchange.from.Ms }

// check compares the core's response with the model.
func (t *shareTurn) check(body kmsg.Response) error {
	version := body.GetVersion()
	body.SetVersion(t.version())
	t.actual = t.decode(body.AppendTo(nil))
	body.SetVersion(version)
	want := t.respond(t.actual)
	if err := cmp.Or(t.compare(want), t.violation); err != nil {
		return t.fail(err)
	}
	t.broker.shares.responses[t.from.Conn] = want
	return nil
}

func (t *shareTurn) fail(err error) error {
	if key := kmsg.Key(t.request().Key()); key != kmsg.ShareFetch && key != kmsg.ShareAcknowledge {
		err = errors.New(err.Error()) // only brokers send the other requests, so no client is misled
	}
	return fmt.Errorf("%s v%d: %w; the request was %s, %d ms ago; %s", kmsg.NameForKey(t.request().Key()), t.version(),
		err, format(t.request()), t.broker.Groups.step.Now-t.arrivedMs(), strings.Join(slices.Compact(t.notes), "; "))
}
