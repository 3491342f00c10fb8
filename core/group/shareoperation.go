package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/request"
)

const (
	maxShareOperations    = 1000   // the limit on concurrent operations of one coordinator
	shareRequestTimeoutMs = 10_000 // how long an operation retries for a client's request
	sharePartialMs        = 3_000  // how long initialized partitions wait for the remaining ones
	minShareBackoffMs     = 20
	maxShareBackoffMs     = 1_000
	tasksPerCall          = 200
)

// shareOperation sends one kind of request about partitions of a group to other brokers. It works in rounds: each
// round sends requests to the brokers for the unfinished tasks and waits for all responses.
type shareOperation struct {
	id     uint64 // identifies the operation's timer, requests and commit notification
	group  string
	step   shareStep
	tasks  []shareTask  // sorted by partition
	client *shareClient // nil for the initialization of subscribed partitions
	began  int64
	calls  int // the number of requests that have no response yet

	// Only operations that change state have these fields.
	uncommitted bool // the record of the intended change is not committed yet
	stateEpoch  int32
	fence       coordinator.Fence
}

// shareTask holds the progress and the result of a shareOperation for one partition.
type shareTask struct {
	partitionID
	code        errcode.Code // the result of the last attempt
	start, end  int64
	completed   int32
	leaderEpoch int32
}

// shareClient is a request that waits for operations. A request for several groups runs them one after another.
type shareClient struct {
	token    uint64
	request  kmsg.Request
	response kmsg.Response
	deadline int64
	at       int // the index of the current group
}

func newShareClient(in *coordinator.In, token uint64, q kmsg.Request, resp kmsg.Response) *shareClient {
	return &shareClient{token: token, request: q, response: resp, deadline: in.Mono + shareRequestTimeoutMs*millisecond}
}

func newShareOperation(group string, step shareStep, set []partitionID, client *shareClient) *shareOperation {
	op := &shareOperation{group: group, step: step, client: client, tasks: make([]shareTask, len(set))}
	for i, p := range set {
		op.tasks[i] = shareTask{partitionID: p, code: errcode.CoordinatorNotAvailable, start: -1, end: -1}
	}
	return op
}

func (op *shareOperation) task(topic record.UUID, partition int32) *shareTask {
	i, found := slices.BinarySearchFunc(op.tasks, partitionID{topic, partition}, func(t shareTask, p partitionID) int {
		return comparePartitions(t.partitionID, p)
	})
	if !found {
		return nil
	}
	return &op.tasks[i]
}

// pending reports whether the task is unfinished and a retry can succeed. UNKNOWN_TOPIC_OR_PARTITION is retriable
// because a broker's metadata may not contain a new topic yet.
func (t shareTask) pending() bool {
	switch t.code {
	case errcode.CoordinatorNotAvailable, errcode.CoordinatorLoadInProgress, errcode.NotCoordinator,
		errcode.UnknownTopicOrPartition, errcode.NotLeaderOrFollower, errcode.LeaderNotAvailable,
		errcode.OffsetNotAvailable, errcode.RequestTimedOut, errcode.KafkaStorageError:
		return true
	}
	return false
}

// shareBusy returns an error that makes clients retry at the same coordinator.
func shareBusy() *rejection {
	return reject(errcode.CoordinatorLoadInProgress, "The coordinator is waiting for share coordinators. Retry.")
}

func (s *Shard) addShareOperation(in *coordinator.In, op *shareOperation) {
	s.timerID++
	op.id, op.began = s.timerID, in.Mono
	s.operations[op.id] = op
}

// changeShareState writes the records that describe the change that an operation is going to make. The operation starts
// when those records are committed.
func (s *Shard) changeShareState(in *coordinator.In, op *shareOperation, out *coordinator.Out,
	intent ...coordinator.Pair) *rejection {
	if len(s.operations) >= s.config.Limits.Of(maxShareOperations) {
		out.Limit = shareOperationsLimit()
		return shareBusy()
	}
	if why := writeBatch(in, op.group, out, intent...); why != nil {
		return why
	}
	s.addShareOperation(in, op)
	out.Writes[len(out.Writes)-1].Notify = op.id
	sg := s.groups[op.group].share
	sg.operation, sg.unusedEpoch, op.stateEpoch = op, 0, sg.epoch
	if t, ok := in.Image.Topic(config.GroupsTopic); ok {
		op.fence = coordinator.Fence{Topic: t.ID, Epoch: in.Epoch, Offset: out.Next()}
	}
	op.uncommitted = true
	s.setTimer(op.id, in.Mono+shareRequestTimeoutMs*millisecond, out)
	return nil
}

// Committed starts an operation after the records from changeShareState are committed.
func (s *Shard) Committed(in *coordinator.In, id uint64, out *coordinator.Out) {
	if op := s.operations[id]; op != nil {
		op.uncommitted = false
		s.setTimer(op.id, 0, out)
		s.startShareRound(in, op, out)
	}
}

// startShareRound sends the requests for the unfinished tasks of an operation. It ends the operation instead if no task
// is left, or if the records from changeShareState were not committed in time.
func (s *Shard) startShareRound(in *coordinator.In, op *shareOperation, out *coordinator.Out) {
	in.Whose = op.group
	if !op.uncommitted {
		op.send(in.Image, s.config.Limits.Of(tasksPerCall), out)
	}
	if op.calls == 0 {
		s.endShareOperation(in, op, out)
	}
}

// Answered handles a response. After the last response of a round, it ends the operation or schedules a retry.
func (s *Shard) Answered(in *coordinator.In, id uint64, resp kmsg.Response, out *coordinator.Out) {
	if _, creates := s.creations[id]; creates {
		s.internalTopicsCreated(in, id, resp)
		return
	}
	op := s.operations[id]
	in.Whose = op.group
	op.receive(in.Image, resp)
	if op.calls--; op.calls > 0 {
		return
	}
	if !slices.ContainsFunc(op.tasks, shareTask.pending) || s.hasTimedOut(in, op) {
		s.endShareOperation(in, op, out)
		return
	}
	backoff := min(max((in.Mono-op.began)/4, minShareBackoffMs*millisecond), maxShareBackoffMs*millisecond)
	s.setTimer(op.id, in.Mono+backoff, out)
}

func (s *Shard) hasTimedOut(in *coordinator.In, op *shareOperation) bool {
	if op.client != nil {
		return in.Mono >= op.client.deadline
	}
	ms := (in.Mono - op.began) / millisecond
	return len(s.groups[op.group].share.members) == 0 || ms >= in.Config.Shares.InitializeRetryMs ||
		ms >= sharePartialMs && slices.ContainsFunc(op.tasks, func(t shareTask) bool { return t.code == errcode.None })
}

func (s *Shard) endShareOperation(in *coordinator.In, op *shareOperation, out *coordinator.Out) {
	delete(s.operations, op.id)
	if op.step == initializeState || op.step == deleteState {
		s.groups[op.group].share.operation = nil
	}
	if op.client == nil {
		s.shareInitialized(in, op, out)
		return
	}
	switch resp := op.client.response.(type) {
	case *kmsg.AlterShareGroupOffsetsResponse:
		s.shareOffsetsAltered(in, op, resp, out)
	case *kmsg.DeleteShareGroupOffsetsResponse:
		s.shareOffsetsDeleted(in, op, resp, out)
	case *kmsg.DeleteGroupsResponse:
		s.shareGroupDeleted(in, op, resp, out)
	case *kmsg.DescribeShareGroupOffsetsResponse:
		s.shareOffsetsRead(in, op, resp, out)
	}
}

// resignShareOperations fails the waiting client requests with NOT_COORDINATOR.
func (s *Shard) resignShareOperations(out *coordinator.Out) {
	var ids []uint64
	for id := range s.operations { // any order: sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		if c := s.operations[id].client; c != nil {
			reply(out, c.token, coordinator.NoWait, request.CoordinatorError(c.request, errcode.NotCoordinator))
		}
	}
}

func shareOperationsLimit() limit.Reached {
	return limit.Reached{Name: "pending share group operations of a coordinator", Value: maxShareOperations,
		Remedy: "check with odradek cluster health that __share_group_state is online"}
}
