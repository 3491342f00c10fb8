package env

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
)

// Continuation says who goes on with an answer. It is data, and the root has a switch for each kind
// of answers (core/answers.go).
type Continuation struct {
	Kind  ContinuationKind
	Whose any // what its owner has to know besides; nil: nothing
}

// ContinuationKind names what goes on.
type ContinuationKind uint8

// Answers to calls.
const (
	CallVoter          ContinuationKind = iota + 1 // a request of the quorum's machine
	CallSnapshot                                   // a piece of a snapshot, for a *snapshotFetch
	CallWhose                                      // of which cluster a controller is
	CallRegister                                   // the broker's registration, by turn
	CallHeartbeat                                  // likewise
	CallNameController                             // the controller's registration, with the controller that was asked
	CallForward                                    // a client's request, by number
	CallFetch                                      // the fetch of a *fetcher.Fetcher
	CallDirectories                                // where partitions lie
	CallAlterPartition                             // changes of in-sync replicas
	CallProducerIDs                                // a block of producer ids
	CallVerify                                     // whether transactions are open, by bundle
	CallMarkers                                    // markers of transactions, by bundle
	CallMend                                       // batches that are damaged here
	CallOfGroup                                    // a group coordinator's request about share partitions

	CallSharePartitions // reads and writes of share partition state, by bundle
	CallDeadLetters     // a batch of dead letters, by bundle
	CallAlterTier       // tier pointers and the steps of restore points
)

// Bytes that were loaded.
const (
	LoadMetadata  ContinuationKind = iota + 100 // of the metadata log
	LoadSnapshot                                // of the snapshot that is read
	LoadForOthers                               // of a snapshot, for a *snapshotReply
	LoadShard                                   // of a coordinator's log, for a *shards.Shard
)

// Decisions of the active controller that were asked for on behalf of clients.
const (
	// The client gets the answer, with the parts of a *controller.Refused.
	ForwardReply        ContinuationKind = iota + 200
	ForwardAutoCreate                    // topics are made that a Metadata request names
	ForwardCoordinators                  // a topic of coordinators is made, for who looks for one
	ForwardGroupsTopic                   // likewise, for AddOffsetsToTxn
	ForwardShareTopic                    // __share_group_state is created for a group coordinator

	ForwardDeadLetterTopic // the dead-letter topic of a share group, by group ID
	ForwardGroupCall       // the internal topics of a streams group, as for CallOfGroup
)

// Call is a request to another node, or to this one.
type Call struct {
	Then Continuation
	To   record.NodeID
	Body kmsg.Request

	lane        contract.Lane
	brokerEpoch int64 // of To, when the call was made
	canceled    bool
}

// Call asks another node, or this one, for something. There is exactly one answer in this
// incarnation.
func (e *Env) Call(node record.NodeID, addr string, lane contract.Lane, body kmsg.Request, then Continuation) {
	e.CallWithin(node, addr, lane, e.callTimeoutMs(lane, body), body, then)
}

// CallWithin is Call with another timeout than the lane's.
func (e *Env) CallWithin(node record.NodeID, addr string, lane contract.Lane, timeoutMs int32, body kmsg.Request,
	then Continuation) {
	id := contract.CallID(e.NewID())
	if e.calls == nil {
		e.calls = map[contract.CallID]*Call{}
	}
	e.calls[id] = &Call{Then: then, To: node, Body: body, lane: lane, brokerEpoch: e.BrokerEpochOf(node)}
	e.Effects.Calls = append(e.Effects.Calls, contract.Call{ID: id, Node: node, Addr: addr, Lane: lane,
		TimeoutMs: timeoutMs, Body: body})
}

// PendingCall returns a call that has not ended, or nil.
func (e *Env) PendingCall(id contract.CallID) *Call { return e.calls[id] }

// EndCall returns the call that an event ends, and its answer; nil: none came. A call that is not
// known is of an earlier incarnation.
func (e *Env) EndCall(ev *contract.Event) (call *Call, answer kmsg.Response) {
	if call = e.calls[ev.Call]; call == nil {
		return nil, nil
	}
	delete(e.calls, ev.Call)
	e.WrongNode = ev.Reason == contract.WrongNode
	if ev.Answer != nil && ev.Answer.Key() == call.Body.Key() {
		answer = ev.Answer
	}
	return call, answer
}

// Load asks for stored bytes.
func (e *Env) Load(job contract.Job, then Continuation) contract.JobID {
	job.Kind, job.ID = contract.JobLoad, contract.JobID(e.NewID())
	if e.loads == nil {
		e.loads = map[contract.JobID]Continuation{}
	}
	e.loads[job.ID] = then
	e.Effects.Jobs = append(e.Effects.Jobs, job)
	return job.ID
}

// EndLoad returns who takes the bytes of a job; its kind is 0 if nobody does.
func (e *Env) EndLoad(job contract.JobID) Continuation {
	then := e.loads[job]
	delete(e.loads, job)
	return then
}
