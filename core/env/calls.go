package env

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
)

// Continuation identifies the handler of a response. It is plain data, so that it can be serialized. The root package
// dispatches on Kind in core/responses.go.
type Continuation struct {
	Kind  ContinuationKind
	Whose any // an optional argument for the handler
}

// ContinuationKind identifies a handler.
type ContinuationKind uint8

// These continuations handle responses from other nodes.
const (
	CallVoter          ContinuationKind = iota + 1 // a request of the quorum state machine
	CallSnapshot                                   // a chunk of a snapshot, for a *snapshotFetch
	CallWhose                                      // a query for a controller's cluster ID and voters
	CallRegister                                   // the broker's registration, by sequence number
	CallHeartbeat                                  // the broker's heartbeat, by sequence number
	CallNameController                             // the controller's registration, by the node that received it
	CallForward                                    // a forwarded client request, by ID
	CallFetch                                      // the fetch of a *fetcher.Fetcher
	CallDirectories                                // a report of the replicas' log directories
	CallAlterPartition                             // ISR changes
	CallProducerIDs                                // a block of producer IDs
	CallVerify                                     // transaction verifications, by bundle
	CallMarkers                                    // transaction markers, by bundle
	CallMend                                       // a fetch of batches that are corrupt locally
	CallOfGroup                                    // a group coordinator's request about share partitions

	CallSharePartitions // reads and writes of share partition state, by bundle
	CallDeadLetters     // a batch of dead letters, by bundle
	CallAlterTier       // tier pointers and the steps of restore points
	CallProbe           // a probe of another broker, by ID
	CallBounds          // proposed bounds of deletion
)

// These continuations handle disk reads.
const (
	LoadMetadata  ContinuationKind = iota + 100 // a read of the metadata log
	LoadSnapshot                                // a read of the snapshot that is being loaded
	LoadForOthers                               // a snapshot read for another node, for a *snapshotReply
	LoadShard                                   // a read of a coordinator's log, for a *shards.Shard
)

// These continuations handle requests that were forwarded to the active controller for a client.
const (
	// ForwardReply returns the response to the client, merged with the parts in a *controller.Refused.
	ForwardReply        ContinuationKind = iota + 200
	ForwardAutoCreate                    // creates the topics of a Metadata request
	ForwardCoordinators                  // creates an internal topic for FindCoordinator
	ForwardGroupsTopic                   // creates __consumer_offsets for AddOffsetsToTxn
	ForwardShareTopic                    // creates __share_group_state for a group coordinator

	ForwardDeadLetterTopic // creates the dead-letter topic of a share group, by group ID
	ForwardGroupCall       // creates the internal topics of a streams group
)

// Call is a request to another node, or to this one.
type Call struct {
	Then Continuation
	To   record.NodeID
	Body kmsg.Request

	lane        contract.Lane
	brokerEpoch int64 // the epoch of To when the request was sent
	canceled    bool
}

// Call sends a request to another node or to this one. Exactly one completion event follows, unless the process stops.
func (e *Env) Call(node record.NodeID, addr string, lane contract.Lane, body kmsg.Request, then Continuation) {
	e.CallWithin(node, addr, lane, e.callTimeoutMs(lane, body), body, then)
}

// CallWithin is like Call, but overrides the default timeout of the connection.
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

// PendingCall returns a request that has not ended, or nil.
func (e *Env) PendingCall(id contract.CallID) *Call { return e.calls[id] }

// EndCall returns the request that an event completes and its response, which is nil if the request failed. An unknown
// request belongs to an earlier process.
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

// Load starts a disk read.
func (e *Env) Load(job contract.Job, then Continuation) contract.JobID {
	job.Kind, job.ID = contract.JobLoad, contract.JobID(e.NewID())
	if e.loads == nil {
		e.loads = map[contract.JobID]Continuation{}
	}
	e.loads[job.ID] = then
	e.Effects.Jobs = append(e.Effects.Jobs, job)
	return job.ID
}

// EndLoad returns the continuation of a completed read. Its kind is 0 if the job is unknown.
func (e *Env) EndLoad(job contract.JobID) Continuation {
	then := e.loads[job]
	delete(e.loads, job)
	return then
}
